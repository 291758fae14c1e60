// The administrative calls of net/model, for a logged-in client. Source: docs/internals/calls.md.
#pragma once

#include "net/model/request.hpp"

#include <vector>

namespace waybill::frontend {

class client_context;

/// All calls that `ask` answers.
[[nodiscard]] std::vector<const model::call_info*> served_calls();

/// Makes the call as `client_context::ask` does: after grants and limits, and with the access log.
/// On the client's loop. `then` is called later; it is dropped if the client is closed first.
void ask(client_context& client, const model::any_request& request, model::answer_handler then);

template <class Request>
void ask(client_context& client, Request request,
         std::function<void(result<typename Request::answer>)> then) {
  ask(client, model::erased(std::move(request)),
      [then = std::move(then)](model::any_answer answer) {
        if (answer)
          then(std::move(*static_cast<typename Request::answer*>(answer->get())));
        else
          then(answer.error());
      });
}

} // namespace waybill::frontend
