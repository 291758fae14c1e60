// The rules of the journal's end, over bytes in memory.
#include "storage/segments/segment_scan.hpp"
#include "tests/support/histories.hpp"
#include "tests/unit/storage/raw_database.hpp"
#include "tests/unit/storage/store_fixture.hpp"

#include <algorithm>
#include <map>
#include <random>

namespace waybill {
namespace {

constexpr std::uint64_t first_address = 16 * journal_block_bytes;

/// A segment as its writer leaves it, and what a scan makes of it.
struct segment_image {
  std::string bytes;
  segment_header header;
  std::uint64_t end = first_address + journal_block_bytes;

  segment_image(std::string before, std::uint64_t salt)
      : bytes{std::move(before)}, header{1, first_address, salt,
                                         bytes.find_first_not_of('\0') != std::string::npos} {
    bytes.replace(0, journal_block_bytes, encode_segment_header(header));
  }

  [[nodiscard]] std::string next_frame(const frame_content& content) const {
    frame_encoder encoder;
    std::string frame;
    for (const auto part : encoder.encode(content, {end, header.salt}))
      frame += part;
    REQUIRE(frame.size() == frame_bytes(content));
    return frame;
  }

  void write(const std::vector<entry>& entries, std::optional<log_cut> cut = std::nullopt) {
    const auto frame = next_frame({cut, entries});
    bytes.replace(end - first_address, frame.size(), frame);
    end += frame.size();
  }

  struct verdict {
    std::vector<std::string> entries; ///< the whole ones
    std::vector<log_cut> cuts;
    bool is_damaged = false;
    std::uint64_t end = 0;
  };

  [[nodiscard]] verdict scan(std::uint64_t synced) const {
    verdict found;
    const auto read = [this](std::uint64_t at, std::size_t size, std::string& to) {
      to = bytes.substr(std::min<std::uint64_t>(at, bytes.size()), size);
      return result<void>{};
    };
    const auto take = [&found](const found_entry& e) {
      found.is_damaged = found.is_damaged || e.damage;
      if (!e.damage)
        found.entries.emplace_back(e.bytes);
      return result<void>{};
    };
    const auto gap = [&found](const failure&) {
      found.is_damaged = true;
      return result<void>{};
    };
    const auto cut = [&found](const log_cut& each, std::uint64_t) { found.cuts.push_back(each); };
    found.end =
        test::must(scan_segment({"segment", 1, first_address, bytes.size(), {}, synced, read},
                                {take, cut, gap}))
            .end;
    return found;
  }
};

std::string empty_blocks(std::size_t count) {
  return std::string(count * journal_block_bytes, '\0');
}

/// Confirmed frames, then perhaps one of which any sectors have reached the disk.
struct random_segment {
  std::mt19937_64 random;
  test::log_maker log{{topic_id{1}, 0}};
  segment_image image{empty_blocks(48), 1};
  std::vector<std::uint64_t> ends; ///< of the header and of each confirmed frame
  std::size_t confirmed = 0;       ///< entries

  explicit random_segment(std::uint64_t seed) : random{seed} {
    if (random() % 2 == 0) { // of a lost history, at the very same addresses
      for (int i = 0; i < 15; ++i)
        image.write({test::log_maker{{topic_id{2}, 0}}.next(1, random() % 9'000)});
      image = segment_image{image.bytes, 2};
    }
    ends.push_back(image.end);
    for (auto frames = random() % 10; frames > 0; --frames) {
      image.write(some_entries());
      ends.push_back(image.end);
    }
    confirmed = log.all().size();
    const auto torn = image.next_frame({std::nullopt, some_entries()});
    const auto share = random() % 5;
    for (std::size_t at = 0; at < torn.size(); at += 512)
      if (random() % 4 < share)
        image.bytes.replace(image.end - first_address + at, 512, torn, at, 512);
  }

  std::vector<entry> some_entries() { return log.next_many(1 + random() % 3, 1, random() % 4'000); }

  /// @returns the sequence number of the first byte that was changed
  std::uint64_t damage() {
    const auto frame = random() % (ends.size() - 1);
    const auto begins = ends[frame] - first_address;
    const auto at = begins + random() % (frame_head_bytes + entry_header_bytes);
    if (random() % 2 == 0) {
      image.bytes[at] = static_cast<char>(image.bytes[at] ^ (1 << random() % 8));
    } else {
      const auto size = std::min(512 * (1 + random() % 20), image.end - first_address - begins);
      image.bytes.replace(begins, size, size, random() % 2 == 0 ? '\0' : 'x');
    }
    return ends[frame];
  }
};

} // namespace

TEST_CASE("a frame is read again as it was written", "[segments]") {
  test::log_maker log{{topic_id{1}, 0}};
  segment_image image{empty_blocks(8), 7};
  image.write({log.next(0, 0), log.next(1, 1), log.next(2, 5'003)},
              log_cut{{topic_id{3}, 4}, log_index{5}, {6, 7}});
  const auto found = image.scan(image.end);
  CHECK_FALSE(found.is_damaged);
  CHECK(found.end == image.end);
  REQUIRE(found.entries.size() == 3);
  for (std::size_t i = 0; i < 3; ++i)
    CHECK(found.entries[i] == test::encoded(log.at(i + 1)));
  REQUIRE(found.cuts.size() == 1);
  CHECK(found.cuts[0].partition == partition_id{topic_id{3}, 4});
  CHECK(found.cuts[0].keep == log_index{5});
  CHECK(found.cuts[0].hash == hash128{6, 7});
}

TEST_CASE("every bit of a header, a head and a record is checked", "[segments]") {
  test::log_maker log{{topic_id{1}, 0}};
  segment_image image{empty_blocks(2), 7};
  image.write({log.next(1, 16), log.next(1, 8)}, log_cut{{topic_id{3}, 4}, log_index{5}, {6, 7}});
  const auto used = journal_block_bytes + frame_head_bytes + 40 + 2 * entry_header_bytes + 24;
  std::size_t missed = 0;
  for (std::size_t bit = 0; bit < 8 * used; ++bit) {
    auto changed = image;
    changed.bytes[bit / 8] = static_cast<char>(changed.bytes[bit / 8] ^ (1 << bit % 8));
    missed += changed.scan(image.end).is_damaged ? 0 : 1;
  }
  CHECK(missed == 0);
}

TEST_CASE("old frames at the very same addresses are refused by their salt", "[segments]") {
  test::log_maker log{{topic_id{1}, 0}};
  segment_image lost{empty_blocks(8), 1};
  for (int i = 0; i < 5; ++i)
    lost.write({log.next()});
  segment_image restored{lost.bytes, 2};
  restored.write({log.at(1)});
  const auto found = restored.scan(restored.end);
  CHECK(found.entries.size() == 1);
  CHECK_FALSE(found.is_damaged);
}

TEST_CASE("a body that holds a copy of its own segment is a body", "[segments]") {
  test::log_maker log{{topic_id{1}, 0}};
  segment_image image{empty_blocks(16), 1};
  for (int i = 0; i < 3; ++i)
    image.write({log.next()});
  const auto confirmed = image.end;
  auto carrier = log.next();
  // The copied frames begin at multiples of a block, where the search looks.
  carrier.body = shared_bytes{
      image.bytes.substr(frame_head_bytes + entry_header_bytes, 4 * journal_block_bytes)};
  carrier.hash = chain_hash(carrier);
  image.write({carrier});
  CHECK(image.scan(image.end).entries.size() == 4);
  image.bytes.replace(confirmed - first_address, 512, 512, '\0'); // its head was not written
  const auto torn = image.scan(confirmed);
  CHECK(torn.entries.size() == 3);
  CHECK_FALSE(torn.is_damaged);
}

TEST_CASE("a torn write is never called damage, and takes no confirmed frame", "[segments]") {
  std::map<bool, std::uint64_t> kept;
  for (const auto seed : test::seeds(test::histories(3'000))) {
    CAPTURE(seed);
    random_segment s{seed};
    const auto found = s.image.scan(s.ends[s.random() % s.ends.size()]);
    REQUIRE_FALSE(found.is_damaged);
    const bool is_kept = found.end > s.image.end;
    REQUIRE(found.end >= s.image.end);
    REQUIRE(found.entries.size() == (is_kept ? s.log.all().size() : s.confirmed));
    ++kept[is_kept];
  }
  CHECK(kept[true] > test::histories(300));
  CHECK(kept[false] > test::histories(300));
}

TEST_CASE("damage is found wherever the mark or a later frame tells of it", "[segments]") {
  std::uint64_t by_later_frame = 0;
  for (const auto seed : test::seeds(test::histories(3'000))) {
    CAPTURE(seed);
    random_segment s{seed};
    if (s.confirmed == 0)
      continue;
    const auto before = s.image.bytes;
    const auto hit = s.damage();
    REQUIRE(s.image.scan(hit + 1).is_damaged);
    const auto last = s.ends[s.ends.size() - 2];
    const auto head = last - first_address;
    if (last == hit ||
        s.image.bytes.compare(head, frame_head_bytes, before, head, frame_head_bytes) != 0)
      continue;
    REQUIRE(s.image.scan(0).is_damaged);
    ++by_later_frame;
  }
  CHECK(by_later_frame > test::histories(1'000));
}

} // namespace waybill
