// What a coordinator lacks, or has although it was deleted, and the writes that put it right.
#include "actors/rules/metadata/replica.hpp"

#include <algorithm>
#include <utility>

namespace waybill::metadata {

// ---- By revisions and evidence ------------------------------------------------------------------

sync_requests replica::repairs() {
  for (const auto& key : std::exchange(disputed_, {}))
    compare(key);
  sync_requests all;
  for (const auto& key : std::set{disputed_})
    repair(key, all);
  if (disputed_.empty())
    evidence_.clear();
  return all;
}

void replica::take_evidence(const std::string& key, const coordinator_record& found) {
  const auto id = id_in_evidence_key(key);
  evidence_[id] = found.version != 0;
  if (found.version != 0)
    note_deletion(id);
}

std::optional<bool> replica::has_evidence(object_id which, sync_requests& to) const {
  if (const auto found = evidence_.find(which); found != evidence_.end())
    return found->second;
  to.reads.push_back(evidence_key(which));
  return std::nullopt;
}

/// The evidence of a deletion is written before the record goes, and read after it has gone.
void replica::repair(const std::string& key, sync_requests& to) {
  compare(key); // an earlier repair may have moved it
  if (!disputed_.contains(key))
    return;
  const auto& of = *row_of(key);
  const auto* const own = find(records_, key);
  const auto* const theirs = find(coordinators_, key);
  const bool is_other = !own || !theirs || own->facts.id != theirs->facts.id;
  if (of.missing == absence::unproven && is_other && theirs && is_deleted(theirs->facts.id)) {
    const auto is_proven = has_evidence(theirs->facts.id, to);
    if (is_proven == false) {
      to.writes.push_back({evidence_key(theirs->facts.id), 0, key.substr(of.prefix.size())});
      evidence_.erase(theirs->facts.id);
    }
    if (is_proven != true)
      return;
  }
  if (of.missing == absence::unproven && is_other && own) {
    if (!has_evidence(own->facts.id, to).has_value())
      return;
    // Two topics have one name. The replicas of the earlier one await adoption under another.
    if (theirs && !is_deleted(theirs->facts.id) && !is_obsolete(key, theirs->facts) &&
        theirs->facts.rank.revision >= own->facts.rank.revision) {
      if (!is_in_step_) // a node that has yet to answer may know that the other was deleted
        return void(disputed_.erase(key));
      drop(key);
      return compare(key);
    }
  }
  // The topic has moved to a name that this replica gives to another one until it is in step.
  const auto is_later = [own](const auto& each) {
    return each.second.facts.id == own->facts.id && each.second.facts.rank > own->facts.rank;
  };
  if (of.missing == absence::unproven && own != nullptr && theirs == nullptr && !is_in_step_ &&
      own->facts.rank.renames > 0 && std::ranges::any_of(coordinators_, is_later))
    return void(disputed_.erase(key));
  to.writes.push_back({key, theirs ? theirs->version : 0, own ? own->text : std::string{}});
}

// ---- In a round of recovery ---------------------------------------------------------------------

std::optional<std::string> replica::replacement(const row& of, const known_record& own,
                                                const known_record& theirs,
                                                marker_number covered) const {
  if (own.facts.id != theirs.facts.id) {
    const bool is_later = own.since > covered && own.facts.rank > theirs.facts.rank;
    return is_later || is_deleted(theirs.facts.id) ? std::optional{own.text} : std::nullopt;
  }
  // A topic without revisions may have been changed and changed back, unseen by this node.
  if (own.since <= covered && of.missing != absence::unproven)
    return std::nullopt;
  auto text = merged(of, own, theirs);
  return text == theirs.text ? std::nullopt : std::optional{std::move(text)};
}

record_changes replica::write_backs(marker_number covered, std::uint64_t newest_standby) {
  successors moved;
  record_changes changes;
  for (const auto& [key, own] : records_) {
    const auto& of = *row_of(key);
    const auto* const theirs = find(coordinators_, key);
    const bool is_tie = theirs && theirs->facts.id == own.facts.id &&
                        theirs->facts.rank == own.facts.rank && of.missing == absence::unproven;
    if ((of.missing != absence::deletion && !is_tie) || own.facts.ends[0] != object_id{} ||
        is_of_older_standby(own, newest_standby))
      continue;
    const bool is_news = own.since > covered;
    if (!theirs && is_news) {
      changes.push_back({key, 0, own.text});
    } else if (!theirs) {
      moved[own.facts.id] = {};
    } else if (auto text = replacement(of, own, *theirs, covered)) {
      changes.push_back({key, theirs->version, *std::move(text)});
      if (is_tie)
        merged_.insert(key);
    } else if (theirs->facts.id != own.facts.id) {
      moved[own.facts.id] = is_news ? theirs->facts.id : object_id{};
    }
  }
  auto all = linked_write_backs(covered, moved);
  all.insert(all.end(), changes.rbegin(), changes.rend()); // queues before exchanges
  return all;
}

/// A client may have declared an exchange or a queue anew before its record was back. Its bindings
/// then move to the new one: otherwise their messages would be confirmed and dropped.
record_changes replica::linked_write_backs(marker_number covered, const successors& moved) const {
  record_changes changes;
  for (const auto& [key, own] : records_) {
    if (own.facts.ends[0] == object_id{} || own.since <= covered)
      continue;
    const auto& of = *row_of(key);
    auto ends = own.facts.ends;
    for (auto& end : ends)
      if (const auto found = moved.find(end); found != moved.end())
        end = found->second;
    const bool has_moved = ends != own.facts.ends;
    const auto* const theirs = find(coordinators_, key);
    if (!has_moved && !theirs)
      changes.push_back({key, 0, own.text});
    else if (theirs && (has_moved || own.facts.rank > theirs->facts.rank))
      changes.push_back({key, theirs->version, has_moved ? std::string{} : own.text});
    if (!has_moved || std::ranges::count(ends, object_id{}) > 0)
      continue;
    auto next = of.relink(key, own.text, ends);
    if (std::ranges::none_of(next.keys, [this](auto& k) { return coordinators_.contains(k); }))
      changes.push_back({next.keys.front(), 0, std::move(next.text)});
  }
  return changes;
}

record_changes replica::removals(age own_age) const {
  const auto is_proven = [this](object_id id) { return is_deleted(id); };
  record_changes changes;
  for (const auto& [key, theirs] : coordinators_) {
    const auto* const own = find(records_, key);
    if (row_of(key)->missing != absence::deletion || (own && own->facts.id == theirs.facts.id))
      continue;
    if ((is_proven(theirs.facts.id) && (own_age == age::newest || !theirs.facts.is_reusable)) ||
        std::ranges::any_of(theirs.facts.ends, is_proven))
      changes.push_back({key, theirs.version, own ? own->text : std::string{}});
  }
  return changes;
}

} // namespace waybill::metadata
