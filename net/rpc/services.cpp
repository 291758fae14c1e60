// The capabilities `Depot` and `Session`: login, opening, and the administrative calls.
#include "net/rpc/services.hpp"

#include "net/rpc/convert.hpp"
#include "net/rpc/opened_services.hpp"
#include "net/rpc/pending_reply.hpp"

#include <kj/debug.h>

namespace waybill::rpc {

namespace {

/// Null: `Session` has no such administrative call.
const model::call_info* call_numbered(const frontend::loop& on, std::uint16_t method) {
  // All loops serve the same calls. Never destroyed: a loop may still run while the program exits.
  static const auto* const by_number = [&on] {
    const auto session = capnp::Schema::from<wire::Session>();
    auto* const all = new std::vector<const model::call_info*>(session.getMethods().size());
    for (const auto* const each : on.public_calls())
      all->at(session.getMethodByName(each->method).getOrdinal()) = each;
    return all;
  }();
  return method < by_number->size() ? (*by_number)[method] : nullptr;
}

// ---- Session ------------------------------------------------------------------------------------

using any_context = capnp::CallContext<capnp::AnyPointer, capnp::AnyPointer>;

class session_service final : public wire::Session::Server {
public:
  session_service(frontend::client_context::pointer client, std::shared_ptr<call_stream> calls)
      : client_{std::move(client)}, calls_{std::move(calls)} {}

  kj::Promise<void> openProducer(OpenProducerContext context) override { return open(context); }
  kj::Promise<void> openProducerWithin(OpenProducerWithinContext context) override {
    return open(context);
  }
  template <class Context>
  kj::Promise<void> open(Context context) {
    const auto params = context.getParams();
    open_producer_call asked{read(params.getTopic()), read(params.getName()), params.getInstance(),
                             params.getTakeOver(), topic_id{params.getTopicId()}};
    for (const auto each : params.getPartitions())
      asked.partitions.push_back(each);
    asked.named = read(params.getNaming());
    asked.knows_growth = false;
    if constexpr (std::is_same_v<Context, OpenProducerWithinContext>) {
      asked.wait_max = std::chrono::milliseconds{params.getWaitMs()};
      asked.knows_growth = params.getKnowsGrowth();
    }
    return serve_producer(*client_, std::move(asked), calls_,
                          [context]() mutable { return context.getResults().initOutcome(); });
  }

  kj::Promise<void> subscribe(SubscribeContext context) override { return join(context, {}); }
  kj::Promise<void> subscribeWith(SubscribeWithContext context) override {
    const auto params = context.getParams();
    const auto expires = std::min<std::uint64_t>(params.getExpiresMs(), INT64_MAX);
    return join(context,
                {read(params.getFilter()), milliseconds{static_cast<std::int64_t>(expires)},
                 params.getBroadcast(), params.getPriority()});
  }
  template <class Context>
  kj::Promise<void> join(Context context, group_settings settings) {
    const auto params = context.getParams();
    return serve_subscription(*client_,
                              {{},
                               read(params.getTopic()),
                               read(params.getGroup()),
                               read(params.getConsumer()),
                               params.getCreditMessages(),
                               params.getCreditBytes(),
                               params.getAcceptsCompressed(),
                               params.getOnRequest(),
                               params.getExclusive(),
                               0,
                               std::move(settings)},
                              params.getReceiver(), {calls_, params.getStreamTarget()},
                              [context]() mutable { return context.getResults().initOutcome(); });
  }

  kj::Promise<void> transact(TransactContext context) override {
    auto answered = serve_transaction(
        *client_, context.getParams().getTransaction(), std::vector<frontend::transaction_input>{},
        [context]() mutable { return context.getResults().initOutcome(); });
    context.releaseParams();
    return answered;
  }

  kj::Promise<void> ping(PingContext) override { return kj::READY_NOW; }
  kj::Promise<void> close(CloseContext) override { return kj::READY_NOW; }

  /// All other methods are answered by their tables.
  DispatchCallResult dispatchCall(std::uint64_t interface, std::uint16_t method,
                                  any_context context) override {
    const auto* const call = interface == capnp::typeId<wire::Session>()
                                 ? call_numbered(client_->on(), method)
                                 : nullptr;
    if (!call)
      return wire::Session::Server::dispatchCall(interface, method, context);
    return {ask(*call, context), false};
  }

private:
  kj::Promise<void> ask(const model::call_info& call, any_context context) {
    pending_reply reply;
    const model::answer_handler then =
        reply.with([&call, context](const model::any_answer& answer) mutable {
          wire::write_answer(context.getResults(), call, answer);
        });
    if (const auto request =
            wire::read_request(call, context.getParams().getAs<capnp::AnyStruct>()))
      client_->ask(*request, then);
    else
      then(request.error());
    return reply.promise();
  }

  const frontend::client_context::pointer client_;
  const std::shared_ptr<call_stream> calls_;
};

// ---- Depot --------------------------------------------------------------------------------------

class depot_service final : public wire::Depot::Server {
public:
  depot_service(served_client::handle over, std::shared_ptr<call_stream> calls)
      : over_{std::move(over)}, calls_{std::move(calls)} {}

  kj::Promise<void> login(LoginContext context) override {
    auto* const over = *over_;
    if (!over)
      return KJ_EXCEPTION(DISCONNECTED, "the connection was closed");
    const auto params = context.getParams();
    const secret given{{params.getSecret().begin(), params.getSecret().size()}};
    if (!over->is_private_enough()) {
      auto outcome = context.getResults().initOutcome();
      write(outcome.initError(), over->refuse_plain());
      outcome.setTlsOnly(true);
      return kj::READY_NOW;
    }
    if (const auto why = refusal(params)) {
      write(context.getResults().initOutcome().initError(), *why);
      return kj::READY_NOW;
    }
    pending_reply reply;
    over->open_session(read(params.getUser()), given, read(params.getClient()),
                       reply.with([this, over, context](const result<void>& admitted) mutable {
                         auto outcome = context.getResults().initOutcome();
                         if (admitted)
                           write_login(outcome.initOk(), over->client());
                         else
                           write(outcome.initError(), admitted.error());
                       }));
    return reply.promise();
  }

private:
  void write_login(wire::LoginOutcome::Ok::Builder to,
                   const frontend::client_context::pointer& client) const {
    const auto& node = client->node();
    const auto& bounds = node.bounds().net;
    to.setSession(kj::heap<session_service>(client, calls_));
    to.setNode(node.name().c_str());
    to.setUser(client->who().user);
    to.setDevelopment(node.is_development());
    auto limits = to.initLimits();
    limits.setMessageBytesMax(static_cast<std::uint32_t>(bounds.message_bytes_max));
    limits.setBatchBytesMax(static_cast<std::uint32_t>(bounds.batch_bytes_max));
    limits.setBatchMessagesMax(static_cast<std::uint32_t>(bounds.batch_messages_max));
    limits.setInFlightMax(static_cast<std::uint32_t>(bounds.in_flight_max));
    limits.setRememberedBatches(
        static_cast<std::uint32_t>(node.bounds().producers.remembered_batches));
    limits.setConnectionBytesMax(bounds.connection_bytes_max);
  }

  [[nodiscard]] std::optional<failure> refusal(LoginParams::Reader params) const {
    if (params.getVersion() != wire::PROTOCOL_VERSION)
      return failure{ec::version_unsupported, "this node uses version " +
                                                  std::to_string(wire::PROTOCOL_VERSION) +
                                                  " of the protocol, and the client version " +
                                                  std::to_string(params.getVersion()) +
                                                  ": use a client of the same release"};
    if (!(*over_)->may_log_in())
      return failure{ec::bad_argument, "this connection has already logged in"};
    return frontend::check_name_lengths(
        {params.getUser().size(), params.getSecret().size(), params.getClient().size()});
  }

  const served_client::handle over_;
  const std::shared_ptr<call_stream> calls_;
};

} // namespace

wire::Depot::Client make_depot(served_client::handle over, std::shared_ptr<call_stream> calls) {
  return kj::heap<depot_service>(std::move(over), std::move(calls));
}

} // namespace waybill::rpc
