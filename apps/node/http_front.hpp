// A node's HTTP answers: whether the node lives, serves and may be stopped, its metrics, and the
// way to its API and console. The front starts before the store is opened, so that a long recovery
// shows. Nothing else in the node waits for the front.
#pragma once

#include "actors/context.hpp"
#include "apps/node/node.hpp"
#include "net/api/node_parts.hpp"

#include <functional>
#include <memory>

namespace waybill {

namespace tls {
class key_ring;
}

class http_front {
public:
  /// @returns null if nothing is to be served, or if a port that nobody asked for is taken; the log
  ///   says so
  /// @errors `bad_argument`: `http.listen` or `http.probe-listen` cannot be listened on
  [[nodiscard]] static result<std::unique_ptr<http_front>>
  start(const node_config& config, std::shared_ptr<figures_board> figures,
        std::function<void(log_level, const std::string&)> log,
        std::shared_ptr<const tls::key_ring> keys = {});
  ~http_front();
  http_front(const http_front&) = delete;
  http_front& operator=(const http_front&) = delete;

  /// The store is open, and partitions get their leaders. Both arguments outlive `stops`.
  void recovers(caf::actor_system& system, context_ptr node);
  /// Where `http.listen` is served, with the port that was bound; none: nowhere.
  [[nodiscard]] std::optional<listen_address> address() const;
  /// The API begins, if `http.listen` is served. It ends with this object, after the RPC server.
  void opens(api::node_parts node);
  /// Clients are served.
  /// @param answers as `node::answers`; called now and then until `stops` returns
  void serves(std::function<result<void>(milliseconds)> answers,
              milliseconds look_every = milliseconds{30'000});
  /// Call before any part of the node ends. HTTP answers go on until this object ends. Waits for a
  /// running call of `answers`, and no more than a moment for the HTTP server.
  void stops();

private:
  struct impl;
  explicit http_front(std::unique_ptr<impl> started);
  std::unique_ptr<impl> impl_;
};

} // namespace waybill
