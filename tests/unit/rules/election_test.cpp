// Who claims the leadership when, and with which in-sync set.
#include "actors/rules/replication/cluster_view.hpp"
#include "actors/rules/replication/election.hpp"

#include <catch2/catch.hpp>

#include <algorithm>

namespace waybill::test {
namespace {

using namespace std::chrono_literals;
using names = std::vector<replica_name>;

const replica_name first{1, copy_id{11}}, second{2, copy_id{22}}, third{3, copy_id{33}},
    fourth{4, copy_id{44}};

/// Epoch 5 is led by `first`, and the set has four members.
candidate member(const replica_name& self, leader_sight sight) {
  return {.self = self,
          .current = epoch{5},
          .in_sync = {first, second, third, fourth},
          .leader = first,
          .sight = sight,
          .session_timeout = 4'000ms,
          .reachable = 3,
          .min_in_sync = 2};
}

TEST_CASE("only a member stands, by its copy's name", "[election]") {
  auto c = member(second, leader_sight::gone);
  CHECK(claim_delay(c));
  c.was_asked = true;
  c.self = GENERATE(replica_name{2, copy_id{99}}, replica_name{5, copy_id{22}});
  CHECK_FALSE(claim_delay(c));
  c.leader = c.self;
  CHECK_FALSE(claim_delay(c));
}

TEST_CASE("who still hears its leader does not stand", "[election]") {
  auto c = member(second, leader_sight::heard);
  c.silent_for = 1h;
  CHECK_FALSE(claim_delay(c));
  SECTION("unless the leader asks for it") {
    c.was_asked = true;
    CHECK(claim_delay(c) == 0ms);
  }
}

TEST_CASE("a recorded leader that does not lead claims the next epoch at once", "[election]") {
  CHECK(claim_delay(member(first, leader_sight::gone)) == 0ms);
}

TEST_CASE("when the leader is gone its members claim in the order of the set", "[election]") {
  CHECK(claim_delay(member(second, leader_sight::gone)) == 0ms);
  CHECK(claim_delay(member(third, leader_sight::gone)) == 50ms);
  CHECK(claim_delay(member(fourth, leader_sight::gone)) == 100ms);
  SECTION("and do not wait for members that are gone") {
    auto c = member(fourth, leader_sight::gone);
    c.gone = {first, second};
    CHECK(claim_delay(c) == 50ms);
  }
  SECTION("counted from the news, however late they look") {
    auto c = member(fourth, leader_sight::gone);
    c.silent_for = 30ms;
    CHECK(claim_delay(c) == 70ms);
    c.silent_for = 1s;
    CHECK(claim_delay(c) == 0ms);
  }
  SECTION("also if they cannot commit anything yet") {
    auto c = member(second, leader_sight::gone);
    c.reachable = 1;
    CHECK(claim_delay(c) == 0ms);
  }
}

TEST_CASE("a silent leader is given the session's time-out", "[election]") {
  auto c = member(third, leader_sight::silent);
  CHECK(claim_delay(c) == 4'050ms);
  c.silent_for = 1'000ms;
  CHECK(claim_delay(c) == 3'050ms);
  c.silent_for = 5'000ms;
  CHECK(claim_delay(c) == 0ms);
  SECTION("and left alone by whoever could not commit anything in its place") {
    c.reachable = 1;
    CHECK_FALSE(claim_delay(c));
  }
}

/// Started again since it answered for its log, which ends at entry 80 now.
candidate unsure(const replica_name& self, std::vector<replica_end> ends) {
  auto c = member(self, leader_sight::gone);
  c.is_sure = false;
  c.last = {log_index{80}, epoch{5}, {}};
  c.ends = std::move(ends);
  return c;
}
replica_end ends_at(const replica_name& who, std::uint64_t written, std::uint64_t index) {
  return {who, {log_index{index}, epoch{written}, {}}};
}

TEST_CASE("who is not sure of its log does not stand while a member has more", "[election]") {
  const auto who = GENERATE(replica_name{first}, replica_name{second});
  auto c = unsure(who, {ends_at(third, 5, 81)});
  CHECK(must_ask(c));
  CHECK_FALSE(claim_delay(c));
  SECTION("also if the leader asks for it") {
    c.was_asked = true;
    CHECK_FALSE(claim_delay(c));
  }
  SECTION("an entry of a later epoch is more than many of an earlier one") {
    c.ends = {ends_at(third, 6, 70)};
    CHECK_FALSE(claim_delay(c));
    c.ends = {ends_at(third, 4, 90)};
    CHECK(claim_delay(c));
  }
  SECTION("a copy that is no member does not count") {
    c.ends = {ends_at(fourth, 5, 80), ends_at({3, copy_id{99}}, 5, 81)};
    CHECK(claim_delay(c));
  }
  SECTION("who lived through it does not ask") {
    c.is_sure = true;
    CHECK_FALSE(must_ask(c));
    CHECK(claim_delay(c) == 0ms);
  }
}

TEST_CASE("who is not sure waits for the others' answers, within bounds", "[election]") {
  auto c = unsure(first, {ends_at(second, 5, 80), ends_at(third, 5, 79)});
  CHECK(claim_delay(c) == 4'000ms);
  c.asking_for = 3'000ms;
  CHECK(claim_delay(c) == 1'000ms);
  c.asking_for = 5'000ms;
  CHECK(claim_delay(c) == 0ms);
  SECTION("without bounds while it could not commit anything") {
    c.reachable = 1;
    CHECK_FALSE(claim_delay(c));
  }
  SECTION("not any more when all have answered, and then in its turn") {
    c.asking_for = 0ms;
    c.ends.push_back(ends_at(fourth, 5, 80));
    CHECK(claim_delay(c) == 0ms);
    c.self = third;
    c.ends = {ends_at(first, 5, 80), ends_at(second, 5, 80), ends_at(fourth, 5, 80)};
    CHECK(claim_delay(c) == 50ms);
  }
  SECTION("not at all where it is the only member") {
    c.in_sync = {first};
    c.ends.clear();
    c.reachable = 1;
    CHECK_FALSE(must_ask(c));
    CHECK(claim_delay(c) == 0ms);
  }
}

TEST_CASE("on its own word alone nobody stands, where more than one disk is promised",
          "[election]") {
  auto c = unsure(first, {});
  c.in_sync = {first, second, third};
  c.asking_for = 1h;
  CHECK(lacks_a_word(c));
  CHECK_FALSE(claim_delay(c));
  const auto nothing_at = [](const replica_name& who) { return replica_end{{who.node, {}}, {}}; };
  SECTION("but as soon as a member has answered") {
    c.ends = {ends_at(third, 5, 80)};
    CHECK_FALSE(lacks_a_word(c));
    CHECK(claim_delay(c) == 0ms);
  }
  SECTION("a member whose copy is damaged, or another one by now, has said nothing of it") {
    c.ends = {nothing_at(second)};
    CHECK_FALSE(claim_delay(c));
    c.ends = {ends_at({2, copy_id{99}}, 5, 90)};
    CHECK_FALSE(claim_delay(c));
  }
  SECTION("but when there is no other sound copy left") {
    c.ends = {nothing_at(second), ends_at({3, copy_id{99}}, 5, 90)};
    CHECK_FALSE(lacks_a_word(c));
    CHECK(claim_delay(c) == 0ms);
  }
  SECTION("and where one disk is enough, after the session's time-out") {
    c.min_in_sync = 1;
    CHECK_FALSE(lacks_a_word(c));
    CHECK(claim_delay(c) == 0ms);
  }
  SECTION("whoever is sure stands") {
    c.is_sure = true;
    CHECK_FALSE(lacks_a_word(c));
    CHECK(claim_delay(c) == 0ms);
  }
}

TEST_CASE(
    "who has lost nothing stands when too few are silent to have confirmed anything without it",
    "[election]") {
  auto c = unsure(second, {ends_at(third, 5, 60)}); // the third catches up
  c.in_sync = {first, second};
  c.is_whole = true;
  c.keepers = 3;
  CHECK(must_ask(c));
  CHECK_FALSE(lacks_a_word(c));
  CHECK(claim_delay(c) == 0ms);
  SECTION("also if the third's copy is being filled") {
    c.ends = {replica_end{{third.node, {}}, {}}};
    CHECK(claim_delay(c) == 0ms);
  }
  SECTION("and waits for no other member either") {
    c.in_sync = {first, second, third};
    CHECK(claim_delay(c) == 0ms);
  }
  SECTION("but not if one has more: the record may be from before that one joined") {
    c.ends = {ends_at(third, 5, 81)};
    CHECK(lacks_a_word(c));
    CHECK_FALSE(claim_delay(c));
  }
  SECTION("nor if two that have not answered may have more") {
    c.keepers = 4;
    CHECK_FALSE(claim_delay(c));
  }
  SECTION("nor if it was started again") {
    c.is_whole = false;
    CHECK_FALSE(claim_delay(c));
  }
}

TEST_CASE("of members that all were started again one stands, whatever they have", "[election]") {
  const std::vector<replica_name> all{first, second, third, fourth};
  const auto lengths = GENERATE(std::vector<std::uint64_t>{80, 100, 100, 90},
                                std::vector<std::uint64_t>{80, 80, 80, 80},
                                std::vector<std::uint64_t>{100, 80, 90, 70});
  std::size_t standing = 0;
  for (std::size_t i = 0; i < all.size(); ++i) {
    auto c = unsure(all[i], {});
    c.last.index = log_index{lengths[i]};
    for (std::size_t other = 0; other < all.size(); ++other)
      if (other != i)
        c.ends.push_back(ends_at(all[other], 5, lengths[other]));
    const bool has_most = lengths[i] == std::ranges::max(lengths);
    CHECK(claim_delay(c).has_value() == has_most);
    standing += has_most ? 1 : 0;
  }
  CHECK(standing > 0);
}

TEST_CASE("a recorded leader that cannot lead asks the member with the most", "[election]") {
  auto c = unsure(first, {ends_at(second, 5, 90), ends_at(third, 5, 100), ends_at(fourth, 5, 100)});
  CHECK(whom_to_ask(c) == third);
  SECTION("also when its copy is another one by now") {
    c.self.copy = copy_id{99};
    c.last = {};
    CHECK(must_ask(c));
    CHECK_FALSE(claim_delay(c));
    CHECK(whom_to_ask(c) == third);
  }
  SECTION("and nobody, if it has the most") {
    c.last.index = log_index{100};
    CHECK_FALSE(whom_to_ask(c));
  }
  SECTION("others see by themselves that it is gone") {
    c.self = second;
    CHECK_FALSE(whom_to_ask(c));
  }
}

TEST_CASE("before the first epoch the wanted nodes take turns", "[election]") {
  candidate c{
      .self = third, .current = {}, .in_sync = {}, .leader = {}, .session_timeout = 4'000ms};
  CHECK(claim_delay(c) == 0ms);
  c.place_in_replicas = 2;
  CHECK(claim_delay(c) == 8'000ms);
  CHECK(claimed_set(c) == names{third});
}

TEST_CASE("a long silence before a leader's session ends uses up nobody's turn", "[election]") {
  cluster_view view{"b", process_id{2}, true, {}, milliseconds{0}};
  const member_record silent{"a", {}, process_id{1}};
  view.hear({"a", process_id{1}, peer_state::lost}, milliseconds{10'000});
  view.list({"b", "c"});
  CHECK(view.sight_of(silent, milliseconds{13'000}) ==
        std::pair{leader_sight::gone, milliseconds{0}});
}

TEST_CASE("the winner leaves the old leader out where the least allows", "[election]") {
  auto c = member(third, leader_sight::gone);
  c.min_in_sync = 3;
  CHECK(claimed_set(c) == names{second, third, fourth});
  c.min_in_sync = 4;
  CHECK(claimed_set(c) == names{first, second, third, fourth});
  SECTION("and nobody else") {
    c.min_in_sync = 1;
    c.gone = {second, fourth};
    CHECK(claimed_set(c) == names{second, third, fourth});
  }
  SECTION("which it does not do to itself") {
    c.min_in_sync = 1;
    c.self = first;
    CHECK(claimed_set(c) == names{first, second, third, fourth});
  }
}

} // namespace
} // namespace waybill::test
