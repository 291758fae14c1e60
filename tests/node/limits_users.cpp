// What a user may take, driven to its end. The bystander is the node's own system user.
#include "tests/node/limits_support.hpp"

namespace waybill::test {

namespace {

/// @returns the options of a client that is that user
client_options a_tenant(small_house& house) {
  auto options = quiet();
  options.secret =
      house.admin()
          .add_user("shop", {.grant = {"manage shop.*", "publish shop.*", "consume shop.*/*"},
                             .token = token_wish{}})
          .token;
  return options;
}

void user_connections() {
  small_house house{{.flags = {flag("users.connections-max", 1)}}};
  auto options = a_tenant(house);
  std::optional<client> first{std::in_place, house.node().server(), options};
  first->list_topics();
  client patient{house.node().server(), options};
  options.call_timeout = 500ms;
  CHECK_THROWS_WITH(client(house.node().server(), options).list_topics(),
                    Catch::Contains("users.connections-max"));
  first.reset();
  CHECK_NOTHROW(patient.list_topics());
  house.admin().set_user("shop", {.limits = {{"connections", 2}}});
  options.call_timeout = patience;
  CHECK_NOTHROW(client(house.node().server(), options).list_topics());
  house.finish();
}

void user_partitions() {
  small_house house{{.flags = {flag("users.partitions-max", 3)}}};
  client shop{house.node().server(), a_tenant(house)};
  house.admin().create_topic("not.of.shop", 5);
  shop.create_topic("shop.one", 2);
  CHECK_THROWS_WITH(shop.create_topic("shop.two", 2),
                    Catch::Contains("would have 4 partitions, and the limit is 3"));
  shop.create_topic("shop.two", 1);
  shop.delete_topic("shop.one");
  CHECK_NOTHROW(shop.create_topic("shop.three", 2));
  house.finish();
}

constexpr std::size_t paced_messages = 400, paced_bytes = 1'000;
constexpr std::uint64_t pace = 100'000; ///< so all of them take 4 s, less the second in hand

void user_publishes() {
  small_house house{{.flags = {flag("users.publish-bytes-max", pace)}}};
  client shop{house.node().server(), a_tenant(house)};
  shop.create_topic("shop.orders", 1);
  auto orders = shop.producer("shop.orders");
  const auto began = std::chrono::steady_clock::now();
  std::vector<std::future<receipt>> receipts;
  for (std::size_t i = 0; i < paced_messages; ++i)
    receipts.push_back(orders.send_async({.body = std::string(paced_bytes, 'x')}));
  for (std::size_t i = 0; i < paced_messages; ++i)
    CHECK(receipts[i].get().offset.value == i);
  CHECK(std::chrono::steady_clock::now() - began >= 3s);
  house.finish();
}

void user_consumes() {
  small_house house{{.flags = {flag("users.deliver-bytes-max", pace)}}};
  client shop{house.node().server(), a_tenant(house)};
  shop.create_topic("shop.orders", 1);
  house.send("shop.orders", paced_messages, paced_bytes);
  consume_options all;
  all.messages_max = paced_messages;
  all.credit_messages = 20;
  const auto began = std::chrono::steady_clock::now();
  CHECK(shop.consume(
            "shop.orders", "billing", [](const message&) {}, all) == paced_messages);
  CHECK(std::chrono::steady_clock::now() - began >= 2'700ms);
  house.finish();
}

} // namespace

void add_user_drivers(limit_drivers& to) {
  to["users.connections-max"] = user_connections;
  to["users.partitions-max"] = user_partitions;
  to["users.publish-bytes-max"] = user_publishes;
  to["users.deliver-bytes-max"] = user_consumes;
}

} // namespace waybill::test
