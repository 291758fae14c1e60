// Who gets a partition's history, and what ends it.
#include "actors/rules/delivery/partition_history.hpp"
#include "partition_state.hpp"

namespace waybill::bench {
namespace {

/// With history, and a group `g` that has acknowledged the first sixty messages.
struct history_state : partition_state {
  history_state() {
    move_history(history_action::keep, 0);
    change(group_action::create, "g");
    ack("g", {range(0, 60)});
  }
  void move_history(history_action action, std::uint64_t to) {
    retention_record record{{}, groups.kept_from()};
    record.history = action;
    record.history_from = at(to);
    groups.apply(record, nullptr);
  }
  void discard(group_action action, const std::string& group, purge_scope scope,
               const discard_terms& terms) {
    group_record record{action, group, {}, next};
    record.purged = action == group_action::purge ? ranges{range(60, 100)} : ranges{};
    record.discard = terms;
    record.scope = scope;
    groups.apply(record, nullptr);
  }
};

} // namespace

TEST_CASE("a seek reaches history, and a new group does not", "[history]") {
  history_state p;
  p.change(group_action::create, "h");
  p.reload();
  CHECK(p.groups.needed() == ranges{range(0, 100)});
  CHECK(p.groups.history_only() == ranges{range(0, 60)});
  CHECK(log_start_of(p.groups) == at(0));
  CHECK(p.unsettled("h") == ranges{range(60, 100)});
  p.change(group_action::remove, "g");
  p.change(group_action::remove, "h");
  p.change(group_action::create, "i");
  CHECK(p.unsettled("i") == ranges{range(60, 100)});
  p.change(group_action::seek, "i", 10);
  CHECK(p.unsettled("i") == ranges{range(10, 100)});
}

TEST_CASE("a cut takes nothing that is owed or promised, and nothing comes back", "[history]") {
  history_state p;
  p.groups.apply(
      retention_record{
          .dropped_below = {}, .kept_from = at(50), .keeps_unread = true, .keeps_history = true},
      nullptr);
  p.move_history(history_action::cut, 100);
  CHECK(p.groups.needed() == ranges{range(50, 100)});
  p.move_history(history_action::keep, 0);
  p.change(group_action::seek, "g", 0);
  CHECK(p.unsettled("g") == ranges{range(50, 100)});
}

TEST_CASE("history knows since when messages are settled, also after a seek back", "[history]") {
  history_state p;
  p.groups.pass_time(noon);
  p.ack("g", {range(60, 80)});
  p.groups.pass_time(noon + 1h);
  CHECK(p.groups.settled_at(noon - 1s) == at(60));
  CHECK(p.groups.settled_at(noon + 1s) == at(80));
  p.change(group_action::seek, "g", 20);
  p.ack("g", {range(20, 100)});
  p.groups.pass_time(noon + 2h);
  CHECK(p.groups.settled_at(noon + 1s) == at(20));
  CHECK(p.groups.settled_at(noon + 1h) == at(100));
  for (int i = 1; i <= 10'000; ++i) {
    p.publish(1);
    p.ack("g", {range(0, p.next.value)});
    p.groups.pass_time(noon + 2h + i * 1min);
  }
  const auto a_day_ago = p.groups.settled_at(noon + 2h + 10'000min - 24h).value;
  CHECK(a_day_ago <= 100 + 10'001 - 24 * 60);
  CHECK(a_day_ago >= 100 + 10'000 - 36 * 60);
  CHECK(p.groups.history().snapshot().settled.size() <= partition_history::marks_max);
}

TEST_CASE("a group's purge hides history from that group, and a topic's from all", "[history]") {
  history_state p;
  const auto scope = GENERATE(purge_scope::group, purge_scope::topic);
  const bool is_for_all = scope == purge_scope::topic;
  p.discard(group_action::purge, "g", scope, terms_for(discard_cause::purge));
  p.reload();
  p.change(group_action::seek, "g", 0);
  CHECK(p.unsettled("g") == ranges{range(0, 60)});
  CHECK(discarded_in(p.groups, range(0, 100)) == (is_for_all ? ranges{range(60, 100)} : ranges{}));
  CHECK(p.groups.deleted_in(range(0, 100)).empty());
  SECTION("until it is restored") {
    p.change(group_action::restore, "g");
    p.ack("g", {range(0, 100)});
    CHECK(p.groups.history_only() == ranges{range(0, 100)});
    p.change(group_action::seek, "g", 0);
    CHECK(p.unsettled("g") == ranges{range(0, 100)});
  }
  SECTION("or leaves the trash") {
    p.change(group_action::release, "");
    CHECK(p.groups.deleted_in(range(0, 100)) == (is_for_all ? ranges{range(60, 100)} : ranges{}));
    CHECK(p.groups.needed() == ranges{range(0, is_for_all ? 60 : 100)});
  }
}

TEST_CASE("a permanent purge of a topic takes its history too", "[history]") {
  history_state p;
  if (GENERATE(false, true)) // the journal may still have what is settled
    p.move_history(history_action::end, 0);
  const discard_terms permanent{discard_cause::purge, "ann", noon};
  p.discard(group_action::purge, "g", purge_scope::topic, permanent);
  p.discard(group_action::purge_backlog, "", purge_scope::topic, permanent);
  CHECK(p.groups.needed().empty());
  CHECK(p.groups.deleted_in(range(0, 100)) == ranges{range(0, 100)});
  CHECK(log_start_of(p.groups) == at(100));
}

TEST_CASE("a group without a backlog is restored, with what came meanwhile", "[history]") {
  history_state p;
  p.change(group_action::create, "h");
  p.ack("h", {range(0, 100)});
  p.discard(group_action::remove, "h", purge_scope::group, terms_for(discard_cause::group_deleted));
  p.publish(20);
  p.ack("g", {range(0, 120)});
  p.reload();
  REQUIRE(p.groups.trash().items().size() == 1);
  CHECK(released_from(p.groups, at(100)).empty());
  p.move_history(history_action::cut, 105);
  CHECK(released_from(p.groups, at(100)) == ranges{range(100, 105)});
  p.change(group_action::restore, "h", 100);
  CHECK(p.unsettled("h") == ranges{range(105, 120)});
  CHECK(p.groups.trash().items().empty());
}

TEST_CASE("a Kafka group is owed what it gets back, although that has expired", "[history]") {
  history_state p;
  group_record of_kafka{group_action::create, "kafka", {}, p.next};
  of_kafka.policy.kind = group_kind::offsets;
  p.groups.apply(of_kafka, nullptr);
  const auto publish_expiring = [&p] {
    p.publish(1);
    p.groups.apply_times({{at(100), {.expires = noon - 1s}}}, nullptr);
    p.ack("g", {range(0, 101)});
    CHECK(revived_in(p.groups, range(100, 101)).empty());
  };
  SECTION("from the trash") {
    publish_expiring();
    p.change(group_action::purge, "kafka", 101, discard_cause::purge);
  }
  SECTION("from history") {
    p.discard(group_action::remove, "kafka", purge_scope::group,
              terms_for(discard_cause::group_deleted));
    publish_expiring();
  }
  of_kafka.action = group_action::restore;
  of_kafka.items = {p.groups.trash().last_id()};
  of_kafka.discard.at = noon;
  p.groups.apply(of_kafka, nullptr);
  CHECK(revived_in(p.groups, range(100, 101)) == ranges{range(100, 101)});
}

TEST_CASE("a seek back brings a skipped replay that history no longer has", "[history]") {
  history_state p;
  p.change(group_action::seek, "g", 10);
  p.move_history(history_action::cut, 60);
  group_record skip{group_action::seek, "g", {}, p.next};
  skip.kept_until = noon + 24h;
  p.groups.apply(skip, nullptr);
  p.reload();
  p.change(group_action::seek, "g", 0);
  CHECK(p.unsettled("g") == ranges{range(10, 100)});
}

TEST_CASE("history that one group replays is no work for a later one", "[history]") {
  history_state p;
  p.change(group_action::seek, "g", 10);
  p.reload();
  CHECK(p.groups.owed_or_promised() == ranges{range(10, 100)});
  CHECK(p.groups.history_only() == ranges{range(0, 60)});
  if (GENERATE(false, true))
    p.change(group_action::remove, "g", 0, discard_cause::group_deleted);
  p.change(group_action::create, "new");
  CHECK(p.unsettled("new") == ranges{range(60, 100)});
}

TEST_CASE("a replay is no work for a later group, also where another has filtered it",
          "[history]") {
  history_state p;
  p.change(group_action::create, "picky");
  p.filter("picky", {range(60, 100)});
  p.ack("g", {range(60, 100)});
  p.change(group_action::seek, "g", 0);
  p.change(group_action::create, "new");
  CHECK(p.unsettled("g") == ranges{range(0, 100)});
  CHECK(p.unsettled("new").empty());
}

TEST_CASE("a group that was created again gets by a restore what it passed over", "[history]") {
  history_state p;
  p.change(group_action::create, "h");
  p.discard(group_action::remove, "h", purge_scope::group, terms_for(discard_cause::group_deleted));
  p.publish(20);
  p.ack("g", {range(0, 105), range(110, 120)});
  p.discard(group_action::create, "h", purge_scope::group, {}); // at the end
  p.publish(5);
  p.change(group_action::seek, "h", 115);
  p.ack("h", {range(115, 122)});
  p.reload();
  p.change(group_action::restore, "h", 100);
  CHECK(p.unsettled("h") == ranges{range(60, 115), range(122, 125)});
  CHECK(p.groups.trash().items().empty());
}

TEST_CASE("a group's permanent purge holds without history, and after its restore", "[history]") {
  history_state p;
  p.change(group_action::create, "other");
  if (GENERATE(false, true))
    p.move_history(history_action::end, 0);
  p.discard(group_action::purge, "g", purge_scope::group, {discard_cause::purge, "ann", noon});
  p.move_history(history_action::cut, 100);
  if (GENERATE(false, true)) {
    p.discard(group_action::remove, "g", purge_scope::group,
              terms_for(discard_cause::group_deleted));
    p.reload();
    p.change(group_action::restore, "g", 100);
  }
  p.change(group_action::seek, "g", 0);
  CHECK(p.unsettled("g").empty());
  CHECK(p.unsettled("other") == ranges{range(60, 100)});
}

TEST_CASE("a later group starts as if a group that claims nothing had not read", "[history]") {
  partition_state p;
  auto passive = plain_policy();
  passive.claims_nothing = true;
  p.groups.apply(group_record{group_action::create, "copy", passive, {}}, nullptr);
  p.ack("copy", {range(0, 50)});
  p.filter("copy", {range(50, 60)});
  p.reload();
  p.change(group_action::create, "g");
  CHECK(p.unsettled("g") == ranges{range(0, 100)});
  p.ack("g", {range(0, 80)});
  p.ack("copy", {range(60, 100)});
  CHECK(p.groups.needed() == ranges{range(80, 100)});
  p.change(group_action::remove, "g");
  p.change(group_action::create, "h");
  CHECK(p.unsettled("h") == ranges{range(80, 100)});
}

TEST_CASE("history that a group without claims has read stays history", "[history]") {
  history_state p;
  auto passive = plain_policy();
  passive.claims_nothing = true;
  p.change(group_action::remove, "g");
  p.groups.apply(group_record{group_action::create, "copy", passive, {}}, nullptr);
  p.change(group_action::seek, "copy", 0);
  REQUIRE(p.unsettled("copy") == ranges{range(0, 100)});
  p.ack("copy", {range(0, GENERATE(30U, 100U))});
  if (GENERATE(false, true)) {
    p.change(group_action::remove, "copy");
    CHECK(p.groups.history_only() == ranges{range(0, 60)});
  }
  p.reload();
  p.change(group_action::create, "h");
  CHECK(p.unsettled("h") == ranges{range(60, 100)});
  p.change(group_action::seek, "h", 0);
  CHECK(p.unsettled("h") == ranges{range(0, 100)});
}

TEST_CASE("history does not end by age for what an earlier entry has reopened", "[history]") {
  history_state p;
  p.change(group_action::seek, "g", 20);
  p.move_history(history_action::keep, 60);
  p.ack("g", {range(20, 60)});
  CHECK(p.groups.history_only() == ranges{range(20, 60)});
}

TEST_CASE("what returns from the trash becomes history, also behind a cut", "[history]") {
  history_state p;
  p.discard(group_action::purge, "g", purge_scope::group, terms_for(discard_cause::purge));
  p.move_history(history_action::cut, 100);
  p.change(group_action::restore, "g");
  p.ack("g", {range(60, 100)});
  CHECK(p.groups.needed() == ranges{range(60, 100)});
}

TEST_CASE("history that begins as keeping ends takes the promised messages over", "[history]") {
  partition_state p;
  p.groups.apply(retention_record{.dropped_below = {}, .kept_from = at(0), .keeps_unread = true},
                 nullptr);
  p.change(group_action::create, "g");
  p.ack("g", {range(0, 100)});
  p.groups.apply(
      retention_record{.dropped_below = {}, .kept_from = {}, .history = history_action::keep},
      nullptr);
  CHECK(p.groups.history_only() == ranges{range(0, 100)});
}

} // namespace waybill::bench
