// Sorts the rows of a list, and writes one page of them. A page ends with the place of its last row
// in the order, so rows that come or go meanwhile shift nothing.
#pragma once

#include "net/api/call.hpp"

#include <array>

namespace waybill::api {

/// A row's place: ascending by these, which together tell it from every other row. The texts
/// outlive the listing.
struct row_place {
  std::array<std::uint64_t, 2> rank{};
  std::string_view name{}; ///< without a `/`
  std::uint64_t number = 0;
  std::string_view second{};
  friend auto operator<=>(const row_place&, const row_place&) = default;
};

/// The most first.
[[nodiscard]] constexpr std::uint64_t rank_of(std::uint64_t count) { return ~count; }
[[nodiscard]] constexpr std::uint64_t rank_of(double rate) {
  return ~static_cast<std::uint64_t>(rate * 100);
}
/// The oldest first, and no time last.
[[nodiscard]] constexpr std::uint64_t rank_of(wall_time at) {
  return static_cast<std::uint64_t>(at.time_since_epoch().count()) - 1;
}

class listing {
public:
  /// @param write is called only if the row is shown
  void add(const row_place& place, std::function<json()> write) {
    rows_.push_back({place, std::move(write)});
  }
  [[nodiscard]] std::size_t size() const noexcept { return rows_.size(); }
  /// The first rows, as an array.
  [[nodiscard]] json first(std::size_t most);
  /// `items`, `next` and `total`, by the arguments `limit` and `after`. Call it once.
  /// @throws problem `bad_argument`
  [[nodiscard]] json page(const call& c);

private:
  struct row {
    row_place place;
    std::function<json()> write;
  };
  std::vector<row> rows_;
};

} // namespace waybill::api
