// The capabilities of an open producer and of a subscription.
#include "net/rpc/opened_services.hpp"

#include "config/lent_thread.hpp"
#include "net/rpc/convert.hpp"
#include "storage/model/compression.hpp"
#include "storage/model/entry.hpp"
#include "storage/model/records_codec.hpp"

#include <kj/debug.h>

namespace waybill::rpc {

namespace {

constexpr std::size_t ranges_max = 10'000;

/// @returns the number under which the visitor knows the session
std::uint64_t stand_on(connection& over, const need& on, const caf::actor_addr& session) {
  return over.guest().stand_on(
      on, [&over, session](const failure& why) { over.dismiss(session, why); });
}

// ---- Producers ----------------------------------------------------------------------------------

/// @param sent none: the batch is compressed, so only its session has counted it
void count_confirm(edge_counters& edges, std::optional<std::uint32_t> sent,
                   const client_answer& answer) {
  const auto* const outcome = std::get_if<publish_outcome>(&answer);
  if (outcome && outcome->why.code == ec::none)
    edges.count(edge_protocol::native, {.confirmed = sent.value_or(std::max(outcome->messages, 1U)),
                                        .stored = outcome->messages});
}

class producer_service final : public wire::Producer::Server {
public:
  producer_service(std::shared_ptr<connection> over, producer_session_actor session, const need& on)
      : over_{std::move(over)}, session_{std::move(session)}, standing_{stand_on(
                                                                  *over_, on, session_.address())} {
  }
  ~producer_service() {
    over_->guest().let_go(standing_);
    over_->vanished(session_.address());
  }

  kj::Promise<void> publish(PublishContext context) override {
    const auto params = context.getParams();
    if (closed_) {
      write(context.getResults().initOutcome().initError(),
            failure{ec::unknown_producer, "this producer was closed: open it again"});
      return kj::READY_NOW;
    }
    if (const auto* why = over_->ended(session_.address())) {
      write(context.getResults().initOutcome().initError(), *why);
      return kj::READY_NOW;
    }
    const auto batch = params.getBatch().asChars();
    memory_reservation memory{over_->publishes()};
    if (!memory.try_resize(batch.size())) { // refused instead of left unread, so that acks get by
      write(context.getResults().initOutcome().initError(),
            failure{ec::overloaded, "the messages waiting in this node's memory have reached what "
                                    "memory.bytes-max allows; try again later"});
      return kj::READY_NOW;
    }
    auto call = over_->begin(session_.address());
    std::optional<lent_thread> here;
    if (!is_compressed({batch.begin(), batch.size()})) // else it may unpack to megabytes
      here.emplace(batch.size());
    // Copied: the reader dies with the call, the batch may wait in a mailbox.
    caf::anon_send(session_, atom::publish_v, call.id, params.getPartition(),
                   batch_number{params.getNumber()}, batch_number{params.getPrevious()},
                   batch_with_room({batch.begin(), batch.size()}));
    if (const auto wait = over_->guest().charge_published(batch.size()); wait > milliseconds{0})
      call.answer = over_->at()
                        .timer()
                        .afterDelay(wait.count() * kj::MILLISECONDS)
                        .then([answer = kj::mv(call.answer)]() mutable { return kj::mv(answer); });
    const auto sent = messages_in_batch({batch.begin(), batch.size()});
    context.releaseParams();
    return call.answer.then([context, sent, memory = std::move(memory),
                             edges = over_->options().edges.get()](client_answer what) mutable {
      memory.resize(0);
      count_confirm(*edges, sent, what);
      write(context.getResults(capnp::MessageSize{24, 0}).initOutcome(), what);
    });
  }

  kj::Promise<void> close(CloseContext) override {
    over_->guest().let_go(standing_);
    if (std::exchange(closed_, true) || over_->ended(session_.address()))
      return kj::READY_NOW;
    auto call = over_->begin(session_.address());
    caf::anon_send(session_, atom::close_v, call.id);
    return call.answer.then([this](client_answer) { over_->closed(session_.address()); });
  }

private:
  std::shared_ptr<connection> over_;
  producer_session_actor session_;
  const std::uint64_t standing_;
  bool closed_ = false; ///< its session answers no more
};

// ---- Consumers ----------------------------------------------------------------------------------

class subscription_service final : public wire::Subscription::Server {
public:
  subscription_service(std::shared_ptr<connection> over, consumer_session_actor session,
                       subscription_id id, const need& on, consumer_info consumer)
      : over_{std::move(over)}, session_{std::move(session)}, id_{id}, standing_{stand_on(
                                                                           *over_, on,
                                                                           session_.address())} {
    over_->guest().list_consumer(standing_, std::move(consumer));
  }
  ~subscription_service() {
    over_->guest().let_go(standing_);
    over_->remove_receiver(id_);
    over_->vanished(session_.address());
  }

  kj::Promise<void> ack(AckContext context) override {
    const auto params = context.getParams();
    return settle(context, params.getPartition(), params.getRanges(), settle_kind::ack, {});
  }
  kj::Promise<void> extend(ExtendContext context) override {
    const auto params = context.getParams();
    return settle(context, params.getPartition(), params.getRanges(), settle_kind::extend,
                  milliseconds{static_cast<std::int64_t>(
                      std::min<std::uint64_t>(params.getLeaseMs(), over_longest))});
  }
  kj::Promise<void> giveBack(GiveBackContext context) override {
    const auto params = context.getParams();
    return settle(context, params.getPartition(), params.getRanges(), settle_kind::give_back, {},
                  params.getAttempt());
  }
  kj::Promise<void> nack(NackContext context) override {
    const auto params = context.getParams();
    const message_offset offset{params.getOffset()};
    const auto kind = params.getBury() ? settle_kind::bury : settle_kind::nack;
    settle_request what{0, {}, kind, {just(offset)}};
    if (params.getDelayMs() >= 0)
      what.span = milliseconds{params.getDelayMs()};
    what.reason = read(params.getReason());
    return send(context, params.getPartition(), std::move(what));
  }

  kj::Promise<void> setCredit(SetCreditContext context) override {
    const auto params = context.getParams();
    if (closed_ || over_->ended(session_.address()))
      return kj::READY_NOW;
    auto call = over_->begin(session_.address());
    caf::anon_send(session_, atom::credit_v, call.id, params.getMessages(), params.getBytes());
    return call.answer.then([](client_answer answer) {
      // This call's results have no error field: a peer that asks for too much is faulty.
      if (const auto* why = std::get_if<failure>(&answer))
        kj::throwFatalException(KJ_EXCEPTION(FAILED, why->detail));
    });
  }

  kj::Promise<void> take(TakeContext context) override {
    if (is_refused(context))
      return kj::READY_NOW;
    auto call = over_->begin(session_.address());
    caf::anon_send(session_, atom::take_v, call.id);
    return call.answer.then([context](client_answer answer) mutable {
      write(context.getResults().initOutcome(), answer);
    });
  }

  kj::Promise<void> close(CloseContext) override {
    over_->guest().let_go(standing_);
    if (std::exchange(closed_, true) || over_->ended(session_.address()))
      return kj::READY_NOW;
    over_->remove_receiver(id_);
    auto call = over_->begin(session_.address());
    caf::anon_send(session_, atom::close_v, call.id);
    return call.answer.then([this](client_answer) { over_->closed(session_.address()); });
  }

private:
  static constexpr std::uint64_t over_longest = 1ull << 40; ///< beyond any span that is allowed

  template <class Context>
  kj::Promise<void> settle(Context& context, std::uint32_t partition,
                           capnp::List<wire::Range>::Reader ranges, settle_kind kind,
                           std::optional<milliseconds> span, std::uint32_t attempt = 0) {
    if (ranges.size() > ranges_max) {
      write(context.getResults().initOutcome().initError(), too_many("ranges", ranges_max));
      return kj::READY_NOW;
    }
    return send(context, partition,
                settle_request{0, {}, kind, read(ranges), span, {}, {}, attempt});
  }

  /// Answers the call if the subscription is over.
  template <class Context>
  bool is_refused(Context& context) const {
    static const failure closed{ec::bad_argument,
                                "this subscription was closed: its unacked messages were returned"};
    const auto* why = closed_ ? &closed : over_->ended(session_.address());
    if (why)
      write(context.getResults().initOutcome().initError(), *why);
    return why != nullptr;
  }

  template <class Context>
  kj::Promise<void> send(Context& context, std::uint32_t partition, settle_request what) {
    if (is_refused(context))
      return kj::READY_NOW;
    auto call = over_->begin(session_.address());
    const lent_thread here{what.ranges.size() * sizeof(offset_range)};
    caf::anon_send(session_, atom::settle_v, call.id, partition, std::move(what));
    return call.answer.then([context](client_answer answer) mutable {
      write(context.getResults().initOutcome(), answer);
    });
  }

  std::shared_ptr<connection> over_;
  consumer_session_actor session_;
  subscription_id id_;
  const std::uint64_t standing_;
  bool closed_ = false; ///< its session answers no more
};

} // namespace

wire::Producer::Client serve_producer(std::shared_ptr<connection> over,
                                      producer_session_actor session, const need& on) {
  return kj::heap<producer_service>(std::move(over), std::move(session), on);
}

wire::Subscription::Client serve_subscription(std::shared_ptr<connection> over,
                                              consumer_session_actor session, subscription_id id,
                                              const need& on, consumer_info consumer) {
  return kj::heap<subscription_service>(std::move(over), std::move(session), id, on,
                                        std::move(consumer));
}

} // namespace waybill::rpc
