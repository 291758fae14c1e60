// What is true of the replica between any two calls. A check reads all records, so only tests make
// one.
#include "actors/rules/metadata/replica.hpp"

namespace waybill::metadata {

/// Null: nothing is wrong with it.
const char* replica::violation_of(const std::string& key, const known_record& own) const {
  const auto* const of = row_of(key);
  if (!of || !keeps(*of))
    return "is of no row that this node keeps";
  if (own.facts.id == object_id{})
    return "is of no object";
  const auto indexed = keys_.find(own.facts.id);
  if ((indexed != keys_.end() && indexed->second == key) != (of->missing == absence::unproven))
    return "disagrees with the index of ids";
  if (unmarked_.contains(key) != (own.since == unmarked && of->missing != absence::loss))
    return "disagrees with the list of unmarked records";
  if (of->missing == absence::deletion && is_deleted(own.facts.id))
    return "is both kept and deleted";
  if (!is_in_step_ || disputed_.contains(key))
    return nullptr;
  const auto* const theirs = find(coordinators_, key);
  if (!theirs)
    return "is missing in the coordinator, and not disputed";
  if (theirs->facts.id == object_id{}) // a damaged topic is left to its operator
    return nullptr;
  if (theirs->facts.id != own.facts.id)
    return "is of another object in the coordinator, and not disputed";
  if (is_deleted(own.facts.id) && of->missing == absence::unproven && !theirs->facts.is_final)
    return "is of a deleted object, and not disputed";
  return nullptr;
}

std::optional<std::string> replica::check_invariants() const {
  const auto about = [](const std::string& key, const char* what) {
    return "record " + key + " " + what;
  };
  for (const auto& [key, own] : records_)
    if (const auto* const violation = violation_of(key, own))
      return about(key, violation);
  for (const auto& [key, theirs] : coordinators_) {
    const auto* const of = row_of(key);
    if (!of || theirs.version == 0)
      return about(key, "of the coordinator has no row or no version");
    if (is_in_step_ && keeps(*of) && theirs.facts.id != object_id{} && !records_.contains(key) &&
        !disputed_.contains(key))
      return about(key, "of the coordinator is neither kept nor disputed");
  }
  for (const auto& [id, key] : keys_)
    if (const auto* const own = find(records_, key); !own || own->facts.id != id)
      return about(key, "is in the index of ids, and not kept");
  for (const auto& key : unmarked_)
    if (!records_.contains(key))
      return about(key, "is unmarked, and not kept");
  for (const auto& key : frozen_)
    if (const auto* const of = row_of(key); !of || !of->is_frozen_in_recovery)
      return about(key, "is frozen, and its row is not");
  for (const auto& [id, each] : deletions_)
    if (each.until == unmarked && !undated_.contains(id))
      return about(evidence_key(id), "is a deletion that no marker will date");
  return std::nullopt;
}

} // namespace waybill::metadata
