// One client's connection on the KJ loop: calls that wait for actors, sessions that were opened
// over it, deliveries on their way out. Everything but the port runs on the loop.
#pragma once

#include "net/rpc/outbox.hpp"
#include "net/rpc/visitor.hpp"
#include "net/waybill.capnp.h"

#include <deque>
#include <map>
#include <set>

namespace waybill::rpc {

class connection;

/// Actors reach a connection through the outbox, by number. An ended connection hears nothing.
class connection_port final : public client_port {
public:
  connection_port(std::shared_ptr<outbox> out, std::shared_ptr<connection*> alive)
      : out_{std::move(out)}, alive_{std::move(alive)} {}
  void answer(call_id call, client_answer what) override;
  void deliver(subscription_id to, chunks what) override;
  void settled(subscription_id to, std::uint32_t partition,
               std::vector<offset_range> messages) override;
  void leases_ended(subscription_id to, std::uint32_t partition) override;
  void session_ended(caf::actor_addr session, failure why) override;

private:
  std::shared_ptr<outbox> out_;
  std::shared_ptr<connection*> alive_; ///< read and written on the loop only
};

class connection final : public caller, public kj::TaskSet::ErrorHandler {
public:
  /// `at` outlives the connection, and `line` lives until `end`.
  connection(gate& at, std::shared_ptr<outbox> out, const tls::stream& line);
  /// The client has vanished: every session is told, and nothing goes out any more. The client's
  /// capabilities may live a little longer than the connection.
  void end();

  [[nodiscard]] waiting_call begin(caf::actor_addr by = {}) override;
  [[nodiscard]] port_ptr port() const override { return port_; }
  [[nodiscard]] const server_options& options() const { return gate_.options(); }
  [[nodiscard]] gate& at() const { return gate_; }
  [[nodiscard]] visitor& guest() { return guest_; }
  /// Of the batches that wait for their answers.
  [[nodiscard]] const memory_account& publishes() const { return publishes_; }
  /// A call that was read before the end may still be served after it, when the line is gone.
  [[nodiscard]] bool has_ended() const { return tasks_.get() == nullptr; }

  /// True if a further producer or subscription fits, counting those being opened.
  [[nodiscard]] bool room_for_session() const {
    return sessions_.size() + opening_ < options().limits.sessions_max;
  }
  /// Counts a session as being opened, until `opened` or `not_opened`.
  void opens() { ++opening_; }
  void opened(const caf::actor& session) {
    --opening_;
    sessions_.emplace(session.address(), session);
  }
  void not_opened() { --opening_; }
  /// The session is told that its client is gone, unless it ended by itself.
  void vanished(const caf::actor_addr& session);
  void closed(const caf::actor_addr& session) { sessions_.erase(session); }
  /// Ends a session whose grant has gone, as if its client had closed it. So calls under way are
  /// answered, and nothing counts as an attempt. Later calls and the session's receiver are told
  /// why.
  void dismiss(const caf::actor_addr& session, const failure& why);
  /// Why a session has ended; null: the session lives.
  [[nodiscard]] const failure* ended(const caf::actor_addr& session) const;

  [[nodiscard]] subscription_id add_receiver(wire::Receiver::Client receiver);
  void bind_receiver(subscription_id subscription, const caf::actor_addr& session);
  void remove_receiver(subscription_id subscription);

  /// The answer is `logged_in` or a failure.
  [[nodiscard]] kj::Promise<client_answer> login(std::string user, const secret& given,
                                                 std::string client);
  /// Whether a login has succeeded.
  [[nodiscard]] bool is_known() const { return stands_ == login_state::known; }
  [[nodiscard]] bool may_log_in() const { return stands_ == login_state::stranger; }
  [[nodiscard]] kj::Promise<client_answer> ask_admin(admin_call what) override;

private:
  friend class connection_port;
  struct pending {
    kj::Own<kj::PromiseFulfiller<client_answer>> fulfiller;
    caf::actor_addr by;
  };
  struct receiver {
    wire::Receiver::Client client;
    std::deque<chunk> queue;
    std::size_t unanswered = 0;
    bool is_asked = false; ///< the session must hear of the next answer
    caf::actor_addr session;
    bool is_held_back = false; ///< until its user's account is level
  };
  void answer(call_id call, client_answer what);
  void deliver(subscription_id to, chunks what);
  void settled(subscription_id to, std::uint32_t partition,
               const std::vector<offset_range>& messages);
  void leases_ended(subscription_id to, std::uint32_t partition);
  void session_ended(const caf::actor_addr& session, const failure& why);
  void tell_ended(const caf::actor_addr& session, const failure& why);
  [[nodiscard]] kj::Promise<client_answer> open_admin();
  void renew_admin();
  [[nodiscard]] bool hold_back(subscription_id to, receiver& r);
  void send_deliveries(subscription_id to);
  void send_one(subscription_id to, receiver& r);
  void ask(subscription_id to, receiver& r);
  void answered(subscription_id to);
  void taskFailed(kj::Exception&& e) override;

  gate& gate_;
  visitor guest_;
  const memory_account publishes_{gate_.options().memory->publishes};
  enum class login_state : std::uint8_t { stranger, asking, known };
  login_state stands_ = login_state::stranger;
  std::shared_ptr<connection*> alive_;
  port_ptr port_;
  std::uint64_t next_call_ = 1;
  std::uint64_t next_subscription_ = 1;
  std::size_t opening_ = 0; ///< sessions that were asked for and not answered yet
  std::map<call_id, pending> calls_;
  std::map<caf::actor_addr, caf::actor> sessions_; ///< producers and subscriptions
  std::map<caf::actor_addr, failure> ended_;       ///< failed sessions, while their objects live
  std::map<subscription_id, receiver> receivers_;
  admin_session_actor admin_;
  caf::actor_addr asked_;      ///< the actor that owes the answer to a login
  kj::Own<kj::TaskSet> tasks_; ///< null: the connection has ended
};

} // namespace waybill::rpc
