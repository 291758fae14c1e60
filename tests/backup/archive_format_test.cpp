// The archive's reader: the fuzzer's seed, and all that is one byte away.
#include "tests/backup/fuzz/archive_trial.hpp"

#include <catch2/catch.hpp>

using namespace waybill::test;

TEST_CASE("a file of an archive with a flipped bit, or cut anywhere, is refused") {
  const auto seed = archive_seed();
  REQUIRE(try_archive_file(seed, checksums::checked).is_accepted);
  for (std::size_t at = 0; at < seed.size(); ++at) {
    INFO("byte " << at);
    auto flipped = seed;
    flipped[at] = static_cast<char>(flipped[at] ^ (1 << at % 8));
    CHECK_FALSE(try_archive_file(flipped, checksums::checked).is_accepted);
    CHECK_FALSE(try_archive_file(seed.substr(0, at), checksums::checked).is_accepted);
    CHECK_FALSE(
        try_archive_file(seed.substr(0, at) + seed.substr(at + 1), checksums::checked).is_accepted);
  }
}

TEST_CASE("a forged file with right checksums is refused or consistent") {
  const auto seed = archive_seed();
  for (std::size_t at = 0; at < seed.size(); ++at)
    for (const int value : {0x00, 0x01, 0x08, 0x7f, 0x80, 0xff}) {
      INFO("byte " << at << " is " << value);
      auto forged = seed;
      forged[at] = static_cast<char>(value);
      REQUIRE(try_archive_file(forged, checksums::repaired).broken.empty());
    }
}
