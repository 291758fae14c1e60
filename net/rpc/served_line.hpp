// One client from its socket up, in any protocol: TLS if the client asks for it, the time for its
// login, and the review of that login. On the loop.
#pragma once

#include "net/rpc/visitor.hpp"
#include "tls/keys.hpp"

namespace waybill::rpc {

class served_line {
public:
  served_line(gate& at, kj::Own<kj::AsyncIoStream> socket);
  virtual ~served_line() noexcept(false) = default;
  KJ_DISALLOW_COPY(served_line);

  /// Serves until the connection has ended, or has to. Call once; the promise must not outlive
  /// this.
  [[nodiscard]] kj::Promise<void> serve();
  /// Makes that promise ready.
  void cut() { cut_.fulfiller->fulfill(); }
  /// Cuts the connection, or ends its sessions, if a change of users or CAs requires that.
  void review(const user_table& users, const tls::node_keys& keys, wall_time now);

  /// No login has succeeded.
  [[nodiscard]] virtual bool is_stranger() const = 0;
  /// As `visitor::awaits_check`.
  [[nodiscard]] bool awaits_check() { return guest() && guest()->awaits_check(); }
  /// The client's; a balancer's until that has named its client.
  [[nodiscard]] const std::string& address() const noexcept { return line_.origin().address; }
  [[nodiscard]] milliseconds since() const noexcept { return since_; }

protected:
  /// The protocol itself, once any handshake is done.
  [[nodiscard]] virtual kj::Promise<void> serve_calls() = 0;
  /// Null until `serve_calls`.
  [[nodiscard]] virtual visitor* guest() = 0;
  /// Gives the client a moment to read the last bytes.
  [[nodiscard]] kj::Promise<void> linger();

  gate& gate_;
  tls::stream line_;

private:
  [[nodiscard]] kj::Promise<void> begin(const result<void>& identified);
  [[nodiscard]] kj::Promise<void> secure();
  /// Ready when the client has had its time to log in, and has not.
  [[nodiscard]] kj::Promise<void> login_expires(milliseconds after);

  const milliseconds since_;
  kj::PromiseFulfillerPair<void> cut_ = kj::newPromiseAndFulfiller<void>();
};

} // namespace waybill::rpc
