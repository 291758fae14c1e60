// Finds the replicas that hold up commits, and words the wait for people.
#include "actors/rules/replication/commit_wait.hpp"

#include <algorithm>
#include <array>
#include <cstdio>

namespace waybill {

namespace {

std::string utc_text(wall_time at) {
  const auto second = std::chrono::floor<std::chrono::seconds>(at);
  const auto day = std::chrono::floor<std::chrono::days>(second);
  const std::chrono::year_month_day date{day};
  const std::chrono::hh_mm_ss time{second - day};
  std::array<char, 96> text{};
  std::snprintf(text.data(), text.size(), "%04d-%02u-%02uT%02d:%02d:%02dZ",
                static_cast<int>(date.year()), static_cast<unsigned>(date.month()),
                static_cast<unsigned>(date.day()), static_cast<int>(time.hours().count()),
                static_cast<int>(time.minutes().count()), static_cast<int>(time.seconds().count()));
  return text.data();
}

/// `node 2`, `node 2 or 3`, `nodes 2 and 3`, `2 of the nodes 2, 3, 4`.
std::string whom(const commit_wait& w) {
  const auto listed = [&w](const std::string& last) {
    std::string text;
    for (std::size_t i = 0; i < w.nodes.size(); ++i)
      text += (i == 0 ? "" : i + 1 == w.nodes.size() ? last : ", ") + w.nodes[i];
    return text;
  };
  if (w.needed == 1)
    return "node " + listed(" or ");
  if (w.needed >= w.nodes.size())
    return "nodes " + listed(" and ");
  return std::to_string(w.needed) + " of the nodes " + listed(", ");
}

} // namespace

std::optional<commit_wait> find_wait(const wait_question& q) {
  commit_wait wait;
  std::size_t members = 1;
  std::optional<milliseconds> silent_since;
  for (const auto& each : q.others) {
    if (!each.is_member)
      continue;
    ++members;
    if (!each.silent_since || q.now - *each.silent_since <= q.patience) {
      ++wait.answering;
      continue;
    }
    silent_since = std::min(silent_since.value_or(*each.silent_since), *each.silent_since);
    wait.nodes.push_back(each.node);
  }
  const bool may_leave = wait.answering >= q.min_in_sync;
  const auto since = silent_since              ? silent_since
                     : members < q.min_in_sync ? q.short_since
                                               : std::nullopt;
  if (!since || q.now - *since < (may_leave ? 2 : 1) * q.patience)
    return std::nullopt;
  wait.since = *since;
  if (may_leave) {
    wait.needed = wait.nodes.size();
    return wait;
  }
  wait.needed = q.min_in_sync - wait.answering;
  for (const auto& each : q.others) // any other replica that catches up does as well
    if (!each.is_member)
      wait.nodes.push_back(each.node);
  std::ranges::sort(wait.nodes);
  return wait;
}

std::string to_text(const commit_wait& what, const std::string& undone, std::size_t min_in_sync,
                    wall_time since) {
  const auto waits = undone + " since " + utc_text(since) + ": it waits for " +
                     (what.nodes.empty() ? "another replica" : whom(what));
  if (what.answering >= min_in_sync)
    return waits + ", which cannot leave the in-sync set until the coordinator records the change";
  return waits + ", because " + std::to_string(min_in_sync) +
         " replicas must store a message, and " + std::to_string(what.answering) +
         (what.answering == 1 ? " does" : " do");
}

} // namespace waybill
