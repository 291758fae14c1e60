// One attempt of a transaction on the wire.
#include "net/client/transact.hpp"

#include "net/client/wire_values.hpp"

namespace waybill::client_parts {

namespace {

/// Of a batch's or an ack's own fields, with a topic's name.
constexpr std::uint64_t transaction_item_words = 32;

void write_transaction(wire::Transaction::Builder to, const transaction_attempt& from) {
  to.setKey(from.key.name);
  to.setNumber(from.key.number);
  to.setAttempt(from.attempt);
  to.setOutputsFirst(from.options.outputs_first);
  auto batches = to.initBatches(static_cast<unsigned>(from.batches.size()));
  for (unsigned i = 0; i < batches.size(); ++i) {
    const auto& each = from.batches[i];
    batches[i].setTopic(each.topic);
    batches[i].setTopicId(each.topic_id);
    batches[i].setPartition(each.partition);
    batches[i].setRoutedBy(each.routed_by);
    batches[i].setBatch(kj::arrayPtr(each.bytes.data(), each.bytes.size()).asBytes());
  }
}

void write_acks(capnp::List<wire::TransactionAck>::Builder to, const transaction_acks& from) {
  unsigned next = 0;
  for (const auto& [partition, ranges] : from.ranges) {
    auto ack = to[next++];
    ack.setPartition(partition);
    write_ranges(ack.initRanges(static_cast<unsigned>(ranges.size())), ranges);
  }
}

transaction_result read_outcome(wire::TransactOutcome::Reader from,
                                const transaction_attempt& request) {
  transaction_result outcome{.state = transaction_state::unknown,
                             .id = parse_receipt(to_text(from.getAnchor()))};
  const auto receipts = from.getReceipts();
  if (from.getState() != wire::TransactionState::COMMITTED) {
    outcome.why = to_failure(from.getError()).why;
    if (from.getState() == wire::TransactionState::ROLLED_BACK)
      outcome.state = transaction_state::rolled_back;
    outcome.holds_inputs = !from.getUsedLeases();
  } else if (receipts.size() != request.batches.size()) {
    outcome.why = {ec::internal, "the node reported a commit with the wrong number of receipts"};
  } else {
    outcome.state = transaction_state::committed;
    for (unsigned i = 0; i < receipts.size(); ++i)
      outcome.receipts.push_back({request.batches[i].topic, request.batches[i].partition,
                                  message_offset{receipts[i].getFirstOffset()},
                                  to_position(receipts[i].getEntry())});
  }
  return outcome;
}

/// On the loop.
class attempt_call final : public link_user, public std::enable_shared_from_this<attempt_call> {
public:
  explicit attempt_call(const transaction_attempt& request) : request_{&request} {}
  // NOLINTNEXTLINE(modernize-use-equals-default): that would take on KJ's `noexcept(false)`
  ~attempt_call() noexcept override {}

  [[nodiscard]] std::future<result<transaction_result>> answer() { return answer_.get_future(); }

  void begin(core& owner) {
    if (owner.net() == nullptr)
      return end({ec::stopping, "the client is closed"});
    tasks_ = &owner.net()->tasks();
    if (request_->acks.find_route) {
      auto found = request_->acks.find_route();
      if (!found)
        return end(found.error());
      net_ = found->net;
      subscription_ = found->subscription;
    } else {
      net_ = owner.net();
    }
    net_->add(shared_from_this());
  }

  void expire() {
    if (request_ != nullptr)
      end(load_ ? failure{ec::timed_out, "the node did not respond in time"}
                : failure{ec::unreachable, "no node responded: " + net_->trouble()});
  }

  void session_up() override {
    if (request_ == nullptr || load_)
      return;
    for (const auto& each : request_->batches)
      bytes_ += each.bytes.size();
    if (!net_->has_room_for(bytes_))
      return end({ec::overloaded, "too many messages of this client wait for their answers"});
    const auto ack_count = static_cast<unsigned>(request_->acks.ranges.size());
    const capnp::MessageSize size{bytes_ / sizeof(capnp::word) +
                                      transaction_item_words *
                                          (1 + request_->batches.size() + ack_count),
                                  0};
    if (!subscription_)
      return send(net_->session().transactRequest(size));
    auto call = subscription_->transactRequest(size);
    write_acks(call.initAcks(ack_count), request_->acks);
    send(kj::mv(call));
  }
  void session_down(const failure& why) override { end(why); }
  void refused(const failure& why) override { end(why); }
  [[nodiscard]] bool is_waiting() const override { return load_ != nullptr; }

private:
  template <class Call>
  void send(Call call) {
    write_transaction(call.initTransaction(), *request_);
    load_ = net_->load();
    *load_ += bytes_;
    tasks_->add(
        call.send()
            .then([self = shared_from_this()](auto&& got) { self->answered(got.getOutcome()); })
            .catch_([self = shared_from_this()](kj::Exception&& e) {
              if (e.getType() == kj::Exception::Type::UNIMPLEMENTED)
                self->settle(to_failure(e));
              else
                self->end(to_failure(e));
            }));
  }

  void answered(wire::TransactOutcome::Reader from) {
    if (request_ == nullptr)
      return;
    net_->heard();
    auto outcome = read_outcome(from, *request_);
    if (outcome.why.code == ec::unreachable)
      net_->try_others(outcome.why.detail);
    settle(std::move(outcome));
  }

  /// No answer will come.
  void end(const failure& why) {
    if (load_)
      settle(transaction_result{transaction_state::unknown, why});
    else
      settle(why);
  }

  void settle(result<transaction_result> outcome) {
    if (std::exchange(request_, nullptr) == nullptr)
      return;
    const auto self = shared_from_this(); // the link drops its reference below
    subscription_.reset();                // the caller's thread may be the last to hold this object
    if (load_)
      *load_ -= bytes_;
    if (net_ != nullptr)
      net_->remove(*this);
    answer_.set_value(std::move(outcome));
  }

  const transaction_attempt* request_; ///< null: the caller has its answer
  std::promise<result<transaction_result>> answer_;
  link* net_ = nullptr;
  kj::TaskSet* tasks_ = nullptr; ///< they outlive a link to a single node
  std::optional<wire::Subscription::Client> subscription_;
  std::shared_ptr<std::uint64_t> load_; ///< null: nothing was sent
  std::uint64_t bytes_ = 0;
};

} // namespace

result<transaction_result> send_attempt(core& owner, const transaction_attempt& request,
                                        steady_time deadline) {
  const auto call = std::make_shared<attempt_call>(request);
  auto answer = call->answer();
  owner.post([call, &owner] { call->begin(owner); });
  if (answer.wait_until(deadline) != std::future_status::ready)
    owner.run_there([&call] { call->expire(); });
  return answer.get();
}

} // namespace waybill::client_parts
