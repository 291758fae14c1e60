// Callbacks and no coroutines: this runs for every batch.
#include "net/kafka/produce_handler.hpp"

#include "actors/admin/topic_requests.hpp"
#include "actors/figures/edge_counters.hpp"
#include "actors/figures/kafka_metrics.hpp"
#include "storage/kafka/batch_options.hpp"
#include "storage/model/request_names.hpp"

namespace waybill::kafka {

namespace {

/// Clients with `acks=1` may name a timeout that no sync can meet, since Kafka ignores it then.
constexpr milliseconds produce_timeout_min{1'000}, produce_timeout_max{300'000};
/// At most, and always less than the request's timeout, after which its client would send it again.
constexpr milliseconds room_wait_max{20'000};

constexpr milliseconds gaps_expected_for{10'000};
constexpr std::size_t refused_batches_max = 10'000;
/// A changed setting of a topic takes effect after this time.
constexpr milliseconds settings_valid_for{250};

bool is_retried(error code) {
  return code == error::unknown_topic_or_partition || code == error::not_leader_or_follower ||
         code == error::request_timed_out || code == error::not_enough_replicas ||
         code == error::storage_error;
}

} // namespace

void produce_handler::handle(const std::shared_ptr<pending_produce>& produce) {
  const auto timeout =
      produce->message.acks == 0
          ? produce_timeout_max
          : std::clamp(produce->message.timeout, produce_timeout_min, produce_timeout_max);
  produce->room_deadline = client_.on().now() + std::min(room_wait_max, timeout * 3 / 4);
  produce->unanswered = 1; // a batch that is refused at once must not end the request
  for (auto& topic : produce->message.topics) {
    auto found = topics_.end();
    for (auto& each : topic.partitions) {
      if (is_retried(each.outcome.code)) // it could not join its transaction
        gaps_expected_until_ = client_.on().now() + gaps_expected_for;
      if (!each.outcome.is_ok())
        continue;
      if (found == topics_.end())
        found = find_or_add(topic.name);
      each.outcome.code = error::request_timed_out; // until its answer comes
      ++produce->unanswered;
      found->second.waiting.push_back({produce, &each, topic.name});
    }
    if (found != topics_.end())
      send_waiting(found);
  }
  if (--produce->unanswered == 0)
    return finish(*produce);
  produce->timer =
      client_.on().start_timer(timeout + client_.charge_published(0),
                               [this, alive = std::weak_ptr{is_alive_}, late = produce.get()] {
                                 if (!alive.expired())
                                   finish(*late);
                               });
}

auto produce_handler::find_or_add(std::string_view topic) -> topic_map::iterator {
  if (const auto found = topics_.find(topic); found != topics_.end())
    return found;
  if (topics_.size() == client_.node().bounds().net.sessions_max)
    std::erase_if(topics_, [](const topic_map::value_type& each) {
      return each.second.waiting.empty() && each.second.in_flight == 0;
    });
  return topics_.try_emplace(std::string{topic}).first;
}

void produce_handler::send_waiting(topic_map::iterator topic) {
  auto& to = topic->second;
  if (to.is_opening)
    return;
  if (client_.node().partitions_of(to.id, to.partitions) > to.partitions)
    to.is_stale = to.has_grown = true;
  if (!to.producer || !to.producer->is_open() || to.is_stale) {
    if (to.in_flight == 0 && to.waiting.empty())
      topics_.erase(topic);
    else if (to.in_flight == 0)
      open(topic);
    return;
  }
  if (!to.waiting.empty() && client_.on().now() >= to.settings_expire)
    return read_settings(topic);
  for (; !to.waiting.empty() && to.in_flight < client_.node().bounds().net.in_flight_max;
       to.waiting.pop_front())
    send(topic, to.waiting.front());
}

void produce_handler::send(topic_map::iterator topic, const queued_batch& batch) {
  auto& to = topic->second;
  const auto records = batch.partition->records;
  if (records.size() > to.rules.bytes_max)
    return settle(batch, {error::message_too_large,
                          "the batch has " + std::to_string(records.size()) +
                              " bytes, and max.message.bytes of topic \"" + topic->first +
                              "\" is " + std::to_string(to.rules.bytes_max)});
  const auto now = tls::time_now();
  if (auto timely =
          check_timestamps(records, to.rules, now, client_.node().bounds().net.batch_bytes_max);
      !timely.is_ok())
    return settle(batch, std::move(timely));
  // This error makes a client read the metadata. Only an idempotent one surely repeats in order.
  if (std::exchange(to.has_grown, false) && sequence_of(*batch.partition))
    return settle(batch, {error::not_leader_or_follower, "the topic has more partitions now"});
  const auto* const lowest = lowest_refused(batch);
  const batch_options options{
      std::max(batch.of->room_deadline - client_.on().now(), milliseconds{0}),
      to.rules.has_append_time ? now.time_since_epoch().count() : 0,
      lowest && lowest->is_unknown && lowest->sequence == sequence_of(*batch.partition),
      to.rules.needs_keys};
  ++to.in_flight;
  to.producer->publish(
      {static_cast<std::uint32_t>(batch.partition->index), options.number(), options.previous(),
       batch.of->frame.slice(records)},
      [this, topic, batch, time = options.append_time](const result<publish_outcome>& outcome) {
        const auto& why = outcome ? outcome->why : outcome.error();
        const bool is_unknown = outcome && why.code == ec::unknown_producer;
        const auto code = is_unknown ? error::not_enough_replicas : produce_error_of(why.code);
        if (why.code == ec::none) {
          confirm(batch, *outcome);
          batch.partition->timestamp = time > 0 && !outcome->repeated ? time : -1;
        } else if ((code == error::not_enough_replicas || code == error::storage_error) &&
                   !sequence_of(*batch.partition)) {
          batch.of->ends_connection = true;
        }
        settle(batch, {code, why.detail});
        if (auto* const refused = is_unknown ? lowest_refused(batch) : nullptr)
          refused->is_unknown |= refused->sequence == sequence_of(*batch.partition);
        topic->second.is_stale |= why.code == ec::unknown_topic;
        --topic->second.in_flight;
        send_waiting(topic);
      });
}

/// Without an answer, the last known ones apply.
void produce_handler::read_settings(topic_map::iterator topic) {
  topic->second.is_opening = true;
  client_.ask(model::resolve_topic_request{topic->first},
              [this, topic, alive = std::weak_ptr{is_alive_}](const result<resolved_ptr>& answer) {
                if (alive.expired())
                  return;
                auto& to = topic->second;
                if (answer)
                  to.rules = batch_rules_of((*answer)->kafka);
                to.is_opening = false;
                to.settings_expire = client_.on().now() + settings_valid_for;
                send_waiting(topic);
              });
}

void produce_handler::open(topic_map::iterator topic) {
  auto& to = topic->second;
  to.is_opening = true;
  to.is_stale = false;
  to.settings_expire = {};
  to.producer.reset();
  to.producer = client_.open_producer(
      {topic->first, std::string{kafka_producer}},
      {.timeout = {produce_timeout_max}, .has_node_name = true, .is_memory_reserved = true},
      [this, topic](const result<producer_info>& opened) {
        topic->second.is_opening = false;
        topic->second.id = opened ? opened->topic : topic_id{};
        topic->second.partitions =
            opened ? static_cast<std::uint32_t>(opened->partitions.size()) : 0;
        if (!opened) // nothing is stored, so the client may go to another node
          for (const auto& each : std::exchange(topic->second.waiting, {}))
            settle(each, {read_error_of(opened.error().code), opened.error().detail});
        send_waiting(topic);
      });
}

void produce_handler::confirm(const queued_batch& batch, const publish_outcome& outcome) {
  const auto& node = client_.node();
  const auto confirmed = batch.of->then ? declared_records(*batch.partition) : 0;
  node.edges()->count(edge_protocol::kafka, {.confirmed = confirmed, .stored = outcome.messages});
  node.kafka().produced += confirmed;
  batch.partition->offset = static_cast<std::int64_t>(outcome.first.value);
  batch.partition->log_start = static_cast<std::int64_t>(outcome.log_start.value);
}

auto produce_handler::key_of(const queued_batch& batch) -> stream_key {
  return {hash_of(batch.topic).low + static_cast<std::uint32_t>(batch.partition->index),
          sequence_of(*batch.partition).value_or(batch_sequence{-1}).producer};
}

auto produce_handler::lowest_refused(const queued_batch& batch) -> refused_batch* {
  const auto found = refused_.empty() ? refused_.end() : refused_.find(key_of(batch));
  return found == refused_.end() ? nullptr : &found->second;
}

void produce_handler::note_outcome(const queued_batch& batch, error code) {
  const auto sequence = sequence_of(*batch.partition);
  if (!sequence)
    return;
  auto* const lowest = lowest_refused(batch);
  if (!is_retried(code)) {
    if (lowest && (code == error::none || lowest->sequence == *sequence))
      refused_.erase(key_of(batch));
  } else if (!lowest || sequence->epoch > lowest->sequence.epoch || *sequence < lowest->sequence) {
    if (lowest || refused_.size() < refused_batches_max)
      refused_[key_of(batch)] = {*sequence};
  }
}

void produce_handler::settle(const queued_batch& batch, status outcome) {
  if (outcome.code != error::out_of_order_sequence_number)
    note_outcome(batch, outcome.code);
  // A refusal leaves a gap before the batches that are on their way. If librdkafka hears of that,
  // it sends all unanswered batches again under a new epoch, and the stored ones are doubled.
  if (is_retried(outcome.code))
    gaps_expected_until_ = client_.on().now() + gaps_expected_for;
  else if (outcome.code == error::out_of_order_sequence_number &&
           client_.on().now() < gaps_expected_until_)
    outcome.code = error::not_enough_replicas;
  // Most clients show only the code. Finding another leader is routine.
  if (!outcome.is_ok() && outcome.code != error::not_leader_or_follower)
    client_.node().log_refusal(client_.address(), outcome.message);
  batch.partition->outcome = std::move(outcome);
  if (--batch.of->unanswered == 0)
    finish(*batch.of);
}

void produce_handler::finish(pending_produce& produce) {
  const auto then = std::exchange(produce.then, {});
  if (!then)
    return;
  auto& errors = client_.node().kafka().produce_errors;
  for (const auto& topic : produce.message.topics)
    for (const auto& each : topic.partitions)
      if (!each.outcome.is_ok())
        ++errors.at(static_cast<std::size_t>(each.outcome.code) + 1);
  then(produce);
}

} // namespace waybill::kafka
