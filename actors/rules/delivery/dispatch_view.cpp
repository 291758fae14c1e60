// What a group has out, for people and for the books. See dispatch.hpp.
#include "actors/rules/delivery/dispatch.hpp"

namespace waybill {

namespace {

void add_holdings(consumer_view& to, const consumer_view& more) {
  to.held += more.held;
  to.first = std::min(to.first, more.first);
  to.since = std::min(to.since, more.since);
  to.until = std::min(to.until, more.until);
  to.settled = std::max(to.settled, more.settled);
  to.is_silent = to.is_silent && more.is_silent;
}

} // namespace

std::uint64_t dispatch::out_count() const {
  return held_ + settling_.count() + starting_.size() + reserved_.size();
}

/// A credit that goes round among partitions leaves a byte in each. A pause leaves none.
std::uint32_t dispatch::receiving_count() const {
  return static_cast<std::uint32_t>(std::ranges::count_if(
      consumers_, [](const auto& each) { return each.second.credit_bytes > 0; }));
}

std::uint32_t dispatch::shown_consumer_count() const {
  std::set<std::string_view> holders;
  auto count = consumer_count();
  for (const auto& [who, c] : consumers_)
    if (c.credit_bytes == 0 && c.held > 0 && !holders.insert(c.name).second)
      --count;
  return count;
}

void dispatch::worked(consumer_id who, wall_time now) {
  if (const auto found = consumers_.find(who); found != consumers_.end())
    found->second.settled = now;
}

std::vector<std::string> dispatch::passed_limits(const group& g) const {
  std::vector<std::string> all;
  if (g.settled_ranges() > settled_ranges_max())
    all.emplace_back("delivery.settled-ranges-max");
  if (g.attempts().size() > limits_.waiting_max)
    all.emplace_back("delivery.waiting-max");
  if (behind_count() > limits_.behind_max)
    all.emplace_back("delivery.behind-max");
  return all;
}

std::vector<consumer_view> dispatch::consumer_views(const moment& now) const {
  std::vector<consumer_view> all;
  std::map<std::string_view, std::size_t> holders;
  for (const auto& [who, c] : consumers_) {
    consumer_view view{.name = c.name,
                       .held = c.held,
                       .first = {},
                       .settled = c.settled,
                       .is_silent = silent_.contains(who)};
    if (!c.leases.empty()) {
      view.first = c.leases.begin()->second.first;
      view.since = view.until = wall_time::max();
    }
    for (const auto& [end, run] : c.leases) {
      view.since = std::min(view.since, run.delivered);
      view.until = std::min(view.until, now.wall + (run.until - now.steady));
    }
    // Each take over HTTP is a holder without credit. People see those of one name as one.
    if (c.credit_bytes == 0 && c.held > 0)
      if (const auto [place, is_new] = holders.emplace(c.name, all.size()); !is_new) {
        add_holdings(all[place->second], view);
        continue;
      }
    all.push_back(std::move(view));
  }
  return all;
}

std::vector<consumer_view> dispatch::holder_views() const {
  std::vector<consumer_view> all;
  for (const auto& [who, c] : consumers_) {
    const bool is_silent = silent_.contains(who);
    if (c.leases.empty() && !is_silent)
      continue;
    all.push_back({.name = c.name, .held = c.held, .settled = c.settled, .is_silent = is_silent});
    if (!c.leases.empty()) {
      all.back().first = c.leases.begin()->second.first;
      all.back().since = c.leases.begin()->second.delivered;
    }
  }
  return all;
}

std::optional<std::pair<message_offset, wall_time>>
dispatch::next_delayed(const moment& now) const {
  const auto next = delayed_.first();
  if (!next)
    return std::nullopt;
  return std::pair{next->second, now.wall + (next->first - now.steady)};
}

std::vector<offset_range> dispatch::held_by(consumer_id who) const {
  std::vector<offset_range> all;
  for (const auto& [end, run] : consumers_.at(who).leases)
    all.push_back({run.first, end});
  return all;
}

std::vector<offset_range> dispatch::out_ranges() const {
  offset_set all = settling_;
  for (const auto& [who, c] : consumers_) {
    for (const auto& [end, run] : c.leases)
      all.add({run.first, end});
  }
  for (const auto& [offset, who] : starting_)
    all.add(just(offset));
  for (const auto& [offset, who] : reserved_)
    all.add(just(offset));
  return all.ranges();
}

std::vector<offset_range> dispatch::delayed_ranges() const {
  offset_set all;
  for (const auto& [offset, due] : delayed_.times())
    all.add(just(offset));
  return all.ranges();
}

} // namespace waybill
