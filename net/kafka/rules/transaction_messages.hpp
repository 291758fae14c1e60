// The requests to a transaction's coordinator, and their responses. After a read, the caller checks
// `reader::good`.
#pragma once

#include "actors/rules/serving/transaction_requests.hpp"
#include "net/kafka/rules/apis.hpp"
#include "net/kafka/rules/log_messages.hpp"

#include <set>

namespace waybill::kafka {

// From these versions on, partitions join by themselves, and each transaction has an epoch of its
// own (KIP-890).
inline constexpr std::int16_t first_joining_produce = 12, first_joining_offset_commit = 5,
                              first_raising_end = 5;

/// InitProducerId, AddPartitionsToTxn, AddOffsetsToTxn or EndTxn. Each uses only its own fields.
struct transaction_message {
  std::optional<std::string_view> name{}; ///< the transactional id
  transaction_producer producer{};
  std::chrono::milliseconds timeout{};
  log_topics topics{};
  std::string_view group{};
  bool commits = false;
};
[[nodiscard]] transaction_message read_transaction_request(api key, reader& in);
[[nodiscard]] transaction_producer read_producer(reader& in);

/// For all of these but AddPartitionsToTxn.
void write_transaction_response(api key, writer& out, error code, const transaction_producer& next);
void write_add_partitions(writer& out, const log_topics& topics);

/// For the failure of a `transaction_request`, as a client of that version understands it.
[[nodiscard]] error transaction_error_of(ec code, api key, std::int16_t version);

/// ListTransactions.
struct transaction_filter {
  std::set<std::string_view> states{};
  std::set<std::int64_t> producers{};
  std::chrono::milliseconds duration{-1}; ///< only those that have run for longer; negative: all

  [[nodiscard]] bool lists(const described_name& name, wall_time now) const;
};
[[nodiscard]] transaction_filter read_list_transactions(reader& in);
void write_list_transactions(writer& out, error code, const transaction_filter& asked,
                             const std::vector<described_name>& names);

struct described_transaction {
  described_name state{};
  error code = error::none;
};
[[nodiscard]] std::vector<described_transaction> read_describe_transactions(reader& in);
void write_describe_transactions(writer& out, const std::vector<described_transaction>& all);

} // namespace waybill::kafka
