// Users' limits, the record of visits, and the rate-limited log of refusals.
#include "net/rpc/gate.hpp"

#include "actors/access/traffic.hpp"

namespace waybill::rpc {

namespace {

constexpr std::size_t past_visits_max = 10'000; ///< beyond it, visits without a connection go
constexpr std::size_t told_max = 1'000;         ///< lines a minute: a scan fills no disk
constexpr milliseconds told_for{60'000};

} // namespace

std::uint64_t gate::limit_of(const user& who, user_limit which) const {
  return waybill::limit_of(who, which, options_.user_limits);
}

visit& gate::visit_of(const visit_key& which) {
  if (visits_.size() >= visits_tidied_ + past_visits_max) {
    std::erase_if(visits_, [](const auto& each) { return each.second.open == 0; });
    visits_tidied_ = visits_.size();
  }
  return visits_[which];
}

void gate::tell(const std::string& address, const std::string& words) {
  if (now() - told_since_ >= told_for) {
    told_.clear();
    told_since_ = now();
  }
  const auto line = "a client " + (address.empty() ? "at the socket" : "from " + address) +
                    " is refused: " + words;
  if (told_.size() < told_max && told_.insert(line).second)
    options_.log(line);
}

} // namespace waybill::rpc
