// The end of a leader's log: what of it is kept, and what is to be read.
#include "actors/rules/replication/leader_log.hpp"

#include <catch2/catch.hpp>

namespace waybill::test {
namespace {

/// In epoch 2, behind three entries on the disk, of which two are applied; four more are kept.
struct scene {
  std::vector<log_position> all{{}};
  leader_log log{{}, epoch{2}, [this] {
                   for (std::uint64_t i = 1; i <= 3; ++i)
                     all.push_back({log_index{i}, epoch{1}, hash128{i, i}});
                   recovered_partition found;
                   found.last = all.back();
                   return found;
                 }()};
  std::vector<log_index> were_read{};

  scene() {
    for (int i = 0; i < 4; ++i)
      all.push_back(position_of(log.append(entry_kind::epoch_start, 0, {}, {})));
  }
  std::optional<log_position> position_at(std::uint64_t index) {
    return log.position_at(log_index{index}, all[2],
                           [this](log_index each) -> result<std::optional<entry>> {
                             were_read.push_back(each);
                             if (each.value != 3)
                               return std::optional<entry>{};
                             entry e;
                             e.index = all[3].index;
                             e.written = all[3].written;
                             e.hash = all[3].hash;
                             return std::optional{e};
                           });
  }
};

TEST_CASE("only what is neither kept nor just applied is read to know its place", "[leader_log]") {
  scene s;
  for (const std::uint64_t index : {0, 2, 3, 4, 7})
    CHECK(s.position_at(index) == s.all[index]);
  CHECK_FALSE(s.position_at(8));
  CHECK(s.were_read == std::vector{log_index{3}});
  CHECK_FALSE(s.position_at(1)); // it was dropped
}

TEST_CASE("a piece of the log begins where it shall, or is to be read", "[leader_log]") {
  scene s;
  const auto two = 2 * entry_header_bytes;
  CHECK(s.log.piece_from(log_index{4}, two).size() == 2);
  CHECK(s.log.piece_from(log_index{4}, two).front().index == log_index{4});
  CHECK(s.log.piece_from(log_index{5}, two + 1).size() == 3);
  CHECK(s.log.piece_from(log_index{7}, 1).size() == 1);
  CHECK(s.log.piece_from(log_index{3}, two).empty());
  CHECK(s.log.piece_from(log_index{8}, two).empty());
  REQUIRE(s.log.take(log_index{4}));
  CHECK(s.log.piece_from(log_index{4}, two).empty());
}

} // namespace
} // namespace waybill::test
