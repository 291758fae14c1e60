// Kafka's group APIs on one node: coordinators, membership, commits, and their administration.
#pragma once

#include "net/kafka/request.hpp"

namespace waybill::kafka {

/// Created and destroyed on the first loop. It outlives all connections.
class group_service {
public:
  group_service(frontend::loop& home, const broker_list& brokers);
  ~group_service();
  group_service(const group_service&) = delete;
  group_service& operator=(const group_service&) = delete;

  /// For the API keys 8 to 16, 42 and 47, on the client's loop. Commits take effect in the order
  /// in which their tasks are started.
  [[nodiscard]] frontend::task<response> handle(request asked);

private:
  struct impl;
  std::unique_ptr<impl> impl_;
};

} // namespace waybill::kafka
