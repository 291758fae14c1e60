// The user at one AMQP connection: the `visitor` of the contract's clients, for coroutines. So both
// protocols have the same logins, grants, limits and access log. On the loop.
#pragma once

#include "actors/rules/amqp/methods.hpp"
#include "net/amqp/bridge.hpp"
#include "net/rpc/visitor.hpp"

namespace waybill::amqp {

class guest final : private rpc::caller, private kj::TaskSet::ErrorHandler {
public:
  /// All three outlive the guest; `line` has finished any handshake.
  guest(bridge& over, rpc::gate& at, const tls::stream& line);
  ~guest();
  guest(const guest&) = delete;
  guest& operator=(const guest&) = delete;

  [[nodiscard]] rpc::visitor& visitor() { return visitor_; }
  [[nodiscard]] bool has_certificate() const;
  /// In digits.
  [[nodiscard]] const std::string& address() const { return address_; }
  [[nodiscard]] pending<result<void>> log_in(const credentials& given, std::string client);

  [[nodiscard]] bool may(const need& what) const { return visitor_.may({&what, 1}); }
  /// Asks the coordinator before it refuses.
  [[nodiscard]] task<verdict> permit(need what);
  /// An administrative call, with the user's grants and limits, and its line in the access log.
  [[nodiscard]] pending<client_answer> ask(admin_call what);
  /// Writes a change of a user with a name into the access log.
  void note(const std::string& what, const verdict& outcome);
  /// Logs why the client was refused, where the protocol has no room for words.
  void tell(const std::string& words) const { gate_.tell(address_, words); }

private:
  waiting_call begin(caf::actor_addr by) override;
  [[nodiscard]] port_ptr port() const override { return bridge_.port(); }
  kj::Promise<client_answer> ask_admin(admin_call what) override;
  void taskFailed(kj::Exception&& e) override;
  template <class T>
  [[nodiscard]] pending<T> adopt(kj::Promise<T> promise);

  bridge& bridge_;
  rpc::gate& gate_;
  const tls::stream& line_;
  const std::string address_;
  rpc::visitor visitor_;
  kj::Own<kj::TaskSet> tasks_;
};

} // namespace waybill::amqp
