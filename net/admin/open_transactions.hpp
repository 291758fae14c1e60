// The transaction behind an undecided message, and the decisions that a person can make about it.
#pragma once

#include "net/admin/operation.hpp"

#include <map>

namespace waybill::admin {

/// A prepared message is its own transaction. One across partitions is decided as a whole.
struct open_transaction {
  std::string topic, receipt; ///< where a decision goes, and what it names
  std::string id;             ///< as its producer has named it; empty: it has none, or is hidden
  std::string producer;       ///< the producer group, or the protocol; empty: it is hidden
  std::string user;
  std::uint64_t producer_id = 0; ///< of Kafka's producer; 0: none
  wall_time begun{};
  milliseconds age{};
  bool needs_manage = false; ///< also its own user needs that grant to decide it
  /// What that decision does, as sentences; empty: the node refuses it.
  std::string_view on_commit{}, on_rollback{};
};
WAYBILL_HAS_TABLE(open_transaction); // `OpenTransaction`

/// `kafka, user anna, producer id 17`; not yet `printable`.
[[nodiscard]] std::string producer_text(const open_transaction& of);

/// Looks up the transactions of parts at their homes. Without the grant for that, or while a home
/// is offline, a transaction has only what its part knows.
class transaction_finder {
public:
  /// @param cluster outlives this
  explicit transaction_finder(admin_api& cluster) : cluster_{cluster} {}

  [[nodiscard]] open_transaction of(const undecided& message);

private:
  /// Null: it cannot be read.
  [[nodiscard]] const undecided* anchor_with(const receipt& wanted);

  admin_api& cluster_;
  std::map<std::uint32_t, std::vector<undecided>> pages_; ///< the last one of each home
  bool has_failed_ = false; ///< each further try could take a whole timeout
};

} // namespace waybill::admin
