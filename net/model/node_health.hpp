// The calls that let an operator on a node's machine check the cluster through that node alone.
#pragma once

#include "net/model/cluster.hpp"
#include "net/model/request.hpp"

#include <string>

namespace waybill::model {

struct peer_alarms_request {
  WAYBILL_ANSWERED_BY(alarm_list);
  std::string node;
};

struct stop_permission {
  bool can_stop = false;
  std::string text;
  bool is_final = false; ///< it cannot, and waiting does not help
};
struct can_stop_request {
  WAYBILL_ANSWERED_BY(stop_permission);
  bool reserve = false;
};

} // namespace waybill::model
