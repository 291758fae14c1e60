// The fake depot's objects of the contract: one login per connection, its sessions, and their
// producers and subscriptions.
#include "tests/support/fake_depot_server.hpp"

#include "net/wire_error.hpp"
#include "tests/support/cancellable.hpp"

#include <kj/debug.h>

namespace waybill::testing {
namespace {

using stream_ptr = std::shared_ptr<call_stream>;
using responder_ptr = std::shared_ptr<call_stream::responder>;

constexpr std::uint64_t connection_bytes_max = 64u << 20;

void write(wire::Error::Builder to, const failure& why, bool retry) {
  wire::write_error(to, why);
  to.setRetry(retry);
}

/// Until the connection goes. Without leave to cancel, the call would hold its object for ever.
template <class Context>
kj::Promise<void> never(Context& context) {
  allow_cancellation(context);
  return kj::NEVER_DONE;
}

void write_lost(wire::SettleOutcome::Builder to, const std::vector<std::uint64_t>& lost) {
  auto list = to.initOk().initLost(static_cast<unsigned>(lost.size()));
  for (unsigned i = 0; i < list.size(); ++i) {
    list[i].setFirst(lost[i]);
    list[i].setEnd(lost[i] + 1);
  }
}

std::uint64_t simple_hash(const std::string& bytes) { return std::hash<std::string>{}(bytes); }

} // namespace

// ---- producers --------------------------------------------------------------------------------

class fake_depot::server::producer final : public cancellable<wire::Producer::Server> {
public:
  producer(server& s, stream_ptr calls, std::string topic, std::string name, kept_openings opened)
      : server_{s}, topic_{std::move(topic)}, name_{std::move(name)}, opened_{std::move(opened)},
        target_{std::move(calls), std::bind_front(&producer::take_frame, this)} {}

  [[nodiscard]] std::uint64_t stream_target() const { return target_.id(); }

  kj::Promise<void> close(CloseContext) override { return kj::READY_NOW; }

private:
  void take_frame(wire::StreamFrame::Reader frame, responder_ptr to) {
    KJ_REQUIRE(frame.isPublish(), "the fake producer takes only plain batches");
    const auto params = frame.getPublish();
    const auto data = params.getBatch();
    std::string bytes(reinterpret_cast<const char*>(data.begin()), data.size());
    const publish_call call{
        params.getPartition(), params.getNumber(), params.getPrevious(), simple_hash(bytes), name_,
        server_.node};
    auto& memory = server_.memory;
    std::function<reaction(const publish_call&)> decide;
    {
      const std::lock_guard lock{memory.mutex};
      memory.seen.push_back(call);
      decide = memory.decide;
    }
    auto how = decide ? decide(call) : reaction{};
    if (how.what == reaction::kind::proper)
      how = memory.next(memory.publishes);
    memory.changed();
    if (!is_turned_away(how, to))
      publish(call, std::move(bytes), how, std::move(to));
  }

  /// Carries out the reactions that store nothing.
  bool is_turned_away(const reaction& how, const responder_ptr& to) {
    using kind = reaction::kind;
    const auto refuse = [&](const failure& why) {
      to->answer([&](wire::StreamFrame::Builder made) {
        write(made.initConfirm().initError(), why, how.retry);
      });
    };
    switch (how.what) {
    case kind::refuse:
      refuse({how.code, "as told"});
      return true;
    case kind::nonsense:
      refuse({static_cast<ec>(201), {}});
      return true;
    case kind::drop_before:
      server_.drop_all();
      [[fallthrough]];
    case kind::silent:
      unanswered_.push_back(to);
      return true;
    case kind::fault: // an unused responder answers `failed`
      return true;
    case kind::malformed:
      to->answer([](wire::StreamFrame::Builder made) {
        made.initConfirm();
        capnp::AnyStruct::Builder{kj::mv(made)}.getPointerSection()[0].initAs<capnp::Data>(8);
      });
      return true;
    case kind::empty:
      to->answer([](wire::StreamFrame::Builder made) {
        made.initConfirm();
        made.disownConfirm();
      });
      return true;
    default:
      return false;
    }
  }

  void publish(const publish_call& call, std::string bytes, const reaction& how, responder_ptr to) {
    using kind = reaction::kind;
    auto& memory = server_.memory;
    if (how.what == kind::forget) {
      const std::lock_guard lock{memory.mutex};
      for (auto& p : memory.topics[topic_].partitions)
        p.producers.clear();
    }
    if (how.what == kind::opened_late) {
      const std::lock_guard lock{memory.mutex};
      memory.topics[topic_].partitions[call.partition].producers[name_].opened = ++memory.openings;
    }
    const auto verdict =
        memory.publish(topic_, name_, opened_[call.partition], call, std::move(bytes));
    if (how.what == kind::drop_after)
      server_.drop_all();
    if (how.what == kind::drop_after || how.what == kind::silent_after)
      return unanswered_.push_back(std::move(to));
    const bool is_elsewhere =
        verdict.why.code == ec::none && server_.is_led_elsewhere(topic_, call.partition);
    const auto answer = [to, verdict, is_elsewhere] {
      to->answer([&](wire::StreamFrame::Builder made) {
        auto outcome = made.initConfirm();
        if (verdict.why.code != ec::none)
          return write(outcome.initError(), verdict.why, retry_can_help(verdict.why.code));
        auto ok = outcome.initOk();
        ok.setFirstOffset(verdict.first_offset);
        ok.setRepeated(verdict.repeated);
        ok.setElsewhere(is_elsewhere);
        ok.initEntry().setIndex(verdict.index);
        ok.getEntry().setEpoch(1);
      });
    };
    if (how.what == kind::late) {
      server_.after(how.delay, answer);
    } else if (how.what == kind::held) {
      auto wait = kj::newPromiseAndFulfiller<void>();
      server_.held.push_back(kj::mv(wait.fulfiller));
      server_.tasks->add(wait.promise.then([answer] { answer(); }));
    } else {
      answer();
    }
  }

  server& server_;
  std::string topic_, name_;
  kept_openings opened_;
  call_stream::target target_;
  std::vector<responder_ptr> unanswered_;
};

// ---- consumers --------------------------------------------------------------------------------

class fake_depot::server::subscription final : public cancellable<wire::Subscription::Server> {
public:
  subscription(server& s, stream_ptr calls, std::string topic, std::string group,
               std::uint32_t credit, wire::Receiver::Client receiver)
      : server_{s}, topic_{std::move(topic)}, group_{std::move(group)}, credit_{credit},
        receiver_{kj::mv(receiver)}, id_{++s.last_subscription},
        target_{std::move(calls), std::bind_front(&subscription::take_frame, this)} {
    s.subscriptions.insert(this);
  }
  ~subscription() noexcept(false) {
    server_.subscriptions.erase(this);
    server_.memory.end_leases(topic_, group_, id_, true);
  }

  [[nodiscard]] std::uint64_t stream_target() const { return target_.id(); }

  void deliver() {
    if (is_closed_)
      return;
    const auto due = server_.memory.lease(topic_, group_, id_, credit_);
    for (std::size_t at = 0; at < due.size();) {
      auto end = at;
      while (end < due.size() && due[end].partition == due[at].partition &&
             due[end].batch == due[at].batch)
        ++end;
      deliver({due.begin() + static_cast<std::ptrdiff_t>(at),
               due.begin() + static_cast<std::ptrdiff_t>(end)});
      at = end;
    }
  }

  kj::Promise<void> end_leases(std::uint32_t partition) {
    auto request = receiver_.leasesEndedRequest();
    request.setPartition(partition);
    return request.send().ignoreResult();
  }

  kj::Promise<void> nack(NackContext context) override {
    const auto params = context.getParams();
    const bool held =
        server_.memory.settle(topic_, group_, params.getPartition(), params.getOffset(), id_,
                              params.getBury() ? state::settle_as::bury : state::settle_as::nack,
                              params.getReason().cStr());
    write_lost(context.getResults().initOutcome(),
               std::vector<std::uint64_t>(held ? 0 : 1, params.getOffset()));
    return kj::READY_NOW;
  }
  kj::Promise<void> extend(ExtendContext context) override {
    write_lost(context.getResults().initOutcome(),
               settle(context.getParams(), state::settle_as::extend));
    return kj::READY_NOW;
  }
  kj::Promise<void> giveBack(GiveBackContext context) override {
    write_lost(context.getResults().initOutcome(),
               settle(context.getParams(), state::settle_as::give_back));
    return kj::READY_NOW;
  }
  kj::Promise<void> setCredit(SetCreditContext context) override {
    credit_ = context.getParams().getMessages();
    server_.tasks->add(kj::evalLater([&s = server_] { s.deliver_all(); }));
    return kj::READY_NOW;
  }
  kj::Promise<void> close(CloseContext) override {
    is_closed_ = true;
    server_.memory.end_leases(topic_, group_, id_, false);
    return kj::READY_NOW;
  }

private:
  void take_frame(wire::StreamFrame::Reader frame, responder_ptr to) {
    KJ_REQUIRE(frame.isAck(), "a subscription takes only acks");
    using kind = reaction::kind;
    {
      const std::lock_guard lock{server_.memory.mutex};
      ++server_.memory.ack_calls;
    }
    const auto how = server_.memory.next(server_.memory.acks);
    if (how.what == kind::refuse)
      return to->answer([&](wire::StreamFrame::Builder made) {
        write(made.initSettled().initError(), {how.code, "as told"}, how.retry);
      });
    std::vector<std::uint64_t> lost;
    if (how.what != kind::drop_before)
      lost = settle(frame.getAck(), state::settle_as::ack);
    const auto answer = [to, lost] {
      to->answer([&](wire::StreamFrame::Builder made) { write_lost(made.initSettled(), lost); });
    };
    if (how.what == kind::drop_before || how.what == kind::drop_after) {
      server_.drop_all();
      unanswered_.push_back(std::move(to));
    } else if (how.what == kind::late) {
      server_.after(how.delay, answer);
    } else {
      answer();
    }
  }

  void deliver(const std::vector<due_delivery>& of_one_batch) {
    auto request = receiver_.deliverRequest();
    auto chunk = request.initChunks(1)[0];
    chunk.setPartition(of_one_batch.front().partition);
    std::string bytes;
    {
      const std::lock_guard lock{server_.memory.mutex};
      bytes = server_.memory.topics[topic_]
                  .partitions[of_one_batch.front().partition]
                  .batches[of_one_batch.front().batch]
                  .bytes;
      if (server_.memory.spoiled)
        bytes = std::string(bytes.size(), '\x5a');
    }
    chunk.setBatch(kj::arrayPtr(reinterpret_cast<const kj::byte*>(bytes.data()), bytes.size()));
    auto list = chunk.initDeliveries(static_cast<unsigned>(of_one_batch.size()));
    for (unsigned i = 0; i < list.size(); ++i) {
      list[i].setOffset(of_one_batch[i].offset);
      list[i].setPosition(of_one_batch[i].position);
      list[i].setAttempt(of_one_batch[i].attempt);
    }
    server_.tasks->add(request.send().ignoreResult());
  }

  /// @returns the offsets that this subscription does not hold
  template <class Params>
  std::vector<std::uint64_t> settle(Params params, state::settle_as how) {
    std::vector<std::uint64_t> lost;
    for (const auto range : params.getRanges())
      for (auto offset = range.getFirst(); offset < range.getEnd(); ++offset)
        if (!server_.memory.settle(topic_, group_, params.getPartition(), offset, id_, how, {}))
          lost.push_back(offset);
    return lost;
  }

  server& server_;
  std::string topic_, group_;
  std::uint32_t credit_;
  wire::Receiver::Client receiver_;
  std::uint64_t id_;
  call_stream::target target_;
  std::vector<responder_ptr> unanswered_;
  bool is_closed_ = false;
};

bool fake_depot::server::is_led_elsewhere(const std::string& topic, std::uint32_t partition) const {
  return memory.look([&] {
    const auto& leader = memory.topics.at(topic).partitions.at(partition).leader;
    return !leader.empty() && leader != node;
  });
}

void fake_depot::server::deliver_all() {
  const std::vector<subscription*> all(subscriptions.begin(), subscriptions.end());
  for (auto* each : all)
    if (subscriptions.contains(each))
      each->deliver();
}

void fake_depot::server::end_leases(const std::string& topic, std::uint32_t partition,
                                    std::promise<void>& told) {
  memory.orphan_leases(topic, partition);
  auto calls = kj::heapArrayBuilder<kj::Promise<void>>(subscriptions.size());
  for (auto* each : subscriptions)
    calls.add(each->end_leases(partition));
  tasks->add(kj::joinPromises(calls.finish()).then([&told] { told.set_value(); }));
}

// ---- sessions ---------------------------------------------------------------------------------

class fake_depot::server::session final : public cancellable<wire::Session::Server> {
public:
  session(server& s, stream_ptr calls) : server_{s}, calls_{std::move(calls)} {}

  kj::Promise<void> openProducerWithin(OpenProducerWithinContext context) override {
    const auto how = server_.memory.next(server_.memory.opens);
    if (how.what == reaction::kind::silent)
      return never(context);
    if (how.what == reaction::kind::drop_before) {
      server_.drop_all();
      return never(context);
    }
    const auto params = context.getParams();
    auto outcome = context.getResults().initOutcome();
    if (how.what == reaction::kind::refuse) {
      write(outcome.initError(), {how.code, "as told"}, how.retry);
      return kj::READY_NOW;
    }
    if (params.getTopicId() != 0 && params.getTopicId() != server_.memory.options.topic_id) {
      write(outcome.initError(), {ec::unknown_topic, "another topic of that name"}, false);
      return kj::READY_NOW;
    }
    kept_openings opened;
    std::vector<std::uint64_t> last;
    const auto partitions = params.getPartitions();
    const auto why = server_.memory.open(params.getTopic(), params.getName(), params.getInstance(),
                                         params.getTakeOver(),
                                         {partitions.begin(), partitions.end()}, opened, last);
    if (why.code != ec::none) {
      write(outcome.initError(), why, false);
      return kj::READY_NOW;
    }
    auto ok = outcome.initOk();
    auto made = kj::heap<producer>(server_, calls_, params.getTopic(), params.getName(), opened);
    ok.setStreamTarget(made->stream_target());
    ok.setProducer(kj::mv(made));
    auto list = ok.initLast(static_cast<unsigned>(last.size()));
    ok.initSince(list.size());
    ok.setFirstCount(list.size());
    for (unsigned i = 0; i < list.size(); ++i)
      list.set(i, last[i]);
    return kj::READY_NOW;
  }

  kj::Promise<void> findLeaders(FindLeadersContext context) override {
    const std::lock_guard lock{server_.memory.mutex};
    std::map<std::string, std::vector<std::uint32_t>> led;
    const auto& partitions =
        server_.memory.topics.at(context.getParams().getTopic().cStr()).partitions;
    for (std::uint32_t number = 0; number < partitions.size(); ++number)
      led[partitions[number].leader].push_back(number);
    led.erase("");
    auto ok = context.getResults().initOutcome().initOk();
    ok.setTopicId(server_.memory.options.topic_id);
    auto nodes = ok.initNodes(static_cast<unsigned>(led.size()));
    unsigned at = 0;
    for (const auto& [name, numbers] : led) {
      nodes[at].setName(name);
      nodes[at].setAddress(server_.memory.addresses[name]);
      nodes[at++].setPartitions(kj::arrayPtr(numbers.data(), numbers.size()));
    }
    return kj::READY_NOW;
  }

  kj::Promise<void> subscribe(SubscribeContext context) override {
    const auto params = context.getParams();
    auto outcome = context.getResults().initOutcome();
    const std::string topic{params.getTopic().cStr()};
    const auto partitions = server_.memory.look([&] {
      const auto found = server_.memory.topics.find(topic);
      return found == server_.memory.topics.end() ? std::size_t{0}
                                                  : found->second.partitions.size();
    });
    if (partitions == 0) {
      write(outcome.initError(), {ec::unknown_topic, "no such topic"}, false);
      return kj::READY_NOW;
    }
    auto ok = outcome.initOk();
    auto made = kj::heap<subscription>(server_, calls_, topic, params.getGroup(),
                                       params.getCreditMessages(), params.getReceiver());
    ok.setStreamTarget(made->stream_target());
    ok.setSubscription(kj::mv(made));
    ok.setLeaseMs(static_cast<std::uint64_t>(server_.memory.options.lease.count()));
    ok.setPartitions(static_cast<std::uint32_t>(partitions));
    server_.tasks->add(kj::evalLater([this] { server_.deliver_all(); }));
    return kj::READY_NOW;
  }

  kj::Promise<void> createTopic(CreateTopicContext context) override {
    const auto params = context.getParams();
    const std::lock_guard lock{server_.memory.mutex};
    const auto [place, is_new] =
        server_.memory.topics.try_emplace(std::string{params.getName().cStr()});
    if (is_new) {
      place->second.partitions.resize(params.getPartitions());
      context.getResults().initOutcome().setOk();
    } else {
      write(context.getResults().initOutcome().initError(), {ec::topic_exists, "it is there"},
            false);
    }
    const bool is_dropped = !server_.memory.opens.empty() &&
                            server_.memory.opens.front().what == reaction::kind::drop_after;
    if (!is_dropped)
      return kj::READY_NOW;
    server_.memory.opens.pop_front();
    server_.drop_all();
    return never(context);
  }

  kj::Promise<void> tellAlarms(TellAlarmsContext context) override {
    context.getResults().initOutcome().setOk();
    return kj::READY_NOW;
  }

  kj::Promise<void> ping(PingContext) override {
    const std::lock_guard lock{server_.memory.mutex};
    ++server_.memory.ping_count;
    server_.memory.changed();
    return kj::READY_NOW;
  }

  /// All of a partition lies in one entry.
  kj::Promise<void> verify(VerifyContext context) override {
    const auto asked = context.getParams();
    const std::lock_guard lock{server_.memory.mutex};
    ++server_.memory.verify_calls;
    const auto& partitions = server_.memory.topics.at(asked.getTopic().cStr()).partitions;
    auto outcome = context.getResults().initOutcome();
    if (asked.getOffset() < partitions.at(asked.getPartition()).bodies.size())
      outcome.setInLog();
    else
      outcome.setDifferent("no such offset");
    return kj::READY_NOW;
  }

  /// Three messages a look at most, each in a batch of its own. The partitions have published in
  /// turn.
  kj::Promise<void> browseMessages(BrowseMessagesContext context) override {
    const auto asked = context.getParams();
    const auto from = asked.getWhat().getFrom();
    const std::lock_guard lock{server_.memory.mutex};
    const auto& partitions = server_.memory.topics.at(asked.getTopic().cStr()).partitions;
    const auto& batches = partitions.at(asked.getPartition()).batches;
    const auto count = std::min<std::uint64_t>(3, asked.getWhat().getMessagesMax());
    auto first = from.isOffset() ? from.getOffset() : std::uint64_t{0};
    auto next = std::max(first, std::min<std::uint64_t>(first + count, batches.size()));
    if (from.isBefore()) {
      next = std::min<std::uint64_t>(from.getBefore(), batches.size());
      first = next - std::min(next, count);
    }
    auto ok = context.getResults().initOutcome().initOk();
    ok.setFirst(first);
    ok.setNext(next);
    ok.setEnd(batches.size());
    auto chunks = ok.initChunks(static_cast<unsigned>(next - first));
    for (unsigned i = 0; i < chunks.size(); ++i) {
      const auto& bytes = batches[first + i].bytes;
      chunks[i].setPartition(asked.getPartition());
      chunks[i].setPublished(
          static_cast<std::int64_t>((first + i) * partitions.size() + asked.getPartition()));
      if (!asked.getWhat().getOnlyPlaces())
        chunks[i].setBatch({reinterpret_cast<const kj::byte*>(bytes.data()), bytes.size()});
      chunks[i].initDeliveries(1)[0].setOffset(first + i);
    }
    return kj::READY_NOW;
  }

  /// As of a partition without a leader.
  kj::Promise<void> traceMessage(TraceMessageContext context) override {
    write(context.getResults().initOutcome().initError(),
          {ec::partition_offline, "nobody leads it"}, true);
    return kj::READY_NOW;
  }

  kj::Promise<void> describeTopic(DescribeTopicContext context) override {
    const std::lock_guard lock{server_.memory.mutex};
    const auto found = server_.memory.topics.find(context.getParams().getName().cStr());
    auto outcome = context.getResults().initOutcome();
    if (found == server_.memory.topics.end()) {
      write(outcome.initError(), {ec::unknown_topic, "no such topic"}, false);
      return kj::READY_NOW;
    }
    auto ok = outcome.initOk();
    ok.setName(found->first);
    auto list = ok.initPartitions(static_cast<unsigned>(found->second.partitions.size()));
    for (unsigned i = 0; i < list.size(); ++i) {
      list[i].setNumber(i);
      list[i].setState(found->second.partitions[i].is_leaderless ? "offline" : "leading");
      list[i].setWaiting(!found->second.partitions[i].waiting.empty());
      list[i].setDetail(found->second.partitions[i].waiting);
      list[i].setNextOffset(found->second.partitions[i].bodies.size());
    }
    return kj::READY_NOW;
  }

private:
  server& server_;
  const stream_ptr calls_;
};

class fake_depot::server::depot final : public cancellable<wire::Depot::Server> {
public:
  depot(server& s, stream_ptr calls) : server_{s}, calls_{std::move(calls)} {}
  kj::Promise<void> login(LoginContext context) override {
    auto& memory = server_.memory;
    const auto how = memory.next(memory.logins);
    if (how.what == reaction::kind::silent)
      return never(context);
    auto outcome = context.getResults().initOutcome();
    if (how.what == reaction::kind::refuse) {
      write(outcome.initError(), {how.code, "as told"}, how.retry);
      return kj::READY_NOW;
    }
    const std::lock_guard lock{memory.mutex};
    ++memory.login_count;
    auto ok = outcome.initOk();
    ok.setSession(kj::heap<session>(server_, calls_));
    ok.setNode(server_.node);
    auto limits = ok.initLimits();
    limits.setMessageBytesMax(memory.options.message_bytes_max);
    limits.setBatchBytesMax(20u << 20);
    limits.setBatchMessagesMax(10'000);
    limits.setInFlightMax(memory.options.in_flight_max);
    limits.setRememberedBatches(memory.options.remembered);
    limits.setConnectionBytesMax(connection_bytes_max);
    memory.changed();
    return kj::READY_NOW;
  }

private:
  server& server_;
  const stream_ptr calls_;
};

void fake_depot::server::welcome(kj::Own<kj::AsyncIoStream> stream) {
  if (memory.look([this] { return memory.garbage; })) {
    static const char garbage[] =
        "HTTP/1.1 400 this is no Cap'n Proto at all, and never was\r\n\r\n";
    auto sent = stream->write(garbage, sizeof garbage - 1);
    tasks->add(sent.attach(kj::mv(stream)));
    return;
  }
  auto c = kj::heap<connection>();
  c->stream = kj::mv(stream);
  // What is never answered must not stop the reading.
  c->rpc = kj::heap<rpc_connection>(transport_socket{*c->stream}, *timer,
                                    rpc_connection::options{.unanswered_bytes_max = 1u << 30});
  c->rpc->serve(capnp::Capability::Client{kj::heap<depot>(*this, c->rpc->calls())});
  auto* self = c.get();
  tasks->add(c->rpc->on_disconnect().then([this, self] {
    tasks->add(kj::evalLater([this, self] {
      connections.remove_if([self](const kj::Own<connection>& each) { return each.get() == self; });
    }));
  }));
  connections.push_back(kj::mv(c));
}

} // namespace waybill::testing
