// The host of one `served_partition` in a `transaction_cluster`. The leader has no followers: its
// disk's answer stands for the commit, and a deposed leader never gets one.
#pragma once

#include "actors/rules/serving/served_partition.hpp"
#include "lifetime.hpp"
#include "world.hpp"

namespace waybill::simulation {

class transaction_cluster;
struct simulated_partition;

/// A message's key is its offset modulo this.
inline constexpr std::uint64_t simulated_keys = 3;

class transaction_leader : public lifetime,
                           disk_host,
                           record_host,
                           leader_host,
                           node_host,
                           client_host,
                           message_host,
                           transfer_host,
                           peer_host,
                           partition_observer {
public:
  transaction_leader(transaction_cluster& cluster, simulated_partition& of,
                     growth_host* growth = nullptr, compaction_host* compaction = nullptr);
  virtual ~transaction_leader() = default;

  [[nodiscard]] served_partition& served() { return served_; }
  [[nodiscard]] leader& rules() { return served_.lead(); }
  void die() { lifetime::end(); }

  // ---- What sessions do for their clients. An index is a vote.
  void transact(transaction_request request, const answer_to<transaction_response>& answer);
  void write(const publish_request& request, const answer_to<log_index>& answer);
  void take(consumer_id who, const answer_to<taken_message>& answer);
  void hold(consumer_id who, const std::vector<offset_range>& messages, const transaction_id& id,
            const answer_to<log_index>& answer);
  void read_position(std::uint64_t fence, const answer_to<offset_result>& answer);
  /// See `simulated_partition::has_reader`.
  void start_reader();
  /// Fetches all messages, and demands that each is committed. @pre it has begun
  void check_fetch();

protected:
  [[nodiscard]] bool is_current() const;
  void soon(const std::function<void(const moment&)>& what);
  void write_checkpoint(checkpoint made, host_answer<void> then) override;

private:
  void check_delivery(message_offset offset) const;

  // In transaction_mistakes.cpp.
  void tamper_with(transaction_request& request);
  [[nodiscard]] result<transaction_response>
  tampered(transaction_request::kind asked, const result<transaction_response>& told) const;
  void applied(const entry& e, const applied_entry& changes, const own_entry& known) override;
  void turned() override;

  void leads() override;
  [[nodiscard]] const store& data() const override;
  [[nodiscard]] bool is_full() const override;
  void read(log_index from, std::uint64_t bytes_max, host_answer<entry_list> then) override;
  void promise(epoch leading, host_answer<recovered_partition> then) override;
  void append(entries what, host_answer<log_index> then) override;
  void wake_at(milliseconds when) override;
  void end(const failure& why) override;
  [[nodiscard]] std::uint64_t draw() override;
  void hand_out(const std::vector<delivery_order>& orders) override;
  void call(partition_id to, const transaction_request& request,
            host_answer<transaction_response> then) override;

  [[nodiscard]] bool is_up() const override { return true; }
  [[nodiscard]] bool is_disk_full() const override { return is_full(); }
  [[nodiscard]] bool has_version_0_4() const override;
  [[nodiscard]] std::uint64_t pending_bytes() const override { return 0; }
  std::optional<message_facts> facts_of(message_offset offset, wants_key key) override {
    return message_facts{1, key == wants_key::yes ? 1 + offset.value % simulated_keys : 0};
  }
  std::optional<whole_message> message_at(message_offset) override;
  const message_view* view_of(message_offset) override { return &any_message_; }
  void write_letters(letter_changes) override {}
  void rewind_letters() override {}
  void send_receipts() override {}
  void send_settlements() override {}
  void tell_lapsed(const lapsed_leases&) override {}
  void end_subscription(consumer_id, const failure&) override {}

  // There are no followers, transfers or slow reads.
  [[noreturn]] static void unused() { throw broken{"a leader asks for what is not simulated"}; }
  void replicate(follower_write, host_answer<log_index>) override { unused(); }
  void list_lost(lost_tail) override { unused(); }
  void begin_copy(host_answer<copy_id>) override { unused(); }
  void end_copy(host_answer<void>) override { unused(); }
  void read(host_answer<seen_record>) override { unused(); }
  void write(std::uint64_t, const partition_record&, host_answer<seen_record>) override {
    unused();
  }
  void was_topic_deleted(host_answer<bool>) override { unused(); }
  void call(const std::string&, follow_wish, host_answer<replica_stand>) override { unused(); }
  void send(const std::string&, replication) override { unused(); }
  bool read_for(const std::string&, log_index, urgency, host_answer<entry_list>) override {
    unused();
  }
  bool send_checkpoint(const std::string&) override { unused(); }
  void tell_record_changed(const std::string&) override { unused(); }
  void ask_to_claim(const std::string&, host_answer<void>) override { unused(); }
  bool offer_leadership(const std::string&, host_answer<void>) override { unused(); }
  void read(message_offset offset, host_answer<bool> then) override { read_message(offset, then); }
  virtual void read_message(message_offset /*offset*/, const host_answer<bool>& /*then*/) {
    unused();
  }
  void find(wall_time, host_answer<message_offset>) override { unused(); }
  void read_letters(const std::string&, const std::vector<message_offset>&,
                    host_answer<letter_list>) override {
    unused();
  }
  void read_trashed_letters(const std::string&, const std::vector<message_offset>&,
                            host_answer<letter_list>) override {
    unused();
  }
  void find_topic(const std::string&, host_answer<target_topic>) override { unused(); }
  void open(const std::string&, partition_id, const std::string&,
            host_answer<opened_here>) override {
    unused();
  }
  void begin_courier(courier_order) override { unused(); }
  void end_courier(log_index) override { unused(); }

  transaction_cluster& cluster_;
  simulated_partition& of_;
  served_partition served_;
  milliseconds commits_at_{}; ///< of the last append
  message_view any_message_;
};

} // namespace waybill::simulation
