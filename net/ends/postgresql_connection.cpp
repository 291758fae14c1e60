// Connects, prepares and cancels, for each major version of libpqxx.
#include "net/ends/postgresql_connection.hpp"

#include <array>
#include <memory>
#include <system_error>
#include <thread>

namespace waybill::ends {
namespace {

void ignore_notices(PGconn* connection) {
  PQsetNoticeProcessor(
      connection, [](void* /*argument*/, const char* /*notice*/) {}, nullptr);
}

#if PQXX_VERSION_MAJOR >= 7
PGconn* connect_to_server(const std::string& options) {
  std::unique_ptr<PGconn, decltype(&PQfinish)> connection{PQconnectdb(options.c_str()), PQfinish};
  if (PQstatus(connection.get()) != CONNECTION_OK)
    throw pqxx::broken_connection{PQerrorMessage(connection.get())};
  ignore_notices(connection.get());
  return connection.release();
}
#endif

} // namespace

#if PQXX_VERSION_MAJOR >= 7

exposed_connection::exposed_connection(const std::string& options)
    : exposed_connection{connect_to_server(options)} {}

exposed_connection::exposed_connection(PGconn* connected)
    : pqxx::connection{seize_raw_connection(connected)}, raw_{connected} {}

void exposed_connection::prepare_on_server(const std::string& name, const std::string& statement) {
  prepare(name, statement);
}

#else

exposed_connection::exposed_connection(const std::string& options)
    : policy_holder{remembering_policy{options}}, connection_base{policy} {
  init();
  ignore_notices(raw());
  // Else libpqxx connects again by itself, and the rest of a transaction runs outside of it.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
  inhibit_reactivation(true);
#pragma GCC diagnostic pop
}

void exposed_connection::prepare_on_server(const std::string& name, const std::string& statement) {
  prepare(name, statement);
  try {
    prepare_now(name);
  } catch (const std::exception&) {
    unprepare(name);
    throw;
  }
}

#endif

// libpq waits for the server without a timeout, so the request gets a thread that shares nothing
// with the session.
std::function<void()> server_connection::canceller() const {
  return [key = std::shared_ptr<PGcancel>{PQgetCancel(raw()), PQfreeCancel}] {
    try {
      std::thread{[key] {
        std::array<char, 256> unread{};
        PQcancel(key.get(), unread.data(), unread.size());
      }}.detach();
    } catch (const std::system_error&) {
      // The connection is closed all the same.
    }
  };
}

std::string_view server_connection::last_error() const {
  return raw() != nullptr ? PQerrorMessage(raw()) : "";
}

} // namespace waybill::ends
