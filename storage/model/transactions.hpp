// Transactional messages in entries and checkpoints, as plain values. Source: docs/transactions.md.
#pragma once

#include "storage/model/tally.hpp"
#include "storage/model/transaction_records.hpp"
#include "storage/model/types.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace waybill {

struct undecided_message {
  transaction_name name{};
  std::string user{}; ///< who prepared it; empty: no login was needed
  log_position entry{};
  wall_time prepared{};
  friend bool operator==(const undecided_message&, const undecided_message&) = default;
};
using undecided_messages = std::map<message_offset, undecided_message>;

/// Body of a `decision` entry. It changes undecided messages only, and commits apply first.
struct decision_record {
  std::vector<offset_range> committed{};
  std::vector<offset_range> rolled_back{};
  std::vector<transaction_step> steps{}; ///< apply afterwards, in this order
  friend bool operator==(const decision_record&, const decision_record&) = default;
};

/// prepared = undecided + committed + rolled_back + expired.
struct transaction_counts {
  tally prepared{};
  tally committed{};
  tally rolled_back{}; ///< by a decision
  tally expired{};     ///< rolled back by the topic's retention
  friend bool operator==(const transaction_counts&, const transaction_counts&) = default;
};

struct transactions_snapshot {
  undecided_messages undecided{};
  std::vector<offset_range> rolled_back{}; ///< expired messages too; ascending
  message_offset known_from{};             ///< earlier rollbacks may be forgotten
  transaction_counts counts{};
  parts_snapshot parts{}; ///< their messages are undecided too
  home_snapshot home{};
  friend bool operator==(const transactions_snapshot&, const transactions_snapshot&) = default;
};

} // namespace waybill
