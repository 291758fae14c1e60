// Changes of the in-sync set: which replicas join or leave, and when a proposal is settled.
#include "actors/rules/replication/in_sync_set.hpp"

#include "storage/model/assert.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace waybill {

namespace {

bool is_sound(const replica_state& who) {
  return who.is_wanted && !who.is_gone && !who.is_late && !who.is_leaving;
}

/// Why a member should go. Members are removed in this order.
enum class reason : std::uint8_t {
  replaced, ///< another copy of its node joins
  gone,
  other,
  none
};

/// A node has one copy of a partition at a time. So an unknown member is gone if another copy on
/// its node is known.
reason why_go(const set_question& q, const replica_name& member,
              const std::set<std::uint64_t>& joining) {
  if (member == q.self)
    return reason::none;
  if (joining.contains(member.node))
    return reason::replaced;
  const auto known = std::ranges::find(q.others, member, &replica_state::name);
  if (known != q.others.end())
    return known->is_gone ? reason::gone : is_sound(*known) ? reason::none : reason::other;
  const auto is_of_its_node = [&](const replica_state& each) {
    return each.name.node == member.node;
  };
  return std::ranges::any_of(q.others, is_of_its_node) ? reason::gone : reason::none;
}

bool is_slow(const set_question& q, const replica_name& member) {
  const auto known = std::ranges::find(q.others, member, &replica_state::name);
  return known != q.others.end() && known->is_slow;
}

/// Whether the replica may join at all, wherever its log stands. It may not join beside a sound
/// copy on the same node: one disk would count as two.
bool may_join(const set_question& q, const replica_state& who) {
  if (!is_sound(who) || who.name.node == q.self.node || contains(q.recorded, who.name))
    return false;
  return std::ranges::none_of(q.others, [&](const replica_state& each) {
    return each.name.node == who.name.node && contains(q.recorded, each.name) && is_sound(each);
  });
}

} // namespace

std::optional<std::vector<replica_name>> next_in_sync(const set_question& q) {
  WAYBILL_ASSERT(contains(q.recorded, q.self));
  std::vector<replica_name> added;
  std::set<std::uint64_t> joining;
  for (const auto& each : q.others) {
    const bool has_all = each.stored >= q.start && each.stored >= q.committed;
    if (has_all && may_join(q, each) && joining.insert(each.name.node).second)
      added.push_back(each.name);
  }
  // Each joining replica makes room for one that goes, even if the set is too small already.
  const auto least = std::min(q.min_in_sync, q.recorded.size());
  auto may_go = q.recorded.size() + added.size() - least;
  auto proposed = q.recorded;
  std::map<reason, std::vector<replica_name>> going;
  std::size_t slow = 0;
  for (const auto& member : q.recorded) {
    const auto why = why_go(q, member, joining);
    going[why].push_back(member);
    slow += why == reason::none && is_slow(q, member) ? 1 : 0;
  }
  const auto remove = [&](const std::vector<replica_name>& members) {
    for (const auto& each : members) {
      if (may_go == 0)
        return;
      std::erase(proposed, each);
      --may_go;
    }
  };
  remove(going[reason::replaced]);
  remove(going[reason::gone]);
  // Live members are removed all together or not at all, and a member that may soon be late counts
  // too. One that stayed would hold up every commit as before. And a leader that is cut off would
  // remove members that the rest need for a claim.
  if (going[reason::other].size() + slow <= may_go)
    remove(going[reason::other]);
  proposed.insert(proposed.end(), added.begin(), added.end());
  if (proposed == q.recorded)
    return std::nullopt;
  return proposed;
}

bool is_nearly_in_sync(const set_question& q, const replica_state& who, log_index last,
                       std::uint64_t near) {
  return may_join(q, who) && who.stored != log_index{} && last.value <= who.stored.value + near;
}

bool has_heir(const std::vector<replica_name>& recorded, const replica_name& self,
              const std::vector<replica_name>& following) {
  return std::ranges::any_of(recorded, [&](const replica_name& each) {
    return each != self && contains(following, each);
  });
}

// ---- recorded_set -------------------------------------------------------------------------------

recorded_set::recorded_set(epoch leading, record known)
    : leading_{leading}, known_{std::move(known)} {
  WAYBILL_ASSERT(known_.version > 0);
  WAYBILL_ASSERT(known_.current == leading_);
}

void recorded_set::propose(std::vector<replica_name> in_sync) {
  WAYBILL_ASSERT(!is_proposing());
  proposed_ = std::move(in_sync);
}

recorded_set::next_step recorded_set::saw(const record& found) {
  if (found.version == 0)
    return next_step::step_down;
  if (found.version <= known_.version)
    return lost_answer();
  if (found.current != leading_)
    return next_step::step_down;
  known_ = found;
  proposed_.reset();
  return next_step::go_on;
}

recorded_set::next_step recorded_set::lost_answer() const {
  return is_proposing() ? next_step::repeat : next_step::go_on;
}

} // namespace waybill
