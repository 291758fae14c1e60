// The gateway on each loop: its timer and its connections.
#include "net/amqp/gateway.hpp"

#include "net/amqp/definition_handler.hpp"
#include "net/amqp/served_connection.hpp"

namespace waybill::amqp {

namespace {

/// Half of the shortest span between two heartbeats.
constexpr milliseconds tick_every{250};

class amqp_gateway final : public frontend::protocol {
public:
  /// @param first the first loop's broker, which that loop sets
  amqp_gateway(loop& on, gateway_settings settings, broker*& first)
      : all_{on, std::move(settings), first} {
    if (!first) {
      first = &all_;
      on.node().queue_of_topic = [this](std::string_view topic) {
        const auto found = all_.view()->queue_of_topic(topic);
        return found ? frontend::queue_name{found->name, found->vhost} : frontend::queue_name{};
      };
      on.node().save_queue = [this](std::string_view topic, topic_deletion& to) {
        const auto view = all_.view();
        if (const auto queue = view->queue_of_topic(topic))
          save_queue(*queue, *view, to);
      };
    }
    definitions_.add_calls();
    on.after(tick_every, [this] { tick(); });
  }

  kj::Own<frontend::connection> accept(frontend::accepted_socket socket) override {
    return kj::heap<served_connection>(all_, std::move(socket), open_);
  }

  void stop() override {
    all_.is_stopping = true;
    for (auto* const each : open_)
      each->link().stop();
  }

private:
  void tick() {
    all_.on().after(tick_every, [this] { tick(); });
    all_.tick();
    definitions_.tick();
    for (auto* const each : open_)
      each->link().tick();
  }

  broker all_;
  definition_handler definitions_{all_};
  served_connection::all_of_them open_;
};

} // namespace

frontend::protocol_entry make_protocol(gateway_settings settings,
                                       std::vector<frontend::listener> listeners) {
  return {[settings = std::move(settings), first = std::make_shared<broker*>()](loop& on) {
            return std::unique_ptr<frontend::protocol>{new amqp_gateway{on, settings, *first}};
          },
          std::move(listeners)};
}

} // namespace waybill::amqp
