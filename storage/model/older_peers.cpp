// The sentences that say more than their codes.
#include "storage/model/older_peers.hpp"

namespace waybill {

failure from_peer(ec code, std::string detail, failure_numbers sent) {
  failure why{code, std::move(detail), request_effect::unknown};
  if (sent.effect == static_cast<std::uint32_t>(request_effect::not_applied))
    why.effect = request_effect::not_applied;
  if (sent.remedy <= static_cast<std::uint32_t>(failure_remedy::split))
    why.remedy = static_cast<failure_remedy>(sent.remedy);
  return why;
}

failure from_older_peer(ec code, std::string detail) {
  failure why{code, std::move(detail)};
  const auto says = [&why](std::string_view words) {
    return why.detail.find(words) != std::string::npos;
  };
  if ((code == ec::stopping && why.detail.starts_with("the node of ")) ||
      (code == ec::not_leader && why.detail.starts_with("this leader of ")))
    why.effect = request_effect::not_applied;
  if (code == ec::overloaded && says(" delivery.timed-max allows "))
    why.remedy = failure_remedy::split;
  if ((code == ec::overloaded && says(" memory.bytes-max allows")) ||
      (code == ec::not_allowed && (says(" an exclusive consumer: ") || says(" exclusive now"))))
    why.remedy = failure_remedy::wait;
  return why;
}

failure for_older_peers(failure why) {
  if (why.effect == request_effect::unknown && why.code == ec::unknown_producer)
    return {ec::not_leader, std::move(why.detail)};
  return why;
}

bool is_refused_dry_run(std::string_view detail) {
  return detail.find("18446744073709551615") != std::string_view::npos;
}

bool says_older_than_record(std::string_view reason) {
  return reason.find(older_than_record_words) != reason.npos;
}

std::string advised_leader(std::string_view reason) {
  const auto at = reason.find(advised_leader_words);
  if (at == reason.npos || !says_older_than_record(reason))
    return {};
  reason.remove_prefix(at + advised_leader_words.size());
  return std::string{reason.substr(0, reason.find(": "))};
}

} // namespace waybill
