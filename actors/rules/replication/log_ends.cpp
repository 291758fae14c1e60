// Keeps the questions to each reachable node, and the answers about its log's end.
#include "actors/rules/replication/log_ends.hpp"

#include <algorithm>

namespace waybill {

log_ends::round log_ends::ask(milliseconds now, const std::vector<std::uint64_t>& reachable) {
  const auto is_away = [&](const auto& each) {
    return std::ranges::find(reachable, each.first) == reachable.end();
  };
  std::erase_if(asked_, is_away);
  std::erase_if(heard_, is_away);
  round next;
  for (const auto node : reachable) {
    const auto [last, is_first] = asked_.try_emplace(node, now);
    if (!is_first && now - last->second < again_)
      continue;
    last->second = now;
    next.whom.push_back(node);
    next.has_first |= is_first;
  }
  if (next.has_first)
    since_ = now;
  return next;
}

void log_ends::hear(epoch asked_in, std::uint64_t node, const replica_end& what) {
  if (asked_in == current_ && asked_.contains(node))
    heard_.insert_or_assign(node, what);
}

void log_ends::tell(candidate& c, milliseconds now) const {
  c.asking_for = now - since_;
  for (const auto& [node, end] : heard_)
    c.ends.push_back(end);
}

} // namespace waybill
