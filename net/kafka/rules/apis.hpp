// The served APIs and their versions, the headers of requests and responses, and the messages that
// open a connection.
#pragma once

#include "net/kafka/rules/errors.hpp"
#include "storage/kafka/wire.hpp"

#include <span>

namespace waybill::kafka {

enum class api : std::int16_t {
  produce = 0,
  fetch = 1,
  list_offsets = 2,
  metadata = 3,
  offset_commit = 8,
  offset_fetch = 9,
  find_coordinator = 10,
  join_group = 11,
  heartbeat = 12,
  leave_group = 13,
  sync_group = 14,
  describe_groups = 15,
  list_groups = 16,
  sasl_handshake = 17,
  api_versions = 18,
  create_topics = 19,
  delete_topics = 20,
  delete_records = 21,
  init_producer_id = 22,
  offset_for_leader_epoch = 23,
  add_partitions_to_txn = 24,
  add_offsets_to_txn = 25,
  end_txn = 26,
  txn_offset_commit = 28,
  describe_acls = 29,
  create_acls = 30,
  delete_acls = 31,
  describe_configs = 32,
  alter_configs = 33,
  describe_log_dirs = 35,
  sasl_authenticate = 36,
  create_partitions = 37,
  delete_groups = 42,
  incremental_alter_configs = 44,
  offset_delete = 47,
  describe_cluster = 60,
  describe_producers = 61,
  describe_transactions = 65,
  list_transactions = 66
};

/// How a connection schedules a request.
enum class api_kind : std::uint8_t {
  ordinary,  ///< begins when all before it are answered
  listing,   ///< likewise, and its response can be large, so it waits for memory
  opening,   ///< likewise, and needs no login
  long_poll, ///< likewise, and is cancelled when its client leaves
  pipelined  ///< overlaps with others of this kind
};

struct api_info {
  api key;
  std::string_view name;
  std::int16_t version_min, version_max, first_flexible;
  api_kind kind = api_kind::ordinary;
};
[[nodiscard]] std::span<const api_info> served_apis();

/// Longer client ids are cut.
inline constexpr std::size_t client_id_bytes_max = 128;
/// So much of a request is enough for `read_header`.
inline constexpr std::size_t header_peek_bytes = 10 + client_id_bytes_max;

struct request_header {
  api key{};
  wire_format format{};
  std::int32_t correlation_id = 0;
  std::string client_id{};        ///< printable ASCII
  const api_info* info = nullptr; ///< null: the key is not served

  /// ApiVersions is answered in any version.
  [[nodiscard]] bool is_served() const;
  /// For the log: API, version and client.
  [[nodiscard]] std::string description() const;
};
/// @param frame without its size, here and below
[[nodiscard]] request_header read_header(std::string_view frame);
/// None: the header is malformed.
[[nodiscard]] std::optional<std::string_view> body_of(std::string_view frame, wire_format format);
/// With the frame's size.
[[nodiscard]] std::string response_header(const request_header& to, std::size_t body_bytes);

/// None: the request is malformed.
[[nodiscard]] std::optional<std::string> answer_api_versions(const request_header& header,
                                                             std::string_view body);

struct plain_credentials {
  std::string_view user, password;
};
/// RFC 4616. None: it is malformed, or asks to act as another user.
[[nodiscard]] std::optional<plain_credentials> read_plain_token(std::string_view token);
void write_sasl_handshake(writer& out, error code, std::span<const std::string_view> mechanisms);
void write_sasl_authenticate(writer& out, const status& outcome, std::string_view token);

} // namespace waybill::kafka
