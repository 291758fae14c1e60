// AMQP's exchanges, queues and bindings as they are declared, and the calls that list and declare
// them. Names are bytes, and `arguments` is a field table without its length.
#pragma once

#include "net/model/request.hpp"

#include <string>
#include <vector>

namespace waybill::model {

struct exchange_definition {
  std::string name, type;
  bool durable = true, auto_delete = false, internal = false;
  std::string arguments{};
};
struct queue_definition {
  std::string name;
  bool durable = true, auto_delete = false;
  bool exclusive = false; ///< only in lists: such a queue belongs to a connection
  std::string arguments{};
};
struct binding_definition {
  std::string source, destination;
  bool to_exchange = false; ///< else the destination is a queue
  std::string routing_key{}, arguments{};
};
struct amqp_definitions {
  std::vector<exchange_definition> exchanges{};
  std::vector<queue_definition> queues{};
  std::vector<binding_definition> bindings{};
};

struct list_amqp_definitions_request {
  WAYBILL_ANSWERED_BY(amqp_definitions);
};
struct declare_amqp_request {
  WAYBILL_ANSWERED_BY(none);
  amqp_definitions definitions;
};

} // namespace waybill::model
