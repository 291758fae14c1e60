// A program's own connection to a database, through the driver alone, with prepared statements and
// synced commits. Its rates are what the outbox and the inbox are measured against.
#pragma once

#include "net/ends/database.hpp"

namespace waybill::ends_bench {

inline constexpr const char* order_statement =
    "INSERT INTO orders (order_no, cents) VALUES ($1, 1999)";

/// Every call throws when the database fails.
class plain_connection {
public:
  virtual ~plain_connection() = default;
  virtual void begin() = 0;
  virtual void commit() = 0;
  /// The program's own change: `order_statement`.
  virtual void insert_order(std::int64_t number) = 0;
  /// The row that `put` would write.
  virtual void insert_outbox_row(const std::string& topic, const outgoing_message& m) = 0;
  /// The row that `consume_once` would write.
  virtual void insert_inbox_row(std::int64_t place) = 0;
  /// The library's `put`, on this connection.
  virtual void put(const std::string& topic, const outgoing_message& m) = 0;
  /// Empties the orders, the outbox and the inbox. Outside a transaction.
  virtual void clear() = 0;
};

/// One database, with Waybill's tables and the table of orders.
struct subject {
  std::string name;
  database for_library;
  std::unique_ptr<plain_connection> plain;
};
[[nodiscard]] subject sqlite_subject(const std::string& file);
[[nodiscard]] subject postgresql_subject(const std::string& connection);

} // namespace waybill::ends_bench
