// A connection to PostgreSQL that behaves the same over libpqxx 6 and 7.
#pragma once

#include "net/ends/postgresql.hpp"

#include <functional>
#include <libpq-fe.h>
#include <string>
#include <string_view>

namespace waybill::ends {

#if PQXX_VERSION_MAJOR >= 7

/// Remembers libpq's connection, which libpqxx does not show.
class exposed_connection : public pqxx::connection {
public:
  explicit exposed_connection(const std::string& options);
  void disconnect() { close(); }
  /// Prepares the statement on the server now. A statement that fails is not remembered.
  void prepare_on_server(const std::string& name, const std::string& statement);

protected:
  /// Null once the connection has been closed from this side.
  [[nodiscard]] PGconn* raw() const { return dbname() != nullptr ? raw_ : nullptr; }

private:
  explicit exposed_connection(PGconn* connected);
  PGconn* raw_;
};

#else

struct remembering_policy final : pqxx::connect_direct {
  using connect_direct::connect_direct;
  handle do_startconnect(handle old) override { return raw = connect_direct::do_startconnect(old); }
  handle do_disconnect(handle old) noexcept override {
    return raw = connect_direct::do_disconnect(old);
  }
  handle raw = nullptr;
};

/// A base class, since the policy must be constructed before the connection.
struct policy_holder {
  remembering_policy policy;
};

class exposed_connection : policy_holder, public pqxx::connection_base {
public:
  explicit exposed_connection(const std::string& options);
  ~exposed_connection() { close(); }
  void prepare_on_server(const std::string& name, const std::string& statement);

protected:
  [[nodiscard]] PGconn* raw() const { return policy.raw; }
};

#endif

/// Never reconnects, and does not print the server's notices. The constructor connects, and throws
/// `pqxx::broken_connection` if it cannot.
class server_connection final : public exposed_connection {
public:
  using exposed_connection::exposed_connection;

  /// A function that asks the server to cancel the current statement; any thread may call it.
  [[nodiscard]] std::function<void()> canceller() const;
  [[nodiscard]] std::string_view last_error() const;
};

} // namespace waybill::ends
