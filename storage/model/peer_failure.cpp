// Reads a peer's effect and remedy, and chooses the code of a batch in doubt.
#include "storage/model/peer_failure.hpp"

namespace waybill {

failure from_peer(ec code, std::string detail, failure_numbers sent) {
  failure why{code, std::move(detail), request_effect::unknown};
  if (sent.effect == static_cast<std::uint32_t>(request_effect::not_applied))
    why.effect = request_effect::not_applied;
  if (sent.remedy <= static_cast<std::uint32_t>(failure_remedy::split))
    why.remedy = static_cast<failure_remedy>(sent.remedy);
  return why;
}

failure with_truthful_code(failure why) {
  if (why.effect == request_effect::unknown && why.code == ec::unknown_producer)
    return {ec::not_leader, std::move(why.detail)};
  return why;
}

} // namespace waybill
