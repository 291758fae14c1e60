// Who may come in, on which loop, and who has to make room.
#include "net/frontend/connection_table.hpp"

#include "config/ip_network.hpp"

namespace waybill::frontend {

namespace {

/// Connections without a login. Beyond so many the oldest goes, so that honest ones get through.
constexpr std::size_t newcomers_max = 1'024, newcomers_of_address_max = 64;
/// A new connection is not evicted this soon. When all clients come back at once, later ones wait.
constexpr milliseconds newcomer_spared{500}, newcomer_of_address_spared{2'000};
/// One whose password waits for its check is spared longer, but must not keep all others out.
constexpr milliseconds checked_newcomer_spared{5'000};

} // namespace

/// Loops with equally many connections take turns.
std::optional<connection_id> connection_table::add(milliseconds now) {
  const std::lock_guard lock{guard_};
  if (total_ >= options_.connections_max)
    return std::nullopt;
  connection_id made{++arrivals_, arrivals_ % open_.size()};
  for (std::size_t step = 1; step < open_.size(); ++step)
    if (const auto other = (arrivals_ + step) % open_.size(); open_[other] < open_[made.loop])
      made.loop = other;
  ++open_[made.loop];
  newcomers_.emplace(made.number, newcomer{made.loop, now});
  options_.counted(++total_);
  return made;
}

connection_id connection_table::move_to_first_loop(connection_id id) {
  const std::lock_guard lock{guard_};
  --open_[id.loop];
  ++open_.front();
  newcomers_.at(id.number).loop = 0;
  return {id.number, 0};
}

void connection_table::remove(connection_id id) {
  const std::lock_guard lock{guard_};
  newcomers_.erase(id.number);
  --open_[id.loop];
  options_.counted(--total_);
}

void connection_table::set_address(connection_id id, const std::string& address) {
  const std::lock_guard lock{guard_};
  if (const auto found = newcomers_.find(id.number); found != newcomers_.end())
    found->second.address = address;
}

void connection_table::spare_until(connection_id id, milliseconds when) {
  const std::lock_guard lock{guard_};
  if (const auto found = newcomers_.find(id.number); found != newcomers_.end())
    found->second.spared_until = when;
}

void connection_table::set_established(connection_id id, milliseconds now) {
  const std::lock_guard lock{guard_};
  newcomers_.erase(id.number);
  last_login_ = std::max(last_login_, now);
}

/// A crowd logs in slowly because of its size. A client that was evicted would come again, and cost
/// a second handshake.
bool connection_table::are_logins_progressing(milliseconds now) const {
  return now - last_login_ < newcomer_spared;
}

bool connection_table::make_room(milliseconds now, std::vector<connection_id>& evicted) {
  const std::lock_guard lock{guard_};
  if (newcomers_.size() < newcomers_max)
    return true;
  const auto& [number, oldest] = *newcomers_.begin();
  const auto spared = now < oldest.spared_until ? checked_newcomer_spared : newcomer_spared;
  if (are_logins_progressing(now) || now - oldest.since < spared)
    return false;
  evicted.push_back({number, oldest.loop});
  newcomers_.erase(newcomers_.begin());
  return true;
}

std::vector<connection_id> connection_table::evict_excess(milliseconds now) {
  const std::lock_guard lock{guard_};
  std::vector<connection_id> evicted;
  if (newcomers_.size() <= newcomers_of_address_max || are_logins_progressing(now))
    return evicted;
  std::map<ip_network, std::size_t> counts;
  for (const auto& [number, each] : newcomers_)
    ++counts[ip_network::of_client(each.address)];
  for (const auto& [number, each] : newcomers_) {
    if (now - each.since < newcomer_of_address_spared)
      break;
    if (counts[ip_network::of_client(each.address)]-- > newcomers_of_address_max &&
        now >= each.spared_until)
      evicted.push_back({number, each.loop});
  }
  for (const auto& each : evicted)
    newcomers_.erase(each.number);
  return evicted;
}

} // namespace waybill::frontend
