// What all drivers share.
#include "net/ends/database.hpp"

#include <cstdio>

namespace waybill {

std::int64_t sql_number(const sql_value& value) {
  if (const auto* number = std::get_if<std::int64_t>(&value))
    return *number;
  if (is_null(value))
    return 0;
  throw sql_error{sql_error::kind::other,
                  "an integer column holds a value of another type: correct that row"};
}

std::string sql_bytes(sql_value value) {
  if (auto* text = std::get_if<std::string>(&value))
    return std::move(*text);
  if (auto* bytes = std::get_if<blob>(&value))
    return std::move(bytes->bytes);
  return is_null(value) ? std::string{} : std::to_string(std::get<std::int64_t>(value));
}

database with_routine_timeout(database db) {
  return [open = std::move(db)] {
    auto opened = open();
    opened->use_timeout(sql_timeout::routine);
    return opened;
  };
}

void in_transaction(session& db, const std::function<void()>& work) {
  try {
    db.begin();
    work();
    db.commit();
  } catch (...) {
    db.rollback();
    throw;
  }
}

void write_line(const log_sink& log, const std::string& line) {
  if (log)
    log(line);
  else
    std::fprintf(stderr, "waybill: %s\n", line.c_str());
}

} // namespace waybill
