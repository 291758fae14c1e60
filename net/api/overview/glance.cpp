// Asks the frontend for the metrics, and checks what the request names.
#include "net/api/overview/glance.hpp"

#include "actors/figures/figures_board.hpp"
#include "actors/figures/kafka_metrics.hpp"
#include "config/placement.hpp"
#include "net/admin/when.hpp"
#include "net/api/overview/rows.hpp"
#include "storage/amqp/names.hpp"

namespace waybill::api {

namespace {

/// So all open consoles together cost two rounds a second.
constexpr milliseconds picture_age_max{500};

const pictured_group* group_in(const pictured_topic& topic, const std::string& name) {
  const auto found = std::ranges::find(topic.groups, name, &pictured_group::name);
  return found == topic.groups.end() ? nullptr : &*found;
}

} // namespace

glance::glance(const call& c, need::kind what)
    : node_{c.node()}, pattern_{c.text("match").value_or("")} {
  if (!pattern_.empty() && pattern_.find('*') == std::string::npos) {
    part_ = pattern_;
    pattern_ = "*" + part_ + "*";
  }
  if (c.text("topic"))
    only_ = c.name("topic");
  if (what == need::kind::see_group)
    group_ = c.name("group");
  if (only_ || what == need::kind::oversee)
    c.by()->require({what, only_.value_or(""), group_.value_or("")});
  grants_ = c.by()->grants();
  look(picture_age_max);
  if (what_lacks()) // it may have been made a moment ago
    look(milliseconds{0});
  if (const auto why = what_lacks())
    throw problem{*why};
}

void glance::look(milliseconds age_max) {
  picture_ = value_of(node_.requests->cluster_metrics(age_max));
}

/// A topic whose figures are lacking may have the group.
std::optional<failure> glance::what_lacks() const {
  if (!only_)
    return std::nullopt;
  const auto* found = picture_->find(*only_);
  if (!found)
    return failure{ec::unknown_topic,
                   "there is no topic \"" + *only_ + "\"; `waybill topic create` creates one"};
  if (group_ && !found->late.is_stale && !group_in(*found, *group_))
    return failure{ec::unknown_group, "there is no group \"" + *group_ + "\" in topic \"" + *only_ +
                                          "\"; `waybill group list " + *only_ +
                                          "` shows its groups"};
  return std::nullopt;
}

std::vector<const pictured_topic*> glance::topics() const {
  if (only_)
    return {&topic()};
  std::vector<const pictured_topic*> all;
  for (const auto& each : picture_->topics)
    if (may({need::kind::know, each.topic->name}))
      all.push_back(&each);
  return all;
}

bool glance::fits(std::string_view name) const {
  return pattern_.empty() || matches(pattern_, name);
}

bool glance::fits(const pictured_topic& topic) const {
  return fits(topic.topic->name) ||
         (!part_.empty() && queue_of(topic).first.find(part_) != std::string::npos);
}

bool glance::fits_group(const std::string& group) const {
  if (fits(group))
    return true;
  const auto id = kafka_id_of(group);
  return !id.empty() && fits(id);
}

bool glance::fits_some_kafka_id() const {
  return std::ranges::any_of(node_.metrics.kafka->group_ids.all(),
                             [this](const auto& each) { return fits(each.second); });
}

std::string glance::kafka_id_of(const std::string& group) const {
  return node_.metrics.kafka->group_ids.find(group).value_or("");
}

std::pair<std::string, std::string> glance::queue_of(const pictured_topic& topic) const {
  if (!amqp::may_rename_queue(topic.topic->name))
    return {};
  if (!queues_) {
    std::vector<std::string> names;
    for (const auto* each : topics())
      if (amqp::may_rename_queue(each->topic->name))
        names.push_back(each->topic->name);
    queues_ = node_.requests->queues_of(std::move(names));
  }
  const auto found = queues_->find(topic.topic->name);
  return found == queues_->end() ? std::pair<std::string, std::string>{} : found->second;
}

const pictured_group& glance::group() const {
  static const pictured_group unknown;
  const auto* found = group_in(topic(), *group_);
  return found ? *found : unknown;
}

std::vector<group_part> glance::parts(group_wish::kind what) {
  group_wish wish{what, topic().topic->id, *group_};
  if (what == group_wish::kind::reasons)
    for (const auto& each : topic().partitions)
      wish.leaders.push_back(each.report->view.leader);
  const auto asked = admin::this_moment();
  std::vector<group_part> all;
  for (const auto& [node, part] : value_of(node_.requests->ask_nodes(std::move(wish))))
    if (part)
      all.push_back(*part);
    else
      silent_.emplace(node, asked);
  return all;
}

group_parts glance::ask_nodes(group_wish request) {
  const auto asked = admin::this_moment();
  group_parts answers;
  for (const auto& [node, part] : value_of(node_.requests->ask_nodes(std::move(request))))
    if (part)
      answers.emplace(node, part);
    else
      silent_.emplace(node, asked);
  return answers;
}

json glance::dated(json answer) const {
  lateness late;
  std::vector<shown::missing_node> missing;
  for (const auto& each : picture_->nodes) {
    const auto& name = each.node.name;
    late += each.late;
    if (each.late.is_stale || silent_.contains(name))
      missing.push_back({name, each.late.is_stale ? each.silent_since : silent_.at(name)});
  }
  answer.update(json_of(shown::dated{late.as_of, std::move(missing)}));
  return answer;
}

} // namespace waybill::api
