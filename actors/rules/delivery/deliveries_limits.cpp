// Length limits: each call goes to the dispatcher of its group.
#include "actors/rules/delivery/deliveries_impl.hpp"

namespace waybill {

group_length deliveries::backlog_of(std::string_view group, const body_sizes& sizes) const {
  const auto* const member = impl_->find(group);
  return member ? member->leading.backlog(member->state, impl_->state.next, sizes) : group_length{};
}

std::uint64_t deliveries::drop_oldest(std::string_view group, const body_sizes& sizes) {
  auto* const member = impl_->find(group);
  if (!member || member->state.policy().overflow != overflow_mode::dead_letter || !may_propose())
    return 0;
  return member->leading.drop_oldest(member->state, impl_->state.next, sizes);
}

void deliveries::overflow(std::string_view group, offset_range messages) {
  if (auto* const member = impl_->find(group))
    member->leading.overflow(member->state, messages);
}

void deliveries::bury_loaded(const moment& told, const message_lookup& look) {
  const auto now = impl_->timely(told);
  if (!may_propose())
    return;
  for (auto& [name, each] : impl_->groups)
    each.leading.bury_loaded(each.state, impl_->gathered, now, look, impl_->wanted);
}

} // namespace waybill
