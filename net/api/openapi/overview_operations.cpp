// The operations that are answered from the statistics which the nodes keep in memory.
#include "net/api/openapi/operation.hpp"

#include <span>

namespace waybill::api {

namespace {

argument match_filter() {
  return {"match", value_type::text,
          "Only names that contain this text; with a `*`, names that match it as a whole"};
}
argument topic_filter() { return {"topic", value_type::name, "Only this topic"}; }
argument group_filter() { return {"group", value_type::name, "Only groups with this name"}; }

argument sort_argument(std::span<const std::string_view> orders, std::string_view description) {
  return argument{"sort", value_type::text, description}
      .one_of(std::vector<std::string>(orders.begin(), orders.end()))
      .by_default(orders.front());
}

void add_list_operations(operation_table& table) {
  table.tag = "overview";
  table
      .add("GET /v1/overview", "getOverview",
           "Summarize the cluster's health: alarms, audits, traffic, nodes and lagging groups")
      .returns("Overview");
  table.add("GET /v1/topics", "listTopics", "List topics, with lag and rates")
      .with_query(
          {match_filter(),
           sort_argument(
               topic_orders,
               "Largest first; worst: unavailable topics first, then by the oldest message")})
      .paged()
      .returns("TopicRows");
  table.add("GET /v1/groups", "listBacklog", "List the groups of all topics, worst first")
      .with_query({topic_filter(), group_filter(), match_filter(),
                   sort_argument(group_orders, "Largest first")})
      .paged()
      .returns("GroupRows");
  table.add("GET /v1/partitions", "listPartitions", "List partitions, with the lag of each group")
      .with_query({topic_filter()})
      .paged()
      .returns("PartitionRows");
  table
      .add("GET /v1/dead-letters", "listGroupsWithLetters",
           "List the groups that hold dead letters, those with the most first")
      .with_query({topic_filter(), match_filter()})
      .paged()
      .returns("LetterGroupRows");
  table
      .add("GET /v1/topics/{topic}/groups/{group}/dead-letters/reasons", "listLetterReasons",
           "Count a group's dead letters by reason, most frequent first")
      .paged()
      .returns("ReasonRows");
  table
      .add("GET /v1/alarms", "listAlarms", "List the active alarms of all nodes, most severe first")
      .paged()
      .returns("AlarmRows");
  table
      .add("GET /v1/alarms/changes", "listAlarmChanges",
           "List each node's last 1,000 alarm changes, newest first")
      .paged()
      .returns("AlarmChanges");
  table
      .add("GET /v1/nodes", "listNodes",
           "List nodes, their disks, and whether each is safe to restart")
      .paged()
      .returns("NodeRows");
  table.add("GET /v1/books", "listBooks", "List the last audit of each partition, worst first")
      .with_query({topic_filter(), match_filter()})
      .paged()
      .returns("BooksRows");
  table
      .add("GET /v1/connections", "listConnections",
           "The open connections of all nodes; for administrators")
      .with_query({{"node", value_type::text, "Only those of this node"}, match_filter()})
      .paged()
      .returns("ConnectionRows");
  table
      .add("GET /v1/consumers", "listConsumers",
           "The consumers of all nodes, with their unacked messages")
      .with_query({topic_filter(), group_filter(), match_filter()})
      .paged()
      .returns("ConsumerRows");
}

void add_series_operations(operation_table& table) {
  table.tag = "overview";
  const auto duration =
      argument{"duration", value_type::duration, "How far back: 1h by default, at most 48h"}
          .formerly("span");
  table
      .add("GET /v1/series", "getClusterSeries",
           "Traffic, lag and resource usage over time, summed over all nodes")
      .with_query({duration})
      .returns("NodeSeries");
  table
      .add("GET /v1/nodes/{node}/series", "getNodeSeries",
           "A node's traffic, lag and resource usage over time")
      .with_query({duration})
      .returns("NodeSeries");
  table
      .add("GET /v1/topics/{topic}/series", "getTopicSeries",
           "A topic's traffic over time, with the lag and acks of all its groups")
      .with_query({duration})
      .returns("GroupSeries");
  table
      .add("GET /v1/topics/{topic}/groups/{group}/series", "getSeries",
           "Show a group's lag over time, oldest point first")
      .with_query({duration})
      .returns("GroupSeries");
}

} // namespace

void add_overview_operations(operation_table& table) {
  add_list_operations(table);
  add_series_operations(table);
}

} // namespace waybill::api
