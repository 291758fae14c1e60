// Checks that replicas agree about the books. All replicas mark the same places as they apply the
// log. The books at a mark must be the same on every replica. Pure. Source:
// docs/internals/audit.md.
#pragma once

#include "storage/model/types.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

namespace waybill {

/// The least time between the stamps of two marked entries. Stamps are in the log, so all replicas
/// mark the same entries.
inline constexpr std::chrono::seconds mark_interval{10};

/// A digest of the books after the entry `at`.
struct books_mark {
  struct part {
    std::string group;        ///< empty: the partition itself
    std::uint64_t digest = 0; ///< of counts and sums, and of how much is settled, fails and is held
    friend bool operator==(const part&, const part&) = default;
  };
  log_position at;
  std::vector<part> parts; ///< by name
};

/// A digest of numbers that replicas must agree about. Their order matters.
[[nodiscard]] std::uint64_t digest_of(const std::vector<std::uint64_t>& numbers);

/// The differences between a replica and its leader.
struct books_difference {
  std::vector<std::string> groups; ///< empty name: the partition itself
  bool is_log = false;             ///< another entry lies at that place
};

/// A leader's newest marks, against which its followers' marks are compared.
class recent_marks {
public:
  static constexpr std::size_t marks_max = 100; ///< older ones are not compared any more

  void add(books_mark own);
  enum class verdict : std::uint8_t {
    same,
    different,
    unknown ///< the leader has no mark at that place (any more)
  };
  /// @param into filled if the verdict is `different`
  [[nodiscard]] verdict compare(const books_mark& theirs, books_difference& into) const;

private:
  std::deque<books_mark> marks_; ///< ascending
};

} // namespace waybill
