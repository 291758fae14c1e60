// Each node measures time by its own steady clock. The holder of a lease counts from before its
// request, and the node that grants it from after.
#include "actors/rules/metadata/lease.hpp"

#include "storage/model/assert.hpp"

#include <algorithm>
#include <utility>

namespace waybill::metadata {

namespace {

constexpr int renewals_per_lease = 8;
/// A change fails so long after the leases that it waits for should have ended.
constexpr milliseconds change_timeout{3'000};

/// A holder gives up a sixteenth, for clocks that run at different speeds.
milliseconds held_part(milliseconds duration) { return duration - duration / 16; }

template <class Key>
change_number change_in(const std::map<Key, change_number>& all, const Key& key) {
  const auto found = all.find(key);
  return found == all.end() ? change_number{} : found->second;
}

/// @returns whether a number has risen
bool raise_all(change_numbers& into, const change_numbers& more) {
  bool has_risen = false;
  for (const auto& [origin, number] : more)
    if (auto& own = into[origin]; own < number) {
      own = number;
      has_risen = true;
    }
  return has_risen;
}

} // namespace

lease::lease(lease_options options, milliseconds now)
    : options_{std::move(options)}, started_{now}, connected_at_{now} {}

/// An earlier process of this node may have granted it a lease, and may have barred it.
lease::peer& lease::peer_of(const std::string& node) {
  const auto [found, is_new] = peers_.try_emplace(node);
  if (is_new) {
    found->second.granted_until = started_ + options_.duration;
    found->second.required[options_.process] = change_number{1};
  }
  return found->second;
}

void lease::tell_all() {
  for (const auto& [node, each] : peers_)
    due_.insert(node);
}

// ---- The coordinator ----------------------------------------------------------------------------

void lease::set_cluster(cluster_view now) {
  cluster_ = std::move(now);
  for (const auto& [node, known] : cluster_.voters)
    if (node != options_.node)
      static_cast<void>(peer_of(node));
  for (const auto& [node, process] : cluster_.listed)
    if (node != options_.node && std::exchange(peer_of(node).listed_as, process) != process)
      peer_of(node).has_resigned = false;
}

/// A node that has resigned may start again unseen.
void lease::interrupt() {
  interrupted_ = number_;
  for (auto& [node, each] : peers_) {
    each.listed_as = {};
    each.has_resigned = false;
  }
}

bool lease::is_listed() const {
  const auto found = cluster_.listed.find(options_.node);
  return found != cluster_.listed.end() && found->second == options_.process;
}

// ---- This node's lease --------------------------------------------------------------------------

milliseconds lease::serves_until() const {
  if (!has_flushed() || has_resigned_)
    return {};
  std::vector<milliseconds> grants{milliseconds::max()}; // its own
  for (const auto& [node, each] : peers_)
    if (cluster_.voters.contains(node))
      grants.push_back(each.leased_until);
  std::ranges::sort(grants, std::greater{});
  return std::max(flushed_from_ + held_part(options_.duration), grants[grants.size() / 2]);
}

change_numbers lease::wanted() const {
  change_numbers all{{options_.process, number_}};
  for (const auto& [node, each] : peers_)
    raise_all(all, each.last.wanted);
  return all;
}

bool lease::lacks_any(const change_numbers& of) const {
  return std::ranges::any_of(wanted(), [this, &of](const auto& each) {
    return change_in(has_, each.first) < std::min(each.second, change_in(of, each.first));
  });
}

bool lease::wants_flush(milliseconds now) const {
  const auto is_late = [this, now](const auto& each) {
    const auto* const first = first_lacked(each.first, each.second);
    return first != nullptr && !each.second.is_away && first->began + answer_timeout <= now;
  };
  // The only voter needs no lease, until another node joins.
  const auto until = serves_until() == milliseconds::max()
                         ? flushed_from_ + held_part(options_.duration)
                         : serves_until();
  return !has_resigned_ &&
         (is_behind() || until < now + options_.duration * 2 / 3 ||
          (!open_.empty() && current_for_ < number_) || std::ranges::any_of(peers_, is_late));
}

void lease::take(const refresh& applied) {
  flushed_from_ = std::max(flushed_from_, applied.flushed_from);
  const auto before = has_;
  raise_all(has_, applied.covers);
  for (const auto& [node, each] : peers_)
    for (const auto& [origin, number] : each.last.wanted)
      if (change_in(before, origin) < change_in(has_, origin))
        due_.insert(node);
  const auto kept = wanted();
  std::erase_if(has_, [&kept](const auto& each) { return !kept.contains(each.first); });
}

void lease::resign() {
  has_resigned_ = true;
  tell_all();
}

// ---- Changes ------------------------------------------------------------------------------------

change_number lease::begin_change(milliseconds now) {
  ++number_.value;
  open_.push_back({number_, now});
  tell_all();
  return number_;
}

bool lease::is_awaited(const std::string& node, const peer& of, change_number what) const {
  return of.reached < what && !of.has_resigned &&
         (cluster_.voters.contains(node) || cluster_.listed.contains(node));
}

const lease::open_change* lease::first_lacked(const std::string& node, const peer& of) const {
  const auto found = std::ranges::upper_bound(open_, of.reached, {}, &open_change::number);
  return found != open_.end() && is_awaited(node, of, found->number) ? &*found : nullptr;
}

/// Only after a flush: a node that the coordinator's outage has kept from answering is not barred.
void lease::bar_silent_nodes() {
  for (auto& [node, each] : peers_) {
    const auto* const first = first_lacked(node, each);
    if (first == nullptr)
      continue;
    each.is_away = each.is_away || first->began + answer_timeout <= flushed_from_;
    if (each.is_away && each.barred < current_for_ && first->number <= current_for_) {
      each.barred = current_for_;
      require(node, options_.process, each.barred);
      tell_all();
    }
  }
}

/// The node may not have heard of nodes that have joined. Those that bar it then count for nothing.
bool lease::may_have_majority(const std::string& node, change_number what) const {
  const auto known = cluster_.voters.find(node);
  if (known == cluster_.voters.end())
    return false;
  const auto& barred_by = peers_.at(node).barred_by;
  int lead = 0;
  for (const auto& [voter, its_known] : cluster_.voters)
    if (voter != options_.node && !peers_.at(voter).has_resigned &&
        change_in(barred_by, voter) < what)
      ++lead;
    else if (known->second.contains(voter))
      --lead;
  return lead > 0;
}

std::vector<std::string> lease::lacking(const open_change& what, milliseconds now) const {
  std::vector<std::string> all;
  if (change_in(has_, options_.process) < what.number || current_for_ < what.number)
    all.push_back(options_.node);
  for (const auto& [node, each] : peers_) {
    if (!is_awaited(node, each, what.number))
      continue;
    // A session outlasts its lease, unless the coordinator has lost it together with this node's.
    const auto flushed_before = cluster_.listed.contains(node) ? what.began : connected_at_;
    const auto until = std::max({std::min(flushed_before, what.began) + options_.duration,
                                 each.granted_until, each.granted_elsewhere_until});
    if (each.barred < what.number || now < until || may_have_majority(node, what.number))
      all.push_back(node);
  }
  return all;
}

std::vector<change_outcome> lease::take_outcomes(milliseconds now) {
  std::vector<change_outcome> all;
  for (; !open_.empty() && open_.front().number <= interrupted_; open_.pop_front())
    all.push_back({open_.front().number, {options_.node}});
  bar_silent_nodes();
  for (; !open_.empty(); open_.pop_front()) {
    auto nodes = lacking(open_.front(), now);
    if (!nodes.empty() && now < open_.front().began + options_.duration + change_timeout)
      break;
    all.push_back({open_.front().number, std::move(nodes)});
  }
  return all;
}

// ---- Other nodes --------------------------------------------------------------------------------

void lease::require(const std::string& node, process_id origin, change_number what) {
  auto& of = peer_of(node);
  if (change_in(of.last.has, origin) < what && raise_all(of.required, {{origin, what}}))
    due_.insert(node);
}

void lease::grant(const std::string& node, peer& to, milliseconds now) {
  std::erase_if(to.required, [&to](const auto& each) {
    return change_in(to.last.has, each.first) >= each.second;
  });
  if (has_resigned_ || !to.required.empty() || !cluster_.voters.contains(node))
    return;
  to.granted_at = to.last.sent_at;
  to.granted_until = now + options_.duration;
}

void lease::take_reports(const lease_message& message, milliseconds now) {
  for (const auto& [node, report] : message.reports) {
    auto& of = peer_of(node);
    of.reached = std::max(of.reached, report.has);
    auto& confirmed = of.barred_by[message.node];
    confirmed = std::max(confirmed, report.barred);
    if (report.granted_for.count() > 0)
      of.granted_elsewhere_until = std::max(of.granted_elsewhere_until, now + report.granted_for);
  }
}

void lease::receive(const lease_message& message, milliseconds now) {
  auto& from = peer_of(message.node);
  const auto before = std::exchange(from.last, message);
  if (before.process != message.process)
    from.granted_at = {};
  from.has_resigned =
      message.has_resigned && message.process == from.listed_as && message.to == options_.process;
  const auto own = change_in(message.has, options_.process);
  from.is_away = from.is_away && own <= change_in(before.has, options_.process);
  from.reached = std::max(from.reached, own);
  grant(message.node, from, now);
  if (message.to == options_.process) {
    if (message.granted_at != milliseconds{})
      from.leased_until =
          std::max(from.leased_until, message.granted_at + held_part(options_.duration));
    take_reports(message, now);
  }
  for (const auto& [node, number] : message.bars)
    require(node, message.process, number);
  if (message.wants_answer || message.bars != before.bars || message.wanted != before.wanted)
    due_.insert(message.node);
  for (const auto& [node, each] : peers_)
    if (message.has != before.has && each.last.bars.contains(message.node))
      due_.insert(node);
}

std::set<std::string> lease::take_due(milliseconds now) {
  if (now >= next_renewal_) {
    next_renewal_ = now + options_.duration / renewals_per_lease;
    tell_all();
    renewing_ = due_;
  }
  return std::exchange(due_, {});
}

lease_message lease::message_for(const std::string& node, milliseconds now) {
  const auto& to = peer_of(node);
  lease_message message{.node = options_.node,
                        .process = options_.process,
                        .to = to.last.process,
                        .sent_at = now,
                        .granted_at = to.granted_at,
                        .wanted = to.required,
                        .has = has_,
                        .wants_answer = renewing_.erase(node) > 0,
                        .has_resigned = has_resigned_};
  message.wanted[options_.process] = number_;
  for (const auto& [other, each] : peers_)
    if (other != node && each.barred > each.reached && !open_.empty())
      message.bars[other] = each.barred;
  for (const auto& [other, of] : peers_)
    if (to.last.bars.contains(other) || (has_resigned_ && other != node))
      message.reports[other] = {change_in(to.last.bars, other),
                                change_in(of.last.has, to.last.process),
                                std::max(of.granted_until - now, milliseconds{})};
  WAYBILL_ASSERT(!message.bars.contains(options_.node));
  return message;
}

} // namespace waybill::metadata
