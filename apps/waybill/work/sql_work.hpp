// The work of `--inbox DB --sql STATEMENT`: the record and the statements commit together.
#pragma once

#include "apps/waybill/work/bound_statement.hpp"
#include "apps/waybill/work/work.hpp"
#include "net/ends/inbox.hpp"

namespace waybill::cli {

class sql_work {
public:
  /// Gets a message whose statement was refused, and throws what the library is to hear.
  using failure_handler = std::function<void(const message&, const work_failure&)>;

  /// Lets the database read the statements, so that a mistyped one costs no message an attempt.
  /// `c` and `s` outlive this object. @throws usage_error, client_error
  sql_work(context& c, const consume_settings& s);
  /// As `consume_once`.
  std::uint64_t consume(client& depot, const consume_options& options,
                        const failure_handler& failed);
  /// Any thread.
  [[nodiscard]] const once_counts& counts() const noexcept { return counts_; }

private:
  context& c_;
  const consume_settings& s_;
  database where_;
  std::vector<bound_statement> statements_;
  once_counts counts_;
};

} // namespace waybill::cli
