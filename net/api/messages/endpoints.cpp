// Publishing and consuming: the operations and their limits.
#include "net/api/messages/operations.hpp"

namespace waybill::api {

responder request_limit::admit(responder respond) {
  if (++count_ > most_) {
    --count_;
    throw problem{{ec::overloaded, "too many requests of this kind are waiting on this node (" +
                                       std::string{key_} + "); try again"}};
  }
  return [this, respond = std::move(respond)](std::uint64_t bytes, std::function<reply()> format) {
    --count_;
    respond(bytes, std::move(format));
  };
}

area message_area(const node_parts& node) {
  const auto& http = node.bounds.http;
  // A commit goes on after its client has disconnected, so the connections alone do not bound them.
  const auto commits =
      std::make_shared<request_limit>(http.connections_max, "http.connections-max");
  const auto takes = std::make_shared<request_limit>(http.waiting_max, "http.waiting-max");
  const auto starting = [](const char* operation, need::kind grant,
                           std::function<void(call&, responder)> start) {
    return endpoint{.operation = operation, .serve = {}, .start = std::move(start), .grant = grant};
  };
  const auto settling = [&](const char* operation, settle_kind kind) {
    return starting(operation, need::kind::consume, [commits, kind](call& c, responder respond) {
      settle_leases(*commits, c, kind, std::move(respond));
    });
  };
  return {{starting("publishMessages", need::kind::publish,
                    [commits](call& c, responder respond) {
                      publish_messages(*commits, c, std::move(respond));
                    }),
           starting("runTransaction", need::kind::publish,
                    [commits](call& c, responder respond) {
                      run_transaction(*commits, c, std::move(respond));
                    }),
           starting("takeMessages", need::kind::consume,
                    [takes](call& c, responder respond) {
                      take_messages(*takes, c, std::move(respond));
                    }),
           settling("ackLeases", settle_kind::ack), settling("nackLeases", settle_kind::nack),
           settling("extendLeases", settle_kind::extend),
           settling("giveBackLeases", settle_kind::give_back)}};
}

} // namespace waybill::api
