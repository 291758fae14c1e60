// One client of the RPC protocol: the RPC system over its connection. On the loop.
#pragma once

#include "net/frontend/connection.hpp"

namespace waybill::rpc {

class served_client final : public frontend::connection {
public:
  /// Null once the connection has ended. A client's capabilities may live a little longer.
  using handle = std::shared_ptr<served_client*>;

  explicit served_client(frontend::accepted_socket socket);
  ~served_client() override;

  [[nodiscard]] bool may_log_in() const { return !admin_; }
  /// As `log_in`, and opens the connection's own admin session.
  void open_session(std::string user, const secret& given, std::string client_name,
                    frontend::callback<result<void>> then);

private:
  struct rpc_parts;
  [[nodiscard]] kj::Promise<void> serve_protocol() override;

  const handle self_ = std::make_shared<served_client*>(this);
  std::shared_ptr<frontend::admin_client> admin_; ///< null: no login is under way or has succeeded
  std::unique_ptr<rpc_parts> rpc_;                ///< null: no call is taken yet
};

} // namespace waybill::rpc
