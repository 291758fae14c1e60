// A statement of `--sql`, whose names such as `:body` stand for parts of the message. The parts are
// bound as values, and never become text of the statement.
#pragma once

#include "net/ends/database.hpp"

namespace waybill::cli {

class bound_statement {
public:
  /// Finds the names outside quotes and comments.
  /// @throws usage_error: an unknown name, several statements, or one that changes no rows
  bound_statement(std::string_view typed, sql_dialect dialect);

  /// Lets the database read the statement, and changes nothing.
  /// @throws usage_error with the database's words; sql_error: the database is busy or gone
  void check(session& db) const;
  /// Runs it in the session's open transaction. @param id what `:id` stands for
  /// @throws sql_error, also when `:key` or `:body` is no text
  void run(session& db, const message& m, const std::string& id) const;

private:
  void add_name(std::string_view name, sql_dialect dialect);

  std::string text_;               ///< with `$1`, `$2`, …
  std::string verb_;               ///< the first word, in capitals
  std::vector<std::string> names_; ///< of `$1`, `$2`, …
};

} // namespace waybill::cli
