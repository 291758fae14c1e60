// The steps of a message's trace that concern transactions.
#include "actors/rules/books/story.hpp"
#include "actors/rules/delivery/offset_set.hpp"
#include "storage/model/compression.hpp"
#include "storage/model/records_codec.hpp"
#include "storage/model/transaction_entries.hpp"

#include <array>

namespace waybill {

namespace {

/// By `decision_cause`.
constexpr std::array<const char*, 5> rollback_reasons{"", "it timed out",
                                                      "its name or key was used again",
                                                      "a partition refused it", "by an operator"};

} // namespace

result<void> storyteller::read_prepared(const struct entry& e, const publish_body& body) {
  story_.transaction = message_outcome::unknown;
  auto& prepared = tell(e, kind::prepared);
  if (is_part_producer(body.producer)) {
    story_.transaction_group = transactions_topic;
    if (const auto id = transaction_of(body)) { // Kafka's batches learn it from their end
      story_.transaction_id = to_string(*id);
      prepared.id = message_id(transactions_topic, id->home.number, id->anchor);
    }
    if (body.producer == kafka_producer)
      roll_back(e, "it only marks the end of a transaction");
    return {};
  }
  const auto plain = plain_batch(e.body.slice(body.batch));
  if (!plain)
    return plain.error();
  const auto names = transactions_of(plain->view());
  if (!names)
    return names.error();
  if (story_.place < names->size()) {
    story_.transaction_group = (*names)[story_.place].group;
    story_.transaction_id = (*names)[story_.place].id;
  }
  return {};
}

/// The first decision wins. If that one was dropped from the log, a later one must not pass for it.
void storyteller::read(const decision_record& r, const struct entry& e) {
  for (const auto& step : r.steps)
    read(step, e);
  if (is_decided_ || (story_.is_there && story_.transaction == message_outcome::plain))
    return;
  const auto deciding = r.steps.empty() ? transaction_step{} : r.steps.front();
  if (offset_set{r.committed}.contains(asked_.offset) &&
      asked_.outcome != message_outcome::rolled_back) {
    is_decided_ = true;
    story_.transaction = message_outcome::committed;
    tell(e, kind::released);
  } else if (offset_set{r.rolled_back}.contains(asked_.offset) &&
             asked_.outcome != message_outcome::committed) {
    roll_back(e, rollback_reasons.at(static_cast<std::size_t>(deciding.cause)));
  }
  if (is_decided_ && deciding.action == transaction_action::end)
    story_.transaction_id = to_string(deciding.id);
}

void storyteller::roll_back(const struct entry& e, const std::string& reason) {
  is_decided_ = true;
  story_.transaction = message_outcome::rolled_back;
  tell(e, kind::rolled_back).reason = reason;
  for (auto& [group, of] : parts_)
    of.is_settled = true;
}

void storyteller::read(const transaction_step& step, const struct entry& e) {
  const auto& id = step.id;
  const auto anchor = message_id(transactions_topic, id.home.number, id.anchor);
  const bool is_anchor = id.home == e.partition && id.anchor == asked_.offset;
  if (is_anchor)
    for (const auto& each : step.parts)
      tell(e, kind::joined).id = partition_text(each.topic, each.partition.number);
  if (offset_set{step.acks.messages}.contains(asked_.offset)) {
    auto& held = tell(e, kind::held, step.acks.group);
    held.id = anchor;
    held.attempt = attempt_held(step.acks.group);
  }
  if (step.action == transaction_action::hold_position && asked_.offset < step.position.offset &&
      !parts_[step.position.group].is_settled)
    tell(e, kind::held, step.position.group).id = anchor;
}

} // namespace waybill
