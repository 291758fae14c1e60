// A transaction in C++: each order gets exactly one invoice and one parcel, even if this program is
// killed. It ends when no order has come for a second.
// Run it with a node on this machine, and the three topics: transaction [HOST:PORT]
#include "net/client/client.hpp"

#include <iostream>

int main(int argc, char** argv) {
  try {
    waybill::client client{argc > 1 ? argv[1] : "127.0.0.1:7411"};
    auto orders = client.subscribe("orders", "sales");
    while (const auto order = orders.next(std::chrono::seconds{1})) {
      const auto outcome = orders.ack_and_publish(
          *order, {{"invoices", {.key = order->key(), .body = "invoice for " + order->body()}},
                   {"parcels", {.key = order->key(), .body = "parcel for " + order->body()}}});
      for (const auto& each : outcome.receipts)
        std::cout << to_string(each) << '\n';
      // Also if the outcome is unknown: either all three have happened, or the order comes again.
      if (!outcome.is_committed())
        std::cerr << order->id() << ": " << outcome.why.detail << '\n';
      if (outcome.holds_inputs)
        orders.nack(*order, outcome.why.detail);
    }
    return 0;
  } catch (const waybill::client_error& e) {
    std::cerr << e.what() << '\n';
    return 1;
  }
}
