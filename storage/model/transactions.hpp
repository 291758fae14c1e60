// Transactional messages in entries and checkpoints, as plain values. Source:
// docs/half-messages.md.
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

/// The state store keeps each page as a dead letter of this group, under the page's end. No real
/// group can have that name.
inline constexpr std::string_view rollback_pages_group = "/rollbacks";

/// Old rolled-back ranges in the state store. Its content never changes.
struct rollback_page {
  offset_range span{}; ///< ends with a message that is not rolled back
  std::uint64_t ranges = 0;
  tally messages{};
  bool is_loaded = true; ///< the state has its ranges too
  friend bool operator==(const rollback_page&, const rollback_page&) = default;
};

/// Numbers are on disk.
enum class page_action : std::uint8_t {
  store = 1, ///< makes a loaded page of the ranges between the last page and `end`
  unload = 2,
  load = 3
};

struct page_change {
  page_action action = page_action::store;
  message_offset end{};                    ///< of the page
  std::vector<offset_range> rolled_back{}; ///< for load; of a store only once it is applied
  friend bool operator==(const page_change&, const page_change&) = default;
};

/// Body of a `decision` entry. It changes undecided messages only, and commits apply first.
struct decision_record {
  std::vector<offset_range> committed{};
  std::vector<offset_range> rolled_back{};
  std::vector<transaction_step> steps{}; ///< apply afterwards, in this order
  std::vector<page_change> pages{};      ///< likewise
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
  std::vector<rollback_page> pages{}; ///< ascending; `rolled_back` lacks the unloaded ones
  friend bool operator==(const transactions_snapshot&, const transactions_snapshot&) = default;
};

} // namespace waybill
