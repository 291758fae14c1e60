// What is checked before a node is removed, and the record of its state.
#include "actors/partition/supervising/membership_handler.hpp"

#include "actors/partition/supervising/supervisor_state.hpp"
#include "actors/rules/metadata/marker.hpp"
#include "actors/rules/metadata/row.hpp"

namespace waybill {

void membership_handler::set(const std::string& node, const std::string& state,
                             const answer_to<void>& answer) {
  const auto wanted = parse_membership(state);
  if (!wanted)
    return answer(failure{ec::bad_argument, "a node's state must be active, draining or removed"});
  if (!is_valid_name(node))
    return answer(
        failure{ec::bad_name, "a node name must be 1 to 128 characters of a-z A-Z 0-9 . _ -"});
  if (!all_.scope.is_clustered())
    return answer(failure{ec::bad_argument, "this is a single node: there is no other node"});
  if (*wanted != membership::removed)
    return write(node, *wanted, answer);
  const auto checked = after_all(3, [this, node, answer](const result<void>& all) {
    if (all)
      write(node, membership::removed, answer);
    else
      answer(all);
  });
  check_known(node, checked);
  check_placed(node, checked);
  check_unserved(node, checked);
}

/// A node that was drained and stopped under release 0.2.0 is left only in the markers.
void membership_handler::check_known(const std::string& node, const answer_to<void>& answer) {
  const auto key = std::string{metadata::member_prefix} + node;
  all_.scope.get(key, [this, node, answer](const result<versioned_record>& member) {
    if (!member || member->version != 0 || all_.peers.listed().contains(node))
      return answer(member ? result<void>{} : member.error());
    const std::string prefix{metadata::marker_prefix};
    all_.scope.list(prefix, [node, prefix, answer](const result<versioned_list>& markers) {
      if (!markers)
        return answer(markers.error());
      for (const auto& [name, stored] : *markers)
        if (name == prefix + node || metadata::parse_marker(stored.value).covers.contains(node))
          return answer({});
      answer(failure{ec::not_found, "the cluster has no node \"" + node +
                                        "\"; `waybill node list` shows its nodes"});
    });
  });
}

void membership_handler::check_placed(const std::string& node, const answer_to<void>& answer) {
  all_.scope.list("partitions/", [this, node, answer](const result<versioned_list>& found) {
    if (!found)
      return answer(found.error());
    for (const auto& [key, stored] : *found) {
      auto numbers = std::string_view{key}.substr(key.find('/') + 1);
      const topic_id topic{metadata::take_number(numbers)};
      const partition_id id{topic, static_cast<std::uint32_t>(metadata::take_number(numbers))};
      const auto record = parse_partition_record(stored.value);
      if (record && all_.topics.find(topic) && has_replica(*record, node))
        return answer(failure{ec::not_allowed, "node " + node + " still has a replica of " +
                                                   all_.topics.subject_of(id) +
                                                   ": drain it first"});
    }
    answer({});
  });
}

/// Nobody can ask a node that is down. Its directory stays as it is.
void membership_handler::check_unserved(const std::string& node, const answer_to<void>& answer) {
  const auto judge = [this, node, answer](const result<stray_copies>& found) {
    if (!found)
      return answer(found.error());
    for (const auto& each : found->copies)
      if (!all_.topics.find(each.partition.topic))
        return answer(failure{ec::not_allowed,
                              "node " + node +
                                  " has replicas of a topic that the cluster has no record of: "
                                  "run `waybill cluster adopt` first"});
    answer({});
  };
  if (node == all_.scope.node->node)
    return judge(all_.adoptions.strays());
  const auto peer = all_.peers.reach(node);
  if (!peer)
    return answer({});
  when_answered<stray_copies>(all_.scope.self->request(peer, all_.scope.patience(), atom::adopt_v),
                              judge);
}

void membership_handler::write(const std::string& node, membership state,
                               const answer_to<void>& answer) {
  const auto key = std::string{metadata::member_prefix} + node;
  all_.scope.get(key, [=, this](const result<versioned_record>& before) {
    if (!before)
      return answer(before.error());
    const auto last = parse_membership_record(before->value);
    const auto now = static_cast<std::uint64_t>(all_.scope.now().wall.time_since_epoch().count());
    const auto text =
        to_text(membership_record{state, std::max(now, last ? last->revision + 1 : 0)});
    all_.scope.put(key, before->version, text, [=, this](const result<versioned_record>& after) {
      if (after && after->value != text)
        write(node, state, answer);
      else
        answer(after ? result<void>{} : after.error());
    });
  });
}

} // namespace waybill
