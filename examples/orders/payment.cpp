// The payment service: consume, transform, produce. The charge, the record that it is done and the
// message about it are one transaction. Any number of these may run. Its tables: billing.sql.
#include "examples/orders/service.hpp"

namespace {

using orders::order;

/// A real bank is outside the transaction. It would get `step.id()` as its idempotency key.
void ask_the_bank(waybill::session& billing, const order& o, std::uint32_t attempt) {
  const auto bad = billing.run("SELECT declines FROM bad_cards WHERE card = $1", {o.card});
  if (bad.empty())
    return;
  if (waybill::is_null(bad[0][0]))
    throw waybill::never_again{"The card is blocked."}; // a dead letter, until a person redrives it
  if (attempt <= waybill::sql_number(bad[0][0]))
    throw std::runtime_error{"The card was declined."}; // comes again, by the group's policy
}

void charge(const waybill::message& m, waybill::any_step& step) {
  const auto o = order::from(m.body());
  ask_the_bank(step.sql(), o, m.attempt());
  step.sql().run("INSERT INTO charges (order_no, card, cents) VALUES ($1, $2, $3)",
                 {o.number, o.card, o.cents});
  step.send("payments", o.as_message());
}

} // namespace

int main(int argc, char** argv) {
  if (argc != 3) {
    std::cerr << "Usage: payment SERVERS DATABASE\n"
                 "Example: payment 127.0.0.1:7411 postgresql:dbname=billing\n";
    return 2;
  }
  orders::or_exit([&] {
    waybill::client depot{argv[1]};
    const auto db = orders::database_at(argv[2]);
    // Sends what `step.send` wrote. Of several processes one does that, and the others stand by.
    const waybill::outbox relay{depot, db, {.lease = orders::relay_lease}};
    waybill::once_counts counts;
    const auto logger = orders::log_repeats(counts);
    waybill::consume_once(depot, "orders", "billing", db, charge,
                          {.together = orders::together, .counts = &counts});
  });
}
