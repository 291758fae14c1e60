// The gateway on each loop. The first loop's owns what all share.
#include "net/kafka/gateway.hpp"

#include "net/kafka/connection.hpp"

namespace waybill::kafka {

namespace {

struct gateway_start {
  gateway_options options;
  gateway_state* shared = nullptr; ///< set by the first loop
};

std::string advertised_text(const gateway_options& options) {
  const auto port = std::to_string(options.port);
  if (options.host.empty())
    return "port " + port + " of any address of this machine";
  const bool is_ipv6 = options.host.find(':') != std::string::npos;
  return (is_ipv6 ? "[" + options.host + "]" : options.host) + ":" + port;
}

class kafka_gateway final : public frontend::protocol {
public:
  kafka_gateway(frontend::loop& on, gateway_start& start)
      : owned_{start.shared ? nullptr : std::make_unique<gateway_state>(on, start.options)},
        shared_{owned_ ? *owned_ : *start.shared} {
    start.shared = &shared_;
    if (owned_)
      on.node().log("Kafka clients connect to " + advertised_text(start.options));
  }

  kj::Own<frontend::connection> accept(frontend::accepted_socket socket) override {
    return kj::heap<connection>(shared_, std::move(socket));
  }

private:
  const std::unique_ptr<gateway_state> owned_;
  gateway_state& shared_;
};

} // namespace

frontend::protocol_entry make_protocol(gateway_options options) {
  const auto start = std::make_shared<gateway_start>(gateway_start{std::move(options)});
  return {[start](frontend::loop& on) {
            return std::unique_ptr<frontend::protocol>{new kafka_gateway{on, *start}};
          },
          {{"kafka.listen", start->options.listen}},
          [start](std::uint16_t port) {
            if (start->options.port == 0)
              start->options.port = port;
          }};
}

} // namespace waybill::kafka
