// The dead letters of one group in one partition, counted by the shape of their reasons. A walk
// reads them piece by piece. While dead letters only come, the next walk begins at the group's
// former floor, since no message below it can die. Pure. Source: docs/console.md.
#pragma once

#include "actors/figures/summary.hpp"

#include <span>

namespace waybill {

/// Shapes of one group over several partitions.
inline constexpr std::size_t reasons_told_max = 1'000;

/// Counts by `why` and shape.
class reason_table {
public:
  /// @param shapes_max further shapes are counted together, without a shape
  explicit reason_table(std::size_t shapes_max) : shapes_max_{shapes_max} {}
  void add(const reason_count& more);
  /// The most first.
  [[nodiscard]] std::vector<reason_count> rows() const;
  [[nodiscard]] std::uint64_t letters() const noexcept { return letters_; }
  [[nodiscard]] std::size_t size() const noexcept { return rows_.size(); }

private:
  std::size_t shapes_max_;
  std::uint64_t letters_ = 0;
  std::map<std::pair<failed_because, std::optional<std::string>>, reason_count> rows_;
};

class letter_count {
public:
  static constexpr std::size_t shapes_max = 100;
  /// After a walk there is a pause of its length, and of this at least.
  static constexpr milliseconds pause_min{1'000};

  /// Whether the last walk has counted the dead letters that the group has now.
  [[nodiscard]] bool is_current(const group_view& group) const;
  /// Begins a walk, unless the count is current, or a walk or its pause lasts.
  /// @returns whether it has; then the store must get all that `group` knows before it is read
  bool begin(const group_view& group, const moment& now);
  /// Where the walk reads on. @pre `is_walking`, as for the next two
  [[nodiscard]] message_offset next() const { return walk_->next; }
  /// @param piece ascending from `next`; an empty one ends the walk
  void take(std::span<const dead_letter> piece, const moment& now);
  /// The store could not be read. The last count stays.
  void give_up(const moment& now);

  [[nodiscard]] bool is_walking() const noexcept { return walk_.has_value(); }
  /// Of the last walk that has ended; null: none has.
  [[nodiscard]] const reason_table* counted() const { return last_ ? &last_->all : nullptr; }
  /// When that walk began. @pre `counted`
  [[nodiscard]] wall_time counted_at() const { return last_->begun.wall; }
  /// Dead letters that the newest walk has, so far.
  [[nodiscard]] std::uint64_t read() const;

private:
  struct walk {
    group_view group; ///< when it began
    moment begun;
    bool is_whole = true; ///< it began at the first dead letter
    message_offset next{};
    reason_table all{shapes_max};
    reason_table settled{shapes_max}; ///< those below the floor of `group`
  };
  [[nodiscard]] bool has_only_grown(const group_view& group) const;

  std::optional<walk> walk_, last_;
  milliseconds rest_until_{};
};

} // namespace waybill
