// A simulated node as the host of a `served_partition`. It stands for the sessions of clients and
// for the cache of entries, and tells the witness what the leader does.
#pragma once

#include "actors/rules/replication/copy_host.hpp"
#include "actors/rules/serving/served_partition.hpp"
#include "leader_lines.hpp"
#include "storage/model/entry_cache.hpp"
#include "transfer_lines.hpp"

#include <functional>
#include <map>
#include <vector>

namespace waybill::simulation {

struct delivered {
  message_offset offset;
  std::uint32_t attempt = 1;
};

/// A consumer's connection.
struct session {
  std::string group;
  /// Gets deliveries. An empty one says that the subscription has ended.
  std::function<void(const std::vector<delivered>&)> deliver;
  std::function<bool()> is_there;
  bool is_on_request = false;
  bool is_taking = false;                ///< a take waits for its answer
  std::optional<message_offset> taken{}; ///< by that take
};

inline constexpr milliseconds broadcast_expiry{150};

/// What a consumer says of its group when it joins.
struct group_options {
  bool is_broadcast = false; ///< a new group starts at the end, and expires
  std::string filter{};
};

/// The answer to a settling call, with what the witness must know of it.
struct settle_answer {
  ec why = ec::none;
  std::vector<offset_range> lost{};
  epoch leading{};
  log_index entry{};       ///< applied when the answer was given
  log_index group_since{}; ///< the group's name may be another group's by now
};

class hosted_leader final : public lifetime,
                            node_host,
                            client_host,
                            message_host,
                            peer_host,
                            partition_observer {
public:
  hosted_leader(scene& s, host& at, won_claim won, std::vector<peer_sight> peers);

  [[nodiscard]] served_partition& served() { return served_; }
  [[nodiscard]] leader& rules() { return served_.lead(); }
  [[nodiscard]] moment now() const { return at_.now(); }
  /// Finds the connections that have broken.
  void watch();
  void set_retention(const retention_settings& settings);

  // ---- What sessions do for their clients
  void open(const opening_request& request, answer_to<opened_here> answer);
  void publish(const publish_request& request, receipt_to answer);
  /// @param credit 0: messages come by `take` alone
  void join(consumer_id who, std::uint32_t credit, const session& line, answer_to<void> answer,
            const group_options& options = {});
  void take(consumer_id who, const answer_to<taken_message>& answer);
  void decide(const decide_request& request, answer_to<decide_result> answer);
  void list_undecided(const undecided_request& request, const answer_to<undecided_list>& answer);
  void close_if_empty(const answer_to<close_result>& answer);
  void leave(consumer_id who, leaving how);
  void settle(consumer_id who, settle_kind kind, offset_range messages,
              const std::function<void(const settle_answer&)>& answer);
  [[nodiscard]] bool knows(consumer_id who) const { return sessions_.contains(who); }

private:
  [[nodiscard]] bool is_disk_full() const override { return at_.is_disk_full(); }
  [[nodiscard]] bool has_version_0_4() const override { return at_.has_version_0_4(); }
  [[nodiscard]] std::uint64_t pending_bytes() const override { return 0; }
  [[nodiscard]] std::uint64_t draw() override { return scene_.time.draw_number(); }

  // Answers go into the network at once, and a consumer gives signs of life unasked.
  void send_receipts() override {}
  void send_settlements() override {}
  void tell_lapsed(const lapsed_leases&) override { scene_.seen.saw("lease that ran out"); }
  void end_subscription(consumer_id who, const failure&) override { sessions_.at(who).deliver({}); }

  void call(partition_id, const transaction_request&, host_answer<transaction_response>) override {
    throw broken{"a partition without parts calls another"};
  }

  std::optional<message_facts> facts_of(message_offset offset, wants_key key) override;
  std::optional<whole_message> message_at(message_offset offset) override;
  const message_view* view_of(message_offset offset) override;
  void read(message_offset offset, host_answer<bool> then) override;
  void hand_out(const std::vector<delivery_order>& orders) override;
  void find(wall_time stamp, host_answer<message_offset> then) override;
  void read_letters(const std::string& group, const std::vector<message_offset>& offsets,
                    host_answer<letter_list> then) override;
  void read_trashed_letters(const std::string& group, const std::vector<message_offset>& offsets,
                            host_answer<letter_list> then) override;
  void check_expiry(const group_record& record) const;
  void check_taken(session& by, const taken_message& told);
  [[nodiscard]] const entry* in_memory(message_offset offset) const;

  void begun() override { scene_.eyes.log().leader_begins(at_, rules().leading()); }
  void leads() override;
  void appended(const entry& e) override;
  void applied(const entry& e, const applied_entry& changes, const own_entry& known) override;
  void turned() override;
  void left(consumer_id who) override;
  void missing(message_offset offset) override;

  scene& scene_;
  host& at_;
  node_disk disk_{scene_, at_, *this};
  leader_lines replicas_;
  transfer_lines transfers_{scene_, at_, *this, served_};
  served_partition served_;
  std::map<consumer_id, session> sessions_;
  std::map<message_offset, entry> tail_, read_; ///< by first offset: the newest, and older ones
  cached_entry_ptr viewed_;                     ///< `views_` point into its batch
  std::vector<message_view> views_;
  bool has_turned_ = false; ///< as a leader
  milliseconds began_at_ = scene_.time.now();
  std::map<std::string, milliseconds> left_at_; ///< when a consumer last left the group
};

} // namespace waybill::simulation
