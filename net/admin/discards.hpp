// What an audit says about messages that no consumer has acknowledged, although the books balance.
// Source: docs/audit.md.
#pragma once

#include "net/admin/operation.hpp"

#include <map>

namespace waybill::admin {

/// One group's messages and dead letters of one cause, over all partitions.
struct discarded_messages {
  std::string topic{};
  std::string group{}; ///< empty: all groups, or the topic had none
  std::string cause{}; ///< empty: they have left the trash, which alone knows the cause
  std::uint64_t messages = 0;
  bool is_restorable = false;
  wall_time kept_until{}; ///< when the first of them leave the trash
  std::string command{};  ///< restores them
};
/// Messages that every group has started behind.
struct unclaimed_messages {
  std::string topic{};
  std::uint64_t messages = 0;
};
struct discard_summary {
  std::uint64_t restorable = 0;
  std::vector<discarded_messages> groups{}; ///< by topic and group
  std::vector<unclaimed_messages> unclaimed{};
  std::string incomplete_why{}; ///< why a part of the trash could not be listed
};
WAYBILL_HAS_TABLE(discard_summary);

/// Compares what the books count as discarded with what the trash still has.
class discard_counter {
public:
  /// @param books of a leader
  void add(const std::string& topic, const partition_books& books);
  /// Lists the trash. @param topic empty: all
  [[nodiscard]] discard_summary summarise(admin_api& client, const std::string& topic) const;

private:
  /// By topic and group: discarded, and not brought back.
  std::map<std::pair<std::string, std::string>, std::uint64_t> discarded_;
};

} // namespace waybill::admin
