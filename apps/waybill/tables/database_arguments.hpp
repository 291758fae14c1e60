// The options that every command with a database takes, and the database that they describe.
#pragma once

#include "apps/waybill/command.hpp"
#include "net/ends/open_database.hpp"

namespace waybill::cli {

/// Adds `--db-timeout` and `--outbox-home`.
/// @param needs the option that names the database; null: the command always has one
void add_database_options(command_spec& command, database_options& to,
                          option_spec* needs = nullptr);

/// `open_database`, with the command line's timeouts. A signal shortens them.
/// @throws client_error, usage_error
[[nodiscard]] database database_from(const std::string& typed, missing_file missing,
                                     database_options options);

} // namespace waybill::cli
