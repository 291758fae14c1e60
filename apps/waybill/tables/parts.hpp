// What the commands about a program's own database share.
#pragma once

#include "apps/waybill/tables/database_arguments.hpp"
#include "net/ends/outbox.hpp"

namespace waybill::cli {

struct database_argument {
  std::string typed;
  database_options options;
  [[nodiscard]] database open(missing_file missing) const {
    return database_from(typed, missing, options);
  }
};

/// The argument `DB`, and its options.
void add_database(command_spec& command, database_argument& to);
/// A connection to a database that exists and has the tables. @throws client_error
[[nodiscard]] std::unique_ptr<session> open_with_tables(const database_argument& which);
/// The usual options, with the relay's lines as notes. `c` outlives the outbox.
[[nodiscard]] outbox_options noting_options(context& c);
/// Sends until nothing waits, `patience` is over (none: never), or a signal comes. Also ends when
/// only a person can help. @param seen hears the state up to five times a second
outbox_state flush_outbox(outbox& box, std::optional<milliseconds> patience,
                          const std::function<void(const outbox_state&)>& seen = {});
/// `sent`, `waiting`, `held`.
[[nodiscard]] json left_json(const outbox_state& left);
/// The same in a sentence, and the commands that go on with it. @param typed the database
[[nodiscard]] std::string left_text(const outbox_state& left, const std::string& typed);

} // namespace waybill::cli
