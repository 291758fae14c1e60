// The administrative calls that concern AMQP, for clients of any protocol. A change takes the
// path of AMQP's own methods, so the same grants and rules apply. On the broker's loop.
#pragma once

#include "net/amqp/broker.hpp"
#include "net/frontend/client_context.hpp"

#include <list>

namespace waybill::amqp {

class definition_handler {
public:
  explicit definition_handler(broker& all) : all_{all} {}

  /// Adds them to the broker's loop.
  void add_calls();
  /// Frees the calls that have ended, and cancels those whose client has gone.
  void tick();

private:
  struct running_call {
    frontend::client_context::pointer client;
    task<> work;
  };
  void start(frontend::client_context& client, task<> work);

  broker& all_;
  std::list<running_call> running_;
};

} // namespace waybill::amqp
