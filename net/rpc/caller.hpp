// A connection's way to the node's actors and threads, in any protocol. On the loop.
#pragma once

#include "actors/messages.hpp"

#include <kj/async.h>

namespace waybill::rpc {

class caller {
public:
  /// A call that waits for its answer, which comes through `port`.
  struct waiting_call {
    call_id id;
    kj::Promise<client_answer> answer;
  };
  /// @param by the session that owes the answer, if any yet
  [[nodiscard]] virtual waiting_call begin(caf::actor_addr by = {}) = 0;
  [[nodiscard]] virtual port_ptr port() const = 0;
  /// Checks no grants; `visitor::ask` does.
  [[nodiscard]] virtual kj::Promise<client_answer> ask_admin(admin_call what) = 0;

  /// An answer from another thread. @param ask is given a function, to be called once
  template <class Answer, class Ask>
  [[nodiscard]] kj::Promise<Answer> await(Ask ask) {
    auto call = begin();
    const auto place = std::make_shared<std::optional<Answer>>();
    ask([place, port = port(), id = call.id](Answer told) {
      place->emplace(std::move(told));
      port->answer(id, done{});
    });
    return call.answer.then([place](client_answer&&) { return **std::move(place); });
  }

protected:
  ~caller() = default;
};

} // namespace waybill::rpc
