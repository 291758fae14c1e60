// What discards leave in the trash, and what a default must not release.
#include "partition_state.hpp"

namespace waybill::bench {

TEST_CASE("a purge is out of reach of seeks and new groups, and a restore undoes it", "[trash]") {
  partition_state p;
  p.change(group_action::create, "g");
  p.ack("g", {range(10, 20)});
  p.change(group_action::purge, "g", 100, discard_cause::purge);
  p.change(group_action::seek, "g", 0);
  p.change(group_action::create, "h");
  p.reload();
  CHECK(p.unsettled("g").empty());
  CHECK(p.unsettled("h").empty());
  CHECK(p.groups.trash().messages() == ranges{range(0, 10), range(20, 100)});
  p.change(group_action::restore, "g");
  CHECK(p.unsettled("g") == ranges{range(0, 10), range(20, 100)});
  CHECK(p.groups.trash().items().empty());
  CHECK(p.groups.trash().ended().back().why == trash_exit::restored);
}

TEST_CASE("a new group gets filtered messages, unless another group has received them", "[trash]") {
  partition_state p;
  p.change(group_action::create, "mistyped");
  p.change(group_action::create, "other");
  p.filter("mistyped", {range(0, 100)});
  p.filter("other", {range(0, 60)});
  p.ack("other", {range(60, 100)});
  p.reload();
  SECTION("while they are in the trash") {
    p.change(group_action::create, "new");
    CHECK(p.unsettled("new") == ranges{range(0, 60)});
    p.change(group_action::seek, "mistyped", 0);
    CHECK(p.unsettled("mistyped") == ranges{range(0, 100)});
  }
  SECTION("but not after a purge of the topic") {
    p.change(group_action::purge_backlog, {}, 100, discard_cause::purge);
    p.change(group_action::create, "new");
    CHECK(p.unsettled("new").empty());
  }
  SECTION("which then has an item for them, so that it can be undone") {
    group_record purge{group_action::purge_backlog, {}, {}, p.next};
    purge.discard = terms_for(discard_cause::purge);
    purge.scope = purge_scope::topic;
    CHECK(p.groups.unreceived_below(p.next) == 60);
    p.groups.apply(purge, nullptr);
    const auto& item = *p.groups.trash().find(p.groups.trash().last_id());
    CHECK(item.label.group.empty());
    CHECK(item.messages.ranges() == ranges{range(0, 60)});
    CHECK(p.groups.unreceived_below(p.next) == 0);
  }
}

TEST_CASE("a group that starts at the end leaves the backlog for the first one that reads it",
          "[trash]") {
  partition_state p;
  p.change(group_action::create, "cache.a", 100, discard_cause::start_at_end);
  p.publish(10);
  p.ack("cache.a", {range(100, 110)});
  p.change(group_action::create, "cache.b", 110, discard_cause::start_at_end);
  p.change(group_action::create, "passing");
  p.change(group_action::remove, "passing", 0, discard_cause::group_expired);
  p.reload();
  CHECK(p.groups.needed() == ranges{range(0, 100)});
  CHECK_FALSE(p.groups.is_empty());
  p.change(group_action::create, "billing");
  CHECK(p.unsettled("billing") == ranges{range(0, 100)});
  p.ack("billing", {range(0, 100)});
  CHECK(p.groups.needed().empty());
}

TEST_CASE("keeping covers the unread messages, and none that was released before", "[trash]") {
  partition_state p;
  p.change(group_action::create, "g");
  p.ack("g", {range(0, 10), range(40, 50)});
  p.groups.apply(retention_record{.dropped_below = {}, .kept_from = at(0), .keeps_unread = true},
                 nullptr);
  p.ack("g", {range(0, 100)});
  p.reload();
  CHECK(p.groups.needed() == ranges{range(10, 40), range(50, 100)});
}

TEST_CASE("a settled delayed message neither counts nor holds up a reader, until it returns",
          "[trash]") {
  partition_state p;
  p.change(group_action::create, "g");
  p.groups.apply_times({{at(7), {noon + 1h}}}, nullptr);
  p.change(group_action::purge, "g", 100, discard_cause::purge);
  p.reload();
  CHECK(p.groups.timed_count() == 0);
  CHECK_FALSE(first_delayed(p.groups, {}, {}, {.wall = noon}));
  p.change(group_action::restore, "g");
  CHECK(p.groups.timed_count() == 1);
  CHECK(first_delayed(p.groups, {}, {}, {.wall = noon}) == std::pair{at(7), milliseconds{1h}});
}

TEST_CASE("a filter's item stays small, and bridges only what is still in the log", "[trash]") {
  partition_state p;
  p.change(group_action::create, "g");
  p.publish(9'900);
  p.ack("g", {range(9'001, 9'002)});
  ranges even;
  for (std::uint64_t offset = 0; offset < 10'000; offset += 2)
    even.push_back(just(at(offset)));
  p.filter("g", even);
  const auto& item = p.groups.trash().items().begin()->second;
  CHECK(item.messages.range_count() == trash_list::exact_ranges_max + 1);
  CHECK_FALSE(item.messages.contains(at(9'001)));
  CHECK(entry_of(item.snapshot()).messages == 5'000);
  CHECK_FALSE(entry_of(item.snapshot()).is_exact);
}

TEST_CASE("routine items do not push the one accident out of a full list", "[trash]") {
  trash_list trash;
  trash.add({.group = "g", .terms = terms_for(discard_cause::purge)}, ranges{range(0, 1)}, {});
  for (std::uint64_t i = 1; i <= 2 * trash_list::items_max; ++i)
    trash.add({.group = std::to_string(i), .terms = terms_for(discard_cause::filter)},
              ranges{just(at(i))}, {});
  CHECK(trash.items().size() == trash_list::items_max);
  CHECK(trash.find(1) != nullptr);
  CHECK(trash.ended().size() == trash_list::ended_max);
}

TEST_CASE("expired groups without a backlog give way first, and deleted ones late", "[trash]") {
  trash_list trash;
  trash.add_empty({.group = "deleted", .terms = terms_for(discard_cause::group_deleted)});
  trash.add({.group = "g", .terms = terms_for(discard_cause::filter)}, ranges{range(0, 1)}, {});
  for (std::uint64_t i = 1; i <= trash_list::items_max; ++i)
    trash.add_empty({.group = std::to_string(i), .terms = terms_for(discard_cause::group_expired)});
  CHECK(trash.items().size() == trash_list::items_max);
  CHECK(trash.find(1) != nullptr);
  CHECK(trash.find(2) != nullptr);
}

TEST_CASE("what clients skip by their defaults pushes no purge out of the trash", "[trash]") {
  trash_list trash;
  trash.add({.group = "g", .terms = terms_for(discard_cause::purge)}, ranges{range(0, 10)}, {});
  auto terms = terms_for(discard_cause::start_at_end);
  terms.is_automatic = true;
  for (std::size_t i = 0; i < trash_list::items_max; ++i)
    trash.add({.group = std::to_string(i), .terms = terms}, ranges{range(10, 11)}, {});
  CHECK(trash.items().size() == trash_list::items_max);
  CHECK(trash.find(1) != nullptr);
}

} // namespace waybill::bench
