// The environment of `metadata::sync`, in the order of actors/metadata/metadata_steps.cpp.
#include "metadata_world.hpp"

#include <algorithm>

namespace waybill::simulation {

using std::chrono::milliseconds;

std::size_t metadata_world::add_node(milliseconds clock_ahead) {
  nodes_.push_back({clock_ahead});
  return nodes_.size() - 1;
}

void metadata_world::start(std::size_t node) {
  stop(node);
  auto& own = nodes_.at(node);
  const auto& rules = own.rules.emplace(
      rows_,
      metadata::sync_options{std::to_string(node), metadata::node_kind::clustered, round_timeout},
      metadata::stored_lines{own.disk.begin(), own.disk.end()});
  own.view.clear();
  for (const auto& [key, record] : rules.records().list({}))
    own.view[key] = record.text;
  connect(node);
}

void metadata_world::stop(std::size_t node) {
  disconnect(node);
  nodes_.at(node).rules.reset();
}

void metadata_world::wipe(std::size_t node) {
  stop(node);
  nodes_.at(node).disk.clear();
}

void metadata_world::disconnect(std::size_t node) {
  auto& own = nodes_.at(node);
  if (!std::exchange(own.is_connected, false))
    return;
  at(node).interrupt();
  check(node);
  own.is_repaired = false;
  own.now = phase::idle;
  note_running();
}

void metadata_world::connect(std::size_t node) {
  auto& own = nodes_.at(node);
  if (std::exchange(own.is_connected, true))
    return;
  own.unsent.clear();
  for (const auto& row : rows_) {
    metadata::record_news all;
    for (const auto& each : records_)
      if (each.first.starts_with(row.prefix))
        all.emplace_back(each);
    at(node).take_listing(row.prefix, std::move(all));
  }
  publish(node);
  note_running();
}

void metadata_world::note_running() {
  const auto count = std::ranges::count(nodes_, true, &node_state::is_connected);
  for (auto& each : nodes_)
    if (each.is_connected && each.rules)
      each.rules->set_running(count > 1 ? metadata::running_peers::some
                                        : metadata::running_peers::none);
}

std::string metadata_world::seen_by(std::size_t node, const std::string& key) const {
  const auto& view = nodes_.at(node).view;
  const auto found = view.find(key);
  return found == view.end() ? std::string{} : found->second;
}

wall_time metadata_world::clock_of(std::size_t node) const {
  return wall_time{now_ + nodes_.at(node).clock_ahead};
}

// ---- The coordinator ----------------------------------------------------------------------------

std::string metadata_world::recorded(const std::string& key) const {
  const auto found = records_.find(key);
  return found == records_.end() ? std::string{} : found->second.text;
}

void metadata_world::restore(records from) {
  for (std::size_t node = 0; node < size(); ++node)
    disconnect(node);
  records_ = std::move(from);
}

void metadata_world::put(const std::string& key, const std::string& text) {
  ++writes_;
  now_ += milliseconds{1};
  if (text.empty())
    records_.erase(key);
  else
    records_[key] = {records_[key].version + 1, text};
  for (auto& each : nodes_)
    each.unsent.insert(key);
}

void metadata_world::take_written(std::size_t node, const std::string& key,
                                  const std::string& text) {
  at(node).records().offer(key, text);
  publish(node);
  store(nodes_.at(node), at(node).records().take_urgent());
}

// ---- Steps --------------------------------------------------------------------------------------

void metadata_world::check(std::size_t node) {
  if (const auto violation = at(node).records().check_invariants())
    throw broken_metadata_promise{"at node " + std::to_string(node) + ", " + *violation};
}

void metadata_world::publish(std::size_t node) {
  check(node);
  for (auto& [key, record] : take_news(node))
    nodes_.at(node).view[key] = std::move(record.text);
}

void metadata_world::store(node_state& of, const metadata::stored_lines& lines) const {
  for (const auto& [name, line] : lines)
    if (line.empty())
      of.disk.erase(name);
    else if (is_stored(name))
      of.disk[name] = line;
}

void metadata_world::deliver(std::size_t node, std::size_t row) {
  auto& own = nodes_.at(node);
  const auto prefix = rows_[row % rows_.size()].prefix;
  metadata::record_news news;
  std::erase_if(own.unsent, [&](const std::string& key) {
    if (!key.starts_with(prefix))
      return false;
    const auto found = records_.find(key);
    news.emplace_back(key,
                      found == records_.end() ? metadata::coordinator_record{} : found->second);
    return true;
  });
  if (news.empty())
    return;
  at(node).take(news);
  publish(node);
}

void metadata_world::flush(std::size_t node) {
  for (std::size_t row = rows_.size(); row > 0; --row) // the markers come first
    deliver(node, row - 1);
  nodes_.at(node).unsent.clear();
}

void metadata_world::decide(std::size_t node) {
  auto& own = nodes_.at(node);
  flush(node);
  const auto requests = at(node).decide({now_, clock_of(node)});
  own.reads.assign(requests.reads.begin(), requests.reads.end());
  own.writes.assign(requests.writes.begin(), requests.writes.end());
  own.has_failed = false;
  own.is_repaired = own.is_repaired || !at(node).records().has_disputes();
  writes_ += requests.reads.size();
  publish(node);
  on_decided(node);
}

bool metadata_world::advance(std::size_t node) {
  auto& own = nodes_.at(node);
  auto& rules = at(node);
  if (own.now == phase::idle) {
    rules.begin_step();
    own.now = phase::flushing;
  } else if (std::exchange(own.now, phase::requesting) == phase::flushing) {
    decide(node);
  } else if (!own.reads.empty()) {
    const auto text = recorded(own.reads.front());
    rules.records().take_evidence(own.reads.front(), {text.empty() ? 0u : 1u, text});
    own.reads.pop_front();
    check(node);
  } else if (!own.writes.empty()) {
    const auto& [key, over, text] = own.writes.front();
    if (const auto there = records_.find(key);
        over == (there == records_.end() ? 0 : there->second.version))
      put(key, text);
    own.has_failed = own.has_failed || recorded(key) != text;
    own.writes.pop_front();
  } else {
    own.now = phase::idle;
    if (own.has_failed || !rules.records().is_in_step() || rules.records().has_disputes())
      return false;
    rules.end_step();
    store(own, rules.records().take_unstored(SIZE_MAX));
    check(node);
    return true;
  }
  return false;
}

bool metadata_world::step(std::size_t node) {
  bool is_stored_now = advance(node);
  while (nodes_.at(node).now != phase::idle)
    is_stored_now = advance(node);
  return is_stored_now;
}

bool metadata_world::run() {
  constexpr int turns_max = 60;
  for (int turn = 0, quiet = 0; turn < turns_max; ++turn) {
    const auto before = writes_;
    for (std::size_t node = 0; node < size(); ++node)
      if (is_connected(node))
        step(node);
    quiet = writes_ == before ? quiet + 1 : 0;
    if (quiet == 2)
      return true;
  }
  return false;
}

} // namespace waybill::simulation
