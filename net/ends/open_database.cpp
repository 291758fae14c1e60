// From the command line's text to a driver.
#include "net/ends/open_database.hpp"

#include "net/ends/postgresql.hpp"
#include "net/ends/sqlite.hpp"

#include <filesystem>

namespace waybill {

database open_database(const std::string& text, missing_file missing,
                       const database_options& options) {
  constexpr std::string_view prefix = "postgresql:";
  const bool is_uri = text.starts_with("postgresql://") || text.starts_with("postgres://");
  if (is_uri || text.starts_with(prefix)) {
    postgresql_options limits{.is_stopping = options.is_stopping};
    limits.timeout = options.timeout.value_or(limits.timeout);
    limits.work_timeout = options.work_timeout.value_or(limits.work_timeout);
    postgresql server{is_uri ? text : text.substr(prefix.size()), limits};
    if (server.has_password())
      throw client_error{{ec::bad_argument,
                          "every user of this machine can see a password in an argument: put it "
                          "in ~/.pgpass, or in a file that PGPASSFILE names"}};
    return server;
  }
  // Such a text is not repeated: it may have a password.
  if (text.empty() || text.find("://") != std::string::npos ||
      text.find("password=") != std::string::npos || text.starts_with("dbname=") ||
      text.starts_with("postgres:"))
    throw client_error{{ec::bad_argument,
                        "a database is an SQLite file, or `postgresql:` followed by a libpq "
                        "connection string, such as postgresql:dbname=shop"}};
  std::error_code unknown;
  if (missing == missing_file::refuse && !std::filesystem::exists(text, unknown) && !unknown)
    throw client_error{
        {ec::not_found, "there is no file " + text + ": `waybill outbox create` creates one"}};
  // To SQLite these beginnings mean a URI, or no file at all.
  return sqlite{text.starts_with("file:") || text.starts_with(':') ? "./" + text : text}.with_home(
      options.home);
}

} // namespace waybill
