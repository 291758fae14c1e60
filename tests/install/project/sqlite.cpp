// A user's program with an outbox and an inbox in one SQLite file. Usage: PROGRAM SERVER FILE
#include <iostream>
#include <waybill/net/ends/inbox.hpp>
#include <waybill/net/ends/outbox.hpp>
#include <waybill/net/ends/sqlite.hpp>

int main(int count, char** words) {
  if (count != 3)
    return 2;
  waybill::client depot{words[1]};
  depot.create_topic("parcels", 1);
  const waybill::sqlite shop{words[2]};
  waybill::outbox till{depot, shop};
  till.send("parcels", {.body = "three boxes"});
  waybill::consume_once(depot, "parcels", "shipping", shop,
                        [](const waybill::message& m, auto& step) {
                          if (!sqlite3_get_autocommit(step.tx()))
                            std::cout << m.body() << ", in a transaction\n";
                        },
                        {.consume = {.messages_max = 1}});
}
