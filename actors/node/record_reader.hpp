// A storage reader's work for Kafka's consumers. Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/serving/requests.hpp"
#include "storage/store.hpp"

namespace waybill {

/// Entries of about `bytes_max`, from the first message at or after `from` that is still there.
[[nodiscard]] result<std::vector<entry>> read_from(const store& data, partition_id partition,
                                                   message_offset from, std::uint64_t bytes_max);

/// The first record whose own timestamp is the query's or later, or is the highest of all.
/// @errors those of the store; `timed_out`: the deadline has passed
[[nodiscard]] result<found_offset> find_record(const store& data, partition_id partition,
                                               const time_search& search,
                                               std::chrono::steady_clock::time_point deadline);

} // namespace waybill
