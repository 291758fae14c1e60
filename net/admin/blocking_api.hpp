// The administrative calls, for a thread inside the node. The requests go to the frontend, not over
// a connection.
#pragma once

#include "net/client/administration.hpp"
#include "net/model/request.hpp"

namespace waybill::admin {

class blocking_api final : public admin_api {
public:
  /// Starts a call without blocking. The handler may be called on any thread, once at most; if it
  /// is dropped instead, the call fails with `stopping`.
  using sender = std::function<void(model::any_request, model::answer_handler)>;

  /// @param timeout of a call, with its repeats
  blocking_api(sender start, milliseconds timeout) : start_{std::move(start)}, timeout_{timeout} {}

  model::call_outcome send(const model::any_request& request) override;
  std::vector<std::shared_ptr<void>>
  send_all(const std::vector<model::any_request>& requests) override;

private:
  const sender start_;
  const milliseconds timeout_;
};

} // namespace waybill::admin
