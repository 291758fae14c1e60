// Adds partitions to a topic. Their records come first, and one write of the topic's record
// decides. Source: docs/internals/growth.md.
#include "actors/partition/supervising/supervisor_state.hpp"

namespace waybill {

std::optional<failure> topic_desk::check_growth(const known_topic_state& t,
                                                const topic_growth& request) const {
  // Some node may have replicas of the new partitions already, from a growth that was forgotten.
  if (all_.scope.is_clustered() && (all_.topics.is_in_doubt() || all_.stored.has_strangers()))
    return failure{
        ec::overloaded,
        "the cluster's records may be incomplete: try again when ZooKeeper and most nodes "
        "are reachable, `waybill cluster adopt` has nothing to do, and any restore is five minutes "
        "old"};
  if (request.what == topic_growth::kind::repair)
    return std::nullopt;
  if (creators_.contains(t.name) ||
      counts_of(t.record) != count_history(request.counts.begin(), request.counts.end() - 1))
    return failure{ec::overloaded, "the topic is being changed; try again"};
  if (auto why = check_partitions(request.counts.back(), t.record))
    return why;
  return check_replicas(
      {.replicas = std::max(replicas_to_place(replicas_of(t)), t.record.min_in_sync),
       .min_in_sync = t.record.min_in_sync,
       .allow_single_replica = true});
}

/// The records of release 0.1.0 do not say how many were asked for.
std::uint32_t topic_desk::replicas_of(const known_topic_state& t) {
  auto replicas = std::max(t.record.replicas, t.record.min_in_sync);
  for (const auto& each : t.partitions)
    if (const auto* const record = each.keeper().record();
        record != nullptr && t.record.replicas == 0)
      replicas = std::max(replicas, static_cast<std::uint32_t>(record->replicas.size()));
  return replicas;
}

void topic_desk::grow(const topic_growth& request, const answer_to<void>& answer) {
  const auto* const t = all_.topics.find(request.id);
  if (t == nullptr || t->record.deleted || t->is_in_trash())
    return answer(failure{ec::unknown_topic, "the topic was deleted"});
  if (request.counts.back() == t->record.partitions)
    return answer({});
  if (const auto why = check_growth(*t, request))
    return answer(*why);
  if (request.what == topic_growth::kind::dry_run || request.counts.back() < t->record.partitions)
    return answer({});
  const answer_to<void> decide = [this, name = t->name, from = t->record.partitions, request,
                                  answer](const result<void>& prepared) {
    if (!prepared)
      return answer(prepared);
    change_record(
        name, request.id,
        [from, request](topic_record& r) {
          if (r.partitions > from || r.deleted)
            return;
          raise_counts(r, request.counts);
          r.growth_grace = request.grace;
        },
        std::bind_front(&topic_desk::await_children, this, request, answer));
  };
  if (!all_.scope.is_clustered())
    return decide({});
  auto grown = t->record;
  grown.partitions = request.counts.back();
  grown.replicas = replicas_of(*t);
  if (all_.peers.placeable().size() + awaited_nodes().size() < replicas_to_place(grown.replicas) ||
      all_.peers.placeable().empty())
    return answer(
        failure{ec::overloaded, "too few nodes are there for the new partitions; try again"});
  write_partitions(grown, t->record.partitions, decide);
}

void topic_desk::await_children(const topic_growth& request, const answer_to<void>& answer,
                                const result<void>& written) {
  if (!written)
    return answer(written);
  auto* const t = all_.topics.find(request.id);
  if (t == nullptr || t->record.partitions != request.counts.back() ||
      !creators_.try_emplace(t->name, answer).second)
    return answer(perhaps_applied({ec::overloaded, "the topic is being changed; try again"}));
  partition_begun(*t);
}

} // namespace waybill
