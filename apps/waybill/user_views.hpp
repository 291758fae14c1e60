// Users as the command line shows them.
#pragma once

#include "apps/waybill/command.hpp"

namespace waybill::cli {

/// The user, without the visits.
[[nodiscard]] json user_json(const user_info& who);
/// `shop may publish orders*, consume invoices/billing.`, with its newline.
[[nodiscard]] std::string grants_sentence(const user_info& who);
/// @throws client_error `not_found`
[[nodiscard]] user_info user_called(const user_list& all, const std::string& name);

struct node_visit {
  std::string node;
  visit_info visit;
};
/// The visits at all nodes. A node that does not tell them is named in a note.
[[nodiscard]] std::vector<node_visit> visits_of(context& c, client& depot, const user_info& who);

} // namespace waybill::cli
