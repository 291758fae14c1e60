// Receipts of places that were dropped: an epoch and an index name one entry, and no other is
// proved by its place.
#include "actors/rules/books/receipts.hpp"

#include <catch2/catch.hpp>

namespace waybill {
namespace {

/// Entries 1 to 90 of three messages each, of which 11 to 80 were dropped; epochs 2, 4 and 7 wrote
/// them, from 1, 31 and 61 on.
const dropped_books dropped{
    {{{log_index{11}, log_index{80}}, {}, {}, {message_offset{30}, message_offset{240}}}}, 210};
const std::vector<epoch_begin> epochs{{epoch{2}, log_index{1}, message_offset{0}},
                                      {epoch{4}, log_index{31}, message_offset{90}},
                                      {epoch{7}, log_index{61}, message_offset{180}}};

verify_result judge(std::uint64_t written, std::uint64_t index, std::uint64_t offset,
                    std::span<const epoch_begin> known = epochs) {
  return judge_receipt(dropped, known, message_offset{offset},
                       {log_index{index}, epoch{written}, {1, 1}});
}

} // namespace

TEST_CASE("a receipt of a dropped place is proved by the epoch that wrote it alone", "[receipts]") {
  for (std::uint64_t index = 11; index <= 80; ++index)
    for (std::uint64_t written = 1; written <= 8; ++written) {
      CAPTURE(index, written);
      const std::uint64_t writer = index < 31 ? 2 : index < 61 ? 4 : 7;
      const auto said = judge(written, index, 3 * (index - 1));
      CHECK(said.found ==
            (written == writer ? verify_finding::dropped : verify_finding::different));
      if (written != writer)
        CHECK_THAT(said.detail, Catch::Contains("epoch " + std::to_string(writer) + " wrote") &&
                                    Catch::Contains("lost when its leader was replaced"));
    }
}

TEST_CASE("a receipt whose offset its epoch never gave is not proved", "[receipts]") {
  CHECK(judge(4, 40, 89).found == verify_finding::different);
  CHECK(judge(4, 40, 90).found == verify_finding::dropped);
  CHECK(judge(4, 40, 179).found == verify_finding::dropped);
  CHECK(judge(4, 40, 180).found == verify_finding::different);
  CHECK(judge(7, 70, 240).found == verify_finding::different);
}

TEST_CASE("what is older than the epochs that are remembered is unknown, and never proved",
          "[receipts]") {
  const std::vector<epoch_begin> newest{epochs.begin() + 1, epochs.end()};
  CHECK(judge(2, 30, 87, newest).found == verify_finding::unknown);
  CHECK(judge(4, 31, 90, newest).found == verify_finding::dropped);
  CHECK(judge(7, 70, 200, {}).found == verify_finding::unknown);
}

TEST_CASE("an entry that is missing and was not dropped is unknown", "[receipts]") {
  CHECK(judge(2, 10, 27).found == verify_finding::unknown);
  CHECK(judge(7, 81, 240).found == verify_finding::unknown);
}

TEST_CASE("an entry is in a log if the epoch that wrote its place there is its own", "[receipts]") {
  const auto at = [](std::uint64_t written, std::uint64_t index) {
    return log_position{log_index{index}, epoch{written}, {}};
  };
  const std::vector<epoch_begin> newest{epochs.begin() + 1, epochs.end()};
  CHECK(is_in_log(epochs, at(4, 60)));
  CHECK_FALSE(is_in_log(epochs, at(4, 61)));
  CHECK_FALSE(is_in_log(epochs, at(5, 40)));
  CHECK(is_in_log(newest, at(2, 30))); // older than what is remembered
  CHECK_FALSE(is_in_log({}, at(2, 30)));
}

TEST_CASE("a log has what it had until it was dropped", "[receipts]") {
  entry there;
  there.index = log_index{5};
  there.written = epoch{2};
  there.hash = {1, 2};
  recovered_partition log;
  log.checkpointed.emplace();
  log.checkpointed->at = {log_index{70}, epoch{7}, {}};
  log.checkpointed->epochs = epochs;
  CHECK(is_in_log(there, log, position_of(there)));
  CHECK_FALSE(is_in_log(there, log, {log_index{5}, epoch{2}, {3, 4}}));
  CHECK(is_in_log(std::nullopt, log, {log_index{40}, epoch{4}, {3, 4}}));
  CHECK_FALSE(is_in_log(std::nullopt, log, {log_index{40}, epoch{5}, {3, 4}}));
  CHECK_FALSE(is_in_log(std::nullopt, log, {log_index{71}, epoch{7}, {3, 4}}));
  CHECK_FALSE(is_in_log(std::nullopt, {}, {log_index{1}, epoch{1}, {3, 4}}));
  CHECK(is_in_log(std::nullopt, {}, {}));
}

TEST_CASE("nothing is proved that a replica contradicts", "[receipts]") {
  const replica_finding leader{"1", true, verify_finding::in_log, {}};
  const replica_finding behind{"2", true, verify_finding::behind, "its log ends before"};
  const replica_finding away{"3", false, verify_finding::unknown, "it does not follow now"};
  const replica_finding dropped{"4", true, verify_finding::dropped, "settled"};
  const auto all = judge_replicas({leader, behind, away, dropped});
  CHECK(all.found == verify_finding::in_log);
  CHECK(all.replicas.size() == 4);
  for (const auto found : {verify_finding::different, verify_finding::unknown}) {
    const auto said = judge_replicas({leader, dropped, {"5", true, found, "another is there"}});
    CHECK(said.found == found);
    CHECK(said.detail == "the leader has it, but the replica on node 5 does not: another is there");
  }
  const replica_finding lost{"1", true, verify_finding::different, "epoch 2 wrote that place"};
  const auto said = judge_replicas({lost, dropped});
  CHECK(said.found == verify_finding::different);
  CHECK(said.detail == lost.detail);
}

TEST_CASE("what a table of contents knows and nobody can read is lost", "[receipts]") {
  const log_position at{log_index{5}, epoch{2}, {1, 2}};
  const log_place known{at, {message_offset{10}, message_offset{13}}, {}};
  const auto judge_at = [&](std::uint64_t offset, const log_position& claimed) {
    return judge_unreadable(known, message_offset{offset}, claimed, "a flipped bit").found;
  };
  CHECK(judge_at(12, at) == verify_finding::lost);
  CHECK(judge_at(13, at) == verify_finding::different);
  CHECK(judge_at(12, {log_index{5}, epoch{2}, {3, 4}}) == verify_finding::different);
  CHECK(judge_at(12, {log_index{4}, epoch{2}, {1, 2}}) == verify_finding::unknown);
  CHECK(judge_unreadable({}, message_offset{12}, at, "a flipped bit").found ==
        verify_finding::unknown);
}

TEST_CASE("nothing is lost that a replica still has", "[receipts]") {
  const replica_finding lost{"1", true, verify_finding::lost, "a flipped bit"};
  const replica_finding has{"2", true, verify_finding::in_log, {}};
  const replica_finding away{"3", false, verify_finding::unknown, "it does not follow now"};
  CHECK(judge_replicas({lost, away}).found == verify_finding::lost);
  CHECK(judge_leaderless({away, lost}).found == verify_finding::lost);
  for (const auto& said : {judge_replicas({lost, away, has}), judge_leaderless({lost, has})}) {
    CHECK(said.found == verify_finding::unknown);
    CHECK(said.detail == "node 2 has it, but the replica on node 1 does not: a flipped bit");
  }
}

TEST_CASE("while nobody leads, what one replica has is proved unless another contradicts",
          "[receipts]") {
  const replica_finding has{"1", true, verify_finding::in_log, {}};
  const replica_finding behind{"2", true, verify_finding::behind, "its log ends before"};
  const replica_finding away{"3", false, verify_finding::unknown, "no answer"};
  const replica_finding no_copy{"", false, verify_finding::unknown, "no copy lives here"};
  const auto proved = judge_leaderless({away, no_copy, behind, has});
  CHECK(proved.found == verify_finding::in_log);
  CHECK(proved.replicas.size() == 3);
  CHECK(proved.replicas.front().node == "1");
  const replica_finding other{"4", true, verify_finding::different, "another is there"};
  const auto said = judge_leaderless({other, has});
  CHECK(said.found == verify_finding::different);
  CHECK(said.detail == "node 1 has it, but the replica on node 4 does not: another is there");
  CHECK(judge_leaderless({away, behind}).found == verify_finding::behind);
  CHECK(judge_leaderless({away, no_copy}).found == verify_finding::unknown);
  CHECK(judge_leaderless({}).found == verify_finding::unknown);
}

} // namespace waybill
