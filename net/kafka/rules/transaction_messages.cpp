// The fields of the transaction APIs, by version.
#include "net/kafka/rules/transaction_messages.hpp"

#include <algorithm>
#include <array>
#include <map>

namespace waybill::kafka {

namespace {

constexpr std::array<std::string_view, 8> transaction_phases{
    "Empty",          "Ongoing",       "PrepareCommit", "PrepareAbort",
    "CompleteCommit", "CompleteAbort", "Dead",          "PrepareEpochFence"};

std::string_view phase_of(const described_name& name) {
  if (!name.outcome)
    return "Empty";
  if (name.outcome == transaction_state::undecided)
    return "Ongoing";
  const bool is_finished = name.begun == wall_time{};
  if (name.outcome == transaction_state::committed)
    return is_finished ? "CompleteCommit" : "PrepareCommit";
  return is_finished ? "CompleteAbort" : "PrepareAbort";
}

void write_producer(writer& out, const transaction_producer& producer) {
  out.int64(producer.id == 0 ? -1 : static_cast<std::int64_t>(producer.id));
  out.int16(producer.id == 0 ? std::int16_t{-1} : static_cast<std::int16_t>(producer.epoch.value));
}

log_topics read_added_partitions(reader& in) {
  log_topics topics;
  for (auto left = in.count(); left > 0 && in.good(); --left) {
    auto& topic = topics.emplace_back(log_topic{in.topic()});
    for (auto partitions = in.count(); partitions > 0 && in.good(); --partitions)
      topic.partitions.push_back({in.int32()});
    in.end_struct();
  }
  return topics;
}

bool knows_producer_fenced(api key, std::int16_t version) {
  return key != api::produce && key != api::txn_offset_commit &&
         version >= (key == api::init_producer_id ? 4 : 2);
}

} // namespace

transaction_producer read_producer(reader& in) {
  const auto id = in.int64();
  const auto epoch = in.int16();
  if (id < 0)
    return {};
  return {static_cast<std::uint64_t>(id), {static_cast<std::uint16_t>(epoch)}};
}

transaction_message read_transaction_request(api key, reader& in) {
  transaction_message message{in.nullable_text()};
  if (key == api::init_producer_id)
    message.timeout = std::chrono::milliseconds{in.int32()};
  if (key != api::init_producer_id || in.version() >= 3)
    message.producer = read_producer(in);
  if (key == api::add_partitions_to_txn)
    message.topics = read_added_partitions(in);
  if (key == api::add_offsets_to_txn)
    message.group = in.text();
  if (key == api::end_txn)
    message.commits = in.boolean();
  in.end_struct();
  return message;
}

void write_transaction_response(api key, writer& out, error code,
                                const transaction_producer& next) {
  out.int32(0); // throttle time
  out.code(code);
  if (key == api::init_producer_id || (key == api::end_txn && out.version() >= first_raising_end))
    write_producer(out, next);
  out.end_struct();
}

void write_add_partitions(writer& out, const log_topics& topics) {
  out.int32(0); // throttle time
  write_topics(out, topics,
               [](writer& to, const log_partition& each) { to.code(each.outcome.code); });
  out.end_struct();
}

error transaction_error_of(ec code, api key, std::int16_t version) {
  switch (code) {
  case ec::fenced:
    return knows_producer_fenced(key, version) ? error::producer_fenced
                                               : error::invalid_producer_epoch;
  case ec::unknown_producer:
    return error::invalid_producer_id_mapping;
  case ec::already_decided:
    return error::invalid_txn_state;
  case ec::not_allowed:
  case ec::version_unsupported: // clients retry most other errors until they time out
    return error::transactional_id_authorization_failed;
  default:
    break;
  }
  if (!retry_can_help(code))
    return error_of(code);
  if (key == api::produce)
    return error::not_enough_replicas;
  if (key == api::txn_offset_commit || code == ec::disk_full)
    return error::coordinator_load_in_progress;
  return code == ec::overloaded ? error::concurrent_transactions : error::not_coordinator;
}

// ---- For people ---------------------------------------------------------------------------------

bool transaction_filter::lists(const described_name& name, wall_time now) const {
  return (states.empty() || states.contains(phase_of(name))) &&
         (producers.empty() || producers.contains(static_cast<std::int64_t>(name.producer.id))) &&
         (duration.count() < 0 || (name.begun != wall_time{} && now - name.begun > duration));
}

transaction_filter read_list_transactions(reader& in) {
  transaction_filter filter;
  for (auto left = in.count(); left > 0 && in.good(); --left)
    filter.states.insert(in.text());
  for (auto left = in.count(); left > 0 && in.good(); --left)
    filter.producers.insert(in.int64());
  if (in.version() >= 1)
    filter.duration = std::chrono::milliseconds{in.int64()};
  in.end_struct();
  return filter;
}

void write_list_transactions(writer& out, error code, const transaction_filter& asked,
                             const std::vector<described_name>& names) {
  out.int32(0); // throttle time
  out.code(code);
  auto unknown = asked.states;
  for (const auto each : transaction_phases)
    unknown.erase(each);
  out.count(unknown.size());
  for (const auto each : unknown)
    out.text(each);
  out.count(names.size());
  for (const auto& each : names) {
    out.text(each.name);
    out.int64(static_cast<std::int64_t>(each.producer.id));
    out.text(phase_of(each));
    out.end_struct();
  }
  out.end_struct();
}

std::vector<described_transaction> read_describe_transactions(reader& in) {
  std::vector<described_transaction> all;
  for (auto left = in.count(); left > 0 && in.good(); --left)
    all.push_back({{std::string{in.text()}}});
  in.end_struct();
  return all;
}

void write_describe_transactions(writer& out, const std::vector<described_transaction>& all) {
  out.int32(0); // throttle time
  out.count(all.size());
  for (const auto& [state, code] : all) {
    out.code(code);
    out.text(state.name);
    out.text(code == error::none ? phase_of(state) : "");
    out.int32(static_cast<std::int32_t>(state.timeout.count()));
    out.int64(state.begun == wall_time{} ? -1 : state.begun.time_since_epoch().count());
    write_producer(out, state.producer);
    std::map<std::string_view, std::set<std::uint32_t>> topics;
    for (const auto& each : state.parts)
      topics[each.topic].insert(each.partition.number);
    out.count(topics.size());
    for (const auto& [name, partitions] : topics) {
      out.topic(name);
      out.count(partitions.size());
      for (const auto each : partitions)
        out.int32(static_cast<std::int32_t>(each));
      out.end_struct();
    }
    out.end_struct();
  }
  out.end_struct();
}

} // namespace waybill::kafka
