// How the replica follows the coordinator. A deletion is remembered by the object's id alone. So it
// holds against whoever writes the record back, and not against a later object of the same name.
#include "actors/rules/metadata/replica.hpp"

#include <algorithm>
#include <utility>

namespace waybill::metadata {

std::string evidence_key(object_id which) {
  return std::string{evidence_prefix} + std::to_string(which.value);
}

object_id id_in_evidence_key(std::string_view key) {
  if (!key.starts_with(evidence_prefix))
    return {};
  key.remove_prefix(evidence_prefix.size());
  return object_id{take_number(key)};
}

const row* replica::row_of(std::string_view key) const {
  const auto found =
      std::ranges::find_if(rows_, [key](const row& each) { return key.starts_with(each.prefix); });
  return found == rows_.end() ? nullptr : &*found;
}

const replica::known_record* replica::find(const record_map& in, std::string_view key) {
  const auto found = in.find(key);
  return found == in.end() ? nullptr : &found->second;
}

bool replica::keeps(const row& of) const {
  return kind_ == node_kind::clustered || of.missing == absence::loss;
}

std::string replica::merged(const row& of, const known_record& own, const known_record& theirs) {
  if (own.text == theirs.text)
    return theirs.text;
  if (of.merge)
    return of.merge(own.text, theirs.text);
  return own.facts.rank > theirs.facts.rank ? own.text : theirs.text;
}

// ---- Following the coordinator ------------------------------------------------------------------

void replica::keep(const row& of, const std::string& key, known_record what) {
  if (of.missing == absence::unproven) {
    if (const auto former = keys_.find(what.facts.id);
        former != keys_.end() && former->second != key) {
      const auto former_key = former->second;
      drop(former_key);
      disputed_.insert(former_key);
    }
    keys_[what.facts.id] = key;
  }
  if (of.missing == absence::deletion && deletions_.erase(what.facts.id) > 0)
    unstored_.insert(evidence_key(what.facts.id));
  if (of.missing != absence::loss && what.since == unmarked)
    unmarked_.insert(key);
  (of.missing == absence::deletion ? unstored_ : urgent_).insert(key);
  if (!of.is_frozen_in_recovery)
    changed_.insert(key);
  records_.insert_or_assign(key, std::move(what));
}

void replica::drop(const std::string& key) {
  const auto& of = *row_of(key);
  keys_.erase(records_.extract(key).mapped().facts.id);
  unmarked_.erase(key);
  (of.missing == absence::deletion ? unstored_ : urgent_).insert(key);
  (of.is_frozen_in_recovery ? frozen_ : changed_).insert(key);
}

void replica::note_deletion(object_id which) {
  if (!deletions_.try_emplace(which, deletion{unmarked, unmarked}).second)
    return;
  undated_.insert(which);
  urgent_.insert(evidence_key(which));
  if (const auto key = keys_.find(which); key != keys_.end()) {
    deletions_[which].since = records_.at(key->second).since;
    disputed_.insert(key->second);
  }
}

void replica::set_in_step(bool is_in_step) {
  if (!is_in_step)
    evidence_.clear();
  if (std::exchange(is_in_step_, is_in_step) || !is_in_step)
    return;
  std::set<std::string> keys;
  for (const auto* const side : {&records_, &coordinators_})
    for (const auto& [key, each] : *side)
      keys.insert(key);
  for (const auto& key : keys) {
    // No marker says that the coordinator ever had it, so its absence proves no deletion.
    if (const auto* const own = find(records_, key);
        own && own->since > marker_.number && row_of(key)->missing == absence::deletion)
      drop(key);
    compare(key);
  }
}

void replica::take(const std::string& key, coordinator_record now) {
  const auto* const of = row_of(key);
  if (!of)
    return;
  (of->is_frozen_in_recovery ? frozen_ : changed_).insert(key);
  if (now.version == 0) {
    coordinators_.erase(key);
  } else {
    const auto facts = of->facts(key, now.text);
    coordinators_.insert_or_assign(key, known_record{std::move(now.text), facts, now.version});
    if (facts.is_final && of->missing == absence::unproven)
      note_deletion(facts.id);
  }
  if (const auto* const own = find(records_, key)) // that answer is older than this change
    evidence_.erase(own->facts.id);
  compare(key);
}

void replica::offer(const std::string& key, const std::string& text) {
  const auto* const of = row_of(key);
  if (!of || text.empty() || of->missing == absence::deletion)
    return;
  const known_record written{text, of->facts(key, text)};
  if (written.facts.is_final && of->missing == absence::unproven)
    note_deletion(written.facts.id);
  if (!keeps(*of))
    return;
  take_newer(*of, key, written);
  disputed_.insert(key);
}

bool replica::is_obsolete(const std::string& key, const record_facts& facts) const {
  if (is_deleted(facts.id))
    return !facts.is_final;
  const auto other = keys_.find(facts.id);
  if (other == keys_.end() || other->second == key)
    return false;
  const auto rank = records_.at(other->second).facts.rank;
  const auto* const recorded = find(coordinators_, other->second);
  return rank > facts.rank || (rank == facts.rank && recorded && recorded->facts.id == facts.id);
}

/// Records from before revisions tie. The coordinator's then counts if it has lost nothing.
void replica::take_newer(const row& of, const std::string& key, const known_record& theirs) {
  const auto* const own = find(records_, key);
  if (theirs.facts.id == object_id{} || (own && own->text == theirs.text))
    return;
  auto text = theirs.text;
  const auto is_own_better = [&] {
    return !theirs.facts.is_final && !(is_in_step_ && own->facts.rank == theirs.facts.rank) &&
           merged(of, *own, theirs) != theirs.text;
  };
  if (of.missing == absence::loss)
    text = own ? merged(of, *own, theirs) : text;
  else if (is_obsolete(key, theirs.facts) ||
           (own && (own->facts.id != theirs.facts.id || is_own_better())))
    return;
  if (!own || own->text != text)
    keep(of, key, {text, text == theirs.text ? theirs.facts : of.facts(key, text)});
}

void replica::follow_exactly(const row& of, const std::string& key) {
  const auto* const own = find(records_, key);
  const auto* const theirs = find(coordinators_, key);
  // A node that came late has written it back. Without a revision, it may have been made again.
  const bool is_revived =
      theirs && theirs->facts.rank.revision != 0 && is_deleted(theirs->facts.id);
  const bool is_unknown = theirs && (!own || own->facts.id != theirs->facts.id);
  if (is_revived || (is_unknown && is_of_older_standby(*theirs, marker_.standby))) {
    disputed_.insert(key);
    return;
  }
  disputed_.erase(key);
  const auto id = theirs ? theirs->facts.id : object_id{};
  const auto text = !theirs || id == object_id{} ? std::string{}
                    : of.essence                 ? of.essence(theirs->text)
                                                 : theirs->text;
  if (own && own->text == text)
    return;
  if (own && own->facts.id != id) {
    deletions_[own->facts.id] = {own->since, unmarked};
    undated_.insert(own->facts.id);
    unstored_.insert(evidence_key(own->facts.id));
    unmarked_removals_.emplace_back(key, *own);
    drop(key);
  }
  if (theirs && id != object_id{})
    keep(of, key, {text, theirs->facts});
}

void replica::compare(const std::string& key) {
  const auto& of = *row_of(key);
  if (!keeps(of) || (of.missing == absence::deletion && !is_in_step_)) {
    disputed_.erase(key);
    return;
  }
  if (of.missing == absence::deletion)
    return follow_exactly(of, key);
  const auto* const theirs = find(coordinators_, key);
  const auto* own = find(records_, key);
  if (own && of.missing == absence::unproven && is_deleted(own->facts.id) &&
      !(theirs && theirs->facts.id == own->facts.id && theirs->facts.is_final))
    drop(key);
  if (theirs)
    take_newer(of, key, *theirs);
  own = find(records_, key);
  bool is_disputed = own ? !theirs || own->text != theirs->text : theirs != nullptr;
  if (theirs && theirs->facts.id == object_id{}) // a damaged topic is left to its operator
    is_disputed = own && of.missing == absence::loss;
  else if (own && theirs && of.missing == absence::unproven && own->facts.id == theirs->facts.id)
    is_disputed = own->facts.rank > theirs->facts.rank && !theirs->facts.is_final;
  if (is_disputed)
    disputed_.insert(key);
  else
    disputed_.erase(key);
}

void replica::undo_deletions() {
  for (auto* const list : {&unmarked_removals_, &marking_removals_})
    for (; !list->empty(); list->pop_back())
      if (auto& [key, each] = list->back(); !records_.contains(key))
        keep(*row_of(key), key, std::move(each));
}

// ---- What the node goes by ----------------------------------------------------------------------

coordinator_record replica::view_of(const std::string& key) const {
  const auto& of = *row_of(key);
  const auto* const theirs = find(coordinators_, key);
  const bool is_refused = of.missing == absence::deletion && disputed_.contains(key);
  const auto* const own = of.is_frozen_in_recovery && !is_refused ? nullptr : find(records_, key);
  if (theirs && !is_refused &&
      (!keeps(of) || of.missing == absence::deletion ||
       (of.missing == absence::unproven && theirs->facts.id == object_id{})))
    return {theirs->version, theirs->text};
  return own ? coordinator_record{theirs ? theirs->version : 1, own->text} : coordinator_record{};
}

record_news replica::take_news() {
  if (is_in_step_)
    changed_.merge(frozen_);
  record_news news;
  for (const auto& key : std::exchange(changed_, {}))
    news.emplace_back(key, view_of(key));
  return news;
}

record_news replica::list(std::string_view prefix) const {
  std::set<std::string> keys;
  for (const auto* const side : {&records_, &coordinators_})
    for (auto each = side->lower_bound(prefix);
         each != side->end() && each->first.starts_with(prefix); ++each)
      keys.insert(each->first);
  record_news all;
  for (const auto& key : keys)
    if (auto seen = view_of(key); seen.version != 0)
      all.emplace_back(key, std::move(seen));
  return all;
}

std::vector<std::string> replica::coordinator_keys(std::string_view prefix) const {
  std::vector<std::string> keys;
  for (auto each = coordinators_.lower_bound(prefix);
       each != coordinators_.end() && each->first.starts_with(prefix); ++each)
    keys.push_back(each->first);
  return keys;
}

bool replica::has_any(std::string_view prefix) const {
  const auto first = records_.lower_bound(prefix);
  return first != records_.end() && first->first.starts_with(prefix);
}

record_facts replica::membership_of(const std::string& node) const {
  const auto* const own = find(records_, std::string{member_prefix} + node);
  return own != nullptr ? own->facts : record_facts{};
}

std::string replica::stamped(const std::string& key, const std::string& text, wall_time now) const {
  const auto* const of = row_of(key);
  if (!of || !of->stamp || text.empty())
    return text;
  auto last = of->facts(key, text).rank.revision;
  for (const auto* const known : {find(records_, key), find(coordinators_, key)})
    if (known)
      last = std::max(last, known->facts.rank.revision);
  return of->stamp(text,
                   std::max(last + 1, static_cast<std::uint64_t>(now.time_since_epoch().count())));
}

// ---- Markers ------------------------------------------------------------------------------------

bool replica::misses_unmarked() const {
  return std::ranges::any_of(records_, [this](const auto& each) {
    return each.second.since > marker_.number && !coordinators_.contains(each.first) &&
           row_of(each.first)->missing == absence::deletion;
  });
}

void replica::begin_marker(marker_number number) {
  for (const auto& key : std::exchange(unmarked_, {})) {
    records_.at(key).since = number;
    unstored_.insert(key);
  }
  for (const auto id : std::exchange(undated_, {}))
    if (const auto found = deletions_.find(id); found != deletions_.end()) {
      found->second = {std::min(found->second.since, number), number};
      unstored_.insert(evidence_key(id));
    }
  for (auto& each : std::exchange(unmarked_removals_, {}))
    marking_removals_.push_back(std::move(each));
  if (deletions_.size() > deletions_max)
    forget_deletions(number);
}

void replica::set_marker(const sync_marker& confirmed) {
  if (confirmed.number > marker_.number)
    marking_removals_.clear();
  marker_ = confirmed;
  is_marker_unstored_ = true;
}

void replica::note_peer(const std::string& node) {
  if (marker_.number == marker_number{} && marker_.covers.try_emplace(node).second)
    first_peers_ = marker_;
}

void replica::forget_deletions(marker_number now) {
  std::vector<std::pair<double, object_id>> by_share; // of the time since it came, that it lived
  by_share.reserve(deletions_.size());
  for (const auto& [id, each] : deletions_) {
    const auto since = std::min(each.since, now).value;
    by_share.emplace_back(static_cast<double>(std::min(each.until, now).value - since + 1) /
                              static_cast<double>(now.value - since + 1),
                          id);
  }
  std::ranges::sort(by_share);
  by_share.resize(by_share.size() - deletions_max * 9 / 10);
  for (const auto& [share, id] : by_share) {
    deletions_.erase(id);
    unstored_.insert(evidence_key(id));
  }
}

} // namespace waybill::metadata
