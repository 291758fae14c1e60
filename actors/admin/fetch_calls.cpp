// From a fetch to the leaders' entries, and from those to Kafka's record batches.
#include "actors/admin/fetch_calls.hpp"

#include "actors/figures/figures_board.hpp"
#include "actors/partition/actor_hosts.hpp"
#include "actors/rules/delivery/offset_ranges.hpp"
#include "actors/rules/filter/header_reader.hpp"
#include "actors/rules/serving/fetch_handler.hpp"
#include "storage/kafka/record_batch.hpp"
#include "storage/model/compression.hpp"
#include "storage/model/kafka_epochs.hpp"
#include "storage/model/request_names.hpp"

#include <algorithm>
#include <array>

namespace waybill {

namespace {

/// A changed setting of a topic takes effect after this time. A changed leader does so at once.
constexpr milliseconds topics_valid_for{1'000};
/// Beyond its wait, a fetch passes over invisible messages for so long.
constexpr milliseconds gap_search_max{5'000};
/// Of one read, which holds the reader's thread and as much memory again.
constexpr std::uint64_t read_bytes_max = 2U << 20U;
/// Of a read while unread responses fill the memory.
constexpr std::uint64_t read_bytes_min = 32U << 10U;

/// None: the producer's.
std::optional<kafka::codec> codec_of(const topic_view& topic) {
  constexpr std::array<std::string_view, 5> names{"uncompressed", "gzip", "snappy", "lz4", "zstd"};
  const auto setting = topic.kafka.configs.find("compression.type");
  const auto* const name = setting == topic.kafka.configs.end()
                               ? names.end()
                               : std::ranges::find(names, setting->second);
  if (name == names.end())
    return std::nullopt;
  return static_cast<kafka::codec>(name - names.begin());
}

std::string traced_client(std::string_view id) {
  std::string name{id.substr(0, 128)};
  std::ranges::replace_if(
      name, [](char c) { return c < ' ' || c > '~'; }, '?');
  return name;
}

/// By the batch's own times: the partition's state forgets those of settled messages.
result<offset_ranges> expired_in(const entry& e, const shared_bytes& batch, wall_time now) {
  const auto plain = plain_batch(batch);
  const auto times = plain ? times_of(plain->view(), e.first_offset, e.stamped) : plain.error();
  if (!times)
    return times.error();
  offset_ranges expired;
  for (const auto& [offset, each] : *times)
    if (each.expires != wall_time{} && each.expires <= now)
      add_behind(expired, just(offset));
  return expired;
}

/// @param sent gets the offsets of the encoded records
result<kafka::encoded_batch> encode_visible(const entry& e, const fetch_result& found,
                                            const topic_view& topic,
                                            kafka::encoding_options options, offset_ranges& sent) {
  const auto body = decode_publish_body(e.body.view());
  if (!body)
    return body.error();
  const auto batch = e.body.slice(body->batch);
  auto visible = common(found.visible, {offsets_of(e)});
  if (!is_kafka_producer(body->producer) && !topic.kafka.fetch_ignores_times) {
    const auto expired = expired_in(e, batch, found.now);
    if (!expired)
      return expired.error();
    visible = without(visible, without(*expired, found.revived));
  }
  options.visible = visible;
  options.decode_headers = filtering::header_reader::decode_amqp;
  auto encoded = kafka::encode_records(batch, options);
  for (const auto& each : visible)
    if (encoded && each.first < encoded->next)
      add_behind(sent, {each.first, std::min(each.end, encoded->next)});
  return encoded;
}

/// @pre this node leads the partition
std::optional<failure> wrong_epoch(const topic_view::place& partition, std::int32_t named) {
  const auto own = kafka::leader_epoch_of(partition.leading);
  if (named < kafka::own_epochs_from || own < 0 || named == own)
    return std::nullopt;
  return failure{named < own ? ec::fenced : ec::out_of_order,
                 "the partition has another leader epoch: ask for the metadata again"};
}

/// Why this node does not serve the partition to Kafka's clients; none: it leads it.
std::optional<failure> not_led_here(const admin_context& session, const topic_view& topic,
                                    std::uint32_t partition) {
  if (partition >= topic.partitions.size())
    return no_partition(topic, partition);
  const auto& leader = topic.partitions[partition].leader;
  if (leader && leader.node() == session.self->node())
    return std::nullopt;
  return failure{ec::not_leader, "this node does not lead " +
                                     partition_text(topic.name, partition) +
                                     ": ask for the metadata again"};
}

void find_offset(const topic_view& topic, const model::find_offset_request& request,
                 const admin_reply<found_offset>& reply) {
  if (const auto why = not_led_here(reply.session(), topic, request.partition))
    return reply.refuse(*why);
  const auto& partition = topic.partitions[request.partition];
  if (const auto why = wrong_epoch(partition, request.leader_epoch))
    return reply.refuse(*why);
  auto query = request.query;
  query.ignores_times = topic.kafka.fetch_ignores_times;
  reply.await<found_offset>(reply.request(partition.leader, atom::fetch_v, query),
                            [reply, query, leading = partition.leading](found_offset found) {
                              if (found.offset && query.what != offset_query::kind::epoch_end)
                                found.leader_epoch = kafka::leader_epoch_of(leading);
                              reply.send(std::move(found));
                            });
}

void serve(const model::find_offset_request& request, const admin_reply<found_offset>& reply) {
  reply.with_topic(request.topic, [&request, reply](const topic_view& found) {
    find_offset(found, request, reply);
  });
}

call_terms terms(const model::delete_records_request& request, const admin_caller& /*caller*/) {
  const auto end = request.before ? "offset " + std::to_string(request.before->value) : "the end";
  return managing(request.topic, "topic purge", "up to " + end + in_partition(request.partition));
}

void serve(const model::delete_records_request& request, const admin_reply<found_offset>& reply) {
  reply.with_topic(request.topic, [&request, reply](const topic_view& found) {
    if (const auto why = not_led_here(reply.session(), found, request.partition))
      return reply.refuse(*why);
    const auto before = request.before.value_or(fetch_handler::up_to_high_watermark);
    reply.relay<found_offset>(reply.request(found.partitions[request.partition].leader,
                                            atom::fetch_v, before,
                                            discarded_by(reply.caller(), disposal::to_trash)));
  });
}

call_terms terms(const model::fetch_records_request& request, const admin_caller& /*caller*/) {
  call_terms made{.use = logged_use::fetch};
  for (const auto& each : request.parts)
    if (made.needs.empty() || made.needs.back().topic != each.topic)
      made.needs.push_back({need::kind::read, each.topic});
  return made;
}

void serve(const model::fetch_records_request& request, const fetch_reply& reply) {
  reply.session().fetches->fetch(request, reply);
}

} // namespace

std::span<const call_row> fetch_rows() {
  static constexpr std::array rows{
      row<model::fetch_records_request, terms, serve>,
      row<model::find_offset_request, on_topic<need::kind::know>, serve>,
      row<model::delete_records_request, terms, serve>,
  };
  return rows;
}

// ---- Events -------------------------------------------------------------------------------------

void fetch_calls::fetch(const model::fetch_records_request& request, const fetch_reply& reply) {
  if (active_)
    return reply.refuse({ec::overloaded, "an earlier fetch is in progress; try again"});
  const auto& node = *session_.args.node;
  if (!memory_)
    memory_.emplace(node.figures->memory->deliveries);
  if (now() >= topics_expire_) {
    topics_.clear();
    topics_expire_ = now() + topics_valid_for;
  }
  active_ = std::make_unique<active_fetch>(
      active_fetch{reply, request, std::min(request.bytes_max, node.bounds.kafka.fetch_bytes_max),
                   now() + std::min(request.wait, node.bounds.kafka.fetch_wait_max),
                   std::make_shared<memory_reservation>(*memory_)});
  active_->answer.resize(request.parts.size());
  // The partition goes first that has waited longest, whether or not the client rotates its list.
  const auto before = std::exchange(history_, {});
  for (const auto& each : request.parts) {
    const auto key = hash_of(each.topic).low + each.partition;
    const auto found = before.find(key);
    history_[key] = found == before.end() ? partition_history{} : found->second;
    active_->queue.push_back(static_cast<std::uint32_t>(active_->parts.size()));
    active_->parts.push_back({each.from, key});
  }
  std::ranges::stable_sort(active_->queue, {}, [this](std::uint32_t part) {
    return history_[active_->parts[part].key].served;
  });
  proceed();
}

void fetch_calls::wake(call_id call, std::uint32_t part) {
  if (!active_ || active_->reply.call() != call)
    return;
  // Busy partitions must not keep a fetch from ending.
  if (!active_->is_due && active_->bytes < active_->request.bytes_min && now() < active_->deadline)
    enqueue(part);
  proceed();
}

void fetch_calls::tick() {
  if (next_tick_ <= now())
    next_tick_.reset();
  if (active_)
    proceed();
}

// ---- Asking -------------------------------------------------------------------------------------

void fetch_calls::enqueue(std::uint32_t part) {
  if (!std::exchange(active_->parts[part].is_queued, true))
    active_->queue.push_back(part);
}

void fetch_calls::proceed() {
  auto& fetch = *active_;
  while (!fetch.is_asking && !fetch.queue.empty()) {
    const auto part = fetch.queue.front();
    fetch.queue.pop_front();
    fetch.parts[part].is_queued = false;
    if (const auto known = topics_.find(fetch.request.parts[part].topic); known != topics_.end())
      ask(part, known->second);
    else
      look_up(part);
  }
  if (fetch.is_asking)
    return;
  if (fetch.is_due || fetch.bytes >= fetch.request.bytes_min || now() >= fetch.deadline)
    return finish();
  if (next_tick_ && *next_tick_ <= fetch.deadline)
    return;
  next_tick_ = fetch.deadline;
  session_.self->delayed_send(session_.self, fetch.deadline - now() + milliseconds{1},
                              atom::tick_v);
}

void fetch_calls::look_up(std::uint32_t part) {
  const auto supervisor = session_.partitions();
  if (!supervisor)
    return fail(part, {ec::partition_offline, "the node's partitions are starting; try again"});
  active_->is_asking = true;
  when_answered<topic_ptr>(session_.self->request(supervisor, session_.timeout(), atom::resolve_v,
                                                  active_->request.parts[part].topic),
                           [this, part](const result<topic_ptr>& found) {
                             active_->is_asking = false;
                             if (found)
                               ask(part, topics_[(*found)->name] = *found);
                             else
                               fail(part, found.error());
                             proceed();
                           });
}

std::uint64_t fetch_calls::room_for(std::uint32_t part) const {
  const auto left = [](std::uint64_t limit, auto used) { return limit - std::min(limit, used); };
  const auto room =
      std::min(left(active_->bytes_max, active_->bytes),
               left(active_->request.parts[part].bytes_max, active_->parts[part].bytes));
  return active_->bytes == 0 ? std::max<std::uint64_t>(room, 1) : room;
}

/// Responses that other clients leave unread make a read smaller, but do not prevent it. Its first
/// record may have any size, so even that ends at twice the pool's limit.
std::uint64_t fetch_calls::reserve_read(std::uint32_t part) {
  auto& fetch = *active_;
  fetch.read_bytes = UINT64_MAX;
  auto bytes = std::min(room_for(part), read_bytes_max);
  while (!fetch.memory->try_resize(fetch.bytes + 2 * bytes)) {
    if (bytes <= read_bytes_min) {
      const auto& pool = memory_->pool();
      fetch.is_due |= fetch.bytes > 0;
      if (fetch.bytes > 0 || pool.used / 2 > pool.limit)
        return 0; // the client gets the watermarks, and asks again
      fetch.memory->resize(2 * bytes);
      return fetch.read_bytes = bytes;
    }
    fetch.read_bytes = bytes /= 2;
  }
  return bytes;
}

void fetch_calls::ask(std::uint32_t part, const topic_ptr& topic) {
  auto& fetch = *active_;
  const auto& asked = fetch.request.parts[part];
  if (asked.id != topic_id{} && asked.id != topic->id)
    return fail(part, {ec::unknown_topic, "the topic \"" + asked.topic + "\" was deleted"});
  if (const auto why = not_led_here(session_, *topic, asked.partition))
    return fail(part, *why);
  const auto& place = topic->partitions[asked.partition];
  if (const auto why = wrong_epoch(place, asked.leader_epoch))
    return fail(part, *why);
  const auto bytes = reserve_read(part);
  auto& state = fetch.parts[part];
  state.wake = std::make_shared<const std::function<void()>>(
      [self = session_.self->address(), call = fetch.reply.call(), part] {
        caf::anon_send(caf::actor_cast<admin_actor>(self), atom::changed_v, call, part);
      });
  fetch.is_asking = true;
  when_answered<fetch_result>(
      session_.self->request(
          place.leader, session_.timeout(), atom::fetch_v,
          fetch_request{state.next, bytes, topic->kafka.fetch_ignores_times, state.wake}),
      [this, part, topic](const result<fetch_result>& found) {
        active_->is_asking = false;
        if (found)
          take(part, *topic, *found);
        else
          fail(part, found.error());
        active_->memory->resize(active_->bytes);
        proceed();
      });
}

// ---- Answering ----------------------------------------------------------------------------------

void fetch_calls::take(std::uint32_t part, const topic_view& topic, const fetch_result& found) {
  auto& fetch = *active_;
  auto& state = fetch.parts[part];
  auto& answer = fetch.answer[part];
  answer.log_start = static_cast<std::int64_t>(found.log_start.value);
  answer.high_watermark = static_cast<std::int64_t>(found.end_with_parts.value);
  answer.last_stable = static_cast<std::int64_t>(found.high_watermark.value);
  answer.is_out_of_range = found.is_out_of_range && answer.records == 0;
  const auto from = std::exchange(state.next, found.next);
  const auto codec = codec_of(topic);
  const auto bytes_before = fetch.bytes;
  fetch_report report;
  for (const auto& e : found.entries) {
    const auto allowed = fetch.read_bytes - std::min(fetch.read_bytes, fetch.bytes - bytes_before);
    const auto encoded = encode_visible(e, found, topic,
                                        {.first_offset = e.first_offset,
                                         .stamped = e.stamped,
                                         .bytes_max = std::min(room_for(part), allowed),
                                         .takes_first = fetch.bytes == 0,
                                         .compression = codec,
                                         .accepts_zstd = fetch.request.accepts_zstd,
                                         .leader_epoch = kafka::leader_epoch_of(e.written)},
                                        report.offsets);
    if (!encoded) {
      state.next = std::max(from, e.first_offset);
      fail(part, encoded.error());
      break;
    }
    state.leader_epoch = kafka::leader_epoch_of(e.written);
    if (encoded->records > 0)
      answer.batches.push_back(encoded->bytes);
    answer.records += encoded->records;
    state.bytes += encoded->bytes.size();
    fetch.bytes += encoded->bytes.size();
    if (encoded->next < offsets_of(e).end) {
      state.next = encoded->next;
      break;
    }
  }
  if (!report.offsets.empty()) {
    history_[state.key].served = ++answers_;
    report.client = traced_client(fetch.request.client);
    caf::anon_send(topic.partitions[fetch.request.parts[part].partition].leader, atom::fetch_v,
                   std::move(report));
  }
  if (found.is_out_of_range || state.next < found.next || room_for(part) == 0)
    fetch.is_due = true;
  else if (from < state.next && state.next < found.high_watermark &&
           (answer.records == 0 || fetch.bytes < fetch.request.bytes_min) &&
           now() < fetch.deadline + gap_search_max)
    enqueue(part);
  else // a client that ignores empty batches must not spin
    fetch.is_due |= has_only_gap(part) && history_[state.key].gap != fetch.request.parts[part].from;
}

bool fetch_calls::has_only_gap(std::size_t part) const {
  const auto& answer = active_->answer[part];
  return answer.records == 0 && active_->request.parts[part].from < active_->parts[part].next &&
         answer.why.code == ec::none && !answer.is_out_of_range &&
         active_->request.accepts_empty_batches;
}

void fetch_calls::cover_gap(std::size_t part) {
  const auto& state = active_->parts[part];
  const auto from = active_->request.parts[part].from;
  history_[state.key].gap = from;
  active_->answer[part].batches.push_back(kafka::encode_gap(
      {from, state.next}, {state.leader_epoch, active_->request.accepts_control_batches}));
}

/// Records that the part has already are still good. The next fetch meets the failure again.
void fetch_calls::fail(std::uint32_t part, const failure& why) {
  if (active_->answer[part].records == 0)
    active_->answer[part].why = why;
  active_->is_due = true;
  topics_expire_ = {};
}

void fetch_calls::finish() {
  for (std::size_t part = 0; part < active_->parts.size(); ++part) {
    if (has_only_gap(part))
      cover_gap(part);
    active_->answer[part].memory = active_->memory;
  }
  const auto fetch = std::move(active_);
  std::uint64_t bytes = 0;
  for (const auto& part : fetch->answer)
    for (const auto& each : part.batches)
      bytes += each.size();
  fetch->reply.send(std::move(fetch->answer), bytes);
}

} // namespace waybill
