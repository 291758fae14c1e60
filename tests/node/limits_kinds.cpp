// Limits of filters, priorities and transactional messages, driven to their ends.
#include "tests/node/limits_support.hpp"

#include <atomic>

namespace waybill::test {

namespace {

const std::string checkpoints_soon = "--partitions.checkpoint-interval=50ms";

/// Without retries, so that a refusal is reported.
producer producer_that_gives_up(small_house& house) {
  producer_options once;
  once.retry.retries = 0;
  once.linger = 0ms;
  return house.admin().producer("orders", once);
}

void expect_prepare_refused(producer& to, const std::string& key) {
  try {
    to.prepare({"shop", "too-many"}, {.body = "parcel"});
    FAIL("a prepare has passed " << key);
  } catch (const client_error& e) {
    CHECK(e.code() == ec::overloaded);
    CHECK_THAT(e.what(), Catch::Contains(key));
  }
}

/// Every second message matches, and nobody consumes at first.
void matches_ahead() {
  small_house house{{.flags = {flag("delivery.filter-ahead-max", 3)}}};
  house.admin().create_topic("orders", 1);
  policy_change paid_only;
  paid_only.filter = "TAGS = 'paid'";
  house.admin().set_group("orders", "billing", paid_only);
  auto to = producer_that_gives_up(house);
  for (int i = 0; i < 20; ++i)
    to.send({.body = "parcel", .tag = i % 2 == 1 ? "paid" : "open"});
  const auto billing = [&] { return house.group("orders", "billing").partitions[0]; };
  CHECK(comes_true(patience, [&] { return billing().filtered == 3; }));
  CHECK(billing().unexamined == 14);

  rpc_peer peer{house.port()};
  peer_consumer from{peer, "orders", "billing", 20};
  from.await(10);
  for (std::uint64_t offset = 1; offset < 20; offset += 2)
    CHECK(from.ack(offset) == ec::none);
  CHECK(comes_true(patience, [&] { return billing().filtered == 10; }));
  house.finish();
}

/// Each message is more urgent than the one before it.
void priorities_ahead() {
  small_house house{{.flags = {flag("delivery.priority-ahead-max", 3)}}};
  house.admin().create_topic("orders", 1);
  policy_change ranked;
  ranked.priorities = 9;
  house.admin().set_group("orders", "billing", ranked);
  auto to = producer_that_gives_up(house);
  for (int i = 0; i < 5; ++i)
    to.send({.headers = {{"priority", std::to_string(i)}}, .body = "parcel"});

  rpc_peer peer{house.port()};
  peer_consumer from{peer, "orders", "billing", 1};
  for (std::size_t count = 0; const std::uint64_t offset : {2u, 3u, 4u, 1u, 0u}) {
    from.await(++count);
    REQUIRE(from.got().back().offset == offset);
    CHECK(from.ack(offset) == ec::none);
  }
  house.finish();
}

void undecided_messages_held() {
  const std::string key = "delivery.undecided-max";
  small_house house{{.flags = {flag(key, 5), checkpoints_soon}}};
  house.admin().create_topic("orders", 1);
  auto to = producer_that_gives_up(house);
  std::vector<receipt> prepared;
  prepared.reserve(5);
  for (int i = 0; i < 5; ++i)
    prepared.push_back(to.prepare({"shop", std::to_string(i)}, {.body = "parcel"}));
  house.expect_near(key, " of orders/0");
  expect_prepare_refused(to, key);
  to.send("a plain message needs no such room");
  for (const auto& each : prepared)
    to.commit(each);
  to.commit(to.prepare({"shop", "later"}, {.body = "parcel"}));
  house.expect_over(key);
  house.finish();
}

/// Rollbacks alternate with commits that a group has not read, so none can be forgotten.
void rolled_back_ranges() {
  const std::string key = "delivery.rolled-back-ranges-max";
  constexpr int ranges = 75'000;
  constexpr int round = 5'000; // fewer than `delivery.undecided-max`
  small_house house{{.flags = {flag(key, ranges), checkpoints_soon}}};
  house.admin().create_topic("orders", 1);
  house.admin().set_group("orders", "billing", {});
  std::atomic<int> decided = 0;
  const auto count = [&decided](const result<void>& r) { decided += r ? 1 : 0; };
  auto to = producer_that_gives_up(house);
  for (int i = 1; i <= 2 * ranges; ++i) {
    to.prepare_async({"shop", std::to_string(i)}, {.body = "p"},
                     [&, i](result<receipt> r, const outgoing_message&) {
                       if (r && i % 2 == 0)
                         to.rollback_async(*r, count);
                       else if (r)
                         to.commit_async(*r, count);
                     });
    if (i % round == 0)
      to.flush();
  }
  REQUIRE(decided == 2 * ranges);
  house.expect_near(key, " of orders/0");
  expect_prepare_refused(to, key);
  auto billing = house.admin().subscribe("orders", "billing");
  for (int i = 0; i < ranges; ++i)
    billing.ack(billing.next(patience).value());
  house.expect_over(key);
  to.commit(to.prepare({"shop", "later"}, {.body = "parcel"}));
  house.finish();
}

void overdue_decision() {
  small_house house{{.flags = {"--delivery.undecided-alarm-after=200ms", checkpoints_soon}}};
  house.admin().create_topic("orders", 1);
  auto to = producer_that_gives_up(house);
  const auto prepared = to.prepare({"shop", "1"}, {.body = "parcel"});
  house.expect_alarm("ALARM transaction-undecided (orders/0)");
  to.commit(prepared); // the alarm has decided nothing
  house.expect_alarm("transaction-undecided has cleared");
  house.finish();
}

} // namespace

void add_kind_drivers(limit_drivers& to) {
  to["delivery.filter-ahead-max"] = matches_ahead;
  to["delivery.priority-ahead-max"] = priorities_ahead;
  to["delivery.undecided-max"] = undecided_messages_held;
  to["delivery.rolled-back-ranges-max"] = rolled_back_ranges;
  to["delivery.undecided-alarm-after"] = overdue_decision;
}

} // namespace waybill::test
