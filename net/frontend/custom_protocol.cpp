// The socket of a custom protocol's client, with back-pressure in both directions, and the calls of
// `protocol_connection` on its `client_context`.
#include "net/frontend/custom_protocol.hpp"

#include <list>

namespace waybill::frontend {

namespace {

constexpr std::size_t request_bytes_before_login = 16u << 10, read_bytes_usual = 16u << 10;
/// Beyond so many unwritten bytes, nothing is read or delivered.
constexpr std::size_t unwritten_bytes_max = 256u << 10;
constexpr std::uint64_t consumer_credit_bytes = 4u << 20;
constexpr std::uint64_t pending_call_bytes = 512; ///< what a call costs beside its message
constexpr std::uint64_t expired_tags_max = 10'000;
constexpr milliseconds close_timeout{60'000};

class custom_connection final : public connection, private protocol_connection {
public:
  custom_connection(accepted_socket socket, const protocol_definition& definition)
      : connection{std::move(socket)}, definition_{definition} {}
  ~custom_connection() override {
    *self_ = nullptr;
    log_out();
  }

private:
  struct open_consumer final : subscription_listener {
    open_consumer(custom_connection& of, consumer asked) : owner{of}, request{std::move(asked)} {}
    void delivered(std::size_t /*new_chunks*/) override { owner.wake(); }
    void ended(const failure& why) override {
      ended_by = why;
      owner.wake();
    }
    custom_connection& owner;
    const consumer request;
    std::unique_ptr<subscription> source;
    std::optional<failure> ended_by;
    /// The tags of unsettled messages. A new delivery of a message replaces its tag.
    std::map<std::pair<std::uint32_t, message_offset>, std::uint64_t> tags;
  };
  struct lease {
    open_consumer* from;
    std::uint32_t partition;
    message_offset offset;
  };

  kj::Promise<void> serve_protocol() override {
    if (!is_private_enough()) {
      (void)refuse_plain();
      return kj::READY_NOW;
    }
    guarded([this] { handler_ = definition_.accept(*this); });
    wake();
    return over_.promise.then([this] {
      *self_ = nullptr;
      reading_ = nullptr;
      return linger();
    });
  }

  /// A defect of the protocol ends its connection, and not the node.
  void guarded(const std::function<void()>& work) {
    try {
      work();
    } catch (const std::exception& e) {
      refuse("the protocol " + definition_.name + " has failed: " + e.what());
    }
  }

  void refuse(const std::string& reason) {
    log_refusal(reason);
    *self_ = nullptr;
    cut();
  }

  void wake() {
    if (!std::exchange(is_woken_, true))
      on().later([self = self_] {
        if (*self)
          (*self)->advance();
      });
  }

  void advance() {
    is_woken_ = false;
    guarded([this] {
      handle_input();
      deliver();
    });
    if (!*self_)
      return;
    if (leaving_)
      end_consumers();
    else if (!is_reading_ && may_handle())
      read();
    flush();
    if (leaving_ && pending_bytes_ == 0 && writing_.empty())
      over_.fulfiller->fulfill();
  }

  // ---- The socket -------------------------------------------------------------------------------

  [[nodiscard]] bool has_room() const {
    return output_.size() + writing_.size() < unwritten_bytes_max;
  }
  [[nodiscard]] bool may_handle() const {
    return *self_ && !leaving_ && !is_logging_in_ && has_room() &&
           pending_bytes_ < on().node().bounds().net.connection_bytes_max;
  }

  void handle_input() {
    std::size_t used = 0;
    while (used < input_.size() && may_handle()) {
      const auto bytes = handler_(std::string_view{input_}.substr(used));
      if (bytes == 0)
        break;
      used += bytes;
    }
    input_.erase(0, used);
    if (input_.size() < read_bytes_usual && input_memory_.bytes() > 0) {
      input_.shrink_to_fit();
      input_memory_.resize(0);
    }
    if (is_input_over_ && may_handle())
      begin_closing(leaving::vanished);
  }

  void read() {
    const auto most =
        client() ? on().node().bounds().net.batch_bytes_max : request_bytes_before_login;
    if (input_.size() >= most)
      return refuse("its request is longer than " + std::to_string(most) + " bytes" +
                    (client() ? " (net.batch-bytes-max)" : ", and it has not logged in"));
    if (input_.size() >= read_bytes_usual && !input_memory_.try_resize(input_.capacity()))
      return refuse("its request needs more memory than memory.bytes-max has left");
    is_reading_ = true;
    reading_ = kj::evalNow([this] { return stream_.tryRead(piece_.data(), 1, piece_.size()); })
                   .catch_([](kj::Exception&&) { return std::size_t{0}; })
                   .then([this](std::size_t count) {
                     input_.append(piece_.data(), count);
                     is_input_over_ = count == 0;
                     is_reading_ = false;
                     wake();
                   })
                   .eagerlyEvaluate(nullptr);
  }

  void flush() {
    if (!writing_.empty() || output_.empty())
      return;
    writing_ = std::exchange(output_, {});
    flushing_ = kj::evalNow([this] { return stream_.write(writing_.data(), writing_.size()); })
                    .then(
                        [this] {
                          writing_ = std::string{};
                          wake();
                        },
                        [this](kj::Exception&&) { cut(); })
                    .eagerlyEvaluate(nullptr);
  }

  void write(std::string_view bytes) override {
    output_.append(bytes);
    wake();
  }

  void close() override { begin_closing(leaving::closed); }

  void begin_closing(leaving how) {
    if (leaving_)
      return;
    leaving_ = how;
    close_timer_ = on().start_timer(close_timeout, [this] { cut(); });
    wake();
  }

  // ---- Calls ------------------------------------------------------------------------------------

  /// Counts a call until its answer.
  [[nodiscard]] callback pending_call(callback then, std::uint64_t bytes = 0) {
    pending_bytes_ += bytes + pending_call_bytes;
    return [self = self_, bytes, then = std::move(then)](const result<void>& outcome) {
      auto* const open = *self;
      if (!open)
        return;
      open->pending_bytes_ -= bytes + pending_call_bytes;
      open->wake();
      if (then)
        open->guarded([&] { then(outcome); });
    };
  }

  void fail(failure why, callback then) {
    on().later(std::bind_front(pending_call(std::move(then)), std::move(why)));
  }

  [[nodiscard]] static failure not_logged_in() {
    return not_applied({ec::not_allowed, "log in first"});
  }

  void log_in(std::string user, std::string_view password, callback then) override {
    if (client() || is_logging_in_)
      return fail({ec::bad_argument, "this connection has already logged in"}, std::move(then));
    if (auto why = check_name_lengths({user.size(), password.size()}))
      return fail(*std::move(why), std::move(then));
    is_logging_in_ = true;
    connection::log_in(std::move(user), secret{password},
                       {.protocol = definition_.name, .name = definition_.name},
                       [this, answer = pending_call(std::move(then))](const result<void>& outcome) {
                         is_logging_in_ = false;
                         if (outcome)
                           set_established();
                         answer(outcome);
                       });
  }

  void publish(std::string topic, protocol_message message, callback then) override {
    if (!client())
      return fail(not_logged_in(), std::move(then));
    auto answer = pending_call(std::move(then), message.body.size());
    client()->append(std::move(topic), std::move(message), std::move(answer));
  }

  // ---- Consumers --------------------------------------------------------------------------------

  void subscribe(consumer request, callback then) override {
    if (!client())
      return fail(not_logged_in(), std::move(then));
    const auto& node = on().node();
    const auto made = consumers_.emplace(consumers_.end(), *this, std::move(request));
    const subscribe_call asked{
        .subscription = {},
        .topic = made->request.topic,
        .group = made->request.group,
        .consumer = definition_.name + " " + address(),
        .credit_messages = made->request.prefetch,
        .credit_bytes = std::min(consumer_credit_bytes, node.bounds().delivery.credit_bytes_max)};
    made->source = client()->subscribe(asked,
                                       {.timeout = {node.bounds().storage.request_timeout},
                                        .memory = memory_account{node.memory().deliveries},
                                        .yields_memory = true},
                                       *made,
                                       [this, made, answer = pending_call(std::move(then))](
                                           const result<subscription_info>& open) {
                                         if (!open)
                                           consumers_.erase(made);
                                         answer(open ? result<void>{} : open.error());
                                       });
  }

  /// Consumers take turns, one message each.
  void deliver() {
    for (bool is_busy = true; std::exchange(is_busy, false);)
      for (auto& each : consumers_)
        if (*self_ && !leaving_ && has_room() && each.source->may_deliver()) {
          deliver_one(each);
          is_busy = true;
        }
    for (auto next = consumers_.begin(); next != consumers_.end();) {
      const auto each = next++;
      if (!each->ended_by)
        continue;
      for (const auto& [place, tag] : each->tags)
        leases_.erase(tag);
      each->tags.clear();
      if (each->request.on_end)
        each->request.on_end(*each->ended_by);
      consumers_.erase(each);
    }
    forget_oldest_tags();
  }

  /// Only expired leases can exceed the prefetch. A client that never settles would add them for
  /// ever.
  void forget_oldest_tags() {
    std::uint64_t most = expired_tags_max;
    for (const auto& each : consumers_)
      most += each.request.prefetch;
    for (; leases_.size() > most; leases_.erase(leases_.begin())) {
      const auto& [from, partition, offset] = leases_.begin()->second;
      from->tags.erase({partition, offset});
    }
  }

  void deliver_one(open_consumer& to) {
    protocol_delivery made{.tag = ++last_tag_, .message = {}};
    to.source->pop([&](const chunk& from, const chunk::message& which, const message_view& stored) {
      made.attempt = which.attempt;
      made.message = {std::string{stored.key},
                      {stored.headers.begin(), stored.headers.end()},
                      std::string{stored.body}};
      leases_.erase(std::exchange(to.tags[{from.partition, which.offset}], made.tag));
      leases_.emplace(made.tag, lease{&to, from.partition, which.offset});
    });
    to.request.on_message(made);
  }

  void settle(std::uint64_t tag, settle_request request, callback then) {
    const auto found = leases_.extract(tag);
    const failure lost{ec::lease_lost, "the tag " + std::to_string(tag) +
                                           " is unknown, or its lease has ended: an unsettled "
                                           "message will be delivered again"};
    if (!found)
      return fail(client() ? lost : not_logged_in(), std::move(then));
    const auto& [from, partition, offset] = found.mapped();
    from->tags.erase({partition, offset});
    request.ranges = {just(offset)};
    from->source->settle(
        partition, std::move(request),
        [lost, answer = pending_call(std::move(then))](const result<settle_outcome>& outcome) {
          if (!outcome || outcome->why.code != ec::none)
            return answer(outcome ? outcome->why : outcome.error());
          answer(outcome->lost.empty() ? result<void>{} : lost);
        });
  }

  void ack(std::uint64_t tag, callback then) override {
    settle(tag, {0, {}, settle_kind::ack, {}}, std::move(then));
  }
  void nack(std::uint64_t tag, std::string reason, callback then) override {
    settle(tag, {0, {}, settle_kind::nack, {}, {}, std::move(reason)}, std::move(then));
  }

  /// After the other calls, whose acks must not be taken for lost.
  void end_consumers() {
    if (pending_bytes_ > 0)
      return;
    leases_.clear();
    for (const auto& each : std::exchange(consumers_, {}))
      each.source->close(*leaving_, pending_call({}));
  }

  const protocol_definition& definition_;
  /// Null once the handler is to hear nothing more.
  const std::shared_ptr<custom_connection*> self_ = std::make_shared<custom_connection*>(this);
  protocol_handler handler_;
  std::list<open_consumer> consumers_;
  std::map<std::uint64_t, lease> leases_; ///< by tag
  std::uint64_t last_tag_ = 0, pending_bytes_ = 0;
  std::array<char, read_bytes_usual> piece_{};
  std::string input_, output_, writing_;
  memory_reservation input_memory_{memory_account{on().node().memory().sockets}};
  bool is_woken_ = false, is_reading_ = false, is_input_over_ = false, is_logging_in_ = false;
  std::optional<leaving> leaving_;
  std::shared_ptr<void> close_timer_;
  kj::PromiseFulfillerPair<void> over_ = kj::newPromiseAndFulfiller<void>();
  kj::Promise<void> reading_ = nullptr, flushing_ = nullptr;
};

class custom_acceptor final : public protocol {
public:
  explicit custom_acceptor(protocol_definition definition) : definition_{std::move(definition)} {}
  kj::Own<connection> accept(accepted_socket socket) override {
    return kj::heap<custom_connection>(std::move(socket), definition_);
  }

private:
  const protocol_definition definition_;
};

} // namespace

protocol_entry custom_protocol(protocol_definition definition) {
  const listener where{listener_key_of(definition.name), definition.listen};
  return {[definition = std::move(definition)](loop&) {
            return std::unique_ptr<protocol>{new custom_acceptor{definition}};
          },
          {where}};
}

} // namespace waybill::frontend
