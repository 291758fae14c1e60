// The gateway's way to the node's sessions: one `client_port` for all AMQP clients, and calls that
// a coroutine can await. Sessions do not know which protocol their client speaks. On the loop.
#pragma once

#include "actors/context.hpp"
#include "net/amqp/task.hpp"

#include <map>
#include <set>

namespace waybill::amqp {

/// The server's loop, without KJ.
class loop : public scheduler {
public:
  /// The steady clock.
  [[nodiscard]] virtual milliseconds now() const = 0;
  virtual void after(milliseconds span, std::function<void()> work) = 0;
  /// Brings work from any thread to the loop. It may be called after the gateway has ended, and
  /// then does nothing.
  using poster = std::function<void(std::function<void()>)>;
  [[nodiscard]] virtual poster way_in() const = 0;
  /// Writes a line into the node's log.
  virtual void log(const std::string& line) const = 0;

protected:
  ~loop() = default;
};

/// Hears what a session says beside its answers.
class session_listener {
public:
  // As in `client_port`. Producers hear only `ended`.
  virtual void delivered(chunks /*what*/) {}
  virtual void settled(std::uint32_t /*partition*/, const std::vector<offset_range>& /*messages*/) {
  }
  virtual void leases_ended(std::uint32_t /*partition*/) {}
  virtual void ended(const failure& why) = 0;

protected:
  ~session_listener() = default;
};

class bridge final : private session_listener {
public:
  using reply_to = std::function<void(client_answer)>;

  /// `on` and `system` outlive the bridge.
  bridge(loop& on, caf::actor_system& system, context_ptr node);
  ~bridge();
  bridge(const bridge&) = delete;
  bridge& operator=(const bridge&) = delete;

  [[nodiscard]] loop& on() const { return loop_; }
  [[nodiscard]] caf::actor_system& system() const { return system_; }
  [[nodiscard]] node_context& node() const { return *node_; }
  /// The gateway's edge counts. The node sees them after `report_counts`.
  [[nodiscard]] gateway_counts& counts() { return counts_; }
  void report_counts() const { node_->figures->edges.set(edge_protocol::amqp, counts_); }
  [[nodiscard]] port_ptr port() const { return port_; }
  /// `amqp.confirm-timeout` from now.
  [[nodiscard]] milliseconds deadline() const;
  [[nodiscard]] pending<bool> sleep(milliseconds span) const;

  /// Numbers a call. `then` gets its one answer, or `timed_out` at the deadline.
  /// @param by the session that owes the answer: its end answers too
  [[nodiscard]] call_id expect(reply_to then, caf::actor_addr by, milliseconds deadline);
  /// No answer comes any more. A session that the answer would have brought is ended.
  void forget(call_id call) { take_call(call); }
  /// Fails the calls that are past their deadline.
  void tick();

  /// Sends a call to the session supervisor; without one the answer is `stopping`.
  template <class Word, class... Words>
  call_id ask_supervisor(reply_to then, Word first, Words... more) {
    const auto call = expect(std::move(then), {}, deadline());
    if (const auto to = find_role<session_supervisor_actor>(system_, role::session_supervisor))
      caf::anon_send(to, first, port_, call, std::move(more)...);
    else
      port_->answer(call, failure{ec::stopping, "the node is starting or stopping; try again"});
    return call;
  }
  /// Checks no grants.
  void ask_admin(admin_call what, reply_to then);
  [[nodiscard]] pending<client_answer> ask(admin_call what);
  /// As `ask`, but repeats what may pass, until the deadline.
  [[nodiscard]] task<client_answer> persist(admin_call what);

  /// The listener must stop listening before it ends.
  [[nodiscard]] subscription_id listen(session_listener& who);
  void stop_listening(subscription_id which) { subscriptions_.erase(which); }
  void watch(const caf::actor_addr& session, session_listener& who) { sessions_[session] = &who; }
  void unwatch(const caf::actor_addr& session) { sessions_.erase(session); }

private:
  class own_port;
  struct open_call {
    reply_to then;
    caf::actor_addr by;
    milliseconds deadline;
  };
  /// Empty: the call is not open.
  reply_to take_call(call_id call);
  void answer(call_id call, client_answer what);
  void session_ended(const caf::actor_addr& session, const failure& why);
  [[nodiscard]] session_listener* listener_of(subscription_id which) const;
  void logged_in_as(const client_answer& what);
  void ended(const failure& why) override;

  loop& loop_;
  caf::actor_system& system_;
  const context_ptr node_;
  gateway_counts counts_;
  const port_ptr port_;
  std::uint64_t last_number_ = 0;
  std::map<call_id, open_call> calls_;
  std::set<std::pair<caf::actor_addr, call_id>> owed_; ///< the same, by the session that owes them
  std::map<subscription_id, session_listener*> subscriptions_;
  std::map<caf::actor_addr, session_listener*> sessions_;
  admin_session_actor admin_;
  std::vector<std::pair<admin_call, reply_to>> before_login_;
};

/// Null: the answer is no failure.
[[nodiscard]] inline const failure* failure_in(const client_answer& what) {
  return std::get_if<failure>(&what);
}

} // namespace waybill::amqp
