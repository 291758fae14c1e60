// The table of partitions' loads.
#include "actors/partition_loads.hpp"

#include "actors/context.hpp"

namespace waybill {

bool is_backpressure(ec code) {
  return code == ec::overloaded || code == ec::queue_full || code == ec::disk_full ||
         code == ec::extension_failed;
}

failure behind_refused_batch() {
  return {ec::overloaded,
          "an earlier batch for this partition was refused; send both again, in order"};
}

bool longest_waiter::goes_before(milliseconds arrived, milliseconds now) const {
  constexpr milliseconds lead_min{1'000}; // a strict order would leave room unused between polls
  const std::lock_guard lock{guard_};
  return now < expires_ && arrived - arrived_ >= lead_min;
}

void longest_waiter::enter(milliseconds arrived, milliseconds now) {
  constexpr milliseconds duration{500};
  const std::lock_guard lock{guard_};
  if (now < expires_ && arrived > arrived_)
    return;
  arrived_ = arrived;
  expires_ = now + duration;
}

void longest_waiter::leave(milliseconds arrived) {
  const std::lock_guard lock{guard_};
  if (arrived == arrived_)
    expires_ = {};
}

std::shared_ptr<partition_loads> make_partition_loads() {
  return std::make_shared<partition_loads>();
}

std::shared_ptr<partition_load> partition_loads::of(partition_id partition,
                                                    const node_memory& memory) {
  const std::lock_guard lock{guard_};
  if (loads_.size() >= sweep_at_) {
    std::erase_if(loads_, [](const auto& each) { return each.second.expired(); });
    sweep_at_ = 2 * loads_.size() + 16;
  }
  auto& known = loads_[partition];
  auto load = known.lock();
  if (!load) {
    load = std::make_shared<partition_load>(memory_account{memory.uncommitted});
    known = load;
  }
  return load;
}

} // namespace waybill
