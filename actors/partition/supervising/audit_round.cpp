// The steps of an audit that nobody has asked for.
#include "actors/partition/supervising/audit_round.hpp"

#include "actors/figures/figures_board.hpp"
#include "actors/partition/supervising/supervisor_state.hpp"

#include <algorithm>

namespace waybill {

audit_round::audit_round(partition_supervisor_state& all)
    : all_{all}, rota_{all.scope.node->bounds.partitions.audit_interval} {}

void audit_round::begin(partition_id id) {
  rota_.begin(id, all_.scope.now().steady);
  arm();
}

void audit_round::end(partition_id id) {
  rota_.end(id);
  unaudited_.erase(id);
}

partition_leader_actor audit_round::leader_of(partition_id id) const {
  const auto* const copy = all_.topics.copy_of(id);
  return copy ? copy->leader() : partition_leader_actor{};
}

void audit_round::look() {
  const auto& scope = all_.scope;
  armed_.reset();
  if (scope.is_stopping())
    return;
  const auto id = rota_.next(scope.now().steady);
  if (!id)
    return arm();
  const auto& here = scope.node->node;
  const auto leader = leader_of(*id);
  if (!leader)
    return audited(*id, here, failure{ec::not_leader, {}});
  when_answered<partition_view>(
      scope.self->request(leader, scope.patience(), atom::describe_v),
      [this, id = *id, here](const result<partition_view>& view) {
        if (!view)
          return audited(id, here, view.error());
        const auto& replicas = view->replicas;
        audit(id, replicas.empty() ? here : replicas[rota_.turn(replicas.size())], 0);
      });
}

void audit_round::audit(partition_id id, const std::string& on, std::uint64_t number) {
  const auto leader = leader_of(id);
  if (!leader)
    return audited(id, on, failure{ec::not_leader, {}});
  when_answered<audit_answer>(
      all_.scope.self->request(leader, all_.scope.patience(), atom::audit_v, on, number),
      [this, id, on](const result<audit_answer>& answer) {
        if (!answer)
          audited(id, on, answer.error());
        else if (answer->books)
          audited(id, on, {});
        else
          audit(id, on, answer->number);
      });
}

void audit_round::audited(partition_id id, const std::string& on, const result<void>& outcome) {
  using enum audit_rota::outcome;
  const auto code = outcome ? ec::none : outcome.error().code;
  const bool is_absent = code == ec::partition_offline || code == ec::not_leader;
  const bool is_news = rota_.done(all_.scope.now().steady, outcome     ? audited
                                                           : is_absent ? absent
                                                                       : failed);
  arm();
  if (!leader_of(id))
    return;
  if (outcome) {
    unaudited_[id].erase(on);
    all_.scope.node->figures->checked(id);
  }
  if (!is_news)
    return;
  all_.scope.node->figures->audited(id, {on, all_.scope.now().wall, {}, outcome.error().detail});
  const auto name = partition_name(all_.topics.find(id.topic)->name, id.number);
  unaudited_[id]
      .try_emplace(on, alarms_of(*all_.scope.self), "books-unread", name + ", node " + on,
                   alarm_level::warning)
      .first->second.raise("the books of " + all_.topics.subject_of(id) + " on node " + on +
                           " could not be audited " + std::to_string(audit_rota::failures_max) +
                           " times in a row: " + outcome.error().detail);
}

void audit_round::arm() {
  const auto due = rota_.due();
  if (!due || (armed_ && *armed_ <= *due))
    return;
  armed_ = due;
  all_.scope.self->delayed_send(
      all_.scope.self, std::max(milliseconds{0}, *due - all_.scope.now().steady), atom::audit_v);
}

} // namespace waybill
