// The capabilities of an open producer and of a subscription, and transactions.
#include "net/rpc/opened_services.hpp"

#include "actors/figures/edge_counters.hpp"
#include "net/rpc/convert.hpp"
#include "net/rpc/pending_reply.hpp"
#include "storage/model/entry.hpp"
#include "storage/model/records_codec.hpp"

#include <kj/debug.h>

namespace waybill::rpc {

namespace {

constexpr std::size_t unanswered_deliveries_max = 8;   ///< as the schema says
constexpr std::uint64_t delivery_bytes_max = 1u << 20; ///< of one call, beyond its first chunk
constexpr std::uint64_t lease_ms_beyond_any = 1ull << 40;

using call_kind = wire::StreamFrame::Which;
using responder_ptr = std::shared_ptr<call_stream::responder>;

// ---- Producers ----------------------------------------------------------------------------------

/// The state of each partition when a producer is opened.
void write_places(wire::OpenProducerOutcome::Ok::Builder to,
                  const std::vector<producer_info::partition>& places) {
  const auto count = static_cast<kj::uint>(places.size());
  auto last = to.initLast(count);
  auto messages = to.initLastMessages(count);
  auto since = to.initSince(count);
  std::vector<kj::uint> out;
  for (kj::uint i = 0; i < count; ++i) {
    last.set(i, places[i].last.number.value);
    messages.set(i, places[i].last.messages);
    since.set(i, places[i].since);
    if (places[i].why.code != ec::none)
      out.push_back(i);
  }
  auto out_of_service = to.initOutOfService(static_cast<kj::uint>(out.size()));
  for (kj::uint i = 0; i < out.size(); ++i) {
    out_of_service[i].setPartition(out[i]);
    write(out_of_service[i].initError(), places[out[i]].why);
  }
}

/// @param sent as the client sent them; none: the batch is compressed, so only its session has
/// counted it
void count_confirm(edge_counters& edges, std::optional<std::uint32_t> sent,
                   const result<publish_outcome>& outcome) {
  if (outcome && outcome->why.code == ec::none)
    edges.count(edge_protocol::native, {.confirmed = sent.value_or(std::max(outcome->messages, 1U)),
                                        .stored = outcome->messages});
}

class producer_service final : public wire::Producer::Server {
public:
  producer_service(edge_counters& edges, std::shared_ptr<call_stream> calls)
      : edges_{edges}, target_{std::move(calls),
                               std::bind_front(&producer_service::take_frame, this)} {}

  kj::Promise<void> open(frontend::client_context& client, open_producer_call request,
                         std::function<wire::OpenProducerOutcome::Builder()> outcome) {
    pending_reply reply;
    producer_ = client.open_producer(
        std::move(request), {},
        reply.with([this, outcome = std::move(outcome)](result<producer_info>&& opened) {
          if (!opened)
            return write(outcome().initError(), opened.error());
          auto ok = outcome().initOk();
          ok.setProducer(thisCap());
          ok.setStreamTarget(target_.id());
          write_places(ok, opened->partitions);
          ok.setPartitioner(static_cast<std::uint8_t>(opened->partitioner));
          ok.setTopicId(opened->topic.value);
          ok.setPinned(opened->pinned);
          ok.setFirstCount(opened->first_count);
        }));
    return reply.promise();
  }

  kj::Promise<void> publish(PublishContext context) override { return send(context); }
  kj::Promise<void> prepare(PrepareContext context) override { return send(context); }

  template <class Context>
  kj::Promise<void> send(Context context) {
    pending_reply reply;
    pass_on(context.getParams(),
            std::is_same_v<Context, PrepareContext> ? call_kind::PREPARE : call_kind::PUBLISH,
            reply.with([context](const result<publish_outcome>& answer) mutable {
              write(context.getResults(capnp::MessageSize{24, 0}).initOutcome(), answer);
            }));
    context.releaseParams();
    return reply.promise();
  }

  kj::Promise<void> close(CloseContext) override {
    pending_reply reply;
    producer_->close(reply.with([] {}));
    return reply.promise();
  }

private:
  void take_frame(wire::StreamFrame::Reader frame, responder_ptr to) {
    KJ_REQUIRE(frame.isPublish() || frame.isPrepare(), "a producer does not take this StreamFrame");
    pass_on(frame.isPublish() ? frame.getPublish() : frame.getPrepare(), frame.which(),
            [to = std::move(to)](const result<publish_outcome>& answer) {
              to->answer(
                  [&](wire::StreamFrame::Builder made) { write(made.initConfirm(), answer); });
            });
  }

  template <class Params, class Then>
  void pass_on(Params params, call_kind kind, Then then) {
    const auto chars = params.getBatch().asChars();
    const std::string_view bytes{chars.begin(), chars.size()};
    const auto sent = messages_in_batch(bytes);
    frontend::numbered_batch batch{params.getPartition(),
                                   batch_number{params.getNumber()},
                                   batch_number{params.getPrevious()},
                                   {},
                                   kind == call_kind::PREPARE,
                                   params.getRoutedBy()};
    // The reader dies with the call, and the batch may wait in a mailbox.
    batch.bytes = std::is_same_v<Params, wire::StreamedBatch::Reader> ? target_.keep(bytes)
                                                                      : batch_with_room(bytes);
    producer_->publish(std::move(batch), [this, sent, then = std::move(then)](
                                             result<publish_outcome>&& outcome) mutable {
      count_confirm(edges_, sent, outcome);
      then(outcome);
    });
  }

  edge_counters& edges_;
  call_stream::target target_;
  std::unique_ptr<frontend::producer> producer_;
};

// ---- Consumers ----------------------------------------------------------------------------------

class subscription_service final : public wire::Subscription::Server,
                                   private frontend::subscription_listener,
                                   private kj::TaskSet::ErrorHandler {
public:
  subscription_service(frontend::node_services& node, wire::Receiver::Client receiver,
                       call_stream::remote streamed)
      : node_{node}, receiver_{kj::mv(receiver)}, streamed_{std::move(streamed)} {}

  kj::Promise<void> open(frontend::client_context& client, subscribe_call request,
                         std::function<wire::SubscribeOutcome::Builder()> outcome) {
    pending_reply reply;
    client_ = client.shared_from_this();
    topic_ = request.topic;
    group_ = request.group;
    source_ = client.subscribe(
        std::move(request), {.memory = memory_, .yields_memory = true}, *this,
        reply.with([this, outcome = std::move(outcome)](result<subscription_info>&& opened) {
          if (!opened)
            return write(outcome().initError(), opened.error());
          topic_id_ = opened->topic;
          partitions_ = opened->partitions;
          auto ok = outcome().initOk();
          ok.setSubscription(thisCap());
          ok.setStreamTarget(target_.id());
          ok.setLeaseMs(static_cast<std::uint64_t>(opened->lease.count()));
          ok.setPartitions(opened->partitions);
          ok.setTopicId(opened->topic.value);
          ok.setHistory(opened->history);
          ok.setCreated(
              kj::arrayPtr(std::as_const(opened->created).data(), opened->created.size()));
        }));
    return reply.promise();
  }

  kj::Promise<void> ack(AckContext context) override {
    return settle_ranges(context, {0, {}, settle_kind::ack, {}});
  }
  kj::Promise<void> extend(ExtendContext context) override {
    const auto lease = std::min(context.getParams().getLeaseMs(), lease_ms_beyond_any);
    return settle_ranges(
        context, {0, {}, settle_kind::extend, {}, milliseconds{static_cast<std::int64_t>(lease)}});
  }
  kj::Promise<void> giveBack(GiveBackContext context) override {
    settle_request request{0, {}, settle_kind::give_back, {}};
    request.attempt = context.getParams().getAttempt();
    return settle_ranges(context, std::move(request));
  }
  kj::Promise<void> nack(NackContext context) override {
    const auto params = context.getParams();
    const auto kind = params.getBury() ? settle_kind::bury : settle_kind::nack;
    settle_request request{0, {}, kind, {just(message_offset{params.getOffset()})}};
    if (params.getDelayMs() >= 0)
      request.span = milliseconds{params.getDelayMs()};
    request.reason = read(params.getReason());
    pending_reply reply;
    source_->settle(params.getPartition(), std::move(request), answering(context, reply));
    return reply.promise();
  }

  kj::Promise<void> transact(TransactContext context) override {
    const auto params = context.getParams();
    auto answered =
        serve_transaction(*client_, params.getTransaction(), inputs_of(params.getAcks()),
                          [context]() mutable { return context.getResults().initOutcome(); });
    context.releaseParams();
    return answered;
  }

  kj::Promise<void> setCredit(SetCreditContext context) override {
    if (!source_->is_open())
      return kj::READY_NOW;
    const auto params = context.getParams();
    pending_reply reply;
    source_->set_credit(params.getMessages(), params.getBytes(),
                        reply.with([](const result<void>& outcome) {
                          // These results have no error field: a peer that asks for too much is
                          // faulty.
                          if (!outcome)
                            kj::throwFatalException(KJ_EXCEPTION(FAILED, outcome.error().detail));
                        }));
    return reply.promise();
  }

  kj::Promise<void> take(TakeContext context) override {
    pending_reply reply;
    source_->take(reply.with([context](result<taken_message>&& outcome) mutable {
      write(context.getResults().initOutcome(), outcome);
    }));
    return reply.promise();
  }

  kj::Promise<void> close(CloseContext) override {
    pending_reply reply;
    source_->close(leaving::closed, reply.with([](const result<void>&) {}));
    return reply.promise();
  }

private:
  using settle_callback = frontend::callback<result<settle_outcome>>;

  void take_frame(wire::StreamFrame::Reader frame, responder_ptr to) {
    KJ_REQUIRE(frame.isAck(), "a subscription does not take this StreamFrame");
    settle_ranges(
        frame.getAck(), {0, {}, settle_kind::ack, {}},
        [to = std::move(to)](result<settle_outcome>&& outcome) {
          to->answer([&](wire::StreamFrame::Builder made) { write(made.initSettled(), outcome); });
        });
  }

  template <class Params>
  void settle_ranges(Params params, settle_request request, settle_callback then) {
    const auto ranges = params.getRanges();
    if (ranges.size() > frontend::settled_ranges_max) // before they are copied
      return then(too_many("ranges", frontend::settled_ranges_max));
    request.ranges = read(ranges);
    source_->settle(params.getPartition(), std::move(request), std::move(then));
  }

  template <class Context>
  kj::Promise<void> settle_ranges(Context& context, settle_request request) {
    pending_reply reply;
    settle_ranges(context.getParams(), std::move(request), answering(context, reply));
    return reply.promise();
  }

  template <class Context>
  static settle_callback answering(Context& context, const pending_reply& reply) {
    return reply.with([context](result<settle_outcome>&& outcome) mutable {
      write(context.getResults().initOutcome(), outcome);
    });
  }

  [[nodiscard]] result<std::vector<frontend::transaction_input>>
  inputs_of(capnp::List<wire::TransactionAck>::Reader acks) const {
    std::vector<frontend::transaction_input> inputs;
    std::size_t range_count = 0;
    for (const auto each : acks) {
      const auto partition = each.getPartition();
      const auto ranges = each.getRanges();
      range_count += ranges.size();
      if (range_count > frontend::settled_ranges_max)
        return too_many("ranges", frontend::settled_ranges_max);
      if (partition >= client_->node().partitions_of(topic_id_, partitions_))
        return failure{ec::unknown_partition,
                       partition_text(topic_, partition) + " does not exist"};
      if (ranges.size() == 0)
        continue;
      inputs.push_back(
          {topic_,
           group_,
           {topic_id_, partition},
           [weak = std::weak_ptr{source_}, partition,
            messages = read(ranges)](const transaction_id& id, const settle_callback& then) {
             settle_request request{0, {}, settle_kind::hold, messages};
             request.transaction = id;
             if (const auto source = weak.lock(); source && source->is_open())
               source->settle(partition, std::move(request), then);
             else
               then(failure{ec::lease_lost, "the subscription has ended, and its leases with it"});
           }});
    }
    return inputs;
  }

  void delivered(std::size_t /*new_chunks*/) override {
    const auto& pool = memory_.pool();
    // Each call stays in memory until the client has read it.
    const auto is_short = [&pool] { return pool.used > pool.limit / 2; };
    while (unanswered_ < (is_short() ? 1 : unanswered_deliveries_max) && source_->may_deliver())
      send(source_->take_chunks(is_short() ? delivery_bytes_max / 4 : delivery_bytes_max));
  }

  /// Any answer is a sign of life, so nothing is sent while answers are due.
  bool is_client_alive() override {
    is_probed_ = true;
    if (unanswered_ == 0)
      send({});
    return false;
  }

  kj::Promise<void> call_receiver(const chunks& some) {
    std::uint64_t words = 64;
    for (const auto& each : some)
      words += each.batch.size() / 8 + 17 + 3 * each.messages.size();
    const auto count = static_cast<kj::uint>(some.size());
    if (streamed_)
      return streamed_
          .call(words,
                [&](wire::StreamFrame::Builder frame) {
                  write(frame.initDeliver(count), some.data());
                })
          .ignoreResult();
    auto request = receiver_.deliverRequest(capnp::MessageSize{words, 0});
    write(request.initChunks(count), some.data());
    return request.send().ignoreResult();
  }

  void send(const chunks& some) {
    ++unanswered_;
    memory_reservation written{memory_};
    for (const auto& each : some)
      written.resize(written.bytes() + each.batch.size());
    calls_.add(call_receiver(some).then([this, written = std::move(written)]() mutable {
      --unanswered_;
      written.resize(0);
      if (std::exchange(is_probed_, false))
        source_->confirm_alive();
      delivered(0);
    }));
  }

  /// Chunks that were sent cannot be overtaken, because calls arrive in order.
  void leases_ended(std::uint32_t partition) override {
    auto request = receiver_.leasesEndedRequest();
    request.setPartition(partition);
    calls_.add(request.send().ignoreResult().catch_([](kj::Exception&& e) {
      if (e.getType() != kj::Exception::Type::UNIMPLEMENTED) // a client need not take this call
        kj::throwFatalException(kj::mv(e));
    }));
  }

  void group_created(std::uint32_t partition) override {
    auto request = receiver_.groupCreatedRequest();
    request.setPartition(partition);
    calls_.add(request.send().ignoreResult());
  }

  void ended(const failure& why) override {
    auto request = receiver_.endedRequest();
    write(request.initError(), why);
    calls_.add(request.send().ignoreResult());
  }

  /// A receiver that throws is the client's defect: its deliveries stop, and the leases run out. A
  /// broken connection ends by itself.
  void taskFailed(kj::Exception&& e) override {
    if (e.getType() != kj::Exception::Type::DISCONNECTED)
      node_.log("a client's receiver failed: " + std::string{e.getDescription().cStr()});
  }

  frontend::node_services& node_;
  const memory_account memory_{node_.memory().deliveries};
  wire::Receiver::Client receiver_;
  const call_stream::remote streamed_; ///< the same receiver
  call_stream::target target_{streamed_.over,
                              std::bind_front(&subscription_service::take_frame, this)};
  frontend::client_context::pointer client_;
  std::string topic_, group_;
  topic_id topic_id_;
  std::uint32_t partitions_ = 0;
  std::shared_ptr<frontend::subscription> source_; ///< transactions refer to it weakly
  std::size_t unanswered_ = 0;
  bool is_probed_ = false; ///< the session must hear of the next answer
  kj::TaskSet calls_{*this};
};

// ---- Transactions -------------------------------------------------------------------------------

/// Room before a batch would save no copy, because the plan keeps the bytes for another attempt.
result<std::vector<frontend::transaction_output>>
outputs_of(capnp::List<wire::TransactionBatch>::Reader batches, const net_limits& limits) {
  if (batches.size() > frontend::transaction_batches_max)
    return too_many("batches", frontend::transaction_batches_max);
  std::vector<frontend::transaction_output> outputs;
  std::uint64_t bytes = 0;
  for (const auto each : batches) {
    const auto chars = each.getBatch().asChars();
    bytes += chars.size();
    if (bytes > limits.batch_bytes_max)
      return failure{ec::batch_too_large, "the transaction is larger than net.batch-bytes-max "
                                          "allows: put fewer messages into it"};
    outputs.push_back({read(each.getTopic()), topic_id{each.getTopicId()}, each.getPartition(),
                       shared_bytes{std::string{chars.begin(), chars.size()}}, each.getRoutedBy()});
  }
  return outputs;
}

} // namespace

kj::Promise<void> serve_transaction(frontend::client_context& client,
                                    wire::Transaction::Reader request,
                                    result<std::vector<frontend::transaction_input>> inputs,
                                    std::function<wire::TransactOutcome::Builder()> outcome) {
  using enum frontend::transaction_pace;
  frontend::transaction_plan plan{
      .pace = request.getOutputsFirst() ? stepwise : parallel,
      .key = read(request.getKey()),
      .request = {request.getNumber(), request.getAttempt(), request.getDigest()}};
  auto outputs = outputs_of(request.getBatches(), client.node().bounds().net);
  if (!inputs || !outputs) {
    write(outcome(), refusal_of(plan, inputs ? outputs.error() : inputs.error()));
    return kj::READY_NOW;
  }
  plan.inputs = *std::move(inputs);
  plan.outputs = *std::move(outputs);
  pending_reply reply;
  client.transact(std::move(plan), reply.with([outcome = std::move(outcome)](
                                                  const frontend::transaction_report& report) {
    write(outcome(), report);
  }));
  return reply.promise();
}

kj::Promise<void> serve_producer(frontend::client_context& client, open_producer_call request,
                                 std::shared_ptr<call_stream> calls,
                                 std::function<wire::OpenProducerOutcome::Builder()> outcome) {
  auto service = kj::heap<producer_service>(*client.node().edges(), std::move(calls));
  auto opening = service->open(client, std::move(request), std::move(outcome));
  return opening.attach(wire::Producer::Client{kj::mv(service)});
}

kj::Promise<void> serve_subscription(frontend::client_context& client, subscribe_call request,
                                     wire::Receiver::Client receiver, call_stream::remote streamed,
                                     std::function<wire::SubscribeOutcome::Builder()> outcome) {
  auto service =
      kj::heap<subscription_service>(client.node(), kj::mv(receiver), std::move(streamed));
  auto opening = service->open(client, std::move(request), std::move(outcome));
  return opening.attach(wire::Subscription::Client{kj::mv(service)});
}

} // namespace waybill::rpc
