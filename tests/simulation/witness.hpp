// Holds all that happens against what is promised. It sees everything and decides nothing. Its
// `log_witness` knows what is committed, and it works out from that what producers and groups get.
#pragma once

#include "actors/rules/delivery/delivery_types.hpp"
#include "actors/rules/delivery/offset_set.hpp"
#include "actors/rules/replication/replicated_state.hpp"
#include "actors/rules/replication/replication.hpp"
#include "filter_oracle.hpp"
#include "log_witness.hpp"
#include "storage/model/entry.hpp"
#include "transaction_oracle.hpp"
#include "trash_oracle.hpp"

#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

namespace waybill::simulation {

struct scene;
class host;

class witness {
public:
  explicit witness(scene& s);

  // ---- Replication
  [[nodiscard]] log_witness& log() { return log_; }
  void leader_applies(const host& at, epoch leading, const entry& e);
  void follower_applies(const entry& e);
  /// A person has made this node the leader. Entries that its log lacks are given up.
  void forced(const host& at);
  /// A replica has applied an entry: its books balance, and are those of all who were there.
  void keeps_books(const replicated_state& state);

  // ---- Producers
  void sends(const std::string& message) { ++sent_[message]; }
  /// The producer holds a receipt for this message.
  void confirmed(const std::string& message, message_offset at, const log_position& entry);
  [[nodiscard]] std::size_t receipts() const { return receipts_.size(); }

  // ---- Groups
  void consumer_acks(const std::string& group, offset_range what);
  /// A consumer gives these back; all that it has, if it has gone. Their attempts begin again under
  /// the same numbers.
  void gives_back(const std::string& group, consumer_id who,
                  const offset_range& what = {{}, message_offset{UINT64_MAX}});
  /// The consumer was told that this message is acknowledged for good.
  void ack_answered(const std::string& group, log_index since, message_offset what, epoch leading,
                    log_index by);
  /// The entry that began the group; 0: there is none.
  [[nodiscard]] log_index group_since(const std::string& group) const;
  void group_changed(const group_record& what, const replicated_state& after, log_index at);
  void delivers(epoch leading, const group_policy& policy, const std::string& group,
                const delivery_order& what);
  /// What a consumer has had since then and not settled has gone out again in time.
  void waits(const std::string& group, const group_policy& policy, milliseconds since);
  [[nodiscard]] std::uint64_t key_of(message_offset offset) const;

  // ---- Queues
  /// Follows `delivers`, for the flag of a first delivery.
  /// @param applied the last entry that the delivering leader has applied
  void flags(epoch leading, log_index applied, const std::string& group,
             const delivery_order& what);
  /// A closing is committed, and no reopening after it.
  [[nodiscard]] bool is_closed() const { return closings_.size() % 2 == 1; }
  /// A leader has told somebody that the partition is closed.
  void told_closed() const;
  [[nodiscard]] bool is_in_log(const std::string& message) const {
    return messages_.contains(message);
  }

  // ---- Filters and transactions
  /// Follows `delivers`: the message is committed, and its group's filter lets it through.
  /// @param applied the last entry that the delivering leader has applied
  void releases(log_index applied, const std::string& group, message_offset what);
  [[nodiscard]] transaction_oracle& transactions() { return transactions_; }
  [[nodiscard]] trash_oracle& trash() { return trash_; }
  [[nodiscard]] keeping_oracle& keeping() { return trash_.keeping(); }

  /// At the end: every receipt stands, and no group has settled what nobody settled for it.
  void judge(const replicated_state& state) const;

private:
  struct answered_ack {
    epoch leading;
    log_index by;
  };
  struct delivery_seen {
    consumer_id to;
    epoch leading;
    std::uint32_t attempt = 0, times = 0;
  };
  /// Of a group's count. A message counts only if it is unsettled, which a seek makes uncertain.
  struct count_bounds {
    std::uint64_t least = 0, most = 0;
    [[nodiscard]] bool hold(const tally& t) const { return least <= t.count && t.count <= most; }
  };
  struct group {
    /// The messages are settled without a consumer.
    void settle_unseen(offset_range range, count_bounds& counted);

    count_bounds filtered, rolled_back;
    offset_set may_be_settled; ///< acknowledged by a consumer, buried, passed by a seek, dropped
    std::map<message_offset, answered_ack> answered;
    std::map<message_offset, delivery_seen> seen;
    std::map<message_offset, epoch> had; ///< ever delivered, and the oldest leader that did so
    std::map<message_offset, std::uint32_t> failed;                     ///< attempts, as committed
    std::set<std::tuple<message_offset, epoch, std::uint32_t>> started; ///< the same, by whom
    struct handed_out {
      milliseconds at{};
      std::size_t before = 0; ///< how many deliveries the group had had
      epoch leading{};
    };
    std::map<message_offset, handed_out> out; ///< delivered then, and not settled
    std::size_t deliveries = 0;
    std::size_t out_most = 0; ///< in calm: they wait for each other
    std::vector<std::pair<log_index, message_offset>> seeks;
    std::map<wall_time, offset_set> comes_back; ///< skipped unread, and kept until then
    std::map<std::uint64_t, std::pair<epoch, message_offset>> last_of_key;
    std::uint32_t attempts_max = 0;
    log_index created;
    message_offset open_again; ///< a seek may have opened what lies before
  };
  /// By the opening at the target under which alone its batch is sent.
  struct transfer {
    log_index begun;
    std::vector<std::string> texts;
    std::optional<std::pair<log_position, message_offset>> arrived{}; ///< in the target's log
    bool is_abandoned = false; ///< on the target's word that the batch is not there
  };
  void sought(const group_record& what, const group_snapshot& now, group& g);
  static void opened_again(group& g, message_offset from, log_index at, message_offset end);
  void released(const group_record& what);
  void read(const entry& e);
  void read_body(const entry& e);
  void read_messages(const entry& e);
  void read_delivery(const entry& e);
  void read_changes(const group_changes& changes, group& g, epoch written);
  void read_redrive(const entry& e);
  void read_transfer(const entry& e);
  void arrives(const entry& e, producer_epoch opened, const std::vector<std::string>& texts);
  void read_again();
  void read_group(const entry& e);
  void read_decision(const entry& e);
  void check_unseen(const group_snapshot& end, const offset_set& settled) const;
  void check_dropped(const group& g, message_offset offset, epoch written) const;
  void read_closing(const entry& e);
  void check_closed(const replicated_state& state) const;

  scene& scene_;
  log_witness log_;
  filter_oracle filters_;
  transaction_oracle transactions_;
  trash_oracle trash_;
  std::map<producer_epoch, transfer> transfers_;
  std::map<std::string, offset_set> ever_acked_; ///< by the group's name
  std::map<std::string, std::uint32_t> sent_;
  std::map<std::string, message_offset> messages_; ///< in the log, as first published
  std::map<message_offset, std::string> texts_;
  std::set<std::string> receipts_; ///< messages that were confirmed
  std::map<std::string, group> groups_;
  log_index last_change_;           ///< of a group
  std::vector<log_index> closings_; ///< the entries that close and reopen, in turn
  bool was_closed_ = false;         ///< also if a leader by force has given the closing up
};

} // namespace waybill::simulation
