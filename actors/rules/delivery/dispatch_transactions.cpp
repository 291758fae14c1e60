// Prepared messages that are committed, and held acks that are released. See dispatch.hpp.
#include "actors/rules/delivery/dispatch.hpp"

#include <algorithm>

namespace waybill {

void dispatch::committed(const group& g, offset_range range, const moment& now) {
  if (!begun_)
    return;
  for (const auto& open : g.settled().outside(range)) {
    filter_.list(open);
    offset_set plain;
    plain.add(open);
    for (auto at = timed_->lower_bound(open.first); at != timed_->end() && at->first < open.end;
         ++at) {
      plain.remove(just(at->first));
      if (!keys_.is_promoted(at->first))
        place(g, at->first, now);
    }
    for (const auto& overdue : expiry_.overdue().inside(open))
      for (const auto& expired : plain.inside(overdue)) {
        plain.remove(expired);
        reject(expired, message_state::to_bury);
      }
    for (const auto& passed : plain.inside({open.first, cursor_}))
      place_passed(g, passed, now);
  }
}

/// @param range the cursor has passed it while it was undecided
void dispatch::place_passed(const group& g, offset_range range, const moment& now) {
  if (!ordered_) {
    move(range, message_state::none, {message_state::due});
    return;
  }
  for (auto offset = range.first; offset < range.end; offset = after(offset))
    if (!due_.contains(offset) && !keys_.is_promoted(offset))
      place(g, offset, now);
}

/// The messages stay in `in_transaction_` until their failure is committed.
void dispatch::released(const group& g, gathering& out, offset_range range, const moment& now) {
  spread random{0.5};
  for (const auto& piece : in_transaction_.inside(range))
    for (auto offset = piece.first; offset < piece.end; offset = after(offset)) {
      const auto known = g.attempts().find(offset);
      const auto failed = known == g.attempts().end() ? 0 : known->second.failed;
      const lease ended{.first = offset,
                        .attempt = failed + 1,
                        .delivered = now.wall,
                        .sums = std::make_shared<const std::vector<std::uint64_t>>(
                            std::vector<std::uint64_t>{0, size_unknown}),
                        .base = offset};
      fail(g, out, just(offset), ended,
           {failed_because::nack, "its transaction did not acknowledge it", {}}, now, random);
    }
}

} // namespace waybill
