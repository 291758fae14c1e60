// The count of unroutable messages, and the tick of the shared parts.
#include "net/amqp/broker.hpp"

namespace waybill::amqp {

void broker::count_unroutable(std::string_view exchange) {
  const auto found = view().find_exchange(exchange);
  if (!found || ++unroutable_[found->id] > 1)
    return;
  const auto name = exchange.empty() ? std::string{"(default)"} : escaped(exchange);
  alarms_to_desk(sessions.system())({"amqp-unroutable", name, alarm_level::notice,
                                     "the exchange " + name +
                                         " has dropped a message for which no "
                                         "queue is bound"});
}

std::uint64_t broker::unroutable_of(const exchange_record& exchange) const {
  const auto found = unroutable_.find(exchange.id);
  return found == unroutable_.end() ? 0 : found->second;
}

void broker::tick() {
  sessions.tick();
  records.tick();
  out.tick();
  sessions.report_counts();
  if (!is_stopping)
    keeper.tick();
  std::erase_if(unroutable_,
                [this](const auto& each) { return !view().find_exchange(each.first); });
}

} // namespace waybill::amqp
