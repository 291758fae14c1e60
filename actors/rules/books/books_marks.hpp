// Whether replicas agree about the books: while they apply the log, all of them mark the same
// places, and what the books say at such a place must be the same everywhere. Pure. Source:
// docs/design.md, section 7.
#pragma once

#include "storage/model/types.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

namespace waybill {

/// From the stamp of one mark's entry to the next one's, at the least. Stamps are in the log, so
/// all replicas make their marks at the same entries.
inline constexpr std::chrono::seconds mark_interval{10};

/// What the books amount to after the entry `at`.
struct books_mark {
  struct part {
    std::string group;        ///< empty: the partition itself
    std::uint64_t digest = 0; ///< of counts and sums, and of how much is settled, fails and is held
    friend bool operator==(const part&, const part&) = default;
  };
  log_position at;
  std::vector<part> parts; ///< by name
};

/// Of numbers that replicas must agree about, in their order.
[[nodiscard]] std::uint64_t digest_of(const std::vector<std::uint64_t>& numbers);

/// What a replica says otherwise than its leader.
struct books_difference {
  std::vector<std::string> groups; ///< empty name: the partition itself
  bool is_log = false;             ///< another entry lies at that place
};

/// A leader's own newest marks, for those of its followers to be compared with.
class recent_marks {
public:
  static constexpr std::size_t marks_max = 100; ///< older ones are not compared any more

  void add(books_mark own);
  enum class verdict : std::uint8_t {
    same,
    different,
    unknown ///< there is no mark of ours at that place (any more)
  };
  /// @param into filled if it is different
  [[nodiscard]] verdict compare(const books_mark& theirs, books_difference& into) const;

private:
  std::deque<books_mark> marks_; ///< ascending
};

} // namespace waybill
