// Checks a native batch, or converts one of Kafka's.
#include "actors/session/producer_checks.hpp"

#include "actors/access/reserved_producers.hpp"
#include "storage/amqp/names.hpp"
#include "storage/kafka/batch_options.hpp"
#include "storage/kafka/record_batch.hpp"
#include "storage/model/transaction_entries.hpp"

namespace waybill {

result<void> convert_records(publish_request& request, shared_bytes& batch,
                             const net_limits& limits, std::string_view user) {
  const auto options = kafka::batch_options::from(request.number, request.previous);
  auto converted = kafka::convert(batch.view(),
                                  {limits.batch_messages_max, limits.message_bytes_max,
                                   limits.batch_bytes_max, options.needs_keys},
                                  options.append_time);
  if (!converted)
    return converted.error();
  batch = std::move(converted->batch);
  if (!user.empty()) {
    const auto plain = plain_batch(batch);
    if (auto why = plain ? check_user_ids(plain->view(), user) : plain.error())
      return *std::move(why);
  }
  if (const auto id = converted->producer_id)
    request.producer = kafka_producer_of(*id);
  request.opened = {converted->producer_epoch};
  request.number = {converted->first_sequence};
  request.previous = {
      static_cast<std::uint64_t>(std::max<std::int64_t>(converted->highest_timestamp, 0))};
  request.hash = converted->content;
  request.messages = converted->records;
  request.is_prepared = converted->is_transactional;
  return {};
}

batch_kind kind_of(const publish_request& request) {
  return request.is_prepared && !is_part_producer(request.producer) ? batch_kind::prepared
                                                                    : batch_kind::plain;
}

net_limits limits_of_session(const limits& all, std::string_view producer) {
  auto own = limits_of_producer(all, producer);
  if (producer == kafka_producer) {
    own.batch_messages_max = all.kafka.batch_records_max;
    own.in_flight_max = UINT32_MAX; // the gateway holds further batches back
  }
  return own;
}

result<void> complete_request(publish_request& request, const shared_bytes& batch,
                              const net_limits& limits, const open_producer_call& producer) {
  const auto checked = check_sent(batch.view(), kind_of(request), limits, producer.sender);
  if (!checked)
    return checked.error();
  request.hash = hash_of(batch.view());
  request.messages = checked->messages;
  request.timed = checked->timed;
  request.is_divisible = producer.name.starts_with(amqp::producer_prefix);
  return {};
}

result<std::string> changed_batch(std::string_view plain, const interception& answer,
                                  batch_kind kind, const net_limits& limits) {
  auto changed = with_headers(plain, answer.changed);
  if (!changed)
    return changed;
  if (const auto fits = check_sent(*changed, kind, limits, {}); !fits)
    return fits.error();
  if (changed->size() > limits.batch_bytes_max)
    return failure{ec::batch_too_large, "more than net.batch-bytes-max allows"};
  return changed;
}

shared_bytes body_of(const open_producer_call& producer, const publish_request& r,
                     shared_bytes batch, std::optional<hash128> sent) {
  thread_local publish_body body; // only for the memory of its name
  body = {std::move(body.producer.assign(r.producer)),
          r.opened,
          r.number,
          r.previous,
          batch.view(),
          sent};
  if (producer.name == kafka_producer)
    body.sent = r.hash;
  if (r.is_prepared)
    body.user = producer.transaction_owner;
  return encode_publish_body(body, std::move(batch));
}

failure without_leader(const std::string& topic, std::uint32_t partition) {
  return {ec::not_leader, partition_text(topic, partition) + " has no leader now; try again"};
}

failure without_answer(const std::string& topic, std::uint32_t partition) {
  return {ec::not_leader, partition_text(topic, partition) +
                              " cannot confirm messages now: check that enough of its replicas "
                              "are in sync, and try again"};
}

std::optional<failure> bad_opening(const open_producer_call& request) {
  for (const auto& each : {request.topic, request.name})
    if (!is_valid_name(each))
      return failure{ec::bad_name, "\"" + each +
                                       "\" is not a valid name: use 1 to 128 characters of a-z "
                                       "A-Z 0-9 . _ -, not beginning with a dot"};
  if (is_transfer_producer(request.name))
    return failure{ec::not_allowed,
                   "\"" + request.name +
                       "\" is reserved for redriving dead letters: choose another name"};
  return std::nullopt;
}

std::optional<failure> beyond_limits(const shared_bytes& batch, std::size_t unanswered,
                                     const net_limits& limits) {
  if (unanswered >= limits.in_flight_max)
    return failure{
        ec::overloaded,
        "this producer has reached the number of unconfirmed batches that net.in-flight-max (" +
            std::to_string(limits.in_flight_max) + ") allows"};
  if (batch.size() > limits.batch_bytes_max)
    return failure{ec::batch_too_large, "the batch has " + std::to_string(batch.size()) +
                                            " bytes, more than net.batch-bytes-max (" +
                                            std::to_string(limits.batch_bytes_max) +
                                            ") allows: send smaller batches"};
  return std::nullopt;
}

std::uint32_t first_count_of(const topic_view& topic) {
  return topic.earlier_counts.empty() ? static_cast<std::uint32_t>(topic.partitions.size())
                                      : topic.earlier_counts.front();
}

/// The first partitions differ if the name came during a growth. The lowest count holds.
std::optional<failure> pin_count(producer_info& answer, const open_producer_call& request) {
  const auto count = answer.pinned = static_cast<std::uint32_t>(answer.partitions.size());
  if (!request.partitions.empty() || request.named == naming::drawn || request.is_for_parts ||
      request.name == kafka_producer)
    return std::nullopt;
  std::optional<std::uint32_t> lowest, closed;
  for (std::uint32_t number = 0; number < answer.first_count; ++number)
    if (const auto& each = answer.partitions[number]; each.why.code != ec::none)
      closed = number;
    else
      lowest =
          std::min(lowest.value_or(UINT32_MAX), std::max(each.first_count, answer.first_count));
  if (lowest > count)
    return failure{ec::partition_offline,
                   "topic \"" + request.topic + "\" has just grown; try again"};
  if (count == answer.first_count)
    return std::nullopt;
  answer.pinned = closed && lowest != answer.first_count ? 0 : lowest.value_or(0);
  if (request.knows_growth)
    return std::nullopt;
  if (answer.pinned == 0)
    return without_leader(request.topic, closed.value_or(0));
  answer.partitions.resize(answer.pinned);
  return std::nullopt;
}

} // namespace waybill
