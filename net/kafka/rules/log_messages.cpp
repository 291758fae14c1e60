// The fields of the requests that name partitions, by version.
#include "net/kafka/rules/log_messages.hpp"

#include <algorithm>

namespace waybill::kafka {

namespace {

/// It ends with the number of records.
constexpr std::size_t record_batch_header_bytes = 61;
/// A smaller batch is copied into the response.
constexpr std::size_t own_piece_bytes_min = 4u << 10;

enum class topic_naming : std::uint8_t { by_name, by_id };

log_topics read_log_topics(reader& in, topic_naming naming,
                           void (*read_fields)(reader&, log_partition&)) {
  log_topics topics;
  for (auto left = in.count(); left > 0 && in.good(); --left) {
    auto& topic = topics.emplace_back();
    if (naming == topic_naming::by_id)
      topic.id = in.id();
    else
      topic.name = in.topic();
    for (auto partitions = in.count(); partitions > 0 && in.good(); --partitions) {
      topic.partitions.push_back({in.int32()});
      read_fields(in, topic.partitions.back());
      in.end_struct();
    }
    in.end_struct();
    if (naming == topic_naming::by_name && !is_valid_name(topic.name))
      topic.fail(error::unknown_topic_or_partition);
  }
  return topics;
}

void read_fetch_partition(reader& in, log_partition& partition) {
  if (in.version() >= 9)
    partition.current_epoch = in.int32();
  partition.position = in.int64();
  if (in.version() >= 12)
    in.int32(); // the last fetched epoch
  if (in.version() >= 5)
    in.int64(); // a follower's log start
  partition.bytes_max = std::max(in.int32(), 0);
  if (partition.position < 0)
    partition.outcome.code = error::offset_out_of_range;
}

void write_fetch_partition(writer& out, const log_partition& partition,
                           std::vector<shared_bytes>& pieces) {
  out.int32(partition.index);
  out.code(partition.outcome.code);
  out.int64(partition.offset);
  out.int64(partition.last_stable);
  if (out.version() >= 5)
    out.int64(partition.log_start);
  out.count(0); // aborted transactions
  if (out.version() >= 11)
    out.int32(-1); // no other replica is preferred
  std::size_t bytes = 0;
  for (const auto& each : partition.batches)
    bytes += each.size();
  out.count(bytes);
  for (const auto& each : partition.batches) {
    if (each.size() < own_piece_bytes_min) {
      out.raw(each.view());
      continue;
    }
    if (auto before = out.take(); !before.empty())
      pieces.emplace_back(std::move(before));
    pieces.push_back(each);
  }
  out.end_struct();
}

} // namespace

void log_topic::fail(error code) {
  for (auto& each : partitions)
    each.outcome.code = code;
}

produce_message read_produce(reader& in) {
  const auto transactional_id = in.version() >= 3 ? in.text() : std::string_view{};
  produce_message message{in.int16(), std::chrono::milliseconds{in.int32()}, {}, transactional_id};
  message.topics = read_log_topics(in, topic_naming::by_name, [](reader& from, log_partition& to) {
    to.records = from.bytes();
    if (to.records.size() < record_batch_header_bytes)
      to.outcome.code = error::invalid_record;
  });
  in.end_struct();
  for (auto& each : message.topics) {
    if (in.version() < 3)
      each.fail(error::unsupported_version);
    else if (message.acks < -1 || message.acks > 1)
      each.fail(error::invalid_required_acks);
  }
  return message;
}

void write_produce(writer& out, const log_topics& topics) {
  write_topics(out, topics, [](writer& to, const log_partition& partition) {
    to.code(partition.outcome.code);
    to.int64(partition.offset);
    if (to.version() >= 2)
      to.int64(partition.timestamp); // with LogAppendTime
    if (to.version() >= 5)
      to.int64(partition.log_start);
    if (to.version() >= 8) {
      to.count(0); // errors of single records
      to.text_or_null(partition.outcome.message);
    }
  });
  if (out.version() >= 1)
    out.int32(0); // throttle time
  out.end_struct();
}

std::uint32_t declared_records(const log_partition& of) {
  reader in{of.records.substr(record_batch_header_bytes - 4), {}};
  return static_cast<std::uint32_t>(in.int32());
}

std::optional<batch_sequence> sequence_of(const log_partition& of) {
  constexpr std::size_t producer_id_at = 43;
  reader in{of.records.substr(producer_id_at), {}};
  const batch_sequence found{in.int64(), in.int16(), in.int32()};
  return found.producer < 0 ? std::nullopt : std::optional{found};
}

fetch_message read_fetch(reader& in) {
  in.int32(); // a follower's id
  fetch_message message{std::chrono::milliseconds{std::max(in.int32(), 0)}, std::max(in.int32(), 0),
                        std::max(in.int32(), 0)};
  in.int8(); // the isolation level
  if (in.version() >= 7) {
    const bool has_session = in.int32() != 0;
    const bool is_incremental = in.int32() > 0;
    if (has_session && is_incremental)
      message.refusal = error::fetch_session_id_not_found;
  }
  const bool has_ids = in.version() >= first_fetch_by_id;
  message.topics = read_log_topics(in, has_ids ? topic_naming::by_id : topic_naming::by_name,
                                   read_fetch_partition);
  for (auto forgotten = in.version() >= 7 ? in.count() : 0; forgotten > 0; --forgotten) {
    if (has_ids)
      in.id();
    else
      in.text();
    for (auto partitions = in.count(); partitions > 0; --partitions)
      in.int32();
    in.end_struct();
  }
  if (in.version() >= 11)
    in.text(); // the client's rack
  in.end_struct();
  if (message.refusal != error::none)
    message.topics.clear();
  return message;
}

std::vector<shared_bytes> write_fetch(writer& out, const fetch_message& message) {
  std::vector<shared_bytes> pieces;
  out.int32(0); // throttle time
  if (out.version() >= 7) {
    out.code(message.refusal);
    out.int32(0); // no session
  }
  out.count(message.topics.size());
  for (const auto& topic : message.topics) {
    if (out.version() >= first_fetch_by_id)
      out.id(topic.id);
    else
      out.topic(topic.name);
    out.count(topic.partitions.size());
    for (const auto& each : topic.partitions)
      write_fetch_partition(out, each, pieces);
    out.end_struct();
  }
  out.end_struct();
  if (auto rest = out.take(); !rest.empty())
    pieces.emplace_back(std::move(rest));
  return pieces;
}

log_topics read_list_offsets(reader& in) {
  in.int32(); // a follower's id
  const bool reads_uncommitted = in.version() < 2 || in.int8() == 0;
  auto topics = read_log_topics(in, topic_naming::by_name, [](reader& from, log_partition& to) {
    if (from.version() >= 4)
      to.current_epoch = from.int32();
    to.position = from.int64();
  });
  in.end_struct();
  for (auto& topic : topics)
    for (auto& each : topic.partitions)
      each.reads_uncommitted = reads_uncommitted;
  return topics;
}

void write_list_offsets(writer& out, const log_topics& topics) {
  if (out.version() >= 2)
    out.int32(0); // throttle time
  write_topics(out, topics, [](writer& to, const log_partition& partition) {
    to.code(partition.outcome.code);
    to.int64(partition.timestamp);
    to.int64(partition.offset);
    if (to.version() >= 4)
      to.int32(partition.leader_epoch);
  });
  out.end_struct();
}

log_topics read_epoch_ends(reader& in) {
  if (in.version() >= 3)
    in.int32(); // a follower's id
  auto topics = read_log_topics(in, topic_naming::by_name, [](reader& from, log_partition& to) {
    if (from.version() >= 2)
      to.current_epoch = from.int32();
    to.position = from.int32();
  });
  in.end_struct();
  return topics;
}

void write_epoch_ends(writer& out, const log_topics& topics) {
  if (out.version() >= 2)
    out.int32(0); // throttle time
  out.count(topics.size());
  for (const auto& topic : topics) {
    out.topic(topic.name);
    out.count(topic.partitions.size());
    for (const auto& each : topic.partitions) {
      out.code(each.outcome.code);
      out.int32(each.index);
      if (out.version() >= 1)
        out.int32(each.leader_epoch);
      out.int64(each.offset);
      out.end_struct();
    }
    out.end_struct();
  }
  out.end_struct();
}

log_topics read_delete_records(reader& in) {
  auto topics = read_log_topics(in, topic_naming::by_name, [](reader& from, log_partition& to) {
    to.position = from.int64();
    if (to.position < -1)
      to.outcome.code = error::offset_out_of_range;
  });
  in.int32(); // timeout
  in.end_struct();
  return topics;
}

void write_delete_records(writer& out, const log_topics& topics) {
  out.int32(0); // throttle time
  write_topics(out, topics, [](writer& to, const log_partition& partition) {
    to.int64(partition.offset);
    to.code(partition.outcome.code);
  });
  out.end_struct();
}

} // namespace waybill::kafka
