// A database as the command line names it. Needs both drivers: the target waybill_databases.
#pragma once

#include "net/ends/database.hpp"

namespace waybill {

enum class missing_file : std::uint8_t { make, refuse };

struct database_options {
  std::optional<milliseconds> timeout{};      ///< as in `postgresql_options`; none: its default
  std::optional<milliseconds> work_timeout{}; ///< likewise
  std::function<bool()> is_stopping{};        ///< likewise
  std::string home{};                         ///< as in `sqlite::with_home`
};

/// `text`: an SQLite file; `postgresql:` and what libpq takes; or a URI, `postgresql://…` or
/// `postgres://…`. Connects to nothing yet.
/// @throws client_error `bad_argument`: the text is empty, libpq cannot read it, or it has a
/// password, which every user of the machine could see; `not_found`: a missing file is refused
[[nodiscard]] database open_database(const std::string& text,
                                     missing_file missing = missing_file::make,
                                     const database_options& options = {});

} // namespace waybill
