// The names of codes, effects and remedies.
#include "storage/model/error.hpp"

#include <array>
#include <ostream>

namespace waybill {

std::string_view to_string(ec code) noexcept {
  static constexpr auto names = std::to_array<std::string_view>({"none",
                                                                 "not_leader",
                                                                 "overloaded",
                                                                 "storage_failed",
                                                                 "stopping",
                                                                 "timed_out",
                                                                 "disk_full",
                                                                 "partition_offline",
                                                                 "unknown_topic",
                                                                 "topic_exists",
                                                                 "unknown_group",
                                                                 "unknown_partition",
                                                                 "bad_name",
                                                                 "bad_argument",
                                                                 "message_too_large",
                                                                 "batch_too_large",
                                                                 "malformed_batch",
                                                                 "limit_reached",
                                                                 "fenced",
                                                                 "number_reused",
                                                                 "out_of_order",
                                                                 "too_old_to_know",
                                                                 "unknown_producer",
                                                                 "lease_lost",
                                                                 "not_allowed",
                                                                 "damaged",
                                                                 "directory_held",
                                                                 "not_found",
                                                                 "version_unsupported",
                                                                 "unreachable",
                                                                 "internal",
                                                                 "rejected",
                                                                 "extension_failed",
                                                                 "under_way",
                                                                 "in_doubt",
                                                                 "already_decided",
                                                                 "queue_full",
                                                                 "partitions_changed"});
  static_assert(names.size() == static_cast<std::size_t>(ec::partitions_changed) + 1);
  const auto number = static_cast<std::size_t>(code);
  return number < names.size() ? names[number] : "unknown_code"; // from a newer peer
}

std::ostream& operator<<(std::ostream& to, ec code) { return to << to_string(code); }

std::string_view to_string(request_effect effect) noexcept {
  return effect == request_effect::not_applied ? "not_applied" : "unknown";
}

std::string_view to_string(failure_remedy remedy) noexcept {
  static constexpr auto names = std::to_array<std::string_view>(
      {"give_up", "retry", "wait", "find_leader", "reconnect", "reopen", "split"});
  static_assert(names.size() == static_cast<std::size_t>(failure_remedy::split) + 1);
  return names[static_cast<std::size_t>(remedy)];
}

bool retry_can_help(ec code) noexcept {
  using enum failure_remedy;
  const auto remedy = defaults_of(code).remedy;
  return remedy != give_up && remedy != reopen && remedy != split;
}

bool is_surely_not_taken(ec code) noexcept {
  return defaults_of(code).effect == request_effect::not_applied;
}

failure not_applied(failure why) {
  why.effect = request_effect::not_applied;
  return why;
}

failure perhaps_applied(failure why) {
  why.effect = request_effect::unknown;
  return why;
}

} // namespace waybill
