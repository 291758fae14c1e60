// Filters and prepared messages in the delivery rules.
#include "actors/rules/delivery/transaction_table.hpp"
#include "delivery_bench.hpp"

namespace waybill::bench {
namespace {

group_policy filtering(std::string filter) {
  auto policy = plain_policy();
  policy.filter = std::move(filter);
  return policy;
}

/// A filter here has one letter for each offset: `y` matches, `?` is invalid, `_` is not in memory.
std::size_t examine_all(depot& d) {
  const filter_lookup look = [](const std::string&, const std::string& filter,
                                message_offset offset) -> std::optional<filter_verdict> {
    switch (filter.at(offset.value)) {
    case 'y':
      return filter_verdict{};
    case '?':
      return filter_verdict{filter_outcome::invalid, "amount is no number"};
    case '_':
      return std::nullopt;
    default:
      return filter_verdict{filter_outcome::filtered};
    }
  };
  d.commit();
  const auto examined = d.rules.examine(d.now, look, 1'000);
  d.commit();
  return examined;
}

ranges filtered_turn(depot& d) {
  examine_all(d);
  return offsets_of(d.turn());
}

void prepare_keys(depot& d, const std::vector<std::uint64_t>& keys) {
  const auto first = d.next;
  d.publish_keys(keys);
  d.rules.apply_prepared(first, std::vector<transaction_name>(keys.size(), {"shop", "order"}), {});
}

decision_record decide(depot& d, const decision_record& record) {
  return d.rules.groups_state::apply(record, d.rules.listener(d.now));
}

} // namespace

TEST_CASE("a group gets what matches, and counts the rest as filtered", "[delivery][filter]") {
  depot d;
  d.create("g", filtering("nynny"));
  d.publish(5);
  d.join(ann);
  CHECK(d.turn().empty());
  CHECK(d.view().unexamined == 5);
  CHECK(d.rules.may_get_soon(ann));
  CHECK(filtered_turn(d) == ranges{range(1, 2), range(4, 5)});
  CHECK(d.view().counts.filtered == tally_of(range(0, 1)) + tally_of(range(2, 4)));
  CHECK(d.rules.needed() == ranges{range(1, 2), range(4, 5)});
  CHECK_FALSE(d.rules.may_get_soon(ann));
}

TEST_CASE("a filter runs without consumers until enough messages wait", "[delivery][filter]") {
  depot d{{.filter_ahead_max = 2}};
  d.create("g", filtering("nynynny"));
  d.publish(7);
  CHECK(examine_all(d) == 4);
  CHECK(d.view().unexamined == 3);
  CHECK_FALSE(d.rules.next_tick());
  d.join(ann);
  CHECK(offsets_of(d.turn()) == ranges{range(1, 2), range(3, 4)});
  CHECK(d.rules.next_tick() == 0ms); // no other event would bring the filter to go on
  CHECK(filtered_turn(d) == ranges{range(6, 7)});
}

TEST_CASE("a filter that waits for a read asks for no turn", "[delivery][filter]") {
  depot d;
  d.create("g", filtering("n_y"));
  d.publish(3);
  d.join(ann);
  CHECK(filtered_turn(d).empty());
  CHECK(d.rules.wanted() == std::vector{at(1)});
  CHECK_FALSE(d.rules.next_tick());
}

TEST_CASE("a header that cannot be evaluated makes a dead letter", "[delivery][filter]") {
  depot d;
  d.create("g", filtering("?y"));
  d.publish(2);
  d.join(ann);
  d.commit();
  const filter_lookup look = [](const std::string&, const std::string&, message_offset offset) {
    return offset == at(0) ? filter_verdict{filter_outcome::invalid, "no number"}
                           : filter_verdict{};
  };
  CHECK(d.rules.examine(d.now, look, 10) == 2);
  CHECK(offsets_of(d.deliver()) == ranges{range(1, 2)});
  const auto letter = d.commit().at(0).groups.at(0).dead.at(0);
  CHECK(letter.why == failed_because::filter);
  CHECK(letter.reason == "no number");
  CHECK(d.view().counts.filtered == 0);
}

TEST_CASE("a new filter judges what waits, but not what is out, failed or redriven",
          "[delivery][filter]") {
  depot d;
  d.create("g", filtering("yyyy"));
  d.publish(3);
  d.publish(1, "g");
  d.join(ann, "g", 2);
  REQUIRE(filtered_turn(d) == ranges{range(0, 2)});
  CHECK(d.nack(ann, 0).lost.empty());
  d.commit();
  d.rules.apply(group_record{group_action::update, "g", filtering("nnnn"), {}}, d.now);
  d.rules.set_credit(ann, 10, 1 << 20);
  d.pass(1s);
  CHECK(filtered_turn(d) == ranges{range(0, 1), range(3, 4)});
  CHECK(d.view().counts.filtered == tally_of(at(2)));
}

TEST_CASE("an expired message is examined before it is buried", "[delivery][filter]") {
  depot d{{.filter_ahead_max = 1}};
  d.create("g", filtering("yny"));
  d.publish(1);
  d.publish_timed({.expires = d.now.wall + 1s});
  d.publish_timed({.expires = d.now.wall + 1s});
  examine_all(d);
  d.pass(2s);
  examine_all(d);
  CHECK(d.view().counts.filtered == tally_of(at(1)));
  CHECK(d.view().counts.dead == tally_of(at(2)));
}

TEST_CASE("a seek back has the current filter judge filtered messages", "[delivery][filter]") {
  depot d;
  d.create("other");
  d.create("g", filtering("nn"));
  d.publish(2);
  d.join(ann);
  REQUIRE(filtered_turn(d).empty());
  d.rules.apply(group_record{group_action::update, "g", filtering("ny"), {}}, d.now);
  d.seek("g", 0);
  CHECK(filtered_turn(d) == ranges{range(1, 2)});
}

TEST_CASE("an undecided message holds up no other, and comes after its commit",
          "[delivery][transactions]") {
  depot d;
  d.create("g");
  prepare_keys(d, {0, 0});
  d.publish(1);
  d.join(ann);
  CHECK(offsets_of(d.turn()) == ranges{range(2, 3)});
  CHECK(d.view().undecided == 2);
  CHECK(d.view().ready == 0);
  if (GENERATE(false, true)) {
    CHECK(d.ack(ann, {range(2, 3)}).lost.empty());
    d.commit();
    d.change_leader();
    d.join(ann);
    CHECK(d.turn().empty());
  }
  decide(d, {.committed = {range(1, 2)}, .rolled_back = {range(0, 1)}});
  CHECK(offsets_of(d.turn()) == ranges{range(1, 2)});
  CHECK(d.view().counts.rolled_back == tally_of(at(0)));
}

TEST_CASE("the first decision wins", "[delivery][transactions]") {
  depot d;
  prepare_keys(d, {0, 0});
  decide(d, {.committed = {range(0, 1)}, .rolled_back = {range(1, 2)}});
  CHECK(decide(d, {.committed = {range(1, 2)}, .rolled_back = {range(0, 1)}}) == decision_record{});
  CHECK(d.rules.transactions().state_of(at(0)) == transaction_state::committed);
  CHECK(d.rules.transactions().state_of(at(1)) == transaction_state::rolled_back);
  CHECK(d.rules.needed() == ranges{range(0, 1)});
}

TEST_CASE("no seek and no new group gets a rolled-back message that is kept",
          "[delivery][transactions]") {
  depot d;
  d.rules.apply(retention_record{{}, at(0)});
  d.create("g");
  prepare_keys(d, {0, 0});
  decide(d, {.committed = {range(1, 2)}, .rolled_back = {range(0, 1)}});
  d.seek("g", 0);
  d.create("late");
  d.join(ann);
  d.join(bob, "late");
  const auto orders = d.turn();
  CHECK(offsets_of(orders, ann) == ranges{range(1, 2)});
  CHECK(offsets_of(orders, bob) == ranges{range(1, 2)});
}

TEST_CASE("in an ordered group an undecided message holds up its key alone",
          "[delivery][transactions]") {
  depot d;
  auto policy = plain_policy();
  policy.ordered = true;
  d.create("g", policy);
  prepare_keys(d, {7});
  d.publish_keys({7, 8});
  d.join(ann);
  CHECK(offsets_of(d.turn()) == ranges{range(2, 3)});
  const bool commits = GENERATE(true, false);
  decide(d, commits ? decision_record{.committed = {range(0, 1)}}
                    : decision_record{.rolled_back = {range(0, 1)}});
  CHECK(offsets_of(d.turn()) == ranges{commits ? range(0, 1) : range(1, 2)});
}

TEST_CASE("a filter sees a prepared message only after its commit", "[delivery][transactions]") {
  depot d;
  d.create("g", filtering("??"));
  prepare_keys(d, {0, 0});
  CHECK(examine_all(d) == 0);
  decide(d, {.committed = {range(1, 2)}, .rolled_back = {range(0, 1)}});
  examine_all(d);
  CHECK(d.view().counts.dead == tally_of(at(1)));
}

TEST_CASE("an undecided message stays needed until retention rolls it back",
          "[delivery][transactions]") {
  depot d;
  d.create("g");
  prepare_keys(d, {0});
  d.seek("g", 1);
  CHECK(d.rules.needed() == ranges{range(0, 1)});
  CHECK_FALSE(d.rules.is_empty());
  d.rules.apply(retention_record{at(1), {}});
  CHECK(d.rules.needed().empty());
  CHECK(d.rules.transactions().counts().expired == tally_of(at(0)));
  CHECK(decide(d, {.committed = {range(0, 1)}}) == decision_record{});
  CHECK(d.rules.transactions().state_of(at(0)) == transaction_state::rolled_back);
}

TEST_CASE("old rollbacks are forgotten once no earlier message is needed",
          "[delivery][transactions]") {
  constexpr auto pairs = transaction_table::rollbacks_remembered + 1;
  depot d;
  d.create("g");
  prepare_keys(d, std::vector<std::uint64_t>(2 * pairs));
  decision_record record;
  for (std::uint64_t i = 0; i < 2 * pairs; ++i)
    (i % 2 == 0 ? record.committed : record.rolled_back).push_back(just(at(i)));
  decide(d, record);
  CHECK(d.rules.transactions().state_of(at(1)) == transaction_state::rolled_back);
  d.rules.apply(delivery_record{{{"g", {range(0, 1)}, {}, {}, {}}}}, {}, d.now);
  CHECK(d.rules.transactions().state_of(at(1)) == transaction_state::unknown);
  d.remove("g");
  d.create("late");
  CHECK(d.view("late").floor == at(2));
}

} // namespace waybill::bench
