// The user at one connection, and its grants. Grants are checked when something is asked or opened,
// and again when users change. So a publish costs no check. On the loop.
#pragma once

#include "actors/access/login_desk.hpp"
#include "net/rpc/caller.hpp"
#include "net/rpc/gate.hpp"
#include "tls/stream.hpp"

namespace waybill::rpc {

/// The access log's line for a call under way. The line is always written, because a call may take
/// effect after its client has left.
class access_line {
public:
  access_line(access_log& log, access_event what) : log_{log}, what_{std::move(what)} {
    what_.is_answered = false;
  }
  ~access_line() { write(); }
  access_line(const access_line&) = delete;
  access_line& operator=(const access_line&) = delete;

  /// @param why null: the call succeeded
  void answered(const failure* why) {
    what_.is_answered = true;
    what_.refusal = why ? why->detail : "";
    write();
  }

private:
  void write() {
    if (!std::exchange(is_written_, true))
      log_.note(what_);
  }

  access_log& log_;
  access_event what_;
  bool is_written_ = false;
};

class visitor {
public:
  /// `line` lives until `leave`, and has finished any handshake. `at` and `over` outlive the
  /// visitor.
  visitor(gate& at, caller& over, const tls::stream& line,
          edge_protocol protocol = edge_protocol::native);

  /// True if the connection has TLS or needs none. Otherwise its login is not looked at.
  [[nodiscard]] bool is_private_enough() const;
  /// True if the node's own HTTP server has issued this secret, and so has judged the connection.
  [[nodiscard]] bool is_pass(const secret& given) const;
  /// True while a password waits for its check, and for a moment after it has fitted. The node
  /// causes that delay, so the client is not cut off for it.
  [[nodiscard]] bool awaits_check() const { return gate_.now() < awaits_check_until_; }
  /// The refusal of a plain connection, for the client. The node's log is told too.
  [[nodiscard]] failure refuse_plain() const;
  [[nodiscard]] kj::Promise<result<void>> log_in(std::string user, const secret& given,
                                                 std::string client);
  /// The login is over, or has failed.
  void leave();
  /// @pre the visitor has logged in
  [[nodiscard]] const identity& who() const { return *who_; }

  /// Judges by the users as they are known now.
  [[nodiscard]] bool may(std::span<const need> needs) const;
  [[nodiscard]] bool administers() const { return may(std::array{need{}}); }
  [[nodiscard]] bool has_grants() const;
  /// After `may` said no: asks the coordinator whether that still holds. None: the visitor may now.
  [[nodiscard]] kj::Promise<std::optional<failure>> refusal(std::vector<need> needs);
  /// Makes the call if the grants allow it. The answer holds only what the visitor may see.
  [[nodiscard]] kj::Promise<client_answer> ask(admin_call what);
  /// @param what as the command line would say it
  [[nodiscard]] kj::Own<access_line> begin_line(const std::string& what) const;

  /// Whether the visitor is a user with a record, and neither the owner nor anonymous.
  [[nodiscard]] bool has_name() const;

  /// A producer or a subscription was opened; `end` is called once, if its grant goes.
  /// @returns its number, for `let_go`
  [[nodiscard]] std::uint64_t stand_on(const need& what, std::function<void(const failure&)> end);
  /// Lists the subscription with this number until `let_go`.
  void list_consumer(std::uint64_t number, consumer_info consumer);
  void let_go(std::uint64_t number);
  /// Ends the sessions that have lost their grant. @returns false: the connection has to end
  [[nodiscard]] bool review(const user_table& users, wall_time now);

  /// Rises whenever the grants may have changed.
  [[nodiscard]] std::uint64_t reviews() const { return reviews_; }

  /// These bytes were published. @returns how long their receipt has to wait
  [[nodiscard]] milliseconds charge_published(std::uint64_t bytes) {
    return traffic_->published.charge(bytes, publish_pace_);
  }
  void charge_delivered(std::uint64_t bytes) { traffic_->delivered.charge(bytes, deliver_pace_); }
  /// How long the next delivery has to wait.
  [[nodiscard]] milliseconds delivery_wait() const {
    return traffic_->delivered.wait(deliver_pace_);
  }

private:
  struct standing {
    need on;
    std::function<void(const failure&)> end;
  };
  [[nodiscard]] visitor_origin origin(bool has_token) const;
  [[nodiscard]] result<void> enter(const identity& as, const std::string& client);
  void take_limits(const user& from);
  /// The visitor's present grants; none once its login is over.
  [[nodiscard]] std::span<const grant> grants_in(const user_table& users) const;
  [[nodiscard]] kj::Promise<client_answer> within_limits(admin_call what);
  [[nodiscard]] user_store& users() const { return *gate_.options().access.users; }

  gate& gate_;
  caller& over_;
  const tls::stream& line_;
  tls::client_origin peer_; ///< with a pass, its address is that of the client over HTTP
  bool has_tls_;            ///< likewise
  edge_protocol protocol_;  ///< with a pass, HTTP
  std::unique_ptr<registered_connection> registered_; ///< null: not logged in
  milliseconds awaits_check_until_{0};
  std::optional<identity> who_;
  user_account* account_ = nullptr;
  visit* visit_ = nullptr; ///< null: not logged in
  user_traffic* traffic_ = nullptr;
  bytes_a_second publish_pace_, deliver_pace_;
  std::map<std::uint64_t, standing> standing_;
  std::uint64_t last_standing_ = 0;
  std::uint64_t reviews_ = 0;
  std::string browsed_; ///< the topic of the last look: its pages share a line in the access log
};

} // namespace waybill::rpc
