// The keys `amqp.*` that are no limits and no addresses.
#pragma once

#include <string>

namespace waybill::amqp {

struct gateway_settings {
  std::string product;
  bool nack_counts = true;
  bool keep_expired = false;
  bool exclusive_in_memory = true;
};

} // namespace waybill::amqp
