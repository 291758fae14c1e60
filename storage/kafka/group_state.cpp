// The bytes of a group's record, and of what consumers tell each other.
#include "storage/kafka/group_state.hpp"

#include "storage/amqp/names.hpp"
#include "storage/kafka/wire.hpp"
#include "storage/model/bytes.hpp"
#include "storage/model/compression.hpp"
#include "storage/model/namesakes.hpp"

namespace waybill::kafka {

namespace {

constexpr std::uint8_t group_record_version = 1;
constexpr std::size_t plain_members_bytes_max = 4u << 10, packed_members_bytes_max = 64u << 10;

void encode_member(byte_writer& out, const group_member& member) {
  for (const auto* each :
       {&member.instance, &member.client_id, &member.address, &member.user, &member.assignment})
    out.text(*each);
  for (const auto each : {member.session_timeout, member.rebalance_timeout})
    out.u32(static_cast<std::uint32_t>(each.count()));
  out.varint(member.protocols.size());
  for (const auto& each : member.protocols) {
    out.text(each.name);
    out.text(each.bytes);
  }
}

void decode_member(byte_reader& in, group_member& member) {
  for (auto* each :
       {&member.instance, &member.client_id, &member.address, &member.user, &member.assignment})
    *each = in.text();
  for (auto* each : {&member.session_timeout, &member.rebalance_timeout})
    *each = milliseconds{in.u32()};
  for (auto left = in.varint(); left > 0 && in.good(); --left)
    member.protocols.push_back({std::string{in.text()}, std::string{in.text()}});
}

std::string encode_members(const std::map<std::string, group_member>& members) {
  std::string bytes;
  byte_writer out{bytes};
  out.varint(members.size());
  for (const auto& [id, each] : members) {
    out.text(id);
    encode_member(out, each);
  }
  return bytes;
}

void decode_members(byte_reader& in, group_state& into) {
  for (auto left = in.varint(); left > 0 && in.good(); --left)
    decode_member(in, into.members[std::string{in.text()}]);
}

/// Empty: they are too large.
std::string pack(const std::string& members) {
  if (members.size() > batch_bytes_most)
    return {};
  constexpr int level = 3; // its window of 2 MiB finds the previous member's subscription
  auto packed = batch_compressor{level}.compress(members).value_or("");
  return packed.size() <= packed_members_bytes_max ? packed : std::string{};
}

/// @param packed gets the compressed members
std::optional<group_state> decode_record(std::string_view record, std::string_view& packed) {
  byte_reader in{record};
  if (in.u8() != group_record_version)
    return std::nullopt;
  group_state state;
  for (auto* each : {&state.id, &state.protocol_type, &state.owner, &state.protocol, &state.leader})
    *each = in.text();
  state.fence = in.u64();
  state.phase = static_cast<group_phase>(in.u8());
  state.generation = static_cast<std::int32_t>(in.u32());
  for (auto left = in.varint(); left > 0 && in.good(); --left)
    state.topics.emplace(in.text());
  decode_members(in, state);
  if (!in.good() || state.phase > group_phase::stable)
    return std::nullopt;
  auto extended = state;
  for (const auto& each : state.topics) {
    if (const auto count = static_cast<std::uint32_t>(in.varint()))
      extended.member_counts[each] = count;
    if (const auto log = in.varint())
      extended.logs[each] = log;
  }
  packed = in.text();
  if (in.good())
    return extended;
  state.member_counts = count_members(state); // the record ends with its members
  return state;
}

} // namespace

const std::string* group_member::metadata(std::string_view protocol) const {
  for (const auto& each : protocols)
    if (each.name == protocol)
      return &each.bytes;
  return nullptr;
}

topic_names group_member::topics() const {
  auto all = topics_named_in(assignment, consumer_bytes::assignment);
  if (!protocols.empty())
    all.merge(topics_named_in(protocols.front().bytes));
  return all;
}

std::size_t group_member::bytes() const {
  // The id begins with the instance id or the client id.
  auto sum = 64 + 2 * (instance.size() + client_id.size()) + address.size() + user.size() +
             assignment.size();
  for (const auto& each : protocols)
    sum += 6 + each.name.size() + each.bytes.size();
  return sum;
}

std::optional<std::string> group_state::topic_called(const std::string& name) const {
  if (auto second = name + std::string{second_kafka_suffix}; topics.contains(second))
    return second;
  return topics.contains(name) ? std::optional{name} : std::nullopt;
}

std::size_t group_state::bytes() const {
  auto sum = 256 + id.size() + protocol_type.size() + protocol.size() + leader.size();
  for (const auto& each : topics)
    sum += 2 + each.size();
  for (const auto& [member_id, each] : members)
    sum += each.bytes();
  return sum;
}

std::string group_name_of(std::string_view id) {
  if (is_valid_name(id))
    return std::string{id};
  std::string name = "kafka.";
  for (const char each : id.substr(0, 80))
    name += each == '.' || is_valid_name({&each, 1}) ? each : '_';
  return name + "." + amqp::digest_text(id).substr(0, 24);
}

std::string group_key_of(std::string_view id) {
  return std::string{group_prefix} + amqp::digest_text(group_name_of(id));
}

topic_names topics_named_in(std::string_view bytes, consumer_bytes kind) {
  reader in{bytes, {}};
  in.int16(); // later versions only add fields at the end
  topic_names names;
  for (auto left = in.count(); left > 0 && in.good(); --left) {
    if (const auto name = in.text(); is_valid_name(name))
      names.emplace(name);
    if (kind == consumer_bytes::assignment)
      for (auto partitions = in.count(); partitions > 0; --partitions)
        in.int32();
  }
  return in.good() ? names : topic_names{};
}

partition_names assigned_partitions(std::string_view assignment) {
  reader in{assignment, {}};
  static_cast<void>(in.int16());
  partition_names all;
  for (auto left = in.count(); left > 0 && in.good(); --left) {
    const std::string topic{in.text()};
    if (!is_valid_name(topic)) // each partition would repeat a name of any length
      return {};
    for (auto count = in.count(); count > 0 && in.good(); --count)
      all.emplace(topic, in.int32());
  }
  return in.good() ? all : partition_names{};
}

partition_names remove_assigned(std::string& assignment, const partition_names& partitions) {
  reader in{assignment, {}};
  writer out{{}};
  out.int16(in.int16());
  partition_names removed;
  std::vector<std::pair<std::string, std::vector<std::int32_t>>> kept;
  for (auto left = in.count(); left > 0 && in.good(); --left) {
    auto& [topic, indexes] = kept.emplace_back(in.text(), std::vector<std::int32_t>{});
    for (auto count = in.count(); count > 0 && in.good(); --count)
      if (const auto index = in.int32(); partitions.contains({topic, index}))
        removed.emplace(topic, index);
      else
        indexes.push_back(index);
    if (indexes.empty())
      kept.pop_back();
  }
  if (!in.good() || removed.empty())
    return {};
  out.count(kept.size());
  for (const auto& [topic, indexes] : kept) {
    out.text(topic);
    out.count(indexes.size());
    for (const auto each : indexes)
      out.int32(each);
  }
  out.raw(in.rest());
  assignment = out.take();
  return removed;
}

std::map<std::string, std::uint32_t> count_members(const group_state& state) {
  std::map<std::string, std::uint32_t> counts;
  if (state.protocol_type == consumer_protocol)
    for (const auto& [id, member] : state.members)
      for (const auto& name : member.topics())
        if (const auto topic = state.topic_called(name))
          ++counts[*topic];
  return counts;
}

std::string encode_group(const group_state& state) {
  std::string record;
  byte_writer out{record};
  out.u8(group_record_version);
  for (const auto* each :
       {&state.id, &state.protocol_type, &state.owner, &state.protocol, &state.leader})
    out.text(*each);
  out.u64(state.fence);
  out.u8(static_cast<std::uint8_t>(state.phase));
  out.u32(static_cast<std::uint32_t>(state.generation));
  out.varint(state.topics.size());
  for (const auto& each : state.topics)
    out.text(each);
  const auto members = encode_members(state.members);
  const bool is_plain = members.size() <= plain_members_bytes_max;
  record += is_plain ? members : encode_members({});
  if (is_plain && state.logs.empty())
    return record;
  for (const auto& each : state.topics) {
    out.varint(state.member_counts.contains(each) ? state.member_counts.at(each) : 0);
    out.varint(state.logs.contains(each) ? state.logs.at(each) : 0);
  }
  out.text(is_plain ? std::string{} : pack(members));
  return record;
}

std::optional<group_state> decode_group_head(std::string_view record) {
  std::string_view packed;
  return decode_record(record, packed);
}

std::optional<group_state> decode_group(std::string_view record) {
  std::string_view packed;
  auto state = decode_record(record, packed);
  if (!state || !is_compressed(packed))
    return state;
  const auto members = decompress_batch(packed, batch_bytes_most);
  byte_reader in{members ? *members : std::string_view{}};
  decode_members(in, *state);
  if (!in.good())
    state->members.clear();
  return state;
}

std::string group_for_backup(std::string_view record) {
  const auto state = decode_group_head(record);
  return state ? encode_group({state->id, state->protocol_type, state->topics})
               : std::string{record};
}

} // namespace waybill::kafka
