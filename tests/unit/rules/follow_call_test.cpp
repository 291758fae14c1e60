// What a node makes of a leader that calls its copy to follow.
#include "actors/rules/replication/follow_call.hpp"

#include <catch2/catch.hpp>

namespace waybill::test {
namespace {

constexpr epoch now{5}, earlier{4};

TEST_CASE("a copy follows whoever leads the newest epoch that its node knows", "[follow_call]") {
  const called_copy whole{.is_there = true, .current = now};
  CHECK(judge_call(whole, now, false) == follow_call::follows);
  CHECK(judge_call(whole, epoch{6}, false) == follow_call::follows);
  CHECK(judge_call(whole, earlier, false) == follow_call::is_outdated);
  CHECK(judge_call({}, now, false) == follow_call::is_absent);
}

TEST_CASE("who leads or claims itself settles that first, unless the caller leads no more",
          "[follow_call]") {
  const called_copy leader{.is_there = true, .leads = true, .current = earlier};
  const called_copy claimant{.is_there = true, .claims = true, .current = now};
  CHECK(judge_call(leader, now, false) == follow_call::leads_itself);
  CHECK(judge_call(claimant, now, false) == follow_call::claims_itself);
  CHECK(judge_call(claimant, earlier, false) == follow_call::is_outdated);
}

TEST_CASE("a copy that has lost something stays until a leader lets it go", "[follow_call]") {
  const called_copy damaged{.is_given_up = true, .current = now};
  CHECK(judge_call(damaged, now, false) == follow_call::is_damaged);
  CHECK(judge_call(damaged, earlier, false) == follow_call::is_damaged);
  CHECK(judge_call(damaged, now, true) == follow_call::begins_anew);
  CHECK(judge_call({}, now, true) == follow_call::is_absent); // it was let go already
}

TEST_CASE("an outdated leader lets no copy go") {
  CHECK(judge_call({.is_there = true, .current = now}, earlier, true) == follow_call::is_outdated);
  CHECK(judge_call({.is_given_up = true, .current = now}, earlier, true) ==
        follow_call::is_outdated);
}

} // namespace
} // namespace waybill::test
