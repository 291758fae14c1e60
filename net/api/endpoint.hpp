// The code behind one operation of the OpenAPI description (net/api/openapi). Method, path and the
// arguments stand there alone.
#pragma once

#include "net/api/call.hpp"
#include "net/api/problem.hpp"

namespace waybill::api {

/// For endpoints that block. Each lane has threads of its own, so that one kind of work starves no
/// other.
enum class lane : std::uint8_t {
  board,  ///< answers from memory at once; only these can be watched at /v1/live
  asking, ///< waits for actors or other nodes
  walking ///< reads a log
};

/// What an operation other than `GET` does; `http.access = look` refuses a change.
enum class effect : std::uint8_t { changes, looks };

/// An answer. An object with `items` is a list: `next` is the link to its next page, or null. The
/// service turns a list into NDJSON or CSV where that is asked, by following these links.
struct reply {
  reply(json what, unsigned code = 200) : status{code}, object(std::move(what)) {}
  /// Bytes instead of JSON. @param kind a constant
  reply(std::string what, std::string_view kind) : bytes{std::move(what)}, type{kind} {}

  unsigned status = 200;
  json object;
  std::optional<std::string> bytes;
  std::string_view type = "application/json";
  std::vector<std::pair<std::string, std::string>> headers;
};

/// Ends a call that holds no thread. Any thread, once.
/// @param bytes about as many as `format` writes: a large answer is formatted by a worker
/// @param format may throw as `endpoint::serve`, and must not refer to the call or the node
using responder = std::function<void(std::uint64_t bytes, std::function<reply()> format)>;

struct endpoint {
  std::string operation; ///< its `operationId`
  api::lane lane = lane::asking;
  /// Runs on a thread of its lane, and may block for a bounded time.
  /// @throws problem, client_error
  std::function<reply(call&)> serve;
  api::effect effect = effect::changes;
  /// Instead of `serve`, for an endpoint that waits without a thread. It blocks only in `require`,
  /// for `grant` on the topic and group of its path. The request outlives the responder.
  /// @throws as `serve`, and then does not respond
  std::function<void(call&, responder)> start{};
  need::kind grant = need::kind::administer;
};

/// Endpoints that belong together. Their functions own what they share, and that ends after the
/// last call has returned, while the actor system is still there.
struct area {
  std::vector<endpoint> endpoints{};
  /// The node is about to stop: calls that wait and own threads are to end. Must not block for
  /// long.
  std::function<void()> stop = [] {};
};

// Each is called once, when the node serves. `node` outlives the area.
[[nodiscard]] area session_area(const node_parts& node);  ///< logging in and out
[[nodiscard]] area command_area(const node_parts& node);  ///< what the command line does
[[nodiscard]] area message_area(const node_parts& node);  ///< publishing and consuming
[[nodiscard]] area overview_area(const node_parts& node); ///< lists from the board

} // namespace waybill::api
