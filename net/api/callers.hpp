// The users that have come over HTTP, each with a client of this node that acts in its name.
#pragma once

#include "actors/access/passes.hpp"
#include "actors/figures/connection_registry.hpp"
#include "net/api/node_parts.hpp"
#include "net/client/client.hpp"

#include <mutex>

namespace waybill::api {

/// One login from one address. Any thread.
class caller {
public:
  caller(const node_parts& node, pass as);
  ~caller();
  caller(const caller&) = delete;
  caller& operator=(const caller&) = delete;

  [[nodiscard]] const identity& who() const { return as_.who; }
  [[nodiscard]] const std::string& address() const { return as_.address; }
  /// The user's grants now. @throws problem 401: the login holds no more
  [[nodiscard]] std::vector<grant> grants() const;
  /// @throws problem `not_allowed`, with the command that grants it
  void require(const need& what) const;
  /// Lists a long request among the node's connections, for as long as the result lives.
  [[nodiscard]] std::shared_ptr<registered_connection> list_as(std::string client) const;
  /// The node checks each call of this client against the user's grants and limits, and writes its
  /// access log. A call waits 10 s at the most for a leader.
  [[nodiscard]] client& depot();

private:
  const node_parts& node_;
  const pass as_;
  std::once_flag connected_;
  secret pass_;
  std::optional<client> depot_;
};
using caller_ptr = std::shared_ptr<caller>;

/// Any thread. A caller stays while it is held, and for a minute after its last request.
class callers {
public:
  explicit callers(const node_parts& node) : node_{node} {}
  /// @throws problem `overloaded`: there are `http.connections-max` callers; 401: the login holds
  /// no more
  [[nodiscard]] caller_ptr find(const pass& as);
  /// Ends the callers that have stayed away. Blocks while their clients end.
  void tidy();

private:
  struct known {
    caller_ptr who;
    std::chrono::steady_clock::time_point last;
  };
  /// Without the serial: that changes with the user's record, also when a token's use is noted.
  using key =
      std::tuple<identity::kind, std::string, std::string, wall_time, std::string, bool, bool>;

  const node_parts& node_;
  std::mutex guard_;
  std::map<key, known> all_;
};

} // namespace waybill::api
