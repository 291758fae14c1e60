// Fetch, ListOffsets, OffsetForLeaderEpoch and DeleteRecords.
#include "actors/figures/kafka_metrics.hpp"
#include "net/kafka/handlers.hpp"
#include "net/kafka/rules/log_messages.hpp"
#include "net/kafka/rules/topic_configs.hpp"

namespace waybill::kafka {

namespace {

frontend::task<> name_fetched_topics(exchange& call, log_topics& topics) {
  auto& names = call.fetched_topics;
  const auto known = names.size();
  for (const auto& each : topics)
    names.try_emplace(topic_id_of(each.id));
  if (names.size() > known) {
    call_batch calls{call.client};
    calls.add(model::resolve_topics_request{}, [&names](const result<resolved_list>& answer) {
      const auto wanted = std::exchange(names, {});
      if (answer)
        for (const auto& each : *answer)
          if (wanted.contains(each->id))
            names[each->id] = each->name;
    });
    co_await calls.run();
  }
  for (auto& each : topics) {
    if (const auto found = names.find(topic_id_of(each.id));
        found != names.end() && is_visible(call.client.node(), found->second))
      each.name = found->second;
    else
      each.fail(error::unknown_topic_id);
  }
}

model::fetch_records_request fetch_call_of(const fetch_message& message, const request& asked) {
  // librdkafka needs an empty batch to be a control batch, and aiokafka fails on such a one.
  const bool takes_control = asked.format.version >= 11 && asked.names_software;
  model::fetch_records_request fetch{.bytes_min = static_cast<std::uint64_t>(message.bytes_min),
                                     .bytes_max = static_cast<std::uint64_t>(message.bytes_max),
                                     .wait = message.refusal == error::none ? message.wait
                                                                            : milliseconds{0},
                                     .client = asked.client_id,
                                     .accepts_empty_batches = asked.format.version > 4,
                                     .accepts_zstd = asked.format.version >= 10,
                                     .accepts_control_batches = takes_control};
  for (const auto& topic : message.topics)
    for (const auto& each : topic.partitions) {
      if (each.outcome.is_ok())
        fetch.parts.push_back({topic.name, static_cast<std::uint32_t>(each.index),
                               message_offset{static_cast<std::uint64_t>(each.position)},
                               static_cast<std::uint64_t>(each.bytes_max), topic_id_of(topic.id),
                               each.current_epoch});
      else
        fetch.wait = {};
    }
  return fetch;
}

void take_fetched(exchange& call, fetched_partition fetched, log_partition& into) {
  if (fetched.why.code == ec::unknown_topic && call.in.version() >= first_fetch_by_id)
    into.outcome.code = error::unknown_topic_id;
  else
    into.outcome.code =
        fetched.is_out_of_range ? error::offset_out_of_range : read_error_of(fetched.why.code);
  if (into.outcome.code == error::unknown_server_error)
    call.client.node().log_refusal(call.client.address(), fetched.why.detail);
  into.offset = fetched.high_watermark;
  into.last_stable = fetched.last_stable;
  into.log_start = fetched.log_start;
  into.batches = std::move(fetched.batches);
  if (fetched.memory)
    call.body.memory.push_back(std::move(fetched.memory));
  call.client.node().kafka().fetched += fetched.records;
}

offset_query offset_query_of(const log_partition& asked) {
  switch (asked.position) {
  case -1: // Streams and Connect restore their state up to there
    return {.what = offset_query::kind::latest, .includes_parts = asked.reads_uncommitted};
  case -2:
    return {offset_query::kind::earliest};
  case -3:
    return {offset_query::kind::highest_time};
  default:
    return {offset_query::kind::time, asked.position};
  }
}

auto offset_receiver(log_partition& into) {
  return [&into](const result<found_offset>& answer) {
    if (!answer) {
      const auto code = answer.error().code;
      into.outcome.code =
          code == ec::bad_argument ? error::offset_out_of_range : read_error_of(code);
    } else if (const auto& found = *answer; found.offset) {
      into.offset = static_cast<std::int64_t>(found.offset->value);
      into.timestamp = found.timestamp;
      into.leader_epoch = found.leader_epoch;
    }
  };
}

offset_query epoch_query_of(const log_partition& asked) {
  return {.what = offset_query::kind::epoch_end,
          .leader_epoch = static_cast<std::int32_t>(asked.position)};
}

/// Any grant on the topic suffices, so that a lag monitor needs no access to the records.
frontend::task<> find_offsets(frontend::client_context& client, log_topics& topics,
                              offset_query (*query_of)(const log_partition&)) {
  co_await refuse_topics_without(need::kind::know, client, topics);
  call_batch calls{client};
  for (auto& topic : topics)
    for (auto& each : topic.partitions)
      if (each.outcome.is_ok())
        calls.add(model::find_offset_request{topic.name, static_cast<std::uint32_t>(each.index),
                                             query_of(each), each.current_epoch},
                  offset_receiver(each));
  co_await calls.run();
}

/// The only value of a key may be among the oldest records.
frontend::task<> refuse_compacted(frontend::client_context& client, log_topics& topics) {
  call_batch lookups{client};
  for (auto& topic : topics)
    lookups.add(
        model::resolve_topic_request{topic.name}, [&topic](const result<resolved_ptr>& answer) {
          const auto view = answer ? *answer : nullptr;
          for (auto& each : topic.partitions) {
            if (!each.outcome.is_ok())
              continue;
            if (!answer)
              each.outcome.code = read_error_of(answer.error().code);
            else if (is_kept_whole(view->kafka) && each.index < std::ssize(view->partitions))
              each.outcome.code = error::policy_violation;
          }
        });
  co_await lookups.run();
}

} // namespace

frontend::task<> handle_fetch(exchange& call) {
  auto message = read_fetch(call.in);
  if (!call.in.good())
    co_return;
  if (call.in.version() >= first_fetch_by_id)
    co_await name_fetched_topics(call, message.topics);
  co_await refuse_topics_without(need::kind::read, call.client, message.topics);
  auto fetch = fetch_call_of(message, call.asked);
  if (fetch.parts.empty()) {
    const auto wait = std::min(fetch.wait, call.client.node().bounds().kafka.fetch_wait_max);
    co_await call.client.on().sleep(wait);
  } else {
    call_batch calls{call.client};
    calls.add(std::move(fetch), [&call, &message](result<std::vector<fetched_partition>> parts) {
      for (std::size_t next = 0; auto& topic : message.topics)
        for (auto& each : topic.partitions)
          if (each.outcome.is_ok())
            take_fetched(call,
                         parts ? std::move(parts->at(next++)) : fetched_partition{parts.error()},
                         each);
    });
    co_await calls.run();
  }
  call.body.pieces = write_fetch(call.out, message);
}

frontend::task<> handle_list_offsets(exchange& call) {
  auto topics = read_list_offsets(call.in);
  if (!call.in.good())
    co_return;
  co_await find_offsets(call.client, topics, offset_query_of);
  write_list_offsets(call.out, topics);
}

frontend::task<> handle_epoch_ends(exchange& call) {
  auto topics = read_epoch_ends(call.in);
  if (!call.in.good())
    co_return;
  co_await find_offsets(call.client, topics, epoch_query_of);
  write_epoch_ends(call.out, topics);
}

frontend::task<> handle_delete_records(exchange& call) {
  auto topics = read_delete_records(call.in);
  if (!call.in.good())
    co_return;
  co_await refuse_topics_without(need::kind::manage, call.client, topics);
  co_await refuse_compacted(call.client, topics);
  call_batch calls{call.client};
  for (auto& topic : topics)
    for (auto& each : topic.partitions) {
      if (!each.outcome.is_ok())
        continue;
      model::delete_records_request deletion{topic.name, static_cast<std::uint32_t>(each.index)};
      if (each.position >= 0)
        deletion.before = message_offset{static_cast<std::uint64_t>(each.position)};
      calls.add(std::move(deletion), offset_receiver(each));
    }
  co_await calls.run();
  write_delete_records(call.out, topics);
}

} // namespace waybill::kafka
