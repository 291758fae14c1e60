// Outbox and inbox in PostgreSQL, 13 or newer. Link with waybill::postgresql. Source:
// docs/outbox.md.
#pragma once

#include "net/ends/database.hpp"

#include <pqxx/pqxx>

namespace waybill {

/// Names a database. A session notices a pooler such as pgbouncer, and then keeps nothing in the
/// server between transactions; so transaction mode works without a setting.
class postgresql {
public:
  using handle = pqxx::transaction_base&;
  /// `connection`: what libpq takes, `dbname=shop` or a URI. Connects to nothing yet.
  /// @throws client_error `bad_argument`: libpq cannot read it
  explicit postgresql(std::string connection);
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
};

/// `put` of net/ends/put.hpp, in your own transaction; one round trip. The tables must be there:
/// `make_tables`, an `outbox`, or `waybill outbox create`. Errors of the server come as libpqxx
/// throws them, like those of the transaction's other statements.
std::int64_t put(pqxx::transaction_base& tx, const std::string& topic, const outgoing_message& m,
                 const log_sink& log = {});

} // namespace waybill
