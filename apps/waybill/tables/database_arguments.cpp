// From the command line's options to a database.
#include "apps/waybill/tables/database_arguments.hpp"

#include "apps/waybill/common/signals.hpp"

#include <algorithm>

namespace waybill::cli {

namespace {

constexpr milliseconds default_statement_timeout{60'000};

} // namespace

void add_database_options(command_spec& command, database_options& to, option_spec* needs) {
  auto* timeout = add_duration(command, "--db-timeout", to.timeout,
                               "Timeout of each routine PostgreSQL call (10s)");
  auto* home = command
                   .add_option("--outbox-home", to.home,
                               "Bind an SQLite outbox to this name instead of this machine "
                               "(default: WAYBILL_OUTBOX_HOME)")
                   ->type_name("NAME")
                   ->check(name_of_something());
  if (needs) {
    timeout->needs(needs);
    home->needs(needs);
  }
}

database database_from(const std::string& typed, missing_file missing, database_options options) {
  if (options.timeout == milliseconds{0})
    throw usage_error{"--db-timeout must be greater than 0"};
  if (!options.work_timeout)
    options.work_timeout =
        std::max(default_statement_timeout, options.timeout.value_or(milliseconds{0}));
  options.is_stopping = stop_signal::requested;
  return open_database(typed, missing, options);
}

} // namespace waybill::cli
