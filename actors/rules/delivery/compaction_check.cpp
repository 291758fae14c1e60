// Reads a new piece as a reader would, and compares it with the messages that it is to replace.
#include "actors/rules/delivery/compaction_pass.hpp"

namespace waybill {
namespace {

failure wrong_piece(message_offset at, const char* what) {
  return {ec::internal, "a piece has failed its check: message " + std::to_string(at.value) + what};
}

class piece_check {
public:
  piece_check(const piece_input& input, const compaction_plan& plan, const last_offsets& last)
      : input_{input}, plan_{plan}, last_{last} {}

  result<void> run(const piece_header& header, std::span<const carried_run> carried) {
    for (const auto& original : input_.runs) {
      const auto end = std::min(original.stored.offsets.end, input_.offsets.end);
      times_.reset();
      for (auto at = std::max(original.stored.offsets.first, input_.offsets.first); at < end;) {
        if (!carried.empty() && carried.front().offsets.first == at) {
          if (carried.front().offsets.end > end || !is_copy(carried.front(), original))
            return wrong_piece(at, " differs from its original");
          at = carried.front().offsets.end;
          carried = carried.subspan(1);
        } else if (may_go(original, at)) {
          at = after(at);
        } else {
          return wrong_piece(at, " would be lost");
        }
      }
    }
    if (!carried.empty())
      return wrong_piece(carried.front().offsets.first, " has no original");
    removed_.invisible = input_.replaced - header.summary.carried - removed_.all();
    if (header.summary.offsets != input_.offsets || header.removed != removed_)
      return wrong_piece(input_.offsets.first, " and those after it are counted wrongly");
    return {};
  }

private:
  bool is_copy(const carried_run& copy, const piece_input::run& of) {
    const auto& original = of.stored;
    if (!times_)
      times_ = times_of(original.batch.view(), original.offsets.first, original.stamped);
    const auto& expected = *times_;
    const auto times = times_of(copy.batch.view(), copy.offsets.first, copy.stamped);
    const auto messages = read_batch(copy.batch.view());
    if (!messages || !times || !expected || copy.entry != original.entry ||
        copy.stamped != original.stamped || copy.highest_time != original.highest_time ||
        copy.is_transferred != original.is_transferred)
      return false;
    if (original.carried_since == wall_time{} && !plan_.visible.outside(copy.offsets).empty())
      return false;
    const auto same = [](const message_view& a, const message_view& b) {
      return a.key == b.key && a.headers == b.headers && a.body == b.body;
    };
    const auto first = copy.offsets.first.value - original.offsets.first.value;
    return std::ranges::equal(*messages, std::span{of.messages}.subspan(first, messages->size()),
                              same) &&
           *times == timed_messages{expected->lower_bound(copy.offsets.first),
                                    expected->lower_bound(copy.offsets.end)};
  }

  bool may_go(const piece_input::run& in, message_offset at) {
    const auto& message = in.messages[at.value - in.stored.offsets.first.value];
    const bool was_carried = in.stored.carried_since != wall_time{};
    if (!was_carried && !plan_.visible.contains(at))
      return true;
    if (!has_key(message) || at < plan_.dropped_below)
      return false;
    if (const auto later = last_.of(message.key); later > at) {
      removed_.superseded += tally_of(at);
      return later < plan_.dirty.end && plan_.visible.contains(later);
    }
    removed_.tombstones += tally_of(at);
    return was_carried && is_tombstone(message) &&
           input_.now - in.stored.carried_since >= plan_.tombstone_keep;
  }

  const piece_input& input_;
  const compaction_plan& plan_;
  const last_offsets& last_;
  compaction_removals removed_;
  std::optional<result<timed_messages>> times_; ///< of the original at hand
};

} // namespace

result<void> check_piece(std::string_view body, const piece_input& input,
                         const compaction_plan& plan, const last_offsets& last) {
  const auto header = decode_piece_header(body);
  const auto runs = header ? decode_piece_runs(body) : header.error();
  if (!runs)
    return failure{ec::internal, runs.error().detail};
  return piece_check{input, plan, last}.run(*header, *runs);
}

} // namespace waybill
