// Which grants each administrative call needs, what its user may see of the answer, and how the
// access log tells of it. A call without its line here does not compile.
#pragma once

#include "actors/messages.hpp"
#include "actors/rules/access/grants.hpp"

namespace waybill::rpc {

struct call_terms {
  std::vector<need> needs; ///< all of them
  std::string logged{};    ///< as the command line would say it; empty: it changes nothing
};
[[nodiscard]] call_terms terms_of(const admin_call& what);

/// Takes the topics and groups out of an answer that these grants do not show.
/// @param topic that the call was about; empty: none
void leave_out_unseen(client_answer& answer, std::span<const grant> grants,
                      const std::string& topic);

} // namespace waybill::rpc
