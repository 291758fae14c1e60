// What the parts of one connection share, and what the parts of one channel share. On the loop.
#pragma once

#include "net/amqp/broker.hpp"
#include "net/amqp/ignored_acks.hpp"
#include "net/amqp/open_calls.hpp"
#include "net/amqp/rules/methods.hpp"
#include "net/frontend/connection.hpp"

namespace waybill::amqp {

/// A refusal, and the method that caused it.
struct fault {
  refusal why;
  method_id cause{};
  leaving consumers = leaving::closed; ///< how the consumers end that it takes along
};

/// Where a frame stands among what came before it.
struct frame_place {
  read_mark read;
  open_calls::round declarations;
};

class client_scope {
public:
  /// @param wake asks for `connection::flush` in a later step of the loop
  client_scope(broker& of, frontend::connection& over, std::function<void()> wake)
      : all{of}, socket{&over}, owner{of.queues.enters()}, room{of.on()}, wake_{std::move(wake)} {}
  /// For a client of another protocol that only declares. It owns no queue, and gets no frames.
  client_scope(broker& of, frontend::client_context& caller)
      : all{of}, owner{}, is_mute{true}, room{of.on()}, wake_{[] {}}, caller_{&caller} {}

  /// @pre the client has logged in
  [[nodiscard]] frontend::client_context& user() const {
    return socket ? *socket->client() : *caller_;
  }
  /// How the names of this connection's consumers begin, and those of no other open connection.
  [[nodiscard]] std::string consumer_prefix() const;
  /// Asks the coordinator before it refuses.
  [[nodiscard]] task<verdict> permit(need what) const;
  /// Writes a change of a user with a name into the access log.
  void note(const std::string& what, const verdict& outcome) const;
  /// For the first loop, which makes a queue's topic with this user's grants and limits.
  [[nodiscard]] queue_desk::topic_maker topic_maker() const;

  /// Where frames for the client are appended.
  [[nodiscard]] std::string& out() {
    wake_();
    if (is_mute)
      unheard_.clear();
    return is_mute ? unheard_ : output;
  }
  void wake() const { wake_(); }
  /// Closes that channel for an error, or with 0 the connection.
  void write_refusal(channel_number channel, const fault& what) {
    ++all.metrics().errors.at(static_cast<std::size_t>(what.why.code));
    write_close(out(), channel, what.why, what.cause);
  }
  [[nodiscard]] std::size_t unwritten_bytes() const { return output.size() + writing_bytes; }
  /// Whether a further message may be written. Beyond it messages wait in their subscriptions.
  [[nodiscard]] bool has_room() const { return is_mute || unwritten_bytes() < output_bytes_usual; }

  broker& all;
  frontend::connection* const socket = nullptr;
  const queue_owner owner;
  std::string vhost{default_vhost};        ///< it does not change once a channel is open
  std::string user_name;                   ///< as the client has named it
  std::size_t frame_max = frame_max_least; ///< until `connection.tune-ok`
  bool hears_of_cancels = false;
  bool prefetch_is_retroactive = false;   ///< `basic.qos` also changes the present consumers
  std::set<std::string> exclusive_queues; ///< in `vhost`
  std::uint64_t last_subscription = 0;
  /// Methods that may give messages a way, in any channel. Later publishes of the connection wait
  /// for them: programs bind on one channel and publish on another without waiting for the answer.
  open_calls declarations{all.on()};
  open_calls publishes{all.on()}; ///< of all channels; requeues count too

  std::uint64_t gathered_bytes = 0;   ///< of messages that are not whole, or not committed by `tx`
  std::uint64_t publishing_bytes = 0; ///< of messages on their way to their queues
  std::uint64_t backlog_bytes = 0;    ///< of frames that wait in channels
  milliseconds reads_from{};          ///< the user's pace of publishing

  const memory_account deliveries{all.memory().deliveries}; ///< that wait in subscriptions

  std::string output;
  std::size_t writing_bytes = 0;
  bool is_mute = false;            ///< channels have nothing more to say
  signal room;                     ///< output was written, or nobody reads it any more
  std::vector<channel_number> due; ///< channels that have something to flush
  std::optional<fault> failed;     ///< the connection is to be closed

private:
  static constexpr std::size_t output_bytes_usual = 256u << 10;
  std::function<void()> wake_;
  frontend::client_context* const caller_ = nullptr; ///< instead of `socket`
  std::string unheard_;
};

class channel_scope {
public:
  channel_scope(client_scope& of, channel_number which) : client{of}, all{of.all}, number{which} {}
  ~channel_scope() { *alive = nullptr; }
  channel_scope(const channel_scope&) = delete;
  channel_scope& operator=(const channel_scope&) = delete;

  /// Begins a method for the client; its arguments follow.
  [[nodiscard]] frame_writer write(method_id which) { return {client.out(), number, which}; }
  /// A method without arguments.
  void answer(method_id which) { write(which).bytes({}); }
  void flush_soon() {
    if (!std::exchange(is_due, true))
      client.due.push_back(number);
    client.wake();
  }
  /// The channel or its connection closes at the next flush, and serves no frame until then. The
  /// first fault counts.
  void fail(fault what) {
    auto& into = what.why.closes_connection() ? client.failed : failed;
    if (!into)
      into = std::move(what);
    flush_soon();
  }
  client_scope& client;
  broker& all;
  const channel_number number;
  /// For what outlives the channel; null from then on.
  const std::shared_ptr<channel_scope*> alive = std::make_shared<channel_scope*>(this);
  open_calls unanswered{all.on()}; ///< publishes, and calls to subscriptions but for acks
  open_calls acks{all.on()};
  ignored_acks ignored;
  /// Why something of the transaction that is being committed did not take effect.
  std::optional<failure> incomplete;
  bool is_transactional = false;
  std::string last_queue; ///< what an empty name of a queue means
  std::string reply_to;   ///< the queue behind `amq.rabbitmq.reply-to`; empty: none
  bool is_due = false;
  std::optional<fault> failed;
};

} // namespace waybill::amqp
