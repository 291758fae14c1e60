// The order service. An order and its message commit together; the notice of its parcel marks it as
// shipped. Its tables: shop.sql.
#include "examples/orders/service.hpp"
#include "net/ends/put.hpp"

#include <fstream>

namespace {

using orders::order;

/// Waits for one line of input, and takes those that are there already as well. Empty: the end.
std::vector<order> next_orders(std::istream& input) {
  std::vector<order> all;
  for (std::string line; std::getline(input, line);) {
    all.push_back(order::from(line));
    if (all.size() == orders::together || input.rdbuf()->in_avail() <= 0)
      break;
  }
  return all;
}

/// In an open transaction.
void place(waybill::session& shop, const std::vector<order>& some) {
  // The update locks the row: a commit of the process before may still be under way.
  const auto till = shop.run("UPDATE till SET last_order = last_order RETURNING last_order", {});
  auto last = waybill::sql_number(till.at(0).at(0));
  for (const auto& o : some) {
    if (o.number <= last)
      continue; // after a crash, customers repeat orders that may have been taken
    last = o.number;
    shop.run("INSERT INTO orders (order_no, card, cents) VALUES ($1, $2, $3)",
             {o.number, o.card, o.cents});
    waybill::put(shop, "orders", o.as_message()); // sent if, and only if, the transaction commits
  }
  shop.run("UPDATE till SET last_order = $1", {last});
}

void take_orders(const waybill::database& db, waybill::outbox& relay) {
  const auto shop = db();
  std::ifstream input{"/dev/stdin"}; // unlike std::cin, it tells how much is there
  for (auto some = next_orders(input); !some.empty(); some = next_orders(input)) {
    waybill::in_transaction(*shop, [&] { place(*shop, some); });
    relay.wake();
  }
}

void mark_shipped(const waybill::message& m, waybill::any_step& step) {
  step.sql().run("UPDATE orders SET shipped = shipped + 1 WHERE order_no = $1",
                 {order::from(m.body()).number});
}

} // namespace

int main(int argc, char** argv) {
  if (argc != 3) {
    std::cerr << "Usage: order_service SERVERS DATABASE\n"
                 "Reads one order per line, as NUMBER CARD CENTS, with ascending numbers.\n"
                 "Example: echo 17 4711 1999 | order_service 127.0.0.1:7411 shop.db\n";
    return 2;
  }
  orders::or_exit([&] {
    waybill::client depot{argv[1]};
    const auto db = orders::database_at(argv[2]);
    waybill::outbox relay{depot, db, {.lease = orders::relay_lease}};
    waybill::once_counts counts;
    const auto logger = orders::log_repeats(counts);
    const std::jthread till{[&] { orders::or_exit([&] { take_orders(db, relay); }); }};
    orders::or_exit([&] { // here too, since the end of `till` would wait for input
      waybill::consume_once(depot, "parcels", "shop", db, mark_shipped,
                            {.together = orders::together, .counts = &counts});
    });
  });
}
