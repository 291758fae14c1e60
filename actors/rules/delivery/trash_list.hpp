// The discarded messages of one partition that can still be restored. They stay where they are, in
// the log or in the state store; this list says which they are, and why. Replicated, and pure.
// Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/delivery/offset_set.hpp"
#include "storage/model/records.hpp"

#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace waybill {

/// Invariants: only a removed group's item may be empty, and none has a rolled-back message. A
/// group's dead letter is in one item at most, and then the group does not hold it.
class trash_list {
public:
  // All replicas must agree on these bounds, so they are no settings.
  static constexpr std::size_t items_max = 1'000;
  static constexpr std::size_t ended_max = 100;
  /// Beyond this, a filter's item also takes the matching messages between its ranges.
  static constexpr std::uint64_t exact_ranges_max = 1'000;
  static constexpr std::uint64_t routine_ranges_max = 50'000;
  static constexpr std::uint64_t ranges_max = 250'000;

  struct item {
    trash_label label;
    offset_set messages, dead_letters;
    [[nodiscard]] bool is_empty() const { return messages.empty() && dead_letters.empty(); }
    [[nodiscard]] trash_item snapshot() const;
  };
  /// Why, when and by whom messages leave the trash.
  struct removal {
    trash_exit why = trash_exit::restored;
    wall_time at{};
    std::string user{};
  };
  using item_filter = std::function<bool(const trash_label&)>;

  trash_list() = default;
  explicit trash_list(const trash_snapshot& from);
  [[nodiscard]] trash_snapshot snapshot() const;

  /// Makes an item, or adds to one if the terms allow it. Older items may give way.
  /// @param label without an id @param settled what the group has settled; null: no gap is bridged
  void add(trash_label label, std::span<const offset_range> messages,
           std::span<const offset_range> dead_letters, const offset_set* settled = nullptr);
  /// For a group that is removed without a backlog here, so that it can return in every partition.
  void add_empty(trash_label label) { keep_bounds(item_for(std::move(label))); }
  /// The group is created again, and starts with these messages settled.
  /// @returns the label of its last removal
  std::optional<trash_label> note_recreation(const std::string& group, const offset_set& settled,
                                             message_offset next);
  /// The group gets these messages now, so no restore needs to bring them.
  void note_reopened(const std::string& group, const std::vector<offset_range>& messages);
  void end_if_empty(std::uint64_t id, const removal& how);
  /// Takes these offsets out of the matching items' messages, or of their dead letters.
  void remove_messages(const item_filter& matches, std::span<const offset_range> offsets,
                       const removal& how);
  void remove_dead_letters(const item_filter& matches, std::span<const offset_range> offsets,
                           const removal& how);
  /// No seek and no new group gets earlier messages of the trash any more.
  void seal_below(message_offset end);

  /// By id, which is also by age.
  [[nodiscard]] const std::map<std::uint64_t, item>& items() const noexcept { return items_; }
  [[nodiscard]] const item* find(std::uint64_t id) const;
  /// Of the group's last removal; null: no item has it.
  [[nodiscard]] const trash_label* removal_of(const std::string& group) const;
  [[nodiscard]] std::vector<trash_label> items_with(message_offset offset) const;
  [[nodiscard]] const std::vector<ended_item>& ended() const noexcept { return ended_; }
  [[nodiscard]] std::uint64_t last_id() const noexcept { return last_id_; }
  /// The messages that a seek back or a new group may still get.
  [[nodiscard]] const offset_set& seekable() const noexcept { return seekable_; }
  /// Whether a restore would give the message back under its own offset.
  [[nodiscard]] bool may_reopen(message_offset offset) const;
  /// The messages of all items, as a set of ascending ranges.
  [[nodiscard]] std::vector<offset_range> messages() const;
  /// 0: nothing was ever in the trash.
  [[nodiscard]] std::uint64_t digest() const;

private:
  item& item_for(trash_label label);
  void remove(offset_set item::*part, const item_filter& matches,
              std::span<const offset_range> offsets, const removal& how);
  void note_end(const trash_label& label, const removal& how);
  void keep_bounds(item& newest);
  void find_seekable();

  std::map<std::uint64_t, item> items_;
  std::vector<ended_item> ended_;
  std::uint64_t last_id_ = 0;
  message_offset seekable_from_;
  offset_set seekable_;
};

/// For a label: too many ranges become one, which has their gaps too.
[[nodiscard]] std::vector<offset_range> within_label_bound(std::vector<offset_range> ranges);

/// Whether a restore gives an item's messages back under their own offsets, and its dead letters as
/// dead letters. Those of other causes would be discarded again at once, so they get new offsets.
[[nodiscard]] bool is_restored_in_place(const trash_label& label);

} // namespace waybill
