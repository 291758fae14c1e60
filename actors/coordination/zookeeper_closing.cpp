// Handles a ZooKeeper login that a cluster gets while it runs. The session logs in at once. A node
// that may close records then walks through all of them once, and closes the open ones.
#include "actors/coordination/zookeeper_coordinator_state.hpp"

namespace waybill {

void zookeeper_coordinator_state::look_for_login() {
  if (!options.user.empty() || !options.later_login)
    return;
  const auto login = options.later_login();
  if (!login)
    return;
  std::tie(options.user, options.secret) = *login;
  if (!session)
    return;
  if (session->log_in(options))
    return begin_closing();
  set_session(coordinator_session::down);
  open_session();
}

void zookeeper_coordinator_state::begin_closing() {
  const bool is_done = has_begun_closing && unclosed.empty() && closing == 0;
  if (options.user.empty() || !options.closes_records || is_done)
    return;
  has_begun_closing = true;
  unclosed = {options.root};
  closing = 0; // an earlier session's calls are never answered
}

bool zookeeper_coordinator_state::closing_goes_on(const std::string& at,
                                                  const zookeeper_answer& told) {
  --closing;
  if (told.code == zookeeper_code::lost)
    unclosed.push_back(at);
  return told.code == zookeeper_code::done;
}

void zookeeper_coordinator_state::close_next() {
  const auto at = std::move(unclosed.back());
  unclosed.pop_back();
  ++closing;
  session->access_to(at, [this, at](const zookeeper_answer& found) {
    if (!closing_goes_on(at, found))
      return;
    if (found.is_open) {
      ++closing;
      session->close_node(at, [this, at](const auto& told) { closing_goes_on(at, told); });
    }
    if (!found.has_children)
      return;
    ++closing; // listed after the closing, so no stranger adds an unlisted child
    session->names(at, zookeeper_session::watch::no, [this, at](const zookeeper_answer& told) {
      if (closing_goes_on(at, told))
        for (const auto& each : told.names)
          unclosed.push_back(at + "/" + each);
    });
  });
}

} // namespace waybill
