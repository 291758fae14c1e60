// Values on their way to and from libpqxx.
#pragma once

#include "net/ends/postgresql.hpp"

namespace waybill::ends {

[[nodiscard]] sql_rows rows_in(const pqxx::result& answer);

/// Values as libpqxx takes a list of them: texts, or null. Points into the values.
class bound_values {
public:
  /// @throws sql_error a text has a NUL
  explicit bound_values(const std::vector<sql_value>& values);
  [[nodiscard]] auto list() const { return pqxx::prepare::make_dynamic_params(pointers_); }

private:
  std::vector<std::string> made_;
  std::vector<const char*> pointers_;
};

/// `('a','17')`, if all values are numbers or plain names, in which nothing has a meaning for SQL.
[[nodiscard]] std::optional<std::string> plain_arguments(const std::vector<sql_value>& values);

} // namespace waybill::ends
