// The environment of `metadata::propagation`, in the order of actors/metadata/lease_host.cpp.
#include "lease_world.hpp"

#include <algorithm>

namespace waybill::simulation {

using std::chrono::milliseconds;

lease_world::lease_world() : world_{metadata::all_rows()} {
  world_.take_news = [this](std::size_t node) { return take_news(node); };
}

milliseconds lease_world::clock_of(std::size_t node) const {
  return now_ * nodes_.at(node).speed / 1'000 + std::chrono::hours{node};
}

metadata::record_news lease_world::take_news(std::size_t node) {
  auto& own = nodes_.at(node);
  if (!own.rules)
    own.rules = std::make_unique<metadata::propagation>(
        world_.at(node), metadata::lease_options{std::to_string(node), own.process, lease_duration},
        clock_of(node));
  auto news = own.rules->take_news();
  const bool routes = !world_.at(node).is_recovering();
  if (std::exchange(own.was_told_routes, routes) != routes || !news.empty())
    own.waiting.push_back({.news = news, .routes = routes});
  return news;
}

// ---- Faults -------------------------------------------------------------------------------------

std::size_t lease_world::add_node(int speed) {
  nodes_.push_back({speed});
  return world_.add_node();
}

void lease_world::start(std::size_t node) {
  kill(node);
  nodes_.at(node).process = process_id{++processes_};
  nodes_.at(node).is_cut = false;
  world_.start(node);
  connect(node);
}

void lease_world::kill(std::size_t node) {
  auto& own = nodes_.at(node);
  own = {.speed = own.speed, .silent_since = own.silent_since.value_or(now_)};
  world_.stop(node);
}

void lease_world::stop(std::size_t node) {
  if (auto& own = nodes_.at(node); own.rules && !own.is_paused) {
    own.rules->resign();
    work(node);
    if (reaches_coordinator(node))
      listed_.erase(std::to_string(node));
  }
  kill(node);
}

void lease_world::connect(std::size_t node) {
  auto& own = nodes_.at(node);
  world_.connect(node);
  own.rules->connect(clock_of(node));
  own.silent_since.reset();
  listed_[std::to_string(node)] = own.process;
}

void lease_world::disconnect(std::size_t node) {
  auto& own = nodes_.at(node);
  if (!world_.is_connected(node))
    return;
  world_.disconnect(node);
  own.rules->interrupt();
  own.flushing.reset();
}

void lease_world::cut_coordinator(std::size_t node) { nodes_.at(node).is_cut = true; }

void lease_world::cut_link(std::pair<std::size_t, std::size_t> ends) {
  cut_links_.insert(std::minmax(ends.first, ends.second));
}

void lease_world::isolate(std::size_t node) {
  for (std::size_t other = 0; other < size(); ++other)
    cut_link({node, other});
}

void lease_world::heal(std::size_t node) {
  std::erase_if(cut_links_,
                [node](const auto& each) { return each.first == node || each.second == node; });
  auto& own = nodes_.at(node);
  own.is_paused = own.is_cut = false;
  own.silent_since.reset();
  if (!own.rules)
    start(node);
  else if (!world_.is_connected(node))
    connect(node);
}

void lease_world::restore_coordinator(metadata_world::records from) {
  for (std::size_t node = 0; node < size(); ++node)
    disconnect(node);
  world_.restore(std::move(from));
  listed_.clear();
  for (std::size_t node = 0; node < size(); ++node)
    if (const auto& own = nodes_[node]; own.rules && !own.is_cut && !own.is_paused)
      connect(node);
}

// ---- Clients ------------------------------------------------------------------------------------

bool lease_world::serves(std::size_t node) const {
  const auto& own = nodes_.at(node);
  return own.rules && clock_of(node) < own.rules->serves_until();
}

bool lease_world::reaches_coordinator(std::size_t node) const {
  return world_.is_connected(node) && !nodes_.at(node).is_cut && !nodes_.at(node).is_paused;
}

bool lease_world::can_write(std::size_t node) {
  return reaches_coordinator(node) && world_.is_repaired(node) &&
         world_.at(node).status().is_in_step;
}

void lease_world::write(std::size_t node, const std::string& key, const std::string& text) {
  world_.flush(node); // a writer catches up first
  const auto stamped = world_.at(node).records().stamped(key, text, world_.clock_of(node));
  world_.put(key, stamped);
  world_.take_written(node, key, stamped);
  world_.flush(node);
  for (auto& own = nodes_.at(node); !own.waiting.empty();)
    apply(own);
}

void lease_world::propagate(std::size_t node, std::function<void(bool)> then) {
  auto& own = nodes_.at(node);
  if (const auto number = own.rules->begin_change(clock_of(node)))
    own.changes[*number] = std::move(then);
  else
    then(true);
  work(node);
}

// ---- Time ---------------------------------------------------------------------------------------

void lease_world::work(std::size_t node) {
  auto& own = nodes_.at(node);
  auto& rules = *own.rules;
  const auto now = clock_of(node);
  static_cast<void>(take_news(node));
  for (auto& claim : rules.take_claims())
    if (claims_at_once || own.waiting.empty())
      rules.applied(claim);
    else
      own.waiting.push_back({.claim = std::move(claim)});
  for (const auto& each : rules.take_outcomes(now))
    own.changes.extract(each.number).mapped()(each.lacking.empty());
  for (auto& [name, message] : rules.take_messages(now)) {
    const std::size_t to = std::stoul(name);
    alter(message);
    if (nodes_.at(to).rules && !cut_links_.contains(std::minmax(node, to)))
      nodes_.at(to).inbox.push_back(std::move(message));
  }
  if (!own.flushing && rules.wants_flush(now))
    own.flushing = rules.begin_flush(now);
}

void lease_world::apply(node_state& of) {
  const auto next = std::move(of.waiting.front());
  of.waiting.pop_front();
  for (const auto& [key, record] : next.news)
    if (record.version == 0)
      of.view.erase(key);
    else
      of.view[key] = record.text;
  of.routes = next.routes.value_or(of.routes);
  if (next.claim)
    of.rules->applied(*next.claim);
}

void lease_world::flush(std::size_t node) {
  auto& own = nodes_.at(node);
  world_.flush(node);
  own.rules->set_cluster(listed_);
  own.rules->end_flush(std::exchange(own.flushing, std::nullopt).value());
}

void lease_world::act(std::size_t node, action what) {
  auto& own = nodes_.at(node);
  if (!own.rules || own.is_paused)
    return;
  const bool has_coordinator = reaches_coordinator(node);
  if (what == action::receive && !own.inbox.empty()) {
    own.rules->receive(own.inbox.front(), clock_of(node));
    own.inbox.pop_front();
  } else if (what == action::apply && !own.waiting.empty()) {
    apply(own);
  } else if (what == action::flush && own.flushing && has_coordinator) {
    flush(node);
  } else if (what == action::hear && has_coordinator) {
    world_.flush(node);
    if (std::exchange(own.heard, listed_) != listed_)
      own.rules->set_cluster(listed_);
  } else if (what == action::step && has_coordinator &&
             world_.at(node).has_work(world_.clock_of(node))) {
    world_.step(node);
    own.rules->set_cluster(listed_);
  } else if (what != action::work) {
    return;
  }
  work(node);
  check();
}

void lease_world::run() {
  constexpr int turns = 4;
  for (int turn = 0; turn < turns; ++turn)
    for (std::size_t node = 0; node < size(); ++node) {
      if (turn == 0)
        act(node, reaches_coordinator(node) ? action::hear : action::work);
      if (turn % 2 == 1)
        act(node, action::step);
      act(node, action::flush);
      const auto& own = nodes_[node];
      while (own.rules && !own.is_paused && !(own.inbox.empty() && own.waiting.empty()))
        act(node, own.waiting.empty() ? action::receive : action::apply);
    }
}

void lease_world::pass(milliseconds duration) {
  for (std::size_t node = 0; node < size(); ++node)
    if (auto& own = nodes_[node]; !reaches_coordinator(node))
      own.silent_since = own.silent_since.value_or(now_);
  now_ += duration;
  world_.pass(duration);
  for (std::size_t node = 0; node < size(); ++node) {
    const auto silence = now_ - nodes_[node].silent_since.value_or(now_);
    if (silence >= silence_noticed)
      disconnect(node);
    if (silence >= session_timeout)
      listed_.erase(std::to_string(node));
  }
  check();
}

void lease_world::run_for(milliseconds duration) {
  constexpr milliseconds step{50};
  for (milliseconds passed{}; passed < duration; passed += step) {
    run();
    pass(step);
  }
  run();
}

} // namespace waybill::simulation
