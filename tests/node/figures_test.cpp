// The lists that a console refreshes: they ask no leader, and call no books sound that are not.
#include "actors/context.hpp"
#include "net/client/client.hpp"
#include "tests/node/hosted_node.hpp"
#include "tests/support/http_peer.hpp"

#include <catch2/catch.hpp>

using namespace waybill;
using namespace waybill::test;

namespace {

using message_count = std::shared_ptr<std::atomic<int>>;

caf::behavior counting_leader(caf::event_based_actor* self, const message_count& asked) {
  self->set_default_handler([asked](caf::scheduled_actor*, caf::message_view&) {
    ++*asked;
    return caf::result<caf::message>{to_error({ec::timed_out, "this leader only counts"})};
  });
  return {[](atom::tidy) {}};
}

/// Only the partition supervisor hands out leaders. This one names `leader` for every partition.
caf::behavior misleading_supervisor(caf::event_based_actor* self, const topic_list& real,
                                    const node_list& nodes, const caf::actor& leader) {
  topic_list topics;
  for (const auto& each : real) {
    auto copy = std::make_shared<topic_view>(*each);
    for (auto& place : copy->partitions)
      place.leader = caf::actor_cast<partition_leader_actor>(leader);
    topics.push_back(copy);
  }
  self->set_default_handler(caf::drop);
  return {[topics](atom::list) { return topics; },
          [topics](atom::resolve, const std::string&) { return topics.front(); },
          [nodes](atom::nodes) { return nodes; }};
}

template <class Answer, class Question>
Answer told_by(caf::actor_system& system, const partition_supervisor_actor& who, Question what) {
  Answer found;
  caf::scoped_actor {
    system
    } -> request(who, caf::infinite, what)
        .receive([&found](const Answer& told) { found = told; }, [](const caf::error&) { FAIL(); });
  return found;
}

} // namespace

TEST_CASE("no list of the board asks a leader") {
  fault_env env;
  hosted_node node{{.env = &env, .flags = {"--http.listen=127.0.0.1:0"}}};
  node.start();
  client depot{node.server()};
  depot.create_topic("orders", 3);
  depot.set_group("orders", "billing", {});

  auto& system = node.system();
  const auto real = find_role<partition_supervisor_actor>(system, role::partition_supervisor);
  const auto asked = std::make_shared<std::atomic<int>>(0);
  const auto leader = system.spawn<caf::hidden>(counting_leader, asked);
  const auto topics = told_by<topic_list>(system, real, atom::list_v);
  const auto nodes = told_by<node_list>(system, real, atom::nodes_v);
  const auto stand_in = system.spawn<caf::hidden>(
      [&](caf::event_based_actor* self, const caf::actor& named) {
        return misleading_supervisor(self, topics, nodes, named);
      },
      leader);
  system.registry().erase(role::partition_supervisor);
  system.registry().put(role::partition_supervisor,
                        caf::actor_cast<caf::strong_actor_ptr>(stand_in));

  for (const std::string list :
       {"overview", "topics", "groups", "partitions?topic=orders", "dead-letters", "books", "nodes",
        "alarms", "alarms/changes", "topics/orders/groups/billing/series",
        "topics/orders/groups/billing/dead-letters/reasons"}) {
    const auto told = ask_http(node.http_port(), "GET /v1/" + list);
    INFO(list << ": " << told.body);
    CHECK(told.status == 200);
    CHECK_THAT(told.body, Catch::Contains(R"("missing":[])"));
  }
  CHECK_THAT(ask_http(node.http_port(), "GET /v1/groups").body, Catch::Contains("billing"));
  CHECK(*asked == 0);
  CHECK(depot.list_topics().size() == 1);
  CHECK(*asked == 3);

  system.registry().erase(role::partition_supervisor);
  system.registry().put(role::partition_supervisor, caf::actor_cast<caf::strong_actor_ptr>(real));
}

TEST_CASE("books that were audited do not balance while a replica differs") {
  fault_env env;
  hosted_node node{{.env = &env, .flags = {"--http.listen=127.0.0.1:0"}}};
  node.start();
  client depot{node.server()};
  depot.create_topic("orders", 1);
  REQUIRE(depot.audit("orders", 0).balances);
  const auto comes = [&node](const std::string& words) {
    return comes_true(std::chrono::minutes{1}, [&] {
      return ask_http(node.http_port(), "GET /v1/books").body.find(words) != std::string::npos;
    });
  };
  const auto tell = [&node](bool is_raised) {
    caf::anon_send(find_role<alarm_desk_actor>(node.system(), role::alarm_desk), atom::alarm_v,
                   alarm_report{"books-differ", partition_name("orders", 0) + ", node 2",
                                alarm_level::critical, "node 2 has another log", is_raised});
  };
  REQUIRE(comes(R"("verdict":"balance")"));
  tell(true);
  CHECK(comes(R"("verdict":"differ")"));
  CHECK(comes(R"("faults":["node 2 has another log"])"));
  CHECK(comes(R"("differ":1)"));
  tell(false);
  CHECK(comes(R"("verdict":"balance")"));
}
