// The replicated half of a partition's delivery state: its groups, and what they have settled.
// Committed entries alone change it, in log order, so it is the same on every replica. Pure.
// Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/books_marks.hpp"
#include "actors/rules/delivery/delivery_types.hpp"
#include "storage/model/error.hpp"

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace waybill {

class expiry_runs;
class group;
class partition_history;
class transaction_table;
class trash_list;
struct piece_header;

/// Hears what committed entries change, right after each change. A follower has no listener.
class groups_listener {
public:
  virtual void created(const group& g) = 0;
  /// The group is still there during this call.
  virtual void removed(const group& g) = 0;
  virtual void policy_changed(const group& g) = 0;
  /// A message has come with times of its own.
  virtual void timed_arrived(message_offset offset) = 0;
  /// Messages have come with their queue's time to live.
  virtual void expiries_arrived() {}
  /// Prepared messages are committed. A rollback is told as `settled`, for each group.
  virtual void committed(offset_range messages) = 0;
  /// No transaction holds these any more. Those that are not settled have failed.
  virtual void released(const group& /*g*/, const std::vector<offset_range>& /*messages*/) {}
  virtual void settled(const group& g, offset_range messages) = 0;
  virtual void started(const group& g, message_offset offset) = 0;
  virtual void failed(const group& g, message_offset offset) = 0;
  /// A seek or retention has settled everything before `end`.
  virtual void passed(const group& g, message_offset end) = 0;
  /// A seek has opened these messages again, perhaps none.
  virtual void reopened(const group& g, const std::vector<offset_range>& messages) = 0;
  /// A seek, a purge or a restore is applied next. Its group may be gone.
  virtual void seek_begins(const group_record& record) = 0;

protected:
  ~groups_listener() = default;
};

/// Of all groups of a partition, with Kafka's, which stay for their positions.
[[nodiscard]] constexpr std::uint64_t all_groups_max(const delivery_limits& limits) {
  return 50 * limits.groups_max;
}

class groups_state {
public:
  groups_state(const delivery_limits& limits, const partition_snapshot& from);
  ~groups_state();
  groups_state(groups_state&&) noexcept;
  groups_state& operator=(groups_state&&) noexcept;

  // ---- Committed entries, in log order. A listener may be null.
  /// Comes before each entry.
  void pass_time(wall_time stamp);
  /// Messages [first, end) are in the log. @pre `first` is the next offset
  /// @param only a redrive's group; all other groups settle the messages on arrival (`for_others`)
  void apply_messages(offset_range messages, const std::optional<std::string>& only);
  /// Times that some of these messages came with; right after their `apply_messages`.
  void apply_times(const timed_messages& times, groups_listener* listener);
  /// Marks the messages from `first` on as undecided; right after their `apply_messages`.
  /// @param of_entry the user, entry and time that they share; its name is not read
  void apply_prepared(message_offset first, std::vector<transaction_name> names,
                      const undecided_message& of_entry);
  /// Right after the anchor's `apply_prepared`.
  void apply_anchor(const entry& e);
  /// As `apply_prepared`, for a batch that belongs to a part.
  void apply_part(const publish_body& body, const entry& e, groups_listener* listener);
  /// Without the record's steps. @returns what took effect: the first decision wins
  decision_record apply(const decision_record& r, groups_listener* listener);
  /// Likewise, with the steps.
  decision_record apply(const decision_record& r, const entry& e, groups_listener* listener);
  void apply(const group_record& r, groups_listener* listener);
  /// @returns the new dead letters, by group; a message that was settled already makes none
  std::vector<std::pair<std::string, message_offset>> apply(const delivery_record& r,
                                                            groups_listener* listener);
  /// Dead letters leave. If they are sent back, `apply_messages` for the new offsets follows.
  /// @returns the letters that leave: those that were held, and in no transfer
  std::vector<message_offset> apply(const redrive_record& r);
  /// Retention's places only move on: an earlier place changes nothing.
  void apply(const retention_record& r, groups_listener* listener);
  /// @param at the index of the record's entry @returns the dead letters that leave
  std::vector<message_offset> apply(const transfer_record& r, log_index at);
  /// @returns false: the piece is void, because its range is needed or has changed
  bool apply_piece(const piece_header& header, const entry& e);
  /// Forgets the pieces before the first message that is needed. Follows each change of groups.
  void release_pieces();

  // ---- The partition
  /// Fills groups, addressed, settled_by_all, timed, expiries, kept_from, is_closed,
  /// transactions, trash, unclaimed, unkept, compaction and history.
  void snapshot(partition_snapshot& into) const;
  /// Of each group, by name: see `group::digest`.
  [[nodiscard]] std::vector<books_mark::part> digests(bool has_sums) const;
  /// Offsets that must stay in the log: unsettled by some group, undecided, or kept although
  /// settled. Without a group these are all but `settled_by_all`.
  [[nodiscard]] std::vector<offset_range> needed() const;
  /// `needed` has these two parts. The first never gives way to space.
  [[nodiscard]] std::vector<offset_range> owed_or_promised() const;
  [[nodiscard]] std::vector<offset_range> history_only() const;
  [[nodiscard]] const partition_history& history() const;
  /// The first message that history would keep; without history, the log's end.
  [[nodiscard]] message_offset history_start() const;
  /// Whether keeping leaves out a message from `first` on that is still stored.
  [[nodiscard]] bool has_unpromised_from(message_offset first) const;
  /// Every group had settled the earlier messages at that time, as far as history knows.
  [[nodiscard]] message_offset settled_at(wall_time then) const;
  /// The part of the range that no reader may get: retention or a request has dropped it, or it was
  /// purged for all groups and has left the trash.
  [[nodiscard]] std::vector<offset_range> deleted_in(offset_range range) const;
  [[nodiscard]] const trash_list& trash() const;
  [[nodiscard]] const compaction_state& compaction() const;
  /// Earlier messages of the trash can return only under new offsets.
  [[nodiscard]] message_offset reopenable_from() const;
  /// How many messages before `end` every group has passed over, and a later group will get.
  [[nodiscard]] std::uint64_t unclaimed_below(message_offset end) const;
  /// How many more a later group will get from the trash, as those that every group has filtered.
  [[nodiscard]] std::uint64_t unreceived_below(message_offset end) const;
  /// The part of `within` that every group has settled, ascending; without a group, nothing.
  [[nodiscard]] std::vector<offset_range> settled_by_every_group(offset_range within) const;
  [[nodiscard]] const transaction_table& transactions() const;
  /// Earlier rollbacks may leave the memory: every group has passed them.
  [[nodiscard]] message_offset pageable_end() const;
  /// Rolled-back messages that must stay in the log, because `needed` cannot tell them from the
  /// others once they are unloaded.
  [[nodiscard]] std::vector<offset_range> pinned_rollbacks() const;
  /// Messages that came with a time, and that some group may still get.
  [[nodiscard]] const timed_messages& timed() const;
  /// What counts against `delivery.timed-max`: those that are unsettled, and `expiry_runs::excess`.
  [[nodiscard]] std::size_t timed_count() const;
  [[nodiscard]] const expiry_runs& expiries() const;
  /// Messages before this offset were dropped or may go. None: messages stay until every group has
  /// settled them, and no longer.
  [[nodiscard]] std::optional<message_offset> kept_from() const;
  /// When skipped messages are to be let go next, and of which group; none: nothing is kept.
  [[nodiscard]] std::optional<std::pair<wall_time, std::string_view>> next_let_go() const;
  /// The partition takes no more messages.
  [[nodiscard]] bool is_closed() const;
  /// Nothing is undecided, and every group has settled all messages; without a group, none is kept
  /// for one.
  [[nodiscard]] bool is_empty() const;
  /// Unsettled messages before `end`, summed over the groups; without a group, those kept for one.
  [[nodiscard]] std::uint64_t unread_below(message_offset end) const;
  [[nodiscard]] std::size_t group_count() const;
  /// Those that count against `delivery.groups-max`: all but Kafka's.
  [[nodiscard]] std::size_t counted_groups() const;
  [[nodiscard]] std::vector<std::string> group_names() const;
  /// Whether a group may be created while so many `others` are being created. An existing group
  /// may. @errors `limit_reached` (`delivery.groups-max`)
  [[nodiscard]] result<void> check_create(const group_record& r, std::size_t others = 0) const;
  /// Whether each field of a policy is inside its range. @errors `bad_argument`, naming the field
  [[nodiscard]] static result<void> check_policy(const group_policy& p,
                                                 const delivery_limits& limits);

  // ---- One group. None, null or 0: there is no such group.
  [[nodiscard]] bool has_group(std::string_view group) const;
  [[nodiscard]] std::optional<group_policy> policy_of(std::string_view group) const;
  [[nodiscard]] std::optional<group_counts> counts_of(std::string_view group) const;
  /// What a seek would do that is not appended yet.
  /// @param unloaded the rolled-back messages of the unloaded pages behind its target
  [[nodiscard]] std::optional<seek_effect>
  effect_of(const group_record& seek, const std::vector<offset_range>& unloaded = {}) const;
  /// The first unsettled message that does not wait for its own time. None also if too many
  /// messages before it wait.
  [[nodiscard]] std::optional<message_offset> first_due(std::string_view group,
                                                        wall_time now) const;
  /// The first offset from `from` on that the group has not settled; it may lie beyond the log.
  [[nodiscard]] message_offset first_unsettled(std::string_view group, message_offset from) const;
  /// The first offset from `from` on that the group has settled; without the group, `from`.
  [[nodiscard]] std::optional<message_offset> first_settled(std::string_view group,
                                                            message_offset from) const;
  /// How many messages before `end` the group has not settled.
  [[nodiscard]] std::uint64_t unread_below(std::string_view group, message_offset end) const;
  /// Ascending.
  [[nodiscard]] std::vector<message_offset> dead_letters_of(std::string_view group) const;
  /// By the index of the entry that began each transfer.
  [[nodiscard]] const std::map<log_index, transfer_state>*
  transfers_of(std::string_view group) const;
  [[nodiscard]] const std::map<message_offset, attempts_state>*
  attempts_of(std::string_view group) const;

  /// The state itself, for the leader's half to read. It stays in place when this object moves.
  struct content;
  [[nodiscard]] const content& read() const { return *content_; }

private:
  friend struct planted_mistakes; // of the simulation
  std::unique_ptr<content> content_;
};

} // namespace waybill
