// Which deleted topics leave the trash, and what is said about them later.
#include "actors/rules/replication/deleted_topics.hpp"

#include <catch2/catch.hpp>

namespace waybill {
namespace {

using std::chrono::hours;
using departed_ids = std::vector<std::pair<std::uint64_t, departure_cause>>;

constexpr wall_time trash_noon{hours{500'000}};
constexpr deleted_topic_limits roomy_trash{.partitions_max = 10'000, .bytes_max = 1'000};

/// The higher the id, the later it was deleted.
deleted_topic deleted_with(topic_id id, std::uint64_t bytes) {
  const auto at = trash_noon - hours{1} + std::chrono::seconds{id.value};
  return {id, "orders", at, at + hours{24}, 1, bytes};
}

departed_ids departed(const std::vector<deleted_topic>& all, const deleted_topic_limits& most) {
  departed_ids found;
  for (const auto& each : plan_departures(all, most, trash_noon))
    found.emplace_back(each.id.value, each.cause);
  return found;
}

TEST_CASE("a deleted topic stays until it expires") {
  std::vector all{deleted_with({1}, 10), deleted_with({2}, 10)};
  CHECK(departed(all, roomy_trash).empty());
  all[1].kept_until = trash_noon;
  CHECK(departed(all, roomy_trash) == departed_ids{{2, departure_cause::expired}});
}

TEST_CASE("beyond 1,000 deleted topics the oldest goes, but an automatic deletion before it") {
  std::vector<deleted_topic> all;
  for (std::uint64_t id = deleted_topics_max + 1; id > 0; --id)
    all.push_back(deleted_with({id}, 0));
  CHECK(departed(all, roomy_trash) == departed_ids{{1, departure_cause::too_many}});
  all.front().is_automatic = true;
  CHECK(departed(all, roomy_trash) == departed_ids{{1'001, departure_cause::too_many}});
}

TEST_CASE("a deleted topic that can never fit pushes out no other") {
  CHECK(departed({deleted_with({1}, 600), deleted_with({2}, 1'001)}, roomy_trash) ==
        departed_ids{{2, departure_cause::too_large}});
}

TEST_CASE("no deleted topic expires or is evicted while the node's records are in doubt") {
  std::vector all{deleted_with({1}, 10), deleted_with({2}, 20)};
  all[0].kept_until = trash_noon;
  auto most = roomy_trash;
  const auto items = evictable_topics(all, most, plan_departures(all, most, trash_noon));
  REQUIRE(items.size() == 1);
  CHECK(items[0].partition.topic == topic_id{2});
  CHECK(items[0].item.bytes == 20);
  most.is_in_doubt = true;
  CHECK(departed(all, most).empty());
  CHECK(evictable_topics(all, most, {}).empty());
}

TEST_CASE("the notes tell when a topic left the trash and why, and are bounded") {
  std::vector<departure> all{{{7}, "orders", trash_noon, departure_cause::emptied}};
  auto notes = with_departures("", all);
  CHECK(with_departures(notes, all) == notes);
  const auto why = why_not_in_trash(notes, "orders", {});
  CHECK(why.find(iso_time(trash_noon)) != std::string::npos);
  CHECK(why.find("emptied") != std::string::npos);
  CHECK(why_not_in_trash(notes, "mails", {7}).find("left the trash") == std::string::npos);
  all.clear();
  for (std::uint64_t id = 0; id < departures_max; ++id)
    all.push_back({{100 + id}, "mails", trash_noon});
  notes = with_departures(notes, all);
  CHECK(why_not_in_trash(notes, "orders", {7}).find("left the trash") == std::string::npos);
}

} // namespace
} // namespace waybill
