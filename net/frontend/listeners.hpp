// The listening sockets of all protocols, and their accept loops. On one loop.
#pragma once

#include "net/frontend/connection.hpp"

namespace waybill::frontend {

class listener_set final : private kj::TaskSet::ErrorHandler {
public:
  struct binding {
    listener where;
    std::size_t protocol = 0; ///< its place among the server's
    std::uint16_t port = 0;   ///< as bound
  };
  struct hooks {
    /// Takes over a socket that the table has counted.
    std::function<void(const binding&, connection_id, kj::Own<kj::AsyncIoStream>)> accepted;
    std::function<void(connection_id)> evict;
  };

  /// `on` and `table` outlive this.
  listener_set(loop& on, connection_table& table, hooks owner);
  ~listener_set() noexcept {} // NOLINT(modernize-use-equals-default): KJ's members may throw

  /// Binds the socket, and sets `port`. `what` outlives this. Call before the loop runs.
  /// @errors `bad_argument`: says why
  [[nodiscard]] result<void> bind(kj::AsyncIoContext& io, binding& what);
  void start_accepting();
  /// Closes the sockets.
  void stop_accepting();

private:
  struct bound_socket {
    const binding* what;
    kj::Own<kj::ConnectionReceiver> receiver;
  };
  [[nodiscard]] kj::Promise<void> accept(bound_socket& from);
  [[nodiscard]] kj::Promise<void> accept_after(kj::Duration delay, bound_socket& from);
  void admit(const binding& via, kj::Own<kj::AsyncIoStream> socket);
  void taskFailed(kj::Exception&& e) override;

  loop& loop_;
  connection_table& table_;
  const hooks owner_;
  bool is_failing_ = false; ///< the last accept has failed
  bool is_full_ = false;    ///< the last connection has found no room
  std::deque<bound_socket> sockets_;
  kj::Own<kj::TaskSet> accepting_;
};

} // namespace waybill::frontend
