// Adds to the edge counts, and copies them out.
#include "actors/figures/edge_counters.hpp"

namespace waybill {

void edge_counters::count(edge_protocol by, answered_request what) {
  const std::lock_guard lock{guard_};
  auto& gateway = counts_.gateways[static_cast<std::size_t>(by)];
  gateway.confirmed += what.confirmed;
  gateway.stored += what.stored;
  if (what.stored > what.confirmed) // a surplus must not hide a later loss
    gateway.unconfirmed += what.stored - what.confirmed;
}

void edge_counters::advance(edge_protocol of, const gateway_counts& from,
                            const gateway_counts& to) {
  using counts = gateway_counts;
  const std::lock_guard lock{guard_};
  auto& sum = counts_.gateways[static_cast<std::size_t>(of)];
  for (const auto term :
       {&counts::confirmed, &counts::fanout, &counts::unconfirmed, &counts::stored,
        &counts::unroutable, &counts::returned, &counts::queue_deleted})
    sum.*term += to.*term - from.*term; // wraps around when a term falls
}

void edge_counters::count_dropped(drop_reason why, std::uint64_t messages) {
  const std::lock_guard lock{guard_};
  counts_.dropped[static_cast<std::size_t>(why)] += messages;
}

void edge_counters::count_restored(drop_reason why, wall_time dropped, std::uint64_t messages) {
  const std::lock_guard lock{guard_};
  if (dropped >= counts_.since)
    counts_.restored[static_cast<std::size_t>(why)] += messages;
}

edge_counts edge_counters::read() const {
  const std::lock_guard lock{guard_};
  auto all = counts_;
  for (const auto& each : all.gateways) {
    all.dropped[static_cast<std::size_t>(drop_reason::unroutable)] += each.unroutable;
    all.dropped[static_cast<std::size_t>(drop_reason::returned)] += each.returned;
    all.dropped[static_cast<std::size_t>(drop_reason::queue_deleted)] += each.queue_deleted;
  }
  return all;
}

} // namespace waybill
