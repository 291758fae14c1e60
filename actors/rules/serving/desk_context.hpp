// What all desks of a served partition share: the leader, the node, and the common refusals.
#pragma once

#include "actors/rules/replication/leader.hpp"
#include "actors/rules/serving/serving_hosts.hpp"
#include "storage/model/records_codec.hpp"

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace waybill {

class desk_context {
public:
  /// @param turn as `served_partition::turn`
  desk_context(leader& of, const limits& bounds, node_host& node, std::function<void()> turn)
      : leader_{of}, bounds_{bounds}, node_{node}, turn_{std::move(turn)} {}
  void observe(partition_observer& observer);

  [[nodiscard]] leader& lead() const noexcept { return leader_; }
  [[nodiscard]] const limits& bounds() const noexcept { return bounds_; }
  [[nodiscard]] const moment& time() const noexcept { return leader_.time().get(); }
  /// @pre the leader has begun, for these two
  [[nodiscard]] const groups_state& groups() const { return leader_.state().groups(); }
  [[nodiscard]] deliveries& leases() const { return leader_.leases(); }
  /// This node's disk is full, or that of a replica without which nothing is committed.
  [[nodiscard]] bool is_disk_full() const;
  [[nodiscard]] bool has_version_0_4() const { return node_.has_version_0_4(); }
  [[nodiscard]] bool is_removed_user(const std::string& name) const {
    return node_.is_removed_user(name);
  }
  /// For a record that every replica will understand.
  [[nodiscard]] purge_scope recorded(purge_scope scope) const {
    return has_version_0_4() ? scope : purge_scope::unrecorded;
  }
  [[nodiscard]] const retention_settings& retention() const noexcept { return retention_; }
  void set_retention(const retention_settings& settings) { retention_ = settings; }
  [[nodiscard]] milliseconds trash_keep() const {
    return retention_.trash.value_or(bounds_.trash.keep);
  }
  [[nodiscard]] milliseconds history() const {
    return has_version_0_4() && trash_keep() > milliseconds{0} ? retention_.history
                                                               : milliseconds{0};
  }
  /// For a record that discards now.
  [[nodiscard]] discard_terms discarding(discard_cause cause, const discard_options& options) const;
  /// For a request that drops the messages below `end`. It never ends the keeping of settled ones.
  [[nodiscard]] retention_record dropping(message_offset end, const discard_terms& terms) const;
  /// As `sibling_groups::must_keep`, at the latest turn.
  [[nodiscard]] bool may_lack_groups() const noexcept { return may_lack_groups_; }
  void note_may_lack_groups(bool so) noexcept { may_lack_groups_ = so; }
  /// As `growth_state::count`, with the splits that are not committed yet.
  [[nodiscard]] std::uint32_t appended_count() const {
    return std::max(split_count_, leader_.state().growth().count());
  }
  [[nodiscard]] bool has_siblings() const {
    const auto& counts = leader_.terms().layout.counts;
    return appended_count() > 1 || (!counts.empty() && counts.back() > 1);
  }
  void note_compacted(bool so) { is_compacted_ = so; }
  [[nodiscard]] bool is_compacted() const {
    return is_compacted_.value_or(leader_.terms().layout.compaction.has_value());
  }
  void note_split(std::uint32_t count) { split_count_ = count; }
  /// 0 .. 1, for jitter.
  [[nodiscard]] double draw() const;
  /// A call has changed something that clients may have to hear of.
  void turn() const { turn_(); }

  /// Appends an entry without messages.
  template <class Record>
  void append(entry_kind kind, const Record& record, on_commit then = {}) const {
    leader_.append(kind, 0, shared_bytes{encode(record)}, std::move(then));
  }
  /// Answers once an entry is committed that is appended now. A leader that has been replaced
  /// without knowing it cannot commit one, so its state is current during a successful answer.
  void confirm_leadership(answer_to<void> answer) const;
  template <class Event, class... With>
  void tell(Event event, const With&... with) const {
    for (auto* const each : observers_)
      (each->*event)(with...);
  }

  // Each answers why a call is refused; none: it is not.
  [[nodiscard]] std::optional<failure> no_disk_space() const;
  /// The disk is full, or too much waits for it.
  [[nodiscard]] std::optional<failure> no_room() const;
  [[nodiscard]] failure too_many_waiting() const;
  [[nodiscard]] failure is_splitting() const;
  /// The topic has more partitions than the request was routed by. @param count 0: it has none
  [[nodiscard]] std::optional<failure> outdated(std::uint32_t count) const;
  [[nodiscard]] failure held_by_transaction(const std::string& group) const;
  /// The partition is closed, or about to be: for a call that brings messages or consumers.
  [[nodiscard]] std::optional<failure> closed() const;
  [[nodiscard]] std::optional<failure> no_group(const std::string& group) const;
  /// The group gets no deliveries, because Kafka's clients use it.
  [[nodiscard]] std::optional<failure> no_leases(const std::string& group) const;
  /// The leader takes no calls, or there is no such group.
  [[nodiscard]] std::optional<failure> refusal_for(const std::string& group) const;
  /// Likewise, or there is no room: for a call that gives the group more to do.
  [[nodiscard]] std::optional<failure> refusal_of_change(const std::string& group) const;

private:
  leader& leader_;
  const limits& bounds_;
  node_host& node_;
  std::function<void()> turn_;
  retention_settings retention_;
  std::uint32_t split_count_ = 0;
  bool may_lack_groups_ = false;
  std::optional<bool> is_compacted_; ///< none: as when the term began
  std::vector<partition_observer*> observers_;
};

/// Whether the step of a `decision` entry has taken effect.
[[nodiscard]] inline bool has_applied_step(const applied_entry& changes) {
  return !std::get<decision_record>(changes.record).steps.empty();
}

/// An `on_commit` that answers a call with nothing but its success or failure.
[[nodiscard]] on_commit answering(answer_to<void> answer);

} // namespace waybill
