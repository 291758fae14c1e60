// For an answer that nobody waits for any more.
#pragma once

#include "actors/messages.hpp"

namespace waybill::rpc {

/// Tells a new session that its client has vanished meanwhile. Otherwise the session would hold its
/// resources for ever.
inline void let_go(const client_answer& what) {
  if (const auto* in = std::get_if<logged_in>(&what))
    caf::anon_send(in->session, atom::vanished_v);
  if (const auto* opened = std::get_if<opened_producer>(&what))
    caf::anon_send(opened->session, atom::vanished_v);
  if (const auto* joined = std::get_if<subscribed>(&what))
    caf::anon_send(joined->session, atom::vanished_v);
}

} // namespace waybill::rpc
