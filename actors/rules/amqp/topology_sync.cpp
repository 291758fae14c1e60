// Every decision is taken anew from the markers, so a step may fail or be repeated at any point.
#include "actors/rules/amqp/topology_sync.hpp"

#include <algorithm>
#include <utility>

namespace waybill::amqp {

namespace {

/// A node writes its marker at least so often, and no round waits for one that has been silent for
/// so long.
constexpr milliseconds marker_refresh = std::chrono::hours{1}, retired_after = std::chrono::days{7};

std::uint64_t number_of(wall_time at) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(at.time_since_epoch().count(), 0));
}

revision revision_in(const revision_map& all, const std::string& node) {
  const auto found = all.find(node);
  return found == all.end() ? revision{} : found->second;
}

revision_map merged(revision_map into, const revision_map& more) {
  for (const auto& [node, number] : more)
    into[node] = std::max(into[node], number);
  return into;
}

} // namespace

topology_sync::topology_sync(std::string node, const stored_lines& stored,
                             milliseconds round_timeout)
    : node_{std::move(node)}, round_timeout_{round_timeout}, replica_{stored} {}

// ---- Markers ------------------------------------------------------------------------------------

sync_marker topology_sync::own_marker() const {
  const auto found = markers_.find(node_);
  return found == markers_.end() ? sync_marker{} : found->second;
}

template <class Member>
auto topology_sync::highest(Member sync_marker::*member) const {
  Member most{};
  for (const auto& [node, each] : markers_)
    most = std::max(most, each.*member);
  return most;
}

revision_map topology_sync::covered() const {
  revision_map all;
  for (const auto& [node, each] : markers_) {
    all = merged(std::move(all), each.covers);
    all[node] = std::max(all[node], each.number);
  }
  return all;
}

std::vector<std::string> topology_sync::peers() const {
  const auto known = merged(covered(), replica_.marker().covers);
  const auto newest = replica_.marker().number.value;
  std::vector<std::string> all;
  for (const auto& [node, number] : known)
    if (node != node_ &&
        (number.value + static_cast<std::uint64_t>(retired_after.count()) > newest ||
         number == revision{}))
      all.push_back(node);
  return all;
}

record_changes topology_sync::write_marker(const sync_marker& next) const {
  const auto key = std::string{marker_prefix} + node_;
  const auto there = records_.find(key);
  return {{key, there == records_.end() ? 0 : there->second.version, to_text(next)}};
}

// ---- News ---------------------------------------------------------------------------------------

void topology_sync::interrupt() {
  is_in_step_ = false;
  was_interrupted_ = true;
  writing_.reset();
}

void topology_sync::begin_listing() {
  interrupt();
  for (const auto& [key, each] : std::exchange(records_, {}))
    if (!key.starts_with(marker_prefix))
      changed_.insert(key);
  markers_.clear();
}

void topology_sync::take(const std::string& key, coordinator_record now) {
  if (!key.starts_with(marker_prefix)) {
    changed_.insert(key);
    if (is_in_step_)
      replica_.take(key, now.text);
  } else {
    const auto node = key.substr(marker_prefix.size());
    const auto marker = markers_[node] = parse_marker(now.text);
    if (now.version == 0)
      markers_.erase(node);
    const bool is_lost = node == node_ && marker.number < replica_.marker().number;
    if (is_lost && is_in_step_) // somebody is removing the records, one by one
      replica_.undo_deletions();
    if (is_lost || (is_in_step_ && marker.asked > settled_)) {
      is_in_step_ = false;
      is_recovering_ = true;
    }
  }
  if (now.version == 0)
    records_.erase(key);
  else
    records_.insert_or_assign(key, std::move(now));
}

std::vector<std::pair<std::string, coordinator_record>> topology_sync::take_trusted() {
  std::vector<std::pair<std::string, coordinator_record>> news;
  if (!is_in_step_)
    return news;
  for (const auto& key : std::exchange(changed_, {})) {
    const auto found = records_.find(key);
    news.emplace_back(key, found == records_.end() ? coordinator_record{} : found->second);
  }
  return news;
}

// ---- Questions ----------------------------------------------------------------------------------

bool topology_sync::is_marked() const {
  return !replica_.has_unmarked() && begun_ <= replica_.marker().number;
}

bool topology_sync::is_alone() const {
  if (started_ == revision{})
    return true;
  const auto heard = std::ranges::count_if(markers_, [this](const auto& each) {
    return each.first != node_ && revision_in(each.second.covers, node_) >= started_;
  });
  return 2 * (static_cast<std::size_t>(heard) + 1) <= peers().size() + 1;
}

std::optional<std::vector<std::string>> topology_sync::awaited() const {
  if (!recovery_)
    return std::nullopt;
  auto silent = peers();
  std::erase_if(silent, [this](const std::string& node) {
    const auto found = markers_.find(node);
    return found != markers_.end() && found->second.answered >= recovery_->round;
  });
  return silent;
}

/// A node that has started waits for the others to name it.
bool topology_sync::owes_marker(wall_time now) const {
  const auto own = own_marker();
  const auto is_unnamed = [&](const auto& each) {
    return each.first != node_ && revision_in(own.covers, each.first) < each.second.started;
  };
  return !is_marked() || started_ == revision{} || own.settled < settled_ ||
         number_of(now - marker_refresh) > own.number.value ||
         std::ranges::any_of(markers_, is_unnamed);
}

bool topology_sync::has_work(wall_time now) const { return !is_in_step_ || owes_marker(now); }

bool topology_sync::has_new_covers() const {
  const auto& stored = replica_.marker().covers;
  auto known = merged(covered(), stored);
  known.erase(node_);
  return known != stored;
}

// ---- Steps --------------------------------------------------------------------------------------

/// News of a marker may overtake news of the records before it, but not a later flush.
void topology_sync::begin_step() {
  writing_.reset();
  covered_before_ = covered();
  settled_before_ = highest(&sync_marker::settled);
}

void topology_sync::check(const sync_time& now) {
  const auto& stored = replica_.marker();
  const auto asked = highest(&sync_marker::asked);
  const bool is_behind = own_marker().number < stored.number;
  // A record without a marker may be lost or deleted. The node that made it knows.
  const bool has_doubt =
      is_behind || (started_ != revision{} && replica_.misses_unmarked(records_));
  if (!recovery_ && has_doubt) {
    const recovery_round next{
        std::max(number_of(now.wall), std::max(asked, stored.asked).value + 1)};
    recovery_ = {asked > stored.asked ? asked : next, now.steady};
  } else if (!recovery_ && asked > settled_) {
    recovery_ = {asked, now.steady};
  }
  if (!recovery_)
    return;
  if (was_interrupted_)
    recovery_->since = now.steady;
  recovery_->round = std::max(recovery_->round, asked);
  recovery_->is_behind = recovery_->is_behind || is_behind;
  is_recovering_ = true;
}

/// What an outdated node knows as deleted may have been made again. A binding of the previous
/// release has no id, and then looks the same.
bool topology_sync::is_outdated() const {
  const auto& stored = replica_.marker();
  return std::ranges::any_of(markers_, [&stored](const auto& each) {
    return each.second.restored > std::max(stored.number, revision_in(stored.covers, each.first));
  });
}

bool topology_sync::awaits_removals() const {
  const auto own = own_marker().restored;
  return std::ranges::any_of(markers_, [this, own](const auto& each) {
    return each.second.answered >= recovery_->round && each.second.restored > own;
  });
}

std::optional<record_changes> topology_sync::recover(milliseconds steady) {
  const auto& stored = replica_.marker();
  const auto round = recovery_->round;
  auto own = own_marker();
  const bool is_settled = settled_before_ >= round;
  if (is_settled && !recovery_->is_behind)
    return std::nullopt;
  if (std::exchange(own.asked, round) < round)
    return write_marker(own);
  if (own.answered < round || own.number < stored.number) {
    if (recovery_->is_behind)
      if (auto lacking = replica_.write_backs(records_, revision_in(covered(), node_));
          !lacking.empty())
        return lacking;
    own.answered = round;
    own.number = std::max(own.number, stored.number);
    own.restored = recovery_->is_behind ? stored.number : revision{};
    own.covers = merged(own.covers, stored.covers);
    return write_marker(own);
  }
  const auto silent = awaited()->size();
  const auto waited = steady - recovery_->since;
  // No timeout replaces most nodes: they may know routes that this one has never seen.
  const bool have_most_answered = 2 * silent < peers().size() + 1;
  if (!is_settled && silent > 0 && (!have_most_answered || waited < round_timeout_))
    return record_changes{};
  if (!recovery_->is_behind || is_outdated()) {
    const bool waits = !is_settled && awaits_removals() && waited < 2 * round_timeout_;
    return waits ? std::optional{record_changes{}} : std::nullopt;
  }
  auto deleted = replica_.removals(records_);
  return deleted.empty() ? std::nullopt : std::optional{std::move(deleted)};
}

record_changes topology_sync::follow(const sync_time& now) {
  auto next = replica_.marker();
  next.covers = merged(std::move(next.covers), covered_before_);
  next.covers.erase(node_);
  if (!owes_marker(now.wall)) {
    if (next.covers != replica_.marker().covers)
      replica_.set_marker(next);
    return {};
  }
  const auto own = own_marker();
  const auto before = std::max({highest(&sync_marker::number), next.number, begun_});
  next.number = begun_ = revision{std::max(number_of(now.wall), before.value + 1)};
  next.started = started_ == revision{} ? next.number : started_;
  next.asked = next.answered = next.settled = settled_;
  next.restored = own.restored;
  replica_.begin_marker(next.number);
  writing_ = next;
  return write_marker(next);
}

record_changes topology_sync::decide(const sync_time& now) {
  if (is_in_step_)
    return follow(now);
  check(now);
  was_interrupted_ = false;
  if (recovery_) {
    if (auto changes = recover(now.steady))
      return *std::move(changes);
    settled_ = std::exchange(recovery_, std::nullopt)->round;
  }
  settled_ = std::max(settled_, replica_.marker().settled);
  is_in_step_ = true;
  is_recovering_ = false;
  replica_.take_all(records_);
  return follow(now);
}

void topology_sync::end_step() {
  if (const auto written = std::exchange(writing_, std::nullopt)) {
    started_ = written->started;
    replica_.set_marker(*written);
  }
}

} // namespace waybill::amqp
