// One request's look at the figures of all nodes, through the caller's grants. The grants decide
// as they do in the rows of actors/admin.
#pragma once

#include "actors/figures/cluster_picture.hpp"
#include "net/api/endpoint.hpp"
#include "net/frontend/request_dispatcher.hpp"

namespace waybill::api {

class glance {
public:
  /// Blocks for half a second at the most, unless the node is overloaded.
  /// @throws problem: the request names a topic or, in its path, a group that the caller may not
  ///   see or that does not exist
  /// @param what the need on a topic that the argument `topic` names
  explicit glance(const call& c, need::kind what = need::kind::know);

  [[nodiscard]] const picture_ptr& picture() const { return picture_; }
  [[nodiscard]] bool may(const need& what) const { return allows(grants_, what); }
  [[nodiscard]] bool sees(const pictured_topic& topic, const std::string& group) const {
    return may({need::kind::see_group, topic.topic->name, group});
  }
  /// The topics that the caller may know: all, or the one that the argument `topic` names.
  [[nodiscard]] std::vector<const pictured_topic*> topics() const;
  /// Whether the argument `match` takes this name.
  [[nodiscard]] bool fits(std::string_view name) const;
  /// Likewise for a topic. Without a `*`, its queue's name counts too.
  [[nodiscard]] bool fits(const pictured_topic& topic) const;
  /// Likewise for a group, whose id in Kafka counts too.
  [[nodiscard]] bool fits_group(const std::string& group) const;
  /// Whether it takes the id of some group that has another name.
  [[nodiscard]] bool fits_some_kafka_id() const;
  /// The group id that Kafka's clients use; empty: it is the group's name, or is not known.
  [[nodiscard]] std::string kafka_id_of(const std::string& group) const;
  /// The name and virtual host of a topic's AMQP queue, as in `topic_info`.
  [[nodiscard]] std::pair<std::string, std::string> queue_of(const pictured_topic& topic) const;

  /// The group that the path names. @pre the need was `see_group`
  [[nodiscard]] const pictured_topic& topic() const { return *picture_->find(*only_); }
  [[nodiscard]] const pictured_group& group() const;
  /// What the nodes know of that group; those that do not say are missing from then on.
  [[nodiscard]] std::vector<group_part> parts(group_wish::kind what);
  /// The answers of the nodes to a request about another subject than a group, by node.
  [[nodiscard]] group_parts ask_nodes(group_wish request);
  /// The argument `match` as a pattern; empty: every name.
  [[nodiscard]] const std::string& pattern() const { return pattern_; }

  /// Adds `as_of` and `missing`.
  [[nodiscard]] json dated(json answer) const;

private:
  void look(milliseconds age_max);
  [[nodiscard]] std::optional<failure> what_lacks() const;

  const node_parts& node_;
  std::vector<grant> grants_;
  std::optional<std::string> only_, group_;
  std::string pattern_; ///< empty: every name
  std::string part_;    ///< the argument `match`, unless it has a `*`
  picture_ptr picture_;
  mutable std::optional<frontend::queues_by_topic> queues_; ///< asked for when first needed
  std::map<std::string, wall_time> silent_; ///< nodes that were asked for a part in vain
};

} // namespace waybill::api
