// The frontend as a whole: its loops, and the listeners of all protocols that it spreads over them.
// Source: docs/internals/architecture.md.
#pragma once

#include "net/frontend/connection.hpp"

namespace waybill::frontend {

struct protocol_entry {
  /// Is called once on each loop, in their order, before any client is served. The results end in
  /// the opposite order, so the first may hold what all share.
  std::function<std::unique_ptr<protocol>(loop&)> make;
  std::vector<listener> listeners{};
  /// Gets the port of each listener, before `make` is called. May be empty.
  std::function<void(std::uint16_t)> bound{};
};

struct server_options {
  std::size_t loops = 0; ///< 0: by the number of cores
  access_options access;
  std::function<void(const std::string&)> log; ///< a line for people; any thread
  std::vector<protocol_entry> protocols{};
};

/// Any thread but a loop's, unless a function says otherwise.
class server {
public:
  /// Listens when it returns. `system` outlives the server.
  /// @errors `bad_argument`: an address cannot be listened on; says why
  [[nodiscard]] static result<std::unique_ptr<server>>
  start(caf::actor_system& system, std::shared_ptr<node_context> node, server_options options);
  /// Whether this address can be listened on at this moment. @errors as of `start`
  [[nodiscard]] static result<void> probe(const listener& where);
  /// Ends all connections and clients, and the loops.
  ~server();

  /// The port of the listener with this key; 0: there is none.
  [[nodiscard]] std::uint16_t port(std::string_view key) const;
  [[nodiscard]] node_services& node() const;
  /// For a protocol that has threads and sockets of its own, and `post`s its requests.
  [[nodiscard]] std::vector<loop*> loops() const;
  /// True if every loop runs a task, posted now, within `timeout`.
  [[nodiscard]] bool answers(milliseconds timeout) const;

  /// Closes the listeners, and calls `protocol::stop`.
  void stop_accepting();
  /// Blocks for a moment, while the access log's waiting lines are written to its topic.
  void flush_access_log();

private:
  struct impl;
  explicit server(std::unique_ptr<impl> started);
  std::unique_ptr<impl> impl_;
};

} // namespace waybill::frontend
