// The changes of all groups that a leader has yet to propose. They are gathered in order into
// records of bounded size. Pure. Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/delivery/delivery_types.hpp"
#include "actors/rules/delivery/offset_set.hpp"

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace waybill {

/// Drops the attempts, burials and verdicts below `target`, where the group goes on.
/// Acknowledgements stay, because they no longer have any effect. `Changes`: shaped like
/// `group_changes`.
template <class Changes>
void forget_below(Changes& changes, message_offset target) {
  const auto is_over = [target](const auto& what) { return what.offset < target; };
  std::erase_if(changes.started, is_over);
  std::erase_if(changes.failed, is_over);
  std::erase_if(changes.dead, is_over);
  for (auto* const ranges : {&changes.filtered, &changes.compacted}) {
    for (auto& range : *ranges)
      range.first = std::max(range.first, target);
    std::erase_if(*ranges, [](const auto& range) { return range.first >= range.end; });
  }
}

/// Each change returns the number of the proposal that will contain it. `next` gives out the
/// numbers in order and without a gap.
class gathering {
public:
  proposal_number ack(std::string_view group, offset_range range);
  proposal_number filter(std::string_view group, offset_range range);
  void pass_compacted(std::string_view group, offset_range range);
  proposal_number start(std::string_view group, const attempt_started& what);
  proposal_number fail(std::string_view group, attempt_failed what);
  /// @param message_bytes the bytes that the letter's message will add to the record
  proposal_number bury(std::string_view group, dead_letter what, std::uint64_t message_bytes);
  /// Drops a removed group's changes: they must not reach a later group of the same name. `next`
  /// still gives out every promised number, if need be with an empty record.
  void forget(std::string_view group);
  /// Applies the free function `forget_below` to all gathered changes of the group.
  void forget_below(std::string_view group, message_offset target);
  /// The oldest record, which is then closed; none: nothing is gathered.
  [[nodiscard]] std::optional<proposal> next();

private:
  struct changes {
    offset_set acked;
    std::vector<attempt_started> started;
    std::vector<attempt_failed> failed;
    std::vector<dead_letter> dead;
    std::vector<offset_range> filtered, compacted;
  };
  struct record {
    std::map<std::string, changes, std::less<>> groups;
    std::uint64_t bytes = 0; ///< an estimate of its size in the log
  };
  changes& room_for(std::string_view group, std::uint64_t bytes);
  [[nodiscard]] proposal_number last() const;
  std::deque<record> records_;
  proposal_number first_{1}; ///< of the first record
};

} // namespace waybill
