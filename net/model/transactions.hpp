// Transactional messages, as calls take and return them. Source: docs/half-messages.md.
#pragma once

#include "storage/model/error.hpp"
#include "storage/model/types.hpp"

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace waybill {

using std::chrono::milliseconds;

/// What the application knows of its own transaction. `unknown` decides nothing.
enum class transaction_outcome : std::uint8_t { commit, rollback, unknown };

struct receipt_decision {
  waybill::receipt receipt; ///< of the prepared message
  transaction_outcome outcome = transaction_outcome::unknown;
};

/// A message that is prepared, and neither committed nor rolled back.
struct undecided {
  waybill::receipt receipt;
  std::string group, id; ///< as given to `prepare`
  std::string user;      ///< who opened the producer
  wall_time prepared{};
  milliseconds age{};            ///< by the leader's clock
  bool is_part = false;          ///< of a transaction across partitions, whose receipt is `id`
  bool is_in_doubt = false;      ///< such a transaction, or its part, awaits an operator's decision
  std::uint64_t producer_id = 0; ///< of Kafka's producer; 0: none
};
/// Which undecided messages to list.
struct undecided_options {
  std::string group{};                      ///< of producers; empty: all
  milliseconds older{0};                    ///< only those prepared at least this long ago
  std::optional<std::uint32_t> partition{}; ///< none: all
};
struct undecided_page {
  std::vector<undecided> transactions{}; ///< ascending
  message_offset next{};                 ///< where the next page begins
  bool more = false;
};

/// A partition's transactional messages, ever. `prepared` is the sum of the others.
struct transaction_totals {
  std::uint64_t prepared = 0, undecided = 0, committed = 0;
  std::uint64_t rolled_back = 0; ///< by a decision
  std::uint64_t expired = 0;     ///< rolled back by the topic's retention
};

/// Looks up the outcome of a transaction. An exception counts as `unknown`.
using transaction_checker = std::function<transaction_outcome(const undecided&)>;

struct check_back_options {
  milliseconds interval{5'000}; ///< from the end of one pass to the start of the next
  milliseconds older{10'000};   ///< younger transactions are left to their producers
  bool once = false;            ///< return after one pass
  /// Called for each transaction that was checked: with the checker's answer, and with the result
  /// of the decision, or the checker's exception as `rejected`. If unset, failures go to
  /// `client_options::log`.
  std::function<void(const undecided&, transaction_outcome, const result<void>&)> checked{};
};
/// How often a check ended in each way. A transaction that stays undecided counts in every pass.
struct check_back_counts {
  std::uint64_t committed = 0, rolled_back = 0, unknown = 0;
  std::uint64_t failed = 0; ///< the checker threw, or the decision was refused
};

} // namespace waybill
