// The user who has made a request, and the frontend in that user's name.
#pragma once

#include "actors/access/user_store.hpp"
#include "net/api/node_parts.hpp"
#include "net/api/problem.hpp"
#include "net/client/client.hpp"
#include "net/frontend/client_login.hpp"

#include <atomic>

namespace waybill {
class registered_connection;
}

namespace waybill::api {

/// Belongs to one request. It judges by the users as they were when the request began.
class principal {
public:
  /// @throws problem 401: the login is no longer valid
  principal(const node_parts& node, frontend::client_login login);

  [[nodiscard]] const frontend::client_login& login() const { return login_; }
  [[nodiscard]] const identity& who() const { return login_.who; }
  [[nodiscard]] const std::vector<grant>& grants() const { return record_->grants; }
  /// Blocks if the grant seems to be missing, because another node may just have made it.
  /// @throws problem `not_allowed`, with the command that grants it
  void require(const need& what);
  /// Lists a long request among the node's connections, for as long as the result lives.
  [[nodiscard]] std::shared_ptr<registered_connection> list_as(std::string client) const;
  /// Its calls block, and wait 10 s at most for a leader. The frontend checks each against the
  /// user's current grants and limits. One thread at a time, also after the request.
  [[nodiscard]] admin_api& administration();
  /// Of all calls that were made through `administration`.
  [[nodiscard]] request_effect effect() const {
    return *changes_ > 0 ? request_effect::unknown : request_effect::not_applied;
  }

private:
  void read_user();

  const node_parts& node_;
  const frontend::client_login login_;
  table_ptr users_;
  const user* record_ = nullptr;     ///< in `users_`
  std::unique_ptr<admin_api> admin_; ///< null until it is needed
  /// The calls that may have changed something. Their answers come on other threads.
  const std::shared_ptr<std::atomic<std::size_t>> changes_ =
      std::make_shared<std::atomic<std::size_t>>();
};
using principal_ptr = std::shared_ptr<principal>;

/// Why a login that had succeeded is no longer valid; none: it is. Its status is 401.
[[nodiscard]] std::optional<failure> login_error(const node_parts& node, const identity& who);
/// 401, unless another node may serve the login.
[[nodiscard]] problem login_problem(const failure& why);

} // namespace waybill::api
