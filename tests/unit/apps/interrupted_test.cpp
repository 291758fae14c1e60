// Operations of several calls, on a cluster that fails after the first ones.
#include "net/admin/clients.hpp"
#include "net/admin/transactions.hpp"
#include "net/admin/trash.hpp"
#include "net/model/calls.hpp"

#include <catch2/catch.hpp>

using namespace waybill;

namespace {

/// Has three items in the trash, and restores only the first that it is asked for.
class failing_trash final : public admin_api {
public:
  int restores = 0;

  model::call_outcome send(const model::any_request& request) override {
    using namespace model;
    if (request.call == &list_trash_request::call) {
      trash_listing listing;
      for (std::uint32_t partition = 0; partition < 3; ++partition) {
        auto& item = listing.items.emplace_back();
        item.topic = "orders";
        item.partition = partition;
      }
      return {erased_answer<list_trash_request>(std::move(listing))};
    }
    if (++restores > 1)
      return {failure{ec::timed_out, "no answer"}};
    restore_step step;
    step.done.messages = 5;
    return {erased_answer<restore_item_request>(step)};
  }
  std::vector<std::shared_ptr<void>>
  send_all(const std::vector<model::any_request>& requests) override {
    return std::vector<std::shared_ptr<void>>(requests.size());
  }
};

/// Cannot list the members of groups, and the second of two partitions has no leader.
class failing_members final : public admin_api {
public:
  model::call_outcome send(const model::any_request& request) override {
    if (request.call != &model::describe_topic_request::call)
      return {failure{ec::timed_out, "no answer"}};
    topic_info topic;
    topic.partitions.resize(2);
    topic.partitions[0].state = "leading";
    topic.partitions[0].next_offset = message_offset{10};
    topic.partitions[1].number = 1;
    return {model::erased_answer<model::describe_topic_request>(std::move(topic))};
  }
  std::vector<std::shared_ptr<void>>
  send_all(const std::vector<model::any_request>& requests) override {
    return std::vector<std::shared_ptr<void>>(requests.size());
  }
};

} // namespace

TEST_CASE("what a cluster cannot tell of a Kafka group is shown as unknown") {
  failing_members cluster;
  group_info group;
  group.policy.kind = group_kind::offsets;
  group.partitions.emplace_back().consumers = 1;
  group.partitions[0].committed = message_offset{4};
  group.partitions[0].ready = 6;
  const auto view =
      admin::describe_kafka_group(cluster, "orders", group).value_or(admin::kafka_group_view{});
  CHECK(view.state == "Unknown");
  REQUIRE(view.partitions.size() == 2);
  CHECK(view.partitions[0].lag == 6U);
  CHECK_FALSE(view.partitions[1].lag);
}

TEST_CASE("an interrupted restore lists the items that it has not tried") {
  failing_trash cluster;
  const auto report = json_of(admin::restore_from_trash(cluster, {.topic = "orders"}));
  CHECK(cluster.restores == 2);
  CHECK(report.at("restored") == 5);
  CHECK(report.at("refused") == 2);
  const auto& items = report.at("items");
  REQUIRE(items.size() == 3);
  CHECK_FALSE(items.at(0).contains("refused"));
  CHECK(items.at(1).at("refused").at("effect") == "unknown");
  CHECK(items.at(2).at("refused").at("effect") == "not_applied");
  CHECK(items.at(2).at("refused").at("remedy") == "retry");
}

TEST_CASE("only a decision that has failed has an effect and a remedy") {
  const auto decided = [](const result<void>& outcome) {
    return json_of(admin::decided_as("a receipt", admin::decision_kind::commit, outcome));
  };
  const auto failed = decided(failure{ec::not_leader, "it has moved"});
  CHECK(failed.at("effect") == "unknown");
  CHECK(failed.at("remedy") == "find_leader");
  CHECK_FALSE(decided({}).contains("effect"));
}
