// The books of what this node leads, checked although nobody asks, on each node that has a replica.
// Who is next, and when, is decided by actors/rules/books/audit_rota; a difference is told by the
// auditor, as after any audit.
#include "actors/partition/partition_supervisor_state.hpp"

#include <algorithm>

namespace waybill {

void partition_supervisor_state::look_at_books() {
  audit_armed.reset();
  if (stopping)
    return;
  const auto next = rota->next(now_of(*self).steady);
  if (!next)
    return arm_audit();
  const auto* own = own_of(*next);
  if (!own || !own->leader)
    return audited(*next, node->node, failure{ec::not_leader, {}});
  const auto failed = [this, id = *next](const caf::error& why) {
    audited(id, node->node, to_failure(why));
  };
  self->request(own->leader, patience(), atom::describe_v)
      .then([this, id = *next](const partition_view& view) { audit_one(id, view.replicas); },
            failed);
}

/// @param replicas nodes, as the leader knows them now
void partition_supervisor_state::audit_one(partition_id id,
                                           const std::vector<std::string>& replicas) {
  audit_on(id, replicas.empty() ? node->node : replicas[rota->turn(replicas.size())], 0);
}

void partition_supervisor_state::audit_on(partition_id id, const std::string& on,
                                          std::uint64_t number) {
  const auto* own = own_of(id);
  if (!own || !own->leader)
    return audited(id, on, failure{ec::not_leader, {}});
  self->request(own->leader, patience(), atom::audit_v, on, number)
      .then(
          [this, id, on](const audit_answer& answer) {
            if (answer.books)
              audited(id, on, std::nullopt);
            else
              audit_on(id, on, answer.number);
          },
          [this, id, on](const caf::error& why) { audited(id, on, to_failure(why)); });
}

void partition_supervisor_state::audited(partition_id id, const std::string& on,
                                         const std::optional<failure>& why) {
  using enum audit_rota::outcome;
  const bool is_absent = why && (why->code == ec::partition_offline || why->code == ec::not_leader);
  const auto how = !why ? audited : is_absent ? absent : failed;
  const bool is_news = rota->done(now_of(*self).steady, how);
  arm_audit();
  auto* own = own_of(id);
  if (!own || !own->leader)
    return;
  if (!why) {
    own->unaudited.erase(on);
    node->figures->checked(id);
  }
  if (is_news)
    own->unaudited
        .try_emplace(on, alarms_of(*self), "books-unread", name_for_alarms(id) + ", node " + on,
                     alarm_level::warning)
        .first->second.raise("the books of " + subject_of(id) + " on node " + on +
                             " could not be audited " + std::to_string(audit_rota::failures_max) +
                             " times in a row: " + why->detail);
}

void partition_supervisor_state::arm_audit() {
  const auto due = rota->due();
  if (!due || (audit_armed && *audit_armed <= *due))
    return;
  audit_armed = due;
  self->delayed_send(self, std::max(milliseconds{0}, *due - now_of(*self).steady), atom::audit_v);
}

} // namespace waybill
