// The gateway on KJ's loop: its timer, its connections, and its answer to `describeAmqp`.
#include "net/amqp/gateway.hpp"

#include "actors/rules/amqp/arguments.hpp"
#include "net/amqp/served_connection.hpp"
#include "net/rpc/gateway.hpp"
#include "net/rpc/outbox.hpp"

namespace waybill::amqp {

namespace {

/// Half of the shortest span between two heartbeats.
constexpr milliseconds tick_every{250};

capnp::Data::Reader bytes_for_wire(const std::string& from) {
  return {reinterpret_cast<const kj::byte*>(from.data()), from.size()};
}

class kj_loop final : public loop, private kj::TaskSet::ErrorHandler {
public:
  kj_loop(rpc::gate& at, std::shared_ptr<rpc::outbox> out) : gate_{at}, out_{std::move(out)} {}
  ~kj_loop() { *is_running_ = false; }
  kj_loop(const kj_loop&) = delete;
  kj_loop& operator=(const kj_loop&) = delete;

  [[nodiscard]] milliseconds now() const override { return gate_.now(); }
  void later(std::function<void()> work) override {
    if (due_.empty())
      tasks_->add(kj::evalLater([this] {
        for (const auto& each : std::exchange(due_, {}))
          each();
      }));
    due_.push_back(std::move(work));
  }
  void after(milliseconds span, std::function<void()> work) override {
    tasks_->add(
        gate_.timer().afterDelay(span.count() * kj::MILLISECONDS).then([work = std::move(work)] {
          work();
        }));
  }
  [[nodiscard]] poster way_in() const override {
    return [out = out_, is_running = is_running_](std::function<void()> work) {
      out->push([is_running, work = std::move(work)] {
        if (*is_running)
          work();
      });
    };
  }
  void log(const std::string& line) const override { gate_.options().log(line); }

private:
  void taskFailed(kj::Exception&& e) override {
    gate_.options().log("the AMQP gateway has failed: " + std::string{e.getDescription().cStr()});
    std::terminate(); // its state is unknown, and nothing confirmed depends on it
  }

  rpc::gate& gate_;
  const std::shared_ptr<rpc::outbox> out_;
  const std::shared_ptr<bool> is_running_ = std::make_shared<bool>(true); ///< read on the loop only
  std::vector<std::function<void()>> due_;
  kj::Own<kj::TaskSet> tasks_ =
      kj::heap<kj::TaskSet>(static_cast<kj::TaskSet::ErrorHandler&>(*this));
};

class amqp_gateway final : public rpc::gateway {
public:
  amqp_gateway(rpc::gate& at, std::shared_ptr<rpc::outbox> out, caf::actor_system& system,
               context_ptr node, gateway_settings settings)
      : gate_{at}, loop_{at, std::move(out)}, all_{loop_, system, std::move(node),
                                                   std::move(settings)} {
    loop_.after(tick_every, [this] { tick(); });
  }

  kj::Own<rpc::served_line> serve(kj::Own<kj::AsyncIoStream> socket,
                                  const rpc::gateway_door& door) override {
    return kj::heap<served_connection>(all_, gate_, kj::mv(socket), door, open_);
  }

  void stop() override {
    all_.is_stopping = true;
    for (auto* const each : open_)
      each->link().stop();
  }

  void describe(wire::AmqpOutcome::Ok::Builder to) const override {
    const auto& view = all_.view();
    auto exchanges = to.initExchanges(static_cast<kj::uint>(view.exchanges().size()));
    for (kj::uint at = 0; const auto& [name, each] : view.exchanges()) {
      auto one = exchanges[at++];
      one.setName(bytes_for_wire(name));
      one.setType(each->type);
      one.setBindings(static_cast<std::uint32_t>(view.bindings_from(each->id).size()));
      one.setUnroutable(all_.unroutable_of(*each));
    }
    auto queues = to.initQueues(static_cast<kj::uint>(view.queues().size()));
    for (kj::uint at = 0; const auto& [name, each] : view.queues()) {
      auto one = queues[at++];
      one.setName(bytes_for_wire(name));
      one.setTopic(each->topic);
      one.setBindings(static_cast<std::uint32_t>(view.bindings_to(each->id).size()));
      one.setExclusive(each->owner.has_value());
      one.setAutoDelete(each->auto_delete);
      one.setArguments(shown_arguments(each->arguments));
    }
  }

private:
  void tick() {
    loop_.after(tick_every, [this] { tick(); });
    all_.tick();
    for (auto* const each : open_)
      each->link().tick();
  }

  rpc::gate& gate_;
  kj_loop loop_;
  broker all_;
  served_connection::all_of_them open_;
};

} // namespace

void add_gateway(rpc::server_options& to, caf::actor_system& system, context_ptr node,
                 gateway_settings settings) {
  to.make_gateway = [&system, node = std::move(node), settings = std::move(settings)](
                        rpc::gate& at, std::shared_ptr<rpc::outbox> out) {
    return std::unique_ptr<rpc::gateway>{
        new amqp_gateway{at, std::move(out), system, node, settings}};
  };
}

} // namespace waybill::amqp
