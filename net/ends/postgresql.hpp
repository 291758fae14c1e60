// Outbox and inbox in PostgreSQL, 13 or newer. Link with waybill::postgresql. Source:
// docs/outbox.md.
#pragma once

#include "net/ends/database.hpp"

#include <atomic>

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wcpp" // libpqxx 6 includes the obsolete <ciso646>
#include <pqxx/pqxx>
#pragma GCC diagnostic pop

namespace waybill {

/// A call that misses its deadline is cancelled, loses its connection, and throws `unreachable`.
struct postgresql_options {
  /// For each call of outbox and inbox themselves, and for every commit and rollback.
  milliseconds timeout{10'000};
  /// For each other statement. Also for the time from `handle_of` or `step::tx` to the session's
  /// next call, and for how long the server lets a transaction be idle.
  milliseconds work_timeout{600'000};
  /// Once this returns true, each call has three seconds, and after one has failed no connection
  /// is opened any more. Called by other threads; must neither block nor throw.
  std::function<bool()> is_stopping{};
};

/// Names a database. A session notices a pooler such as pgbouncer, and then keeps nothing in the
/// server between transactions; so transaction mode works without a setting.
class postgresql {
public:
  using handle = pqxx::transaction_base&;
  /// `connection`: what libpq takes, `dbname=shop` or a URI. Connects to nothing yet.
  /// @throws client_error `bad_argument`: libpq cannot read it, or a timeout is not above 0
  explicit postgresql(std::string connection, postgresql_options options = {});
  /// @throws sql_error
  [[nodiscard]] std::unique_ptr<session> operator()() const;
  /// The session's open transaction, which the session ends. @pre a `postgresql` opened the session
  [[nodiscard]] static handle handle_of(session& db);
  /// Whether the text itself has a password.
  [[nodiscard]] bool has_password() const noexcept { return has_password_; }

private:
  std::string connection_;
  std::string name_;
  bool has_password_ = false;
  postgresql_options options_;
  /// Shared by the copies of this object and their sessions: one of them has lost its server
  /// while the program was stopping.
  std::shared_ptr<std::atomic<bool>> has_given_up_ = std::make_shared<std::atomic<bool>>(false);
};

/// `put` of net/ends/put.hpp, in your own transaction; one round trip. The tables must be there:
/// `make_tables`, an `outbox`, or `waybill outbox create`. Errors of the server come as libpqxx
/// throws them, like those of the transaction's other statements. The connection is yours, and so
/// are its timeouts.
std::int64_t put(pqxx::transaction_base& tx, const std::string& topic, const outgoing_message& m,
                 const log_sink& log = {});

} // namespace waybill
