// `waybill publish --outbox`: lines are confirmed when they are in an outbox on this disk.
#pragma once

#include "apps/waybill/publish/line_sender.hpp"
#include "apps/waybill/publish/publish.hpp"
#include "apps/waybill/tables/parts.hpp"

namespace waybill::cli {

/// Makes a missing file, and waits for no node. A full outbox or a failing database stops `state`.
/// @param left gets what the outbox holds once the input has ended and `s.flush` is over. It, `c`
///   and `s` outlive the sender
/// @throws client_error
[[nodiscard]] std::unique_ptr<line_sender> outbox_sender(context& c, const publish_settings& s,
                                                         envelope e,
                                                         std::shared_ptr<send_state> state,
                                                         std::optional<outbox_state>& left);

} // namespace waybill::cli
