// Hands each request to the handler of its row.
#include "actors/admin/admin_session.hpp"

#include "actors/admin/fetch_calls.hpp"
#include "actors/admin/transaction_calls.hpp"
#include "config/lent_thread.hpp"

namespace waybill {

struct admin_session_state : admin_context {
  static inline const char* name = "admin-session";

  transaction_calls own_transactions{*this};
  fetch_calls own_fetches{*this};
};

static admin_actor::behavior_type
admin_session(admin_actor::stateful_pointer<admin_session_state> self, admin_session_args args) {
  auto& state = self->state;
  state.self = self;
  state.args = std::move(args);
  state.transactions = &state.own_transactions;
  state.fetches = &state.own_fetches;
  lent_thread::admit(*self); // for decisions; no other call lends a thread
  self->set_down_handler([&state](const caf::down_msg& down) {
    state.transactions->forget(down.source);
    state.leader_down(down.source);
  });
  return {
      [&state](atom::admin, call_id call, const admin_request_ptr& what) {
        row_of(*what->request.call)->serve(what->request.value.get(), {state, call, what});
      },
      [&state](atom::vanished) { state.quit(); },
      [&state](atom::admin, call_id call) {
        state.args.port->respond(
            call, not_applied({ec::version_unsupported,
                               "a session takes no `admin_call`: use the client library"}));
      },
      [&state](atom::changed, call_id call, std::uint32_t part) {
        state.fetches->wake(call, part);
      },
      [&state](atom::tick) {
        state.fetches->tick();
        for (const auto& each : std::exchange(state.retries, {}))
          each();
      },
  };
}

admin_actor spawn_admin_session(caf::actor_system& system, admin_session_args args) {
  return system.spawn(admin_session, std::move(args));
}

} // namespace waybill
