// The summaries of several nodes, merged: who leads, what is old, and who is missing.
#include "actors/figures/summary_table.hpp"
#include "actors/rules/alarms/alarm_book.hpp"

#include <catch2/catch.hpp>

using namespace waybill;
using namespace std::chrono_literals;

namespace {

constexpr partition_id pictured_id{topic_id{7}, 0};

/// One partition with replicas on the nodes `a` and `b`.
struct two_nodes {
  void pass(milliseconds span) { now = {now.steady + span, now.wall + span}; }
  void tell(const std::string& node, epoch leading, std::uint64_t ready) {
    partition_report report{pictured_id, {}, 50};
    report.view.state = "leading";
    report.view.leader = node;
    report.view.leading = leading;
    report.view.replicas = report.view.in_sync = {"a", "b"};
    report.view.groups.emplace_back().group = "billing";
    report.view.groups.back().ready = ready;
    table.take(node, {1, 9, false, {std::make_shared<const partition_report>(report)}}, now);
  }
  void tell_nothing_new(const std::string& node) { table.take(node, {1, 9}, now); }
  /// @param leader as the partition supervisor knows it; empty: none
  const pictured_topic& draw(const std::string& leader) {
    auto topic = std::make_shared<topic_view>();
    topic->name = "orders";
    topic->id = pictured_id.topic;
    topic->partitions.emplace_back().node = leader;
    picture = table.draw({topic}, {{"a", {}, true}, {"b", {}, true}, {"drained", {}, false}}, now);
    return *picture.find("orders");
  }

  moment now{1h, wall_time{1'000h}};
  summary_table table;
  cluster_picture picture;
};

} // namespace

TEST_CASE("the rows of a silent node stay, with their time and without rates") {
  two_nodes all;
  all.tell("a", epoch{1}, 5);
  all.pass(1s);
  all.tell_nothing_new("a");
  all.tell_nothing_new("b");
  CHECK(!all.draw("a").late.is_stale);
  CHECK(all.draw("a").in == 50);
  const auto heard = all.now.wall;

  all.pass(1s);
  all.tell_nothing_new("b");
  const auto& topic = all.draw("a");
  CHECK(topic.late.is_stale);
  CHECK(topic.late.as_of == heard);
  CHECK(topic.groups.at(0).ready == 5);
  CHECK(topic.in == 0);
  REQUIRE(all.picture.nodes.size() == 2);
  CHECK(all.picture.nodes[0].silent_since == all.now.wall);
  CHECK(!all.picture.nodes[1].late.is_stale);

  partition_record record;
  record.replicas = {"b", "c"};
  all.table.take(pictured_id, record, all.now);
  const auto view = all.draw("").partitions.at(0).report->view;
  CHECK(view.state == "offline");
  CHECK(view.leader.empty());
  CHECK(view.replicas == record.replicas);
  CHECK(view.groups.at(0).ready == 5);
}

TEST_CASE("a partition with a new leader shows that one only, whoever answers last") {
  two_nodes all;
  all.tell("a", epoch{1}, 5);
  all.tell("b", epoch{2}, 8);
  all.tell("a", epoch{1}, 6);
  const auto& topic = all.draw("b");
  CHECK(!topic.late.is_stale);
  CHECK(topic.groups.at(0).ready == 8);
  CHECK(all.picture.nodes.at(0).leaders == 0);
  CHECK(all.picture.nodes.at(1).leaders == 1);
}

TEST_CASE("a node that has more to tell is not current") {
  two_nodes all;
  all.table.take("a", {1, 4, true}, all.now);
  CHECK(all.draw("a").late.is_stale);
  CHECK(all.picture.nodes.at(0).late.is_stale);
  CHECK(all.table.cursor_of("a").version == 4);
}

TEST_CASE("a report that was forgotten with its topic is asked for again") {
  two_nodes all;
  all.tell("a", epoch{1}, 5);
  all.pass(1min);
  CHECK(all.table.draw(topic_list{}, {}, all.now).topics.empty());
  all.tell_nothing_new("a");
  CHECK(all.draw("a").groups.empty());
  CHECK(all.table.cursor_of("a").version == 0);
}

TEST_CASE("a node's changes of alarms are bounded, and begin anew with its process") {
  two_nodes all;
  const auto changes_after = [&all](std::uint64_t source, std::size_t count) {
    node_summary told{source};
    told.alarms.changes.resize(count);
    all.table.take("a", told, all.now);
    all.draw("a");
    return all.picture.nodes.at(0).news->changes->size();
  };
  CHECK(changes_after(1, 600) == 600);
  CHECK(changes_after(1, 600) == alarm_news_max);
  CHECK(changes_after(2, 1) == 1);
}
