// Administrative calls over a session that is opened when it is needed.
#include "net/frontend/session.hpp"

namespace waybill::frontend {

void admin_client::open() {
  if (session_)
    session_->detach();
  session_ = std::make_shared<session>(loop_, timeout_, static_cast<session::listener&>(*this));
  session_->begin([this](session_answer&& answer) {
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

void admin_client::send(admin_request request, session::reply then) {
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

void admin_client::ask(model::any_request request, model::answer_handler then, std::string user) {
  send({std::move(request), {std::move(user)}}, [then = std::move(then)](session_answer&& answer) {
    if (const auto* const why = failure_in(answer))
      then(*why);
    else
      then(std::get<admin_answer>(std::move(answer)).value);
  });
}

void admin_client::close() {
  const auto dropped = std::exchange(connecting_, {});
  if (const auto gone = std::exchange(session_, nullptr))
    gone->abandon();
}

} // namespace waybill::frontend
