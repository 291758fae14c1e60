// Serves a table of routes over HTTP. The server has its own thread and KJ loop, so that looking at
// a node never holds up a producer.
#pragma once

#include "config/limits.hpp"
#include "net/http/exchange.hpp"
#include "storage/model/error.hpp"
#include "storage/model/memory_pool.hpp"
#include "tls/client_origin.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

namespace waybill::tls {
class key_ring;
}

namespace waybill::http {

/// All of its functions are called on the server's thread.
struct server_options {
  std::string listen;             ///< HOST:PORT; port 0: any free one
  std::vector<std::string> names; ///< of this machine, beside addresses and `localhost`
  http_limits limits;
  std::vector<route> routes;
  std::function<void(const std::string&)> log; ///< a line for people
  /// Called with the number of open connections whenever it changes.
  std::function<void(std::uint64_t)> connections;
  /// A request was answered. `route`: its path, or `other`.
  std::function<void(const std::string& route, unsigned status)> answered;
  /// How long a route took to have its answer.
  std::function<void(std::chrono::microseconds)> took = [](std::chrono::microseconds) {};
  std::string key = "http.listen"; ///< the setting that has `listen`, for an error
  /// Serves every request whose path has no route, as a route does. It must answer in a bounded
  /// time. Empty: such a request is refused.
  std::function<void(std::shared_ptr<const request>, answerer)> others{};
  std::uint64_t body_bytes_max = 0; ///< of one request to `others`
  /// Counts the bodies of all requests to `others`.
  std::shared_ptr<memory_pool> bodies = std::make_shared<memory_pool>();
  /// With certificates in it, TLS and plain text share the port. Null: plain text alone.
  std::shared_ptr<const tls::key_ring> keys{};
  tls::origin_policy origins{};
};

/// Bounds: `http.connections-max`; a peer that sends or reads too slowly is cut off.
class http_server {
public:
  /// Listens when it returns. @errors `bad_argument`: the address cannot be listened on; says why
  [[nodiscard]] static result<std::unique_ptr<http_server>> start(server_options options);
  /// Ends all connections and the thread. A hanging thread is left behind after a moment, with
  /// everything that its options hold.
  ~http_server();
  http_server(const http_server&) = delete;
  http_server& operator=(const http_server&) = delete;
  [[nodiscard]] std::uint16_t port() const noexcept;
  /// True if the loop runs a task, posted now, within `patience`.
  [[nodiscard]] bool answers(std::chrono::milliseconds patience) const;

private:
  struct impl;
  explicit http_server(std::shared_ptr<impl> started, std::thread loop);
  std::shared_ptr<impl> impl_; ///< shared with the thread
  std::thread loop_;
};

} // namespace waybill::http
