// What a leader makes of a record that the coordinator has lost, or has in an older form.
#include "actors/rules/replication/lost_record.hpp"

#include <catch2/catch.hpp>

using namespace waybill;

namespace {

const replica_name leads{1, copy_id{10}}, follows{2, copy_id{20}}, is_away{3, copy_id{30}};

} // namespace

TEST_CASE("a record goes forward: one that is gone or older was lost", "[lost-record]") {
  const recorded_set::record known{7, epoch{5}, {leads, follows}};
  const auto judged = [&](std::uint64_t version, std::uint64_t current) {
    return judge_record(known, epoch{5}, {version, epoch{current}, {leads}});
  };
  CHECK(judged(7, 5) == record_finding::stands);
  CHECK(judged(8, 5) == record_finding::stands);
  CHECK(judge_record(known, epoch{5}, {}) == record_finding::is_lost);
  CHECK(judged(6, 5) == record_finding::is_lost);
  CHECK(judged(9, 4) == record_finding::is_lost); // changed since the backup was put back
  CHECK(judged(8, 6) == record_finding::superseded);
  CHECK(judged(3, 6) == record_finding::superseded); // elected since then
}

TEST_CASE("a leader writes its record back only if no other one can have confirmed anything",
          "[lost-record]") {
  const std::vector<replica_name> three{leads, follows, is_away};
  const std::vector<std::uint64_t> nodes{1, 2, 3};
  CHECK(may_write_back({leads}, {1}, {leads}, 1));
  CHECK(may_write_back(three, nodes, three, 2));
  CHECK(may_write_back(three, nodes, {leads, follows}, 2)); // one alone confirms nothing
  CHECK_FALSE(may_write_back(three, nodes, {leads}, 2));
  CHECK_FALSE(may_write_back(three, nodes, {leads, follows}, 1));
  const replica_name is_another{2, copy_id{21}};
  CHECK_FALSE(may_write_back({leads, follows}, {1, 2}, {leads, is_another}, 1));
}

TEST_CASE("who leads by a lost record may have taken in replicas that were no members",
          "[lost-record]") {
  const std::vector<replica_name> members{leads, follows};
  CHECK_FALSE(may_write_back(members, {1, 2, 3}, {leads}, 2)); // 2 may have claimed, with 3
  CHECK(may_write_back(members, {1, 2, 3}, {leads, is_away}, 2));
  CHECK(may_write_back(members, {1, 2, 3}, {leads, follows}, 2));
  CHECK(may_write_back(members, {1, 2}, {leads}, 2));
  CHECK(may_write_back(members, {1, 2, 3}, members, 1)); // none of them was elected
}

TEST_CASE("who has promised a later epoch than is recorded does not go by the record",
          "[lost-record]") {
  CHECK_FALSE(is_outdated(epoch{5}, epoch{5}));
  CHECK_FALSE(is_outdated(epoch{5}, epoch{}));
  CHECK(is_outdated(epoch{5}, epoch{6}));
  CHECK(is_outdated(epoch{}, epoch{1}));
}
