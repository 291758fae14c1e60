// Which ids the relay still has to ask for. A transaction takes its id before it commits, so a
// missing id may still appear. Pure.
//
// Why order per key holds: a pass first fixes the highest id, and then reads every unread range up
// to it, lowest first. A row that was committed before a row of this pass took its id was committed
// before the pass began. So the pass finds it, and finds it first. No clock closes a gap: only the
// end of every transaction that could fill it.
#pragma once

#include "net/ends/relay_ports.hpp"

namespace waybill::relaying {

class unread_rows {
public:
  /// Beyond `ranges_max`, the nearest ranges are joined, and the rows between are read again.
  explicit unread_rows(std::size_t ranges_max) : ranges_max_{ranges_max} {}

  [[nodiscard]] row_id highest() const { return highest_; }
  void begin_pass(row_id highest);
  /// None: the pass is over.
  [[nodiscard]] std::optional<id_range> next() const;
  void read(id_range asked, const head_page& page);
  /// Rows from this id on are read again.
  void rewind(row_id from);

  /// Whether `saw_writers` could close a gap.
  [[nodiscard]] bool has_gaps() const { return !ranges_.empty() && ranges_.back().last > settled_; }
  void saw_writers(std::vector<std::string> open);

private:
  void add_tail(row_id from);
  void join_nearest();

  std::size_t ranges_max_;
  std::vector<id_range> ranges_; ///< ascending, apart, none above `highest_`
  row_id highest_ = 0;
  row_id reached_ = 0; ///< by this pass
  row_id settled_ = 0; ///< no row up to here appears any more
  /// The transactions that were open when `watched_` was the highest id.
  std::vector<std::string> writers_;
  row_id watched_ = 0;
};

} // namespace waybill::relaying
