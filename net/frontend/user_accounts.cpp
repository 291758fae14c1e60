// Counts under one lock, so that a user's limits hold however many loops ask at once.
#include "net/frontend/user_accounts.hpp"

namespace waybill::frontend {

namespace {

constexpr std::size_t past_visits_max = 10'000; ///< beyond it, visits without a connection go
constexpr std::size_t visit_topics_max = 10;

} // namespace

visit& user_accounts::visit_of(const visit_key& which) {
  if (visits_.size() >= visits_after_cleanup_ + past_visits_max) {
    std::erase_if(visits_, [](const auto& each) { return each.second.open == 0; });
    visits_after_cleanup_ = visits_.size();
  }
  return visits_[which];
}

bool user_accounts::connect(const visit_key& which, std::uint64_t connections_max, wall_time now) {
  const std::lock_guard lock{guard_};
  auto& connections = accounts_[which.user].connections;
  if (connections_max > 0 && connections >= connections_max)
    return false;
  ++connections;
  auto& found = visit_of(which);
  ++found.open;
  found.last = now;
  return true;
}

void user_accounts::disconnect(const visit_key& which) {
  const std::lock_guard lock{guard_};
  --accounts_[which.user].connections;
  --visits_[which].open;
}

void user_accounts::note_request(const visit_key& which, wall_time now) {
  const std::lock_guard lock{guard_};
  visit_of(which).last = now;
}

void user_accounts::note_topic(const visit_key& which, const std::string& topic) {
  const std::lock_guard lock{guard_};
  if (const auto found = visits_.find(which);
      found != visits_.end() && found->second.topics.size() < visit_topics_max)
    found->second.topics.insert(topic);
}

visit_list user_accounts::visits_of(const std::string& user) const {
  const std::lock_guard lock{guard_};
  visit_list found;
  for (auto each = visits_.lower_bound({user, {}, {}, {}});
       each != visits_.end() && each->first.user == user; ++each)
    found.emplace_back(*each);
  return found;
}

std::uint64_t user_accounts::add_pending_partitions(const std::string& user, std::int64_t change) {
  const std::lock_guard lock{guard_};
  return accounts_[user].pending_partitions += static_cast<std::uint64_t>(change);
}

} // namespace waybill::frontend
