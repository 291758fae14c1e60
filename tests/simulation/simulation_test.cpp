// Thousands of histories in which most things go wrong, and every promise is kept; and the same
// search finds each mistake that breaks one. `--rng-seed N` begins with that seed; without it the
// same commit is judged by the same histories everywhere. `waybill-simulate` searches beyond them.
#include "search.hpp"
#include "tests/support/histories.hpp"

#include <catch2/catch.hpp>

#include <algorithm>
#include <array>
#include <iostream>
#include <set>
#include <string_view>
#include <thread>
#include <vector>

namespace waybill::simulation {
namespace {

/// The first histories are searched by the case of the rare ways; the main search follows them.
constexpr std::uint64_t rare_way_histories = 2'000;
constexpr std::uint64_t further_histories = 10'000;
/// An unlucky seed may need this many times the planned histories to reach every rare case.
constexpr std::uint64_t extension_max = 10;
/// A search for a planted mistake tests the checks and not the product. What it finds first depends
/// on the seed, so it always begins here.
constexpr std::uint64_t seed_for_mistakes = 1;

using test::histories;

std::uint64_t first_seed() { return std::max(1u, Catch::rngSeed()); }

unsigned processors() { return std::max(1u, std::thread::hardware_concurrency()); }

void require_well(const search_result& result, const search_options& how) {
  if (result.found)
    FAIL(explain(*result.found, how));
}

TEST_CASE("whatever goes wrong, every promise is kept, and when it ends all goes on",
          "[simulation]") {
  const search_options how{.seed = first_seed() + rare_way_histories,
                           .histories = histories(further_histories),
                           .jobs = processors()};
  const auto result = search(how);
  require_well(result, how);
  std::cout << result.histories << " histories: every promise was kept\n";
  CHECK(result.histories >= how.histories);
}

TEST_CASE("a forced leader may keep entries that were on their way to its disk", "[simulation]") {
  const search_options how{.seed = 734'605'463, .histories = 1, .jobs = 1};
  require_well(search(how), how);
}

TEST_CASE("a seek back brings skipped messages that no new group would get", "[simulation]") {
  const search_options how{.seed = 15'816'632, .histories = 1, .jobs = 1};
  require_well(search(how), how);
}

/// A search that never reaches a rare case proves nothing. After its share of `how.histories`, this
/// one continues only while one of `cases` has not occurred.
void search_until_seen(const search_options& how, std::set<std::string> cases) {
  auto round = how;
  round.histories = 100;
  std::uint64_t searched = 0;
  for (; searched < (cases.empty() ? histories(how.histories) : extension_max * how.histories);
       searched += round.histories) {
    round.seed = how.seed + searched;
    const auto result = search(round);
    require_well(result, round);
    for (const auto& [name, times] : result.sightings)
      if (times > 0)
        cases.erase(name);
  }
  CAPTURE(cases);
  CHECK(cases.empty());
  std::cout << searched << " histories on the "
            << (how.on == disks::journal ? "real journal\n" : "store's model\n");
}

constexpr std::array rare_cases{
    "discard by dead-letter-purge",
    "discard by delete-records",
    "discard by filter",
    "discard by group-deleted",
    "discard by group-expired",
    "discard by purge",
    "discard by retention",
    "discard by seek",
    "discard by unfetched-commit",
    "discard by unverified-commit",
    "group restored like its twin",
    "group restored without a backlog",
    "history beside a new group",
    "history cut for space",
    "history ended by age",
    "history kept in doubt",
    "history purged for good",
    "history read again",
    "history read by a group that claims nothing",
    "history turned off",
    "item restored in place",
    "permanent discard",
    "restore refused by a limit",
    "batch for a deleted topic",
    "topic restored after a closing",
    "topic restored with a backlog",
    "trash item emptied",
    "trash item evicted",
    "trash item expired",
    "trash item restored",
    "trash reached without a restore",
    "acks or attempts damaged",
    "answer of the coordinator lost",
    "batch refused by a closed partition",
    "burial postponed",
    "checkpoint damaged",
    "clock jump",
    "closing committed",
    "closing refused",
    "consumer that vanished",
    "coordinator away",
    "coordinator out of one node's reach",
    "copy ended by a move",
    "copy filled from a checkpoint",
    "copy filled from a checkpoint amid troubles",
    "copy given up",
    "damaged replica with nothing to list",
    "dead letter",
    "dead letter damaged",
    "dead letter sent back",
    "delivery flagged as first",
    "disk full",
    "disk wiped",
    "entry of a follower without room",
    "entry of a leader without room",
    "epoch start damaged",
    "first attempt without the flag",
    "group damaged",
    "group deleted",
    "hand-over",
    "hand-over to a better leader",
    "history damaged",
    "leader after a closing",
    "leader by force that lacks what was committed",
    "leader that stopped cleanly",
    "leader that woke up deposed",
    "leader wrongly taken for gone",
    "link cut",
    "link cut one way",
    "log cut short",
    "log that did not match",
    "member with a longer log asked to claim",
    "message late",
    "message lost",
    "message taken",
    "message twice",
    "messages damaged",
    "power cut everywhere",
    "process that stood still",
    "producer damaged",
    "producer that was started again",
    "proposal without an answer",
    "purge",
    "redelivery",
    "redelivery taken",
    "redrive damaged",
    "repeat of what is under way",
    "repeat recognised",
    "replica joins the set",
    "replica leaves the set",
    "replica on a small disk filled from a checkpoint",
    "replicas moved",
    "request that was overtaken",
    "retention damaged",
    "seek",
    "skipped messages come back",
    "skipped messages let go",
    "small disk full",
    "small disk with room again",
    "sync that failed",
    "take that found nothing",
    "transfer abandoned",
    "transfer done",
    "transfer given up by hand",
    "transfer in doubt",
    "transfer taken over by another leader",
    "uncommitted tail dropped",
    "write that arrived late",
    "batch refused by a full group",
    "newest message buried",
    "oldest message dropped",
    "older message of a lower priority passed",
    "single active consumer served while another waits",
    "commit backwards",
    "fetch out of range",
    "gap in a fetch",
    "position read back",
    "record fetched",
    "sequence out of order",
    "sequence repeated",
    "checker that does not know",
    "committed message delivered or buried",
    "consumer with another filter refused",
    "dead letter by a filter",
    "decision by the checker",
    "decision damaged",
    "decision never sent",
    "decision sent twice",
    "decision with a receipt of another log",
    "filter changed",
    "group expired",
    "message filtered",
    "message that matches a filter",
    "opposed decision refused",
    "prepare refused at a limit",
    "prepared messages damaged",
    "redriven message that passes a filter",
    "transaction committed",
    "transaction decided under a later leader",
    "transaction rolled back",
    "undecided message dropped by retention",
    "appended batch without a receipt",
    "batch not applied",
};

TEST_CASE("the search goes every rare way", "[simulation]") {
  search_until_seen({.seed = first_seed(), .histories = rare_way_histories, .jobs = processors()},
                    {rare_cases.begin(), rare_cases.end()});
}

TEST_CASE("the journal keeps what its model keeps, however the power fails",
          "[simulation][journal]") {
  const search_options how{
      .seed = first_seed(), .histories = 1'500, .jobs = processors(), .on = disks::journal};
  search_until_seen(how, {"copy filled from a checkpoint", "copy given up", "dead letter sent back",
                          "disk wiped", "journal damaged", "journal harmed in vain",
                          "journal refused", "power cut everywhere", "uncommitted tail dropped"});
}

TEST_CASE("a restore, commit or forced claim behind a pending entry keeps the promises",
          "[simulation]") {
  for (const std::uint64_t seed : {4'558, 10'284, 16'695, 13'038, 45'239, 59'498, 70'863}) {
    const search_options how{.seed = seed, .histories = 1};
    const auto result = search(how);
    require_well(result, how);
    CHECK(result.histories == 1);
  }
}

TEST_CASE("the same seed gives the same history, word for word", "[simulation]") {
  const auto first = first_seed();
  for (auto seed = first; seed < first + 20; ++seed) {
    INFO("seed " << seed);
    const auto trace = trace_of(draw_plan(seed));
    CHECK(trace.size() > 1'000);
    CHECK(trace == trace_of(draw_plan(seed)));
  }
}

TEST_CASE("a history that fails is made smaller, and fails alike", "[simulation]") {
  const search_options how{.seed = seed_for_mistakes,
                           .histories = 30'000,
                           .jobs = processors(),
                           .planted = mistake::answers_before_sync};
  const auto found = search(how).found;
  REQUIRE(found);
  INFO("seed " << found->seed << ": " << found->what);
  const auto failing = draw_plan(found->seed, how.planted);
  const auto small = shrink(failing, found->what);
  CHECK(to_text(small).size() < to_text(failing).size());
  const auto again = fault_of(small);
  REQUIRE(again);
  CHECK(is_alike(*again, found->what));
}

/// What of a broken promise's words must be in those that a mistake is found by.
std::vector<std::string_view> words_of(mistake planted) {
  switch (planted) {
  case mistake::commits_with_small_set:
    return {"is confirmed on too few disks"};
  case mistake::forgets_producers:
    return {"in the log twice", "a receipt names another place", "is known up to a lower number"};
  case mistake::acks_before_commit:
    return {"an acknowledged message is delivered again"};
  case mistake::buries_apart:
    return {"is acknowledged that no consumer acknowledged"};
  case mistake::resumes_epoch:
    return {"two processes commit in one epoch", "committed", "this must be true"};
  case mistake::forgets_attempts:
    return {"attempt", "more often than its policy allows", "different books"};
  case mistake::claims_without_asking:
    return {"a new leader lacks what is committed"};
  case mistake::replaces_whole_copies:
    return {"gives up a copy that is whole"};
  case mistake::flags_first_attempts:
    return {"is flagged as a first delivery"};
  case mistake::takes_by_credit:
    return {"more than one message for a take"};
  case mistake::closes_by_count:
    return {"is unsettled in a closed partition"};
  case mistake::denies_pending_batches:
    return {"an appended batch is \"not applied\""};
  case mistake::last_decision_wins:
    return {"contradicts the first decision"};
  case mistake::seek_reopens_rollback: // the store may have freed the message by then
    return {"a rolled-back message is", "is not in the store"};
  case mistake::takes_any_first_sequence:
    return {"a batch overtakes one with a lower sequence"};
  case mistake::reads_position_unchecked:
    return {"an answered commit is forgotten"};
  case mistake::counts_held_as_waiting:
    return {"that a consumer may still hold"};
  case mistake::reclaims_trash:
    return {"lacks a message of the trash", "is not in the store", "cannot be restored"};
  case mistake::fills_without_trash:
    return {"lacks a dead letter of the trash"};
  case mistake::trash_fills_disk:
    return {"nothing is confirmed after the troubles", "do not come to rest"};
  case mistake::trusts_outdated_settings:
    return {"an item expires before its time"};
  case mistake::history_from_publish:
  case mistake::forgets_settlement_times:
    return {"history ends too soon after its settlement"};
  case mistake::planner_takes_owed:
    return {"a discarded message is not in the trash", "is released, and not in the trash"};
  case mistake::restores_closed:
    return {"a restored topic stays closed"};
  case mistake::keeps_leased_ready:
    return {"is returned, and in another state too"};
  case mistake::forgets_delayed:
    return {"and has no state"};
  case mistake::takes_silence_for_refusal:
    return {"committed",          "too few disks",         "another log",
            "this must be true",  "does not go out again", "nobody leads",
            "do not come to rest"};
  default: // a log that is not what was confirmed, a rule that finds it so, or nothing goes on
    return {"committed",         "too few disks",         "another log",
            "this must be true", "does not go out again", "nobody leads"};
  }
}

TEST_CASE("each known mistake is found, and for what it is", "[simulation]") {
  const auto planted = static_cast<mistake>(GENERATE(range(1, static_cast<int>(mistake::count_))));
  const auto result = search({.seed = seed_for_mistakes,
                              .histories = 30'000,
                              .jobs = processors(),
                              .planted = planted,
                              .progress = {}});
  INFO(to_string(planted));
  REQUIRE(result.found);
  INFO(result.found->what);
  CHECK(std::ranges::any_of(words_of(planted), [&](std::string_view words) {
    return result.found->what.find(words) != std::string::npos;
  }));
  std::cout << to_string(planted) << ": \"" << result.found->what << "\", after "
            << result.histories << " histories\n";
}

} // namespace
} // namespace waybill::simulation
