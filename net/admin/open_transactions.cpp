// Follows a part to its anchor, and words the decisions that `transaction_handler` accepts.
#include "net/admin/open_transactions.hpp"

#include "net/admin/text.hpp"
#include "storage/model/transaction_records.hpp"

#include <algorithm>

namespace waybill::admin {

WAYBILL_TABLE(
    open_transaction, "OpenTransaction", "A transaction that is not decided yet",
    {
        WAYBILL_JSON(topic, "topic", "The topic at which it is committed or rolled back"),
        WAYBILL_JSON(receipt, "receipt", "Decides all of it"),
        WAYBILL_JSON(id, "id", "Null: it has none, or the caller may not see it").or_null(),
        WAYBILL_JSON(producer, "producer", "The producer group, or the protocol").or_null(),
        WAYBILL_JSON(user, "user"),
        WAYBILL_JSON(producer_id, "producer_id", "Of Kafka's producer").or_null(),
        WAYBILL_JSON(begun, "begun"),
        WAYBILL_JSON(age, "age_ms"),
        WAYBILL_JSON(needs_manage, "needs_manage", "Its own user also needs `manage` to decide it"),
        WAYBILL_JSON(on_commit, "on_commit",
                     "What a commit does; null: only its producer can commit")
            .or_null(),
        WAYBILL_JSON(on_rollback, "on_rollback", "What a rollback does"),
    });

namespace {

open_transaction transaction_as_listed(const undecided& row) {
  return {.topic = row.receipt.topic,
          .receipt = to_string(row.receipt),
          .id = row.id,
          .producer = row.group,
          .user = row.user,
          .producer_id = row.producer_id,
          .begun = row.prepared,
          .age = row.age};
}

open_transaction single_transaction(const undecided& message) {
  auto made = transaction_as_listed(message);
  made.on_commit =
      "The groups get the message. Commit it only if the producer's own transaction has committed.";
  made.on_rollback = "No group ever gets the message. Roll it back only if the producer's own "
                     "transaction can no longer commit.";
  return made;
}

open_transaction whole_transaction(const undecided& anchor) {
  auto made = transaction_as_listed(anchor);
  made.needs_manage = true;
  if (made.producer_id == 0) // only Kafka's producers name theirs
    made.id.clear();
  if (anchor.is_in_doubt)
    made.on_commit = "Its stored messages are published in all partitions. Commit it only if a "
                     "part of it is committed.";
  made.on_rollback =
      "No group ever gets its messages, in any partition, and the messages that it has "
      "acknowledged return. Its producer cannot commit it, and a Kafka producer is fenced.";
  return made;
}

open_transaction orphaned_part(const undecided& part) {
  auto made = transaction_as_listed(part);
  made.needs_manage = true;
  made.on_commit = "The decision about its transaction is lost. The groups get this partition's "
                   "part. Commit it only if another part is committed.";
  made.on_rollback =
      "The decision about its transaction is lost. No group ever gets this partition's part.";
  return made;
}

} // namespace

std::string producer_text(const open_transaction& of) {
  std::vector<std::string> parts;
  if (!of.producer.empty())
    parts.push_back(of.producer);
  if (!of.user.empty())
    parts.push_back("user " + of.user);
  if (of.producer_id != 0)
    parts.push_back("producer id " + std::to_string(of.producer_id));
  return joined(parts, ", ");
}

open_transaction transaction_finder::of(const undecided& message) {
  if (message.receipt.topic == transactions_topic)
    return whole_transaction(message);
  const auto whole = message.is_part ? parse_receipt(message.id) : std::nullopt;
  if (!whole)
    return single_transaction(message);
  if (message.is_in_doubt)
    return orphaned_part(message);
  if (const auto* const anchor = anchor_with(*whole))
    return whole_transaction(*anchor);
  auto hidden = message;
  hidden.receipt = *whole;
  hidden.id.clear();
  hidden.group.clear();
  return whole_transaction(hidden);
}

const undecided* transaction_finder::anchor_with(const receipt& wanted) {
  auto& page = pages_[wanted.partition];
  const auto find = [&]() -> const undecided* {
    const auto found = std::ranges::find(page, wanted, &undecided::receipt);
    return found == page.end() ? nullptr : &*found;
  };
  if (find() != nullptr || has_failed_)
    return find();
  try {
    page = cluster_.list_undecided(wanted.topic, wanted.partition, {}, wanted.offset).transactions;
  } catch (const client_error&) {
    has_failed_ = true;
  }
  return find();
}

} // namespace waybill::admin
