// The codes' names, and the codes for which a retry can help.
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
                                                                 "queue_full"});
  static_assert(names.size() == static_cast<std::size_t>(ec::queue_full) + 1);
  const auto number = static_cast<std::size_t>(code);
  return number < names.size() ? names[number] : "unknown_code"; // from a newer peer
}

std::ostream& operator<<(std::ostream& to, ec code) { return to << to_string(code); }

bool retry_can_help(ec code) noexcept {
  switch (code) {
  case ec::not_leader:
  case ec::overloaded:
  case ec::storage_failed: // the node lets go, and starts again on what is really on the disk
  case ec::stopping:
  case ec::timed_out:
  case ec::disk_full:
  case ec::partition_offline:
  case ec::unreachable:
  case ec::extension_failed:
  case ec::queue_full:
    return true;
  // Waiting does not cure these two codes. After `out_of_order` the producer first sends the
  // missing batch; after `unknown_producer` it opens itself again. A blind repeat would fail again,
  // so the client library handles each code by name.
  case ec::out_of_order:
  case ec::unknown_producer:
  default:
    return false;
  }
}

bool is_surely_not_taken(ec code) noexcept {
  switch (code) {
  case ec::overloaded:
  case ec::disk_full:
  case ec::partition_offline:
  case ec::unknown_topic:
  case ec::unknown_partition:
  case ec::bad_argument:
  case ec::message_too_large:
  case ec::batch_too_large:
  case ec::malformed_batch:
  case ec::fenced:
  case ec::number_reused: // the number holds other bytes
  case ec::out_of_order:
  case ec::unknown_producer:
  case ec::rejected:
  case ec::extension_failed:
  case ec::queue_full:
    return true;
  default:
    return false;
  }
}

} // namespace waybill
