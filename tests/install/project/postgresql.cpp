// A user's program with the driver for PostgreSQL: prints why it cannot connect. Usage: PROGRAM
// TEXT
#include <iostream>
#include <waybill/net/ends/postgresql.hpp>
#include <waybill/net/ends/tables.hpp>

int main(int count, char** words) {
  if (count != 2)
    return 2;
  try {
    waybill::make_tables(*waybill::postgresql{words[1]}());
  } catch (const waybill::sql_error& e) {
    std::cout << e.code() << ": " << e.what() << '\n';
  }
}
