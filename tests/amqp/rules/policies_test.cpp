// The names of virtual hosts, their grants, and how policies meet arguments.
#include "actors/rules/access/grants.hpp"
#include "net/amqp/rules/topology.hpp"
#include "storage/amqp/field_table.hpp"

#include <catch2/catch.hpp>

using namespace waybill;
using namespace waybill::amqp;

TEST_CASE("a grant for one virtual host covers no topic of another") {
  const std::vector<std::string> hosts{"/",      "shop",  "shop.a",
                                       "shop_a", "/shop", std::string(255, 'h')};
  const std::vector<std::string> names{"q", "a.q", "a:q", "waybill.vhost.shop.q",
                                       std::string(128, 'q')};
  for (const auto& granted : hosts)
    for (const auto& host : hosts)
      for (const auto& name : names) {
        const std::array grants{grant{verb::publish, topic_prefix_of(granted) + "*"}};
        CHECK(is_valid_name(topic_of(host, name)));
        CHECK(allows(grants, {need::kind::publish, topic_of(host, name)}) == (granted == host));
        CHECK(allows(grants, {need::kind::enter, topic_prefix_of(host)}) == (granted == host));
      }
}

TEST_CASE("a policy comes to a queue and leaves it, in whichever order their records come") {
  const queue_record queue{.name = "jobs",
                           .id = entity_id{100},
                           .topic = "jobs",
                           .arguments = table_builder{}
                                            .integer("x-message-ttl", 9)
                                            .text("x-dead-letter-exchange", "own")
                                            .bytes()};
  const policy_record policy{
      .name = "p",
      .id = entity_id{101},
      .pattern = "(?i)^(?!amq)JO",
      .priority = -1,
      .definition =
          table_builder{}.integer("message-ttl", 5).text("dead-letter-exchange", "other").bytes()};
  topology all;
  const bool is_queue_first = GENERATE(true, false);
  if (is_queue_first)
    all.take(queue_key("/", "jobs"), 1, to_text(queue));
  CHECK(all.take(policy_key("/", "p"), 1, to_text(policy)).size() == (is_queue_first ? 1u : 0u));
  if (!is_queue_first)
    all.take(queue_key("/", "jobs"), 1, to_text(queue));
  CHECK(all.find_queue("/", "jobs")->terms.message_ttl == milliseconds{5});
  CHECK(all.find_queue("/", "jobs")->terms.dead_letter_exchange == "own");
  CHECK(all.take(policy_key("/", "p"), 0, {}).size() == 1);
  CHECK(all.find_queue("/", "jobs")->terms.message_ttl == milliseconds{9});
}

TEST_CASE(
    "a pattern that would backtrack for ever is matched at once, and a broken one is refused") {
  policy_record policy{.name = "p",
                       .pattern = "^(a+)+$",
                       .definition = table_builder{}.integer("expires", 5).bytes()};
  CHECK(!check_policy(policy));
  CHECK(!policy_matcher{std::make_shared<const policy_record>(policy)}.applied_to(
      queue_record{.name = std::string(254, 'a') + "b"}));
  policy.pattern = "(";
  CHECK(check_policy(policy));
}

TEST_CASE("a pattern matches the names that it matches in RabbitMQ") {
  const auto [pattern, matching, other] = GENERATE(table<std::string, std::string, std::string>({
      {R"(^(?!.*\.parked\z))", "orders", "orders.parked"},
      {R"(\Ajobs\Z)", "jobs", "AjobsZ"},
      {R"(^\Qa.b\E$)", "a.b", "axb"},
      {R"(a(?=\bb)|c)", "c", "ab"},
      {R"(^[\w-.]+$)", "a-b.c", "a/b"},
      {R"(^[\d-\s][\w-_]$)", "--", "a-"},
      {R"(^da\y[\i]$)", "dayi", "da"},
      {R"(^(?i)jobs)", "JOBS", "my-jobs"},
      {R"(^\p{Ll}+(?<!s)$)", "job", "jobs"},
  }));
  const auto matches = compile_pattern(pattern);
  REQUIRE(matches);
  CHECK(matches(matching) == name_match::yes);
  CHECK(matches(other) == name_match::no);
}

TEST_CASE("a queue deletes nothing while nobody can tell which policy it has") {
  const queue_record queue{
      .name = std::string(200, 'a') + "b",
      .id = entity_id{100},
      .arguments = table_builder{}.integer("x-message-ttl", 9).integer("x-max-length", 1).bytes()};
  const auto expires = table_builder{}.integer("expires", 5).bytes();
  topology all;
  all.take("lower", 1, to_text(policy_record{.name = "lower", .id = {1}, .definition = expires}));
  all.take("higher", 1,
           to_text(policy_record{.name = "higher",
                                 .id = {2},
                                 .pattern = R"(^(a+)+\1$)",
                                 .priority = 1,
                                 .definition = expires}));
  all.take("queue", 1, to_text(queue));
  const auto found = all.find_queue("/", queue.name);
  CHECK(!(found->terms.expires || found->terms.message_ttl || found->terms.max_length));
  CHECK(found->may_owe_letters());
}
