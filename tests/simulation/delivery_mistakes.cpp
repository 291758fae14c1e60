// Mistakes inside a group's dispatcher, which its invariants must find.
#include "actors/rules/delivery/deliveries_impl.hpp"
#include "planted_mistakes.hpp"

namespace waybill {

void planted_mistakes::keep_leased_ready(deliveries& of) {
  for (auto& [name, each] : of.impl_->groups)
    for (const auto who : each.leading.consumers())
      for (const auto& range : each.leading.held_by(who))
        each.leading.returned_.add(range);
}

void planted_mistakes::forget_delayed(deliveries& of) {
  for (auto& [name, each] : of.impl_->groups)
    each.leading.delayed_ = {};
}

} // namespace waybill
