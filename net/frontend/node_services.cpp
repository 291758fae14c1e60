// The rate-limited logs, and what protocols may ask of the actor system.
#include "net/frontend/node_services.hpp"

namespace waybill::frontend {

bool repeat_filter::is_new(const std::string& line) {
  const auto now = std::chrono::steady_clock::now();
  const std::lock_guard lock{guard_};
  if (now - since_ >= period_ || (seen_.size() >= lines_max_ && when_full_ == overflow::forget)) {
    seen_.clear();
    since_ = now;
  }
  return seen_.size() < lines_max_ && seen_.insert(line).second;
}

node_services::node_services(caf::actor_system& actors, context_ptr node, access_options admission,
                             std::function<void(const std::string&)> log_line)
    : system{actors}, context{std::move(node)}, access{std::move(admission)},
      log{std::move(log_line)}, refusals_{std::chrono::minutes{1}, 1'000,
                                          repeat_filter::overflow::suppress},
      accesses_{std::chrono::minutes{10}, 10'000, repeat_filter::overflow::forget} {}

bool node_services::leads(const topic_view::place& partition) const {
  return partition.leader && partition.leader.node() == system.node();
}

void node_services::log_refusal(const std::string& address, const std::string& reason) {
  const auto line = "a client " + (address.empty() ? "at the socket" : "from " + address) +
                    " is refused: " + reason;
  if (refusals_.is_new(line))
    log(line);
}

void node_services::log_access_once(const access_event& event) {
  if (accesses_.is_new(event.user + " " + event.by + " " + event.from + " " + event.what + " " +
                       event.refusal))
    access.log->note(event);
}

} // namespace waybill::frontend
