// For each administrative call: the grants it needs, the visible part of its answer, and its line
// in the access log. A call without terms here does not compile.
#pragma once

#include "actors/messages.hpp"
#include "actors/rules/access/grants.hpp"

namespace waybill::frontend {

struct call_terms {
  std::vector<need> needs; ///< all are required
  std::string logged{};    ///< as the command line would say it; empty: the call changes nothing
};
[[nodiscard]] call_terms terms_of(const admin_call& what);

/// Removes from an answer the topics and groups that these grants do not show.
/// @param topic the call's topic; empty: none
void leave_out_unseen(client_answer& answer, std::span<const grant> grants,
                      const std::string& topic);

} // namespace waybill::frontend
