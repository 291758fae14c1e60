// Users as the command line shows them.
#pragma once

#include "apps/waybill/command.hpp"
#include "net/admin/users.hpp"

namespace waybill::cli {

/// `shop may publish orders*, consume invoices/billing.`, with its newline.
[[nodiscard]] std::string grants_sentence(const user_info& who);

/// The visits at all nodes. A node that does not tell them is named in a note.
[[nodiscard]] std::vector<node_visit> visits_of(context& c, client& depot, const user_info& who);

} // namespace waybill::cli
