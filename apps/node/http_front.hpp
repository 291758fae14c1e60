// What a node tells over HTTP: whether it lives, serves, and may be stopped; and its metrics. It is
// there before the store is opened, so that a long recovery shows, and nothing else of the node
// waits for it.
#pragma once

#include "actors/context.hpp"
#include "apps/node/node.hpp"

#include <functional>
#include <memory>

namespace waybill {

class http_front {
public:
  /// @returns null where nothing is to be served, and where the port is taken that nobody asked
  ///   for: the log says so
  /// @errors `bad_argument`: `http.listen` or `http.probe-listen` cannot be listened on
  [[nodiscard]] static result<std::unique_ptr<http_front>>
  start(const node_config& config, std::shared_ptr<figures_board> figures,
        std::function<void(log_level, const std::string&)> log);
  ~http_front();
  http_front(const http_front&) = delete;
  http_front& operator=(const http_front&) = delete;

  /// The store is open, and partitions get their leaders. Both outlive `stops`.
  void recovers(caf::actor_system& system, context_ptr node);
  /// Clients are served. @param answers as `node::answers`; called now and then until `stops`
  /// returns
  void serves(std::function<result<void>(milliseconds)> answers,
              milliseconds look_every = milliseconds{30'000});
  /// Before anything of the node ends. Answers go on until this object ends. Waits for `answers`,
  /// if that is under way, and for what serves HTTP no more than a moment.
  void stops();

private:
  struct impl;
  explicit http_front(std::unique_ptr<impl> started);
  std::unique_ptr<impl> impl_;
};

} // namespace waybill
