// The seeds, written from a second description of each request's fields.
#include "tests/kafka/fuzz/request_trial.hpp"

#include "net/kafka/rules/apis.hpp"
#include "storage/kafka/record_batch.hpp"

#include <sstream>

namespace waybill::kafka::fuzz {

namespace {

using namespace std::string_literals;

/// 1, 2, 4 and 8 are zeros of that width, `[` begins an array of one item, `;` ends a struct, `-`
/// is a null text, `*` the given bytes, and any other word a text.
const std::map<api, std::string> request_shapes{
    {api::produce, "- 2 4 [ orders [ 4 * ; ; ;"},
    {api::fetch, "4 4 4 4 1 4 4 [ 8 8 [ 4 4 8 4 8 4 ; ; [ 8 8 [ 4 ; rack ;"},
    {api::list_offsets, "4 1 [ orders [ 4 4 8 ; ; ;"},
    {api::metadata, "[ 8 8 orders ; 1 1 ;"},
    {api::offset_commit, "group 4 member - [ orders [ 4 8 4 note ; ; ;"},
    {api::offset_fetch, "[ group [ orders [ 4 ; ; 1 ;"},
    {api::find_coordinator, "1 [ group ;"},
    {api::join_group, "group 4 4 member - consumer [ range * ; reason ;"},
    {api::heartbeat, "group 4 member instance ;"},
    {api::leave_group, "group [ member - reason ; ;"},
    {api::sync_group, "group 4 member - consumer range [ member * ; ;"},
    {api::describe_groups, "[ group 1 ;"},
    {api::list_groups, "[ Stable ;"},
    {api::sasl_handshake, "PLAIN"},
    {api::api_versions, "library 2.0 ;"},
    {api::create_topics, "[ orders 4 2 [ 4 [ 4 ; [ cleanup.policy compact,delete ; ; 4 1 ;"},
    {api::delete_topics, "[ orders 8 8 ; 4 ;"},
    {api::create_partitions, "[ orders 4 [ [ 4 ; ; 4 1 ;"},
    {api::delete_records, "[ orders [ 4 8 ; ; 4 ;"},
    {api::init_producer_id, "- 4 8 2 ;"},
    {api::add_partitions_to_txn, "shop 8 2 [ orders [ 4 ; ;"},
    {api::add_offsets_to_txn, "shop 8 2 group ;"},
    {api::end_txn, "shop 8 2 1 ;"},
    {api::txn_offset_commit, "shop group 8 2 4 member - [ orders [ 4 8 4 note ; ; ;"},
    {api::describe_transactions, "[ shop ;"},
    {api::list_transactions, "[ Ongoing [ 8 8 ;"},
    {api::describe_configs, "[ 1 orders [ retention.bytes ; 1 1 ;"},
    {api::alter_configs, "[ 1 orders [ retention.ms 1000 ; ; 1 ;"},
    {api::sasl_authenticate, "* ;"},
    {api::delete_groups, "[ group ;"},
    {api::incremental_alter_configs, "[ 1 orders [ cleanup.policy 1 compact ; ; 1 ;"},
    {api::offset_delete, "group [ orders [ 4"},
    {api::describe_cluster, "1 1 ;"},
    {api::offset_for_leader_epoch, "4 [ orders [ 4 4 4 ; ; ;"},
    {api::describe_acls, "1 orders 1 - - 1 1 ;"},
    {api::create_acls, "[ 1 orders 1 User:shop host 1 1 ; ;"},
    {api::delete_acls, "[ 1 - 1 - - 1 1 ; ;"},
    {api::describe_log_dirs, "[ orders [ 4 ; ;"},
    {api::describe_producers, "[ orders [ 4 ; ;"}};

std::string seed_of(const api_info& which, std::string_view bytes) {
  writer out{{which.version_max, which.version_max >= which.first_flexible}};
  out.int16(static_cast<std::int16_t>(which.key));
  out.int16(which.version_max);
  out.int32(7);
  out.raw("\0\4seed"s);
  out.end_struct();
  std::istringstream words{request_shapes.at(which.key)};
  for (std::string word; words >> word;) {
    if (word.size() > 1)
      out.text(word);
    else if (word == "[")
      out.count(1);
    else if (word == ";")
      out.end_struct();
    else if (word == "-")
      out.nullable_text(std::nullopt);
    else if (word == "*")
      out.bytes(bytes);
    else
      out.raw(std::string(std::stoul(word), '\0'));
  }
  return out.take();
}

/// One record with a key, a value and a header, and one with neither.
std::string two_records() {
  std::string batch(61, '\0');
  batch[16] = batch[60] = 2; // the magic, and the count
  batch[26] = 1;             // the last offset
  return sealed(batch + "\x7a\0\0\0\2k\x64"s + std::string(50, 'v') + "\2\2h\2x" +
                "\x0c\0\2\2\1\1\0"s);
}

} // namespace

std::vector<std::string> request_seeds() {
  std::vector<std::string> all;
  for (const auto& each : served_apis())
    all.push_back(seed_of(each, each.key == api::produce ? two_records() : "\0user\0secret"s));
  const auto stored = convert(two_records(), {2, 1'000, 10'000});
  const offset_range both{{}, message_offset{2}};
  for (const auto each : {codec::gzip, codec::snappy, codec::lz4, codec::zstd}) {
    const auto packed = encode_records(
        stored->batch, {.visible = {&both, 1}, .bytes_max = 10'000, .compression = each});
    all.push_back(seed_of(served_apis().front(), packed->bytes.view()));
  }
  return all;
}

} // namespace waybill::kafka::fuzz
