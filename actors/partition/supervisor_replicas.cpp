// What people change of a topic that is there: how long messages stay, and how many replicas each
// partition should have. Source: docs/design.md, section 4 ("As many as were asked for").
#include "actors/partition/partition_supervisor_state.hpp"
#include "actors/rules/delivery/retention.hpp"
#include "actors/rules/replication/spread.hpp"

#include <algorithm>
#include <set>

namespace waybill {

retention_settings changed_retention(retention_settings now, const retention_update& change) {
  now.keep = change.keep.value_or(now.keep);
  now.age = change.age.value_or(now.age);
  now.bytes = change.bytes.value_or(now.bytes);
  return now;
}

void partition_supervisor_state::change_record(const std::string& topic_name, topic_id id,
                                               std::function<void(topic_record&)> change,
                                               std::function<void(const failure*)> then) {
  const auto failed = [then](const caf::error& why) {
    const auto told = to_failure(why);
    then(&told);
  };
  self->request(coordinator(), patience(), atom::get_v, topic_key(topic_name))
      .then(
          [this, topic_name, id, change, then, failed](const versioned_record& now) {
            auto record = parse_topic_record(now.value);
            const auto gone = unknown(topic_name);
            if (!record || record->id != id)
              return then(&gone);
            change(*record);
            const auto asked = to_text(*record);
            self->request(coordinator(), patience(), atom::put_v, topic_key(topic_name),
                          now.version, asked)
                .then(
                    [this, topic_name, id, change, then, asked,
                     record = *record](const versioned_record& after) {
                      if (after.value != asked)
                        return change_record(topic_name, id, change, then);
                      take_topic(topic_name, record);
                      then(nullptr);
                    },
                    failed);
          },
          failed);
}

/// Leaders go by it once the record says so.
caf::result<done> partition_supervisor_state::set_topic(const std::string& topic_name,
                                                        const topic_update& change) {
  const auto found = topics.find(topic_name);
  if (found == topics.end() || found->second.record.deleted)
    return to_error(unknown(topic_name));
  if (found->second.slots.empty())
    return to_error({ec::overloaded, "the topic is being changed; repeat"});
  const auto& record = found->second.record;
  if (auto why = objection_to(changed_retention(record.retention, change.retention)))
    return to_error({ec::bad_argument, *std::move(why)});
  if (const auto why = check_replicas(topic_name, change))
    return to_error(*why);
  auto answer = self->make_response_promise<done>();
  change_record(
      topic_name, record.id,
      [change](topic_record& r) {
        r.retention = changed_retention(r.retention, change.retention);
        r.replicas = change.replicas == 0 ? r.replicas : change.replicas;
      },
      [this, topic_name, answer, change](const failure* why) mutable {
        if (why)
          answer.deliver(to_error(*why));
        else if (change.replicas == 0 || !is_clustered())
          answer.deliver(done{});
        else
          place_replicas(topic_name, answer);
      });
  return answer;
}

// ---- Replicas
// ------------------------------------------------------------------------------------

std::optional<failure>
partition_supervisor_state::check_replicas(const std::string& topic_name,
                                           const topic_update& change) const {
  const auto& record = topics.at(topic_name).record;
  if (change.replicas == 0)
    return std::nullopt;
  if (is_clustered() && change.replicas < record.min_in_sync)
    return failure{ec::bad_argument, "topic \"" + topic_name + "\" was made to confirm what " +
                                         std::to_string(record.min_in_sync) +
                                         " replicas have stored (--min-in-sync): it needs as many "
                                         "at least, not " +
                                         std::to_string(change.replicas)};
  return check_replicas({.partitions = record.partitions,
                         .replicas = change.replicas,
                         .min_in_sync = 1, // what it has goes on, whoever lives
                         .confirms = record.confirms,
                         .allow_single_replica = change.allow_single_replica});
}

/// As far as there are nodes for them; of what is missing an alarm tells. Each partition moves as
/// if a person had said so.
void partition_supervisor_state::place_replicas(const std::string& topic_name,
                                                caf::typed_response_promise<done> answer) {
  const auto& record = topics.at(topic_name).record;
  const auto take = [this, topic_name, answer,
                     wanted = record.replicas](const versioned_list& found) mutable {
    std::vector<std::uint32_t> numbers;
    std::vector<replica_nodes> placed;
    for (const auto& [key, stored] : found)
      if (const auto each = parse_partition_record(stored.value)) {
        numbers.push_back(static_cast<std::uint32_t>(std::stoul(key.substr(key.rfind('/') + 1))));
        placed.push_back(each->replicas);
      }
    std::vector<roomy_node> roomy;
    for (const auto& [node_name, each] : nodes.value_or(std::map<std::string, node_record>{}))
      roomy.push_back({.name = node_name, .rack = each.rack});
    const std::vector<std::size_t> of_each(placed.size(), wanted);
    const auto next = spread_to(of_each, std::move(roomy), std::move(placed));
    const auto left = std::make_shared<std::size_t>(next.size() + 1);
    const auto failed = std::make_shared<caf::error>();
    auto one_less = [answer, left, failed]() mutable {
      if (--*left > 0)
        return;
      if (*failed)
        answer.deliver(*failed);
      else
        answer.deliver(done{});
    };
    for (std::size_t i = 0; i < next.size(); ++i)
      self->request(caf::actor_cast<partition_supervisor_actor>(self), caf::infinite, atom::move_v,
                    move_wish{topic_name, numbers[i], next[i]})
          .then([one_less](done) mutable { one_less(); },
                [one_less, failed](const caf::error& why) mutable {
                  *failed = why;
                  one_less();
                });
    one_less();
  };
  self->request(coordinator(), patience(), atom::list_v, partition_prefix(record.id))
      .then(take, [answer](const caf::error& why) mutable { answer.deliver(why); });
}

/// Nodes that are not in the cluster now, and are to have replicas; where nobody has any yet, all
/// that this process has seen.
std::vector<std::string> partition_supervisor_state::awaited_nodes() const {
  std::set<std::string> names_of;
  for (const auto& [topic_name, t] : topics)
    for (const auto& s : t.slots)
      if (s.own)
        names_of.insert(s.own->record.replicas.begin(), s.own->record.replicas.end());
  if (names_of.empty())
    for (const auto& [node_name, each] : peers)
      names_of.insert(node_name);
  names_of.erase(node->node);
  if (nodes)
    std::erase_if(names_of, [this](const auto& each) { return nodes->contains(each); });
  return {names_of.begin(), names_of.end()};
}

} // namespace waybill
