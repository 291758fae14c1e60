#include "net/admin/blocking_api.hpp"
#include "net/admin/groups.hpp"
#include "net/model/calls.hpp"

#include <catch2/catch.hpp>

namespace waybill::admin {
namespace {

/// Its topic has the group `billing`, which the first `late_answers` lists leave out.
blocking_api node_with(int late_answers) {
  const auto answer = [late_answers](const model::any_request& request,
                                     const model::answer_handler& then) mutable {
    if (request.call == &model::describe_topic_request::call) {
      topic_info topic;
      topic.partitions.emplace_back().state = "leading";
      topic.partitions.back().groups = 1;
      return then(model::erased_answer<model::describe_topic_request>(topic));
    }
    std::vector<group_info> groups;
    if (late_answers-- <= 0)
      groups.push_back({"billing", {}, {group_partition_info{}}});
    then(model::erased_answer<model::list_groups_request>(groups));
  };
  return {answer, milliseconds{60'000}};
}

TEST_CASE("a late leader does not make its group unknown") {
  auto late_once = node_with(1), always_late = node_with(100);
  CHECK_FALSE(is_new_group(late_once, "orders", "billing"));
  CHECK(is_new_group(late_once, "orders", "shipping"));
  CHECK_THROWS_AS(is_new_group(always_late, "orders", "billing"), client_error);
}

} // namespace
} // namespace waybill::admin
