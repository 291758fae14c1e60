// Every decision is taken anew from the markers, so a step may fail or be repeated at any point.
#include "actors/rules/metadata/sync.hpp"

#include <algorithm>
#include <utility>

namespace waybill::metadata {

namespace {

/// A node writes its marker at least so often, and no round waits for one that has been silent for
/// so long.
constexpr milliseconds marker_refresh = std::chrono::hours{1}, retired_after = std::chrono::days{7};
/// A node that has never met another one is the whole cluster once it has a topic.
constexpr std::string_view proof_of_use = "topics/";

std::uint64_t number_of(wall_time at) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(at.time_since_epoch().count(), 0));
}

marker_number number_in(const marker_numbers& all, const std::string& node) {
  const auto found = all.find(node);
  return found == all.end() ? marker_number{} : found->second;
}

marker_numbers highest_of(marker_numbers into, const marker_numbers& more) {
  for (const auto& [node, number] : more)
    into[node] = std::max(into[node], number);
  return into;
}

} // namespace

sync::sync(row_table rows, sync_options options, const stored_lines& stored)
    : options_{std::move(options)}, replica_{rows, options_.kind, stored} {
  replica_.set_in_step(is_single());
}

// ---- Markers ------------------------------------------------------------------------------------

sync_marker sync::own_marker() const {
  const auto found = markers_.find(options_.node);
  return found == markers_.end() ? sync_marker{} : found->second;
}

template <class Member>
auto sync::highest(Member sync_marker::*member) const {
  Member most{};
  for (const auto& [node, each] : markers_)
    most = std::max(most, each.*member);
  return most;
}

marker_numbers sync::covered() const {
  marker_numbers all;
  for (const auto& [node, each] : markers_) {
    all = highest_of(std::move(all), each.covers);
    all[node] = std::max(all[node], each.number);
  }
  return all;
}

marker_number sync::earliest_origin(marker_number at_most) const {
  for (const auto& [node, each] : markers_)
    if (each.origin != marker_number{})
      at_most = std::min(at_most, each.origin);
  return at_most;
}

std::vector<std::string> sync::known_nodes() const {
  const auto newest = replica_.marker().number.value;
  std::vector<std::string> all;
  for (const auto& [node, number] : highest_of(covered(), replica_.marker().covers))
    if (node != options_.node &&
        (number.value + static_cast<std::uint64_t>(retired_after.count()) > newest ||
         number == marker_number{}))
      all.push_back(node);
  return all;
}

std::vector<std::string> sync::peers() const {
  auto all = known_nodes();
  std::erase_if(all, [this](const auto& node) { return replica_.membership_of(node).is_final; });
  return all;
}

std::map<std::string, std::set<std::string>> sync::voters() const {
  auto nodes = known_nodes();
  nodes.push_back(options_.node);
  std::erase_if(nodes,
                [this](const auto& node) { return replica_.membership_of(node).is_removed; });
  std::map<std::string, std::set<std::string>> all;
  for (const auto& node : nodes) {
    const auto marker = markers_.find(node);
    auto& named = all[node];
    for (const auto& other : nodes)
      if (marker == markers_.end() || marker->second.covers.contains(other))
        named.insert(other);
  }
  return all;
}

bool sync::is_majority_without(std::size_t silent) const {
  return 2 * silent < peers().size() + (replica_.membership_of(options_.node).is_final ? 0 : 1);
}

record_changes sync::write_marker(sync_marker next) const {
  if (next.origin == marker_number{})
    next.origin = replica_.marker().origin;
  return {{std::string{marker_prefix} + options_.node, own_version_, to_text(next)}};
}

// ---- News ---------------------------------------------------------------------------------------

void sync::interrupt() {
  if (is_single())
    return;
  replica_.set_in_step(false);
  was_interrupted_ = true;
  forget_witnesses();
}

void sync::forget_witnesses() {
  is_confirmed_ = was_known_before_ = false;
  connected_ = {};
  writing_.reset();
}

void sync::take_marker(const std::string& node, const coordinator_record& now) {
  const auto marker = markers_[node] = parse_marker(now.text);
  if (now.version == 0)
    markers_.erase(node);
  if (node == options_.node)
    own_version_ = now.version;
  else if (now.version != 0)
    replica_.note_peer(node);
  const bool is_in_step = replica_.is_in_step();
  const bool is_lost = node == options_.node && marker.number < replica_.marker().number;
  if (is_lost && is_in_step) // somebody is removing the records, one by one
    replica_.undo_deletions();
  if (is_lost || (is_in_step && marker.asked > settled_)) {
    replica_.set_in_step(false);
    is_recovering_ = true;
    is_confirmed_ = false;
  }
}

/// Blank nodes that meet in an emptied coordinator confirm each other, as a new cluster's do. An
/// earlier origin shows that they were not the whole cluster.
void sync::adopt_earlier_origin() {
  const auto origin = earliest_origin(replica_.marker().origin);
  if (origin == replica_.marker().origin)
    return;
  auto next = replica_.marker();
  next.origin = origin;
  next.as = witness::blank;
  for (const auto& node : peers())
    next.covers.try_emplace(node);
  replica_.set_marker(next);
  forget_witnesses();
}

void sync::take(const record_news& news) {
  for (const auto& [key, now] : news) // a marker says whether the others count
    if (key.starts_with(marker_prefix) && !is_single())
      take_marker(key.substr(marker_prefix.size()), now);
  adopt_earlier_origin();
  for (const auto& [key, now] : news)
    if (!key.starts_with(marker_prefix))
      replica_.take(key, now);
}

void sync::take_listing(std::string_view prefix, record_news all) {
  const auto known = replica_.coordinator_keys(prefix);
  std::set<std::string> gone{known.begin(), known.end()};
  if (marker_prefix.starts_with(prefix))
    for (const auto& [node, each] : markers_)
      gone.insert(std::string{marker_prefix} + node);
  for (const auto& [key, each] : all)
    gone.erase(key);
  for (const auto& key : gone)
    all.emplace_back(key, coordinator_record{});
  take(all);
}

// ---- Questions ----------------------------------------------------------------------------------

bool sync::is_marked() const {
  return !replica_.has_unmarked() && begun_ <= replica_.marker().number;
}

std::vector<std::string> sync::unaware_of(marker_number own) const {
  auto all = peers();
  std::erase_if(all, [this, own](const std::string& node) {
    const auto found = markers_.find(node);
    return own != marker_number{} && found != markers_.end() &&
           number_in(found->second.covers, options_.node) >= own;
  });
  return all;
}

/// A node whose disk is new, or older than a backup, cannot see that the coordinator has lost
/// records. Only the other nodes can tell it.
bool sync::is_known_to_most(marker_number own) const {
  if (own == marker_number{})
    return false;
  if (!peers().empty())
    return is_majority_without(unaware_of(own).size());
  const bool has_met_others = covered().size() > 1; // all of them have left
  return (running_ == running_peers::none || has_met_others) &&
         (options_.is_whole_cluster || replica_.has_any(proof_of_use));
}

bool sync::is_blank() const {
  return replica_.marker().number == marker_number{} || replica_.marker().as == witness::blank;
}

/// A blank node may have been one of the majority that had a change, so it counts as silent.
bool sync::has_witnesses() const {
  if (!is_known_to_most(connected_))
    return false;
  const auto unaware = unaware_of(connected_);
  if (unaware.empty())
    return true;
  auto silent = unaware.size() + (is_blank() ? 1 : 0);
  for (const auto& node : peers()) {
    if (std::ranges::count(unaware, node) > 0)
      continue;
    const auto as = markers_.at(node).as;
    if (as == witness::confirmed && is_blank())
      return true;
    silent += as == witness::blank ? 1 : 0;
  }
  return is_majority_without(silent);
}

sync_status sync::status() const {
  if (is_single())
    return {true, false, false, false, true};
  return {.is_in_step = replica_.is_in_step(),
          .is_recovering = is_recovering_,
          .is_alone =
              started_ == marker_number{} || !is_majority_without(unaware_of(started_).size()),
          .may_lack_records = is_recovering_ || !is_known_to_most(started_),
          .is_confirmed = is_confirmed_};
}

std::vector<std::string> sync::awaited() const {
  if (!recovery_)
    return unaware_of(connected_);
  auto silent = peers();
  std::erase_if(silent, [this](const std::string& node) {
    const auto found = markers_.find(node);
    return found != markers_.end() && found->second.answered >= recovery_->round;
  });
  return silent;
}

/// A node that has connected waits for the others to name it.
bool sync::owes_marker(wall_time now) const {
  const auto own = own_marker();
  const auto is_unnamed = [&](const auto& each) {
    return each.first != options_.node && number_in(own.covers, each.first) < each.second.started;
  };
  return !is_marked() || connected_ == marker_number{} || own.settled < settled_ ||
         (is_confirmed_ && is_blank()) || number_of(now - marker_refresh) > own.number.value ||
         std::ranges::any_of(markers_, is_unnamed);
}

bool sync::has_work(wall_time now) const {
  if (is_single())
    return replica_.has_disputes() || replica_.has_unmarked();
  return !replica_.is_in_step() || replica_.has_disputes() || owes_marker(now) ||
         is_confirmed_ != has_witnesses();
}

bool sync::has_new_covers() const {
  const auto& stored = replica_.marker().covers;
  auto known = highest_of(covered(), stored);
  known.erase(options_.node);
  return !is_single() && known != stored;
}

// ---- Steps --------------------------------------------------------------------------------------

/// News of a marker may overtake news of the records before it, but not a later flush.
void sync::begin_step() {
  writing_.reset();
  covered_before_ = covered();
  settled_before_ = highest(&sync_marker::settled);
  was_known_before_ = has_witnesses();
}

void sync::check(const sync_time& now) {
  const auto& stored = replica_.marker();
  const auto asked = highest(&sync_marker::asked);
  const auto own = own_marker();
  const bool is_behind = own.number < stored.number;
  // A record without a marker may be lost or deleted. The node that made it knows.
  const bool has_doubt = is_behind || (started_ != marker_number{} && replica_.misses_unmarked());
  if (!recovery_ && has_doubt) {
    const recovery_round next{
        std::max(number_of(now.wall), std::max(asked, stored.asked).value + 1)};
    recovery_ = {asked > stored.asked ? asked : next, now.steady};
  } else if (!recovery_ && (asked > settled_ || own.answered > own.settled)) {
    // Until its marker says that the round is over, this node's removals may have been lost.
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

/// What an outdated node knows as deleted may have been made again. A binding of release 0.1.0 has
/// no id, and then looks the same.
bool sync::is_outdated() const {
  const auto& stored = replica_.marker();
  return std::ranges::any_of(markers_, [&stored](const auto& each) {
    return each.second.restored > std::max(stored.number, number_in(stored.covers, each.first));
  });
}

bool sync::awaits_removals() const {
  const auto own = own_marker().restored;
  return std::ranges::any_of(markers_, [this, own](const auto& each) {
    return each.second.answered >= recovery_->round && each.second.restored > own;
  });
}

std::optional<record_changes> sync::recover(milliseconds steady) {
  const auto& stored = replica_.marker();
  const auto round = recovery_->round;
  auto own = own_marker();
  const bool is_settled = settled_before_ >= round;
  // A node that was stopped after its answer still owes its removals.
  if (is_settled && !recovery_->is_behind && own.answered <= own.settled)
    return std::nullopt;
  if (std::exchange(own.asked, round) < round)
    return write_marker(own);
  if (own.answered < round || own.number < stored.number) {
    auto lacking = recovery_->is_behind ? replica_.write_backs(number_in(covered(), options_.node),
                                                               highest(&sync_marker::standby))
                                        : record_changes{};
    if (!lacking.empty() && !is_settled)
      return lacking;
    if (!lacking.empty()) { // the others may have deleted some of it, and remove that in a round
      own.asked = recovery_->round = recovery_round{round.value + 1};
      recovery_->since = steady;
      return write_marker(own);
    }
    own.answered = round;
    own.number = std::max(own.number, stored.number);
    own.restored = recovery_->is_behind ? stored.number : marker_number{};
    own.covers = highest_of(own.covers, stored.covers);
    return write_marker(own);
  }
  const auto silent = awaited().size();
  const auto waited = steady - recovery_->since;
  // No timeout replaces most nodes: they may know records that this one has never seen.
  if (!is_settled && silent > 0 &&
      (!is_majority_without(silent) || waited < options_.round_timeout))
    return record_changes{};
  const bool has_restored =
      highest(&sync_marker::settled) < round && own.restored != marker_number{};
  const bool is_newest = (recovery_->is_behind || has_restored) && !is_outdated();
  auto deleted = replica_.removals(is_newest ? replica::age::newest : replica::age::maybe_outdated);
  if (!deleted.empty())
    return deleted;
  const bool waits =
      !is_newest && !is_settled && awaits_removals() && waited < 2 * options_.round_timeout;
  return waits ? std::optional{record_changes{}} : std::nullopt;
}

record_changes sync::follow(const sync_time& now) {
  is_confirmed_ = was_known_before_ && has_witnesses();
  auto next = replica_.marker();
  next.covers = highest_of(std::move(next.covers), covered_before_);
  for (const auto& [node, number] : covered()) // the marker that this replaces may be the only list
    next.covers.try_emplace(node);
  next.covers.erase(options_.node);
  if (!owes_marker(now.wall)) {
    if (next.covers != replica_.marker().covers)
      replica_.set_marker(next);
    return {};
  }
  const auto own = own_marker();
  const auto before = std::max({highest(&sync_marker::number), next.number, begun_});
  next.number = begun_ = marker_number{std::max(number_of(now.wall), before.value + 1)};
  if (next.origin == marker_number{})
    next.origin = earliest_origin(next.number);
  // Standbys that take over together must not each begin a cluster.
  if (next.origin == next.number && replica_.marker().number != marker_number{})
    next.origin = replica_.marker().number;
  next.started = connected_ == marker_number{} ? next.number : connected_;
  next.asked = next.answered = next.settled = settled_;
  next.restored = own.restored;
  next.as = is_blank() ? witness::blank : witness::ordinary;
  if (is_confirmed_)
    next.as = witness::confirmed;
  replica_.begin_marker(next.number);
  writing_ = next;
  return write_marker(next);
}

/// Repairs come before every new number. So a node that is named by a marker has all settings that
/// the marker's node had.
sync_requests sync::decide(const sync_time& now) {
  auto repairs = replica_.repairs();
  // A blank node that found topics, and no other node, would take itself for the whole cluster.
  if (!replica_.is_in_step() && replica_.marker().number != marker_number{}) {
    const auto listed = covered();
    auto own = own_marker();
    const auto count = own.covers.size();
    for (const auto& node : peers())
      if (!listed.contains(node) || !listed.contains(options_.node))
        own.covers.try_emplace(node);
    if (own.covers.size() > count)
      repairs.writes = write_marker(own);
  }
  if (!repairs.empty())
    return repairs;
  if (is_single()) {
    replica_.begin_marker(marker_number{number_of(now.wall)});
    return {};
  }
  if (replica_.is_in_step())
    return {.writes = follow(now)};
  check(now);
  was_interrupted_ = false;
  if (recovery_) {
    if (auto changes = recover(now.steady))
      return {.writes = *std::move(changes)};
    settled_ = std::exchange(recovery_, std::nullopt)->round;
  }
  settled_ = std::max(settled_, replica_.marker().settled);
  is_recovering_ = false;
  replica_.set_in_step(true);
  return {.writes = follow(now)};
}

void sync::end_step() {
  const auto written = std::exchange(writing_, std::nullopt);
  if (!written)
    return;
  connected_ = written->started;
  if (started_ == marker_number{})
    started_ = connected_;
  replica_.set_marker(*written);
  adopt_earlier_origin();
}

} // namespace waybill::metadata
