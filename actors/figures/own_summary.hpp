// The reports of the partitions that this node leads: made from the board, with rates, and numbered
// so that an asker gets only what has changed. Pure: the caller passes the time.
#pragma once

#include "actors/figures/figures_board.hpp"
#include "actors/figures/log_extent.hpp"
#include "actors/figures/summary.hpp"

#include <functional>

namespace waybill {

class own_summary {
public:
  /// @param source not 0, and another one for each object that a cursor may come from
  own_summary(std::uint64_t source, milliseconds now) : source_{source}, older_{now}, newer_{now} {}

  /// The way to the store. It is taken only while somebody looks.
  struct log_source {
    std::uint64_t drops = 0; ///< changes whenever the store may have dropped something
    std::function<log_extent(partition_id)> read;
  };
  /// Afterwards the rates are those since the sample before. So every message is in one sample.
  /// @param now by the clock of `partition_figures::told`
  void sample(const board_view& board, milliseconds now);
  /// Afterwards the rates are those since the last sample but one.
  void look(const board_view& board, milliseconds now, const log_source& logs);

  /// Without facts and alarms. A cursor of another source gets everything.
  [[nodiscard]] node_summary changes_after(const summary_cursor& known) const;
  [[nodiscard]] std::uint64_t source() const noexcept { return source_; }
  /// Null: it is not led here.
  [[nodiscard]] report_ptr find(partition_id partition) const;
  [[nodiscard]] std::vector<report_ptr> all() const;

private:
  using figures_ptr = std::shared_ptr<const partition_figures>;
  struct row {
    figures_ptr figures, newer, older; ///< now, and at those samples; null: before the leadership
    std::shared_ptr<const books_checks> books;
    log_extent extent;
    std::optional<std::uint64_t> read_at; ///< `log_source::drops` when `extent` was read
    bool has_rates = false;
    report_ptr report;
    std::uint64_t version = 0;
  };
  /// @param logs null for a sample
  void take(const board_view& board, milliseconds now, const log_source* logs);
  void take(row& to, const board_view::led& from, milliseconds now, const log_source* logs);
  void add_rates(const row& of, milliseconds now, partition_report& to) const;

  const std::uint64_t source_;
  std::uint64_t version_ = 0;
  milliseconds older_, newer_; ///< the last two samples
  std::map<partition_id, row> rows_;
};

} // namespace waybill
