// What clients know as confirmed and acknowledged, against the broker's books.
#include "net/admin/ends.hpp"

#include <catch2/catch.hpp>

using namespace waybill;
using namespace waybill::admin;

namespace {

constexpr offset_range of(std::uint64_t first, std::uint64_t end) {
  return {message_offset{first}, message_offset{end}};
}

/// 100 messages of epoch 3, and a group that has acknowledged those before `acked`.
partition_books books(std::uint64_t acked) {
  partition_books b;
  b.confirmed = 100;
  b.next_offset = message_offset{100};
  b.epochs = {{3, message_offset{}}};
  group_books g;
  g.group = "billing";
  g.arrived = 100;
  g.acked = acked;
  g.sums.acked = tally_of(of(0, acked)).sum;
  b.groups.push_back(g);
  return b;
}

own_sums acked(offset_range messages) {
  own_sums sums;
  sums.add({"orders", 0, "billing", 0, 0}, messages);
  return sums;
}

/// @returns the only end's faults
std::vector<std::string> faults(const own_sums& ends, const partition_books& broker) {
  const auto found = compare_ends(ends, "orders", broker);
  REQUIRE(found.size() == 1);
  return found[0].faults;
}

bool is_told(const std::vector<std::string>& faults, const std::string& words) {
  return faults.size() == 1 && faults[0].find(words) != std::string::npos;
}

} // namespace

TEST_CASE("what consumers have acknowledged, the broker must know", "[ends]") {
  CHECK(faults(acked(of(0, 40)), books(40)).empty());
  CHECK(faults(acked(of(0, 30)), books(40)).empty()); // others may keep no ledger
  CHECK(is_told(faults(acked(of(0, 41)), books(40)),
                "have acknowledged 41 messages of offsets 0 to 40, and the broker knows of 40"));
  CHECK(is_told(faults(acked(of(1, 41)), books(40)), "but not the same ones"));
  auto without = books(40);
  without.groups.clear();
  CHECK(is_told(faults(acked(of(0, 1)), without), "which the broker does not have"));
}

TEST_CASE("an ack that a seek or the retention came before is no fault", "[ends]") {
  auto sought = books(40);
  sought.groups[0].skipped = 2;
  CHECK(faults(acked(of(0, 42)), sought).empty());
  CHECK(faults(acked(of(0, 43)), sought).size() == 1);
  auto dropped = books(40);
  dropped.groups[0].dropped_unread = 1;
  CHECK(faults(acked(of(0, 41)), dropped).empty());
  CHECK(faults(acked(of(0, 42)), dropped).size() == 1);
}

TEST_CASE("what producers hold receipts for, the broker must have, of that epoch", "[ends]") {
  const auto receipts = [](std::uint64_t epoch, offset_range messages) {
    own_sums sums;
    sums.add({"orders", 0, {}, epoch, 0}, messages);
    return sums;
  };
  CHECK(faults(receipts(3, of(10, 100)), books(0)).empty());
  CHECK(is_told(faults(receipts(3, of(10, 101)), books(0)), "up to offset 99"));
  CHECK(is_told(faults(receipts(4, of(10, 20)), books(0)), "no message of that epoch"));
  auto twice = receipts(3, of(0, 100));
  twice.add({"orders", 0, {}, 3, 0}, of(5, 6));
  CHECK(is_told(faults(twice, books(0)), "producers hold 101 receipts"));
}
