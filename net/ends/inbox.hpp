// `consume_once`: a message's work, the record that it is done, and the messages that follow from
// it commit as one transaction. Source: docs/outbox.md.
#pragma once

#include "net/ends/inbox_table.hpp"

#include <atomic>

namespace waybill {

/// One message's part of a transaction, for any driver. Valid until the handler returns. The
/// transaction is the library's: a handler neither commits nor rolls back.
class any_step {
public:
  any_step(session& db, const inbox_record& record, const log_sink& log)
      : db_{db}, record_{record}, log_{log} {}
  [[nodiscard]] session& sql() const noexcept { return db_; }
  /// `put` in this transaction. An `outbox` on the database, or `waybill relay`, sends it.
  void send(const std::string& topic, const outgoing_message& m) const;
  /// Stays the same over repeats and redrives: the idempotency key for services outside.
  [[nodiscard]] std::string id() const { return record_.id(); }

private:
  session& db_;
  const inbox_record& record_;
  const log_sink& log_;
};

template <class Database>
class step : public any_step {
public:
  explicit step(const any_step& of) : any_step{of} {}
  /// `sqlite3*` or `pqxx::transaction_base&`, in the open transaction.
  [[nodiscard]] typename Database::handle tx() const { return Database::handle_of(sql()); }
};

/// Grows while `consume_once` runs; any thread may read it.
struct once_counts {
  std::atomic<std::uint64_t> done{0};        ///< messages whose work was committed
  std::atomic<std::uint64_t> repeats{0};     ///< messages that were found in the inbox
  std::atomic<std::uint64_t> failed{0};      ///< attempts that failed; not messages given back
  std::atomic<std::uint64_t> tried_again{0}; ///< transactions, after a lock or a lost connection
};

struct once_options {
  consume_options consume{}; ///< each of its `threads` has a connection; acks linger 20 ms
  /// Messages in one transaction, if so many are there: 1 to 1,000. When a handler throws, the
  /// transaction is rolled back, and the other messages are worked on again without that one.
  std::uint32_t together = 1;
  std::uint32_t tries = 3; ///< of a transaction that meets a lock or loses its connection
  milliseconds try_interval{1'000};
  milliseconds merge_after = inbox_merge_after; ///< records this old are merged, and this often
  std::uint64_t ranges_max = inbox_ranges_max;  ///< beyond it: the alarm `inbox-holes`
  log_sink log{};                               ///< alarms, and trouble with the database
  once_counts* counts = nullptr;                ///< must outlive the call
};

namespace ends {
/// `consume_once`, without the driver's type.
std::uint64_t consume_in_steps(client& depot, const std::string& topic, const std::string& group,
                               const database& db,
                               const std::function<void(const message&, any_step&)>& work,
                               const once_options& options);
} // namespace ends

/// As `client::consume`, but what `work` does in the database takes effect once. A return commits,
/// synced, and then acknowledges. An exception rolls back, and counts as in `consume`, also
/// `never_again` and `not_worked_on`. A message that is in the inbox is acknowledged without
/// `work`. `work` may be called again after a rollback, so only the transaction is once. While the
/// database is away, silent or full, messages are given back and no attempt is counted. Makes
/// missing tables.
/// @param work takes `const message&`, and `step<Database>&` for a `sqlite` or a `postgresql`, or
/// `any_step&` for any `database`
/// @returns how many messages were acknowledged, repeats among them
/// @throws client_error as `consume`; `version_unsupported`: the node or the tables; sql_error: the
/// database cannot be opened at the start, takes no records, or has failed to sync
template <class Database, class Work>
std::uint64_t consume_once(client& depot, const std::string& topic, const std::string& group,
                           const Database& db, Work&& work, const once_options& options = {}) {
  const auto with_step = [&](const message& m, any_step& of) {
    if constexpr (requires { typename Database::handle; }) {
      step<Database> typed{of};
      work(m, typed);
    } else {
      work(m, of);
    }
  };
  return ends::consume_in_steps(depot, topic, group, database{db}, with_step, options);
}

} // namespace waybill
