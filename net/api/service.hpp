// The HTTP API of a node: checks where a request comes from, logs its caller in, and runs its
// endpoint. Source: docs/http.md.
#pragma once

#include "net/api/node_parts.hpp"
#include "net/http/exchange.hpp"

namespace waybill::api {

/// Answers what needs no node: the console's files, the pages of errors, and the refusal of a
/// foreign page. None: the request is one for `service`.
[[nodiscard]] std::optional<http::answer> answer_at_door(const http::request& what);
/// The answer while there is no service. @param standing a sentence that says why
[[nodiscard]] http::answer not_serving(const std::string& standing);

class service {
public:
  explicit service(node_parts node);
  /// Waits for the calls under way. They end soon once the node's frontend has ended.
  ~service();
  service(const service&) = delete;
  service& operator=(const service&) = delete;

  /// Does not wait. `then` is called once, unless the node's logins stop meanwhile. Any thread.
  void serve(std::shared_ptr<const http::request> what, http::answerer then);
  /// Further calls are refused, and those that wait end. Call before the node's actors end.
  void stop();

private:
  struct impl;
  struct door;
  std::shared_ptr<door> door_;
  std::unique_ptr<impl> impl_;
};

} // namespace waybill::api
