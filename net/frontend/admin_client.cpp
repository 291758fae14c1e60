// Administrative calls over a session. They are apart from the message path, because their message
// is slow to compile.
#include "net/frontend/session.hpp"

#include "config/lent_thread.hpp"

namespace waybill::frontend {

void session::ask(admin_call request, reply then) {
  std::optional<lent_thread> here;
  if (const auto* const decide = std::get_if<decide_call>(&request))
    here.emplace(std::span{decide->request.decisions}.size_bytes());
  if (const auto call = expect(std::move(then)); may_send(call))
    caf::anon_send(caf::actor_cast<admin_session_actor>(actor_), atom::admin_v, call,
                   std::move(request));
}

void admin_client::open() {
  if (session_)
    session_->detach();
  session_ = std::make_shared<session>(loop_, timeout_, static_cast<session::listener&>(*this));
  session_->begin([this](client_answer&& answer) {
    const auto* const why = failure_in(answer);
    for (const auto& each : std::exchange(connecting_, {}))
      each(why ? result<void>{*why} : result<void>{});
  });
  session_->open_admin();
}

void admin_client::connect(callback<result<void>> then) {
  if (session_ && session_->is_open())
    return loop_.later([then = std::move(then)] { then({}); });
  connecting_.push_back(std::move(then));
  if (!session_ || session_->ended())
    open();
}

void admin_client::ask(admin_call request, session::reply then) {
  if (session_ && session_->is_open())
    return session_->ask(std::move(request), std::move(then));
  if (!session_ || session_->ended())
    open();
  // If the opening fails, so does the call.
  connecting_.emplace_back([opened = session_, request = std::move(request),
                            then = std::move(then)](const result<void>&) mutable {
    opened->ask(std::move(request), std::move(then));
  });
}

void admin_client::close() {
  const auto dropped = std::exchange(connecting_, {});
  if (const auto gone = std::exchange(session_, nullptr))
    gone->abandon();
}

} // namespace waybill::frontend
