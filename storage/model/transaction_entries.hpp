// How prepared entries say that they belong to a transaction across partitions.
// Source: docs/internals/format.md.
#pragma once

#include "storage/model/entry.hpp"
#include "storage/model/request_names.hpp"
#include "storage/model/transaction_records.hpp"

namespace waybill {

/// The producer of anchors. That of a part's batch is its anchor's receipt, which begins alike. No
/// client can open such a name.
inline constexpr std::string_view anchor_producer = "waybill.transactions/";

/// The fence of the commit of a held position. Its own was checked when it was held.
inline constexpr std::uint64_t fence_of_transaction = UINT64_MAX;

[[nodiscard]] inline receipt receipt_of(const transaction_id& id) {
  return {std::string{transactions_topic}, id.home.number, id.anchor, id.entry};
}
[[nodiscard]] inline std::string to_string(const transaction_id& id) {
  return to_string(receipt_of(id));
}

/// Of a prepared batch: whether it belongs to a part, and so has no `transaction_name`s.
[[nodiscard]] inline bool is_part_producer(std::string_view name) {
  return (name.starts_with(anchor_producer) && name != anchor_producer) || is_kafka_producer(name);
}

/// The transaction that a prepared batch names; `opened` is the id of its home's topic. None also
/// for Kafka's batches, which belong to their producer's open part.
[[nodiscard]] inline std::optional<transaction_id> transaction_of(const publish_body& body) {
  const auto anchor =
      body.producer.starts_with(anchor_producer) ? parse_receipt(body.producer) : std::nullopt;
  if (!anchor)
    return std::nullopt;
  return transaction_id{
      anchor->entry, {topic_id{body.opened.value}, anchor->partition}, anchor->offset};
}

} // namespace waybill
