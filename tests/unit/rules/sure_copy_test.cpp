// Who may claim without asking the other members first.
#include "actors/rules/replication/stored_log.hpp"
#include "actors/rules/replication/sure_copy.hpp"

#include <catch2/catch.hpp>

using namespace waybill;

namespace {

constexpr copy_id own{7};

} // namespace

TEST_CASE("a copy has all that is committed once it reaches into its leader's epoch",
          "[sure-copy]") {
  const log_position stored{log_index{80}, epoch{5}, {}};
  CHECK(has_all(stored, epoch{5}, log_index{80}));
  CHECK_FALSE(has_all(stored, epoch{5}, log_index{81}));
  CHECK_FALSE(has_all(stored, epoch{6}, log_index{70})); // the new leader's log may be another
}

TEST_CASE("a copy is sure once it has what its leader knows as committed", "[sure-copy]") {
  sure_copy c;
  CHECK_FALSE(c.is_sure(own, 1));
  CHECK_FALSE(c.is_sure({}, 1));
  CHECK_FALSE(c.is_whole(own));
  CHECK_FALSE(c.is_whole({}));
  REQUIRE(c.asks(own, 1));
  CHECK_FALSE(c.is_sure(own, 1));
  SECTION("which somebody has to tell") {
    c.stops_asking();
    c.has_caught_up(own, 1);
    CHECK_FALSE(c.is_sure(own, 1));
    REQUIRE(c.asks(own, 1));
  }
  c.has_caught_up(own, 1);
  CHECK(c.is_sure(own, 1));
  CHECK_FALSE(c.asks(own, 1));
  CHECK_FALSE(c.is_sure(copy_id{8}, 1)); // another one is there by now
  CHECK(c.asks(copy_id{8}, 1));
}

TEST_CASE("who leads by now is asked if the one before could not say", "[sure-copy]") {
  sure_copy c;
  REQUIRE(c.asks(own, 1));
  SECTION("after that") {
    CHECK_FALSE(c.knows_nothing(1));
    CHECK(c.asks(own, 1));
  }
  SECTION("at once, if there was another one before") {
    CHECK_FALSE(c.asks(own, 1));
    CHECK(c.knows_nothing(1));
    REQUIRE(c.asks(own, 1));
    CHECK_FALSE(c.knows_nothing(1));
  }
}

TEST_CASE("who has left the set is not sure by a record from a backup", "[sure-copy]") {
  sure_copy c;
  REQUIRE(c.asks(own, 1));
  SECTION("although it was by the one before") {
    c.has_caught_up(own, 1);
    REQUIRE(c.is_sure(own, 1));
    CHECK_FALSE(c.is_sure(own, 2)); // the backup can only be read in a new session
    CHECK(c.is_whole(own));
    CHECK_FALSE(c.is_whole(copy_id{8}));
    REQUIRE(c.asks(own, 2));
  }
  SECTION("nor by an answer from before") {
    REQUIRE(c.asks(own, 2));
    c.has_caught_up(own, 1);
    CHECK(c.is_whole(own)); // which does not depend on the record
    CHECK_FALSE(c.knows_nothing(1));
    CHECK_FALSE(c.is_sure(own, 1));
    CHECK_FALSE(c.is_sure(own, 2));
  }
  c.has_caught_up(own, 2);
  CHECK(c.is_sure(own, 2));
}

TEST_CASE("what a leader sends again, or late, takes nothing back that is stored", "[sure-copy]") {
  stored_log log;
  log.covers(epoch{5}, {log_index{80}, epoch{5}, {}});
  log.covers(epoch{5}, {log_index{60}, epoch{4}, {}});
  CHECK(log.at().index == log_index{80});
  log.covers(epoch{6}, {log_index{70}, epoch{4}, {}}); // another leader's log may be shorter
  CHECK(log.at().index == log_index{70});
  log.covers(epoch{5}, {log_index{90}, epoch{5}, {}});
  CHECK(log.at().index == log_index{70});
}
