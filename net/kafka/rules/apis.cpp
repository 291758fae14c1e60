// The table of APIs, which drives both dispatch and ApiVersions.
#include "net/kafka/rules/apis.hpp"

#include <algorithm>
#include <array>

namespace waybill::kafka {

namespace {

constexpr std::int16_t never_flexible = INT16_MAX;

constexpr api_info api_table[]{
    // Versions 0 to 2 get an error. Unless they are listed, librdkafka does not compress.
    {api::produce, "Produce", 0, 12, 9, api_kind::pipelined},
    {api::fetch, "Fetch", 4, 13, 12, api_kind::long_poll},
    {api::list_offsets, "ListOffsets", 1, 7, 6},
    {api::metadata, "Metadata", 0, 12, 9},
    {api::offset_commit, "OffsetCommit", 2, 8, 8, api_kind::pipelined},
    {api::offset_fetch, "OffsetFetch", 1, 8, 6},
    {api::find_coordinator, "FindCoordinator", 0, 5, 3},
    {api::join_group, "JoinGroup", 0, 9, 6, api_kind::long_poll},
    {api::heartbeat, "Heartbeat", 0, 4, 4},
    {api::leave_group, "LeaveGroup", 0, 5, 4},
    {api::sync_group, "SyncGroup", 0, 5, 4, api_kind::long_poll},
    {api::describe_groups, "DescribeGroups", 0, 5, 5, api_kind::listing},
    {api::list_groups, "ListGroups", 0, 4, 3, api_kind::listing},
    {api::sasl_handshake, "SaslHandshake", 0, 1, never_flexible, api_kind::opening},
    {api::api_versions, "ApiVersions", 0, 4, 3, api_kind::opening},
    {api::create_topics, "CreateTopics", 2, 7, 5},
    {api::delete_topics, "DeleteTopics", 1, 6, 4},
    {api::delete_records, "DeleteRecords", 0, 2, 2},
    {api::init_producer_id, "InitProducerId", 0, 5, 2},
    {api::offset_for_leader_epoch, "OffsetForLeaderEpoch", 0, 4, 4},
    {api::add_partitions_to_txn, "AddPartitionsToTxn", 0, 3, 3}, // later ones are between brokers
    {api::add_offsets_to_txn, "AddOffsetsToTxn", 0, 4, 3},
    {api::end_txn, "EndTxn", 0, 5, 3},
    {api::txn_offset_commit, "TxnOffsetCommit", 0, 5, 3},
    {api::describe_acls, "DescribeAcls", 0, 3, 2},
    {api::create_acls, "CreateAcls", 0, 3, 2},
    {api::delete_acls, "DeleteAcls", 0, 3, 2},
    {api::describe_configs, "DescribeConfigs", 1, 4, 4, api_kind::listing},
    {api::alter_configs, "AlterConfigs", 0, 2, 2},
    {api::describe_log_dirs, "DescribeLogDirs", 0, 4, 2, api_kind::listing},
    {api::sasl_authenticate, "SaslAuthenticate", 0, 2, 2, api_kind::opening},
    {api::create_partitions, "CreatePartitions", 0, 3, 2},
    {api::delete_groups, "DeleteGroups", 0, 2, 2},
    {api::incremental_alter_configs, "IncrementalAlterConfigs", 0, 1, 1},
    {api::offset_delete, "OffsetDelete", 0, 0, never_flexible},
    {api::describe_cluster, "DescribeCluster", 0, 1, 0},
    {api::describe_producers, "DescribeProducers", 0, 0, 0, api_kind::listing},
    {api::describe_transactions, "DescribeTransactions", 0, 0, 0, api_kind::listing},
    {api::list_transactions, "ListTransactions", 0, 1, 0, api_kind::listing}};

/// The tagged fields by which clients choose the transactions of KIP-890: the supported features,
/// the epoch of the finalized ones, and those. Each number here is a varint of one byte.
void write_features(writer& out) {
  writer features{{.is_flexible = true}}, epoch{{}};
  features.count(1);
  features.text("transaction.version");
  features.int16(2); // its lowest and its highest level
  features.int16(2);
  features.end_struct();
  epoch.int64(1);
  const auto listed = features.take();
  const std::array fields{listed, epoch.take(), listed};
  out.int8(static_cast<std::int8_t>(fields.size()));
  for (std::int8_t tag = 0; const auto& each : fields) {
    out.int8(tag++);
    out.int8(static_cast<std::int8_t>(each.size()));
    out.raw(each);
  }
}

bool has_listed_version(const request_header& header) {
  return header.info && header.format.version >= header.info->version_min &&
         header.format.version <= header.info->version_max;
}

} // namespace

std::span<const api_info> served_apis() { return api_table; }

bool request_header::is_served() const {
  return key == api::api_versions || has_listed_version(*this);
}

std::string request_header::description() const {
  return (info ? std::string{info->name} : "API " + std::to_string(static_cast<int>(key))) +
         " version " + std::to_string(format.version) + " of Kafka client \"" + client_id + "\"";
}

request_header read_header(std::string_view frame) {
  reader in{frame, {}};
  request_header header{api{in.int16()}, {in.int16()}, in.int32()};
  const auto id_bytes = std::clamp<int>(in.int16(), 0, client_id_bytes_max);
  header.client_id = in.rest().substr(0, static_cast<std::size_t>(id_bytes));
  for (char& each : header.client_id)
    if (each < ' ' || each > '~')
      each = '?';
  if (const auto* const found = std::ranges::find(api_table, header.key, &api_info::key);
      found != std::end(api_table))
    header.info = found;
  header.format.is_flexible =
      has_listed_version(header) && header.format.version >= header.info->first_flexible;
  return header;
}

std::optional<std::string_view> body_of(std::string_view frame, wire_format format) {
  reader classic{frame, {}};
  classic.int64(); // key, version and correlation id
  classic.text();  // the client's id is never compact
  reader tags{classic.rest(), format};
  tags.end_struct();
  return classic.good() && tags.good() ? std::optional{tags.rest()} : std::nullopt;
}

std::string response_header(const request_header& to, std::size_t body_bytes) {
  // A client reads the answer to ApiVersions before it knows which encodings the node has.
  const bool has_tags = to.format.is_flexible && to.key != api::api_versions;
  writer out{{.is_flexible = has_tags}};
  out.int32(static_cast<std::int32_t>(body_bytes + (has_tags ? 5 : 4)));
  out.int32(to.correlation_id);
  out.end_struct();
  return out.take();
}

std::optional<std::string> answer_api_versions(const request_header& header,
                                               std::string_view body) {
  const bool is_listed = has_listed_version(header);
  const auto format = is_listed ? header.format : wire_format{};
  reader in{body, format};
  if (in.version() >= 3) {
    in.text(); // the client's library
    in.text(); // its version
  }
  in.end_struct();
  if (!in.good())
    return std::nullopt;
  writer out{format};
  out.code(is_listed ? error::none : error::unsupported_version);
  out.count(std::size(api_table));
  for (const auto& each : api_table) {
    out.int16(static_cast<std::int16_t>(each.key));
    out.int16(each.version_min);
    out.int16(each.version_max);
    out.end_struct();
  }
  if (out.version() >= 1)
    out.int32(0);         // throttle time
  if (out.version() >= 4) // some older clients cannot skip them
    write_features(out);
  else
    out.end_struct();
  return out.take();
}

std::optional<plain_credentials> read_plain_token(std::string_view token) {
  if (std::ranges::count(token, '\0') != 2)
    return std::nullopt;
  const auto first = token.find('\0'), second = token.rfind('\0');
  const plain_credentials given{token.substr(first + 1, second - first - 1),
                                token.substr(second + 1)};
  if (given.password.empty() || (first > 0 && token.substr(0, first) != given.user))
    return std::nullopt;
  return given;
}

void write_sasl_handshake(writer& out, error code, std::span<const std::string_view> mechanisms) {
  out.code(code);
  out.count(mechanisms.size());
  for (const auto each : mechanisms)
    out.text(each);
}

void write_sasl_authenticate(writer& out, const status& outcome, std::string_view token) {
  out.code(outcome.code);
  out.text_or_null(outcome.message);
  out.bytes(token);
  if (out.version() >= 1)
    out.int64(0); // the client need not log in again
  out.end_struct();
}

} // namespace waybill::kafka
