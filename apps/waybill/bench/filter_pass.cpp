// Consumes through a tag filter until the group's counts cover the whole backlog.
#include "apps/waybill/bench/filter_pass.hpp"

#include "apps/waybill/bench/plan.hpp"
#include "apps/waybill/common/signals.hpp"

namespace waybill::cli::bench {

namespace {

constexpr std::chrono::seconds stall_timeout{60};
/// The counts are read after this long without a message, which bounds the error of the time.
constexpr milliseconds count_interval{5};

std::uint64_t settled_messages(client& depot, const std::string& topic) {
  std::uint64_t settled = 0;
  for (const auto& group : depot.list_groups(topic))
    for (const auto& each : group.partitions)
      settled += each.acked + each.filtered;
  return settled;
}

} // namespace

std::uint64_t pass_over_backlog(client& depot, const std::string& topic, std::uint64_t messages) {
  using std::chrono::steady_clock;
  auto from = depot.subscribe(topic, "bench", {.filter = tag_filter({matching_tag})});
  std::uint64_t settled = 0;
  auto deadline = steady_clock::now() + stall_timeout;
  while (settled < messages && steady_clock::now() < deadline && !stop_signal::requested()) {
    while (const auto m = from.next(count_interval)) {
      if (m->tag() != matching_tag)
        throw client_error{
            {ec::damaged, "Message " + m->id() + " was delivered, but does not match the filter."}};
      from.ack(*m);
    }
    if (const auto now = settled_messages(depot, topic); now > settled) {
      settled = now;
      deadline = steady_clock::now() + stall_timeout;
    }
  }
  return settled;
}

} // namespace waybill::cli::bench
