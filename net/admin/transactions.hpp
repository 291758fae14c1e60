// Transactional messages: lists the undecided ones, decides them by their receipts, and writes both
// as JSON.
#pragma once

#include "net/admin/open_transactions.hpp"

namespace waybill::admin {

/// Splits `GROUP/ID` at the first slash, so an id may contain slashes.
/// @returns nothing unless both parts have 1 to 128 bytes
[[nodiscard]] std::optional<transaction_name> parse_transaction_name(std::string_view text);
/// Completes "must be …".
inline constexpr const char* transaction_name_syntax =
    "GROUP/ID, such as shop/order-17, with 1 to 128 bytes in each part";

struct transactions_request {
  std::string topic;
  std::string group{}; ///< of producers; empty: all
  std::optional<milliseconds> older{};
  std::optional<std::uint32_t> partition{};
  /// Where the list begins: the partition and offset after the last one of an earlier page.
  std::uint32_t from_partition = 0;
  message_offset from{};
};

/// Shows the undecided messages by partition and offset. `seen` returns false to end early.
/// @param absent hears of each partition that cannot answer now, which is then skipped. If unset,
///   such a partition makes the call throw
void list_transactions(admin_api& depot, const transactions_request& request,
                       const std::function<bool(const undecided&)>& seen,
                       const std::function<void(std::uint32_t, const failure&)>& absent = {});
/// The schema `Transaction`.
[[nodiscard]] json transaction_json(const undecided& message, const open_transaction& whole);

/// The warning of a seek or a purge that skips at most so many undecided messages.
[[nodiscard]] std::string skipped_undecided_text(std::uint64_t count);

enum class decision_kind : std::uint8_t { commit, rollback };

/// What became of one decision.
struct decided_receipt {
  std::string receipt; ///< as given
  /// `committed` or `rolled-back`: as was asked, by this call or an earlier one. Else `failed`.
  std::string outcome;
  std::string code{}, detail{};        ///< of a failure
  bool retry = false;                  ///< the same decision may succeed later
  std::string_view effect{}, remedy{}; ///< of a failure
};
WAYBILL_HAS_TABLE(decided_receipt); // `TransactionDecision`

[[nodiscard]] decided_receipt decided_as(std::string receipt, decision_kind kind,
                                         const result<void>& done);

struct decision_counts {
  std::uint64_t committed = 0, rolled_back = 0, failed = 0;
  void add(const decided_receipt& one);
};
WAYBILL_HAS_TABLE(decision_counts);

/// Decides in as few calls as possible. A text that is no receipt, a refusal and a partition that
/// does not answer fail only the receipts concerned.
/// @param topic receipts of any other topic fail with `bad_argument`; empty: any topic
/// @returns one result for each text, in their order
[[nodiscard]] std::vector<decided_receipt>
decide_transactions(admin_api& depot, const std::vector<std::string>& receipts, decision_kind kind,
                    const std::string& topic = {});
/// The schema `TransactionsDecided`: the counts, and the results as `items`.
[[nodiscard]] json decided_json(const std::vector<decided_receipt>& results);

} // namespace waybill::admin
