// Produce, Fetch, ListOffsets, OffsetForLeaderEpoch and DeleteRecords. A handler
// fills its results into the request, so a response names every topic and partition in the
// request's order. After a read, the caller checks `reader::good`.
#pragma once

#include "net/kafka/rules/errors.hpp"
#include "storage/kafka/wire.hpp"
#include "storage/model/types.hpp"

#include <compare>
#include <vector>

namespace waybill::kafka {

struct log_partition {
  std::int32_t index = 0;
  std::int32_t bytes_max = 0; ///< Fetch
  std::int64_t position = 0;  ///< an offset; or the timestamp or epoch to look up
  std::string_view records{}; ///< Produce

  status outcome{};
  std::int64_t offset = -1; ///< in Fetch the high watermark
  std::int64_t timestamp = -1, log_start = -1;
  std::vector<shared_bytes> batches{};
  std::int32_t current_epoch = -1; ///< the leader's, as the client knows it
  std::int32_t leader_epoch = -1;  ///< of `offset`
  bool reads_uncommitted = false;  ///< ListOffsets
  std::int64_t last_stable = -1;   ///< Fetch
};

struct log_topic {
  std::string name{};
  uuid id{}; ///< instead of the name, from `first_fetch_by_id` on
  std::vector<log_partition> partitions{};

  void fail(error code);
};
using log_topics = std::vector<log_topic>;

struct produce_message {
  std::int16_t acks = 0;
  std::chrono::milliseconds timeout{};
  log_topics topics{};
  std::string_view transactional_id{};
};
/// A batch that must not be published has its `outcome` already.
[[nodiscard]] produce_message read_produce(reader& in);
void write_produce(writer& out, const log_topics& topics);
/// As the batch's header says. @pre `read_produce` has not refused it
[[nodiscard]] std::uint32_t declared_records(const log_partition& of);
struct batch_sequence {
  std::int64_t producer = 0;
  std::int16_t epoch = 0;
  std::int32_t first = 0;
  friend auto operator<=>(const batch_sequence&, const batch_sequence&) = default;
};
/// Likewise; none: its producer is not idempotent.
[[nodiscard]] std::optional<batch_sequence> sequence_of(const log_partition& of);

inline constexpr std::int16_t first_fetch_by_id = 13;
struct fetch_message {
  std::chrono::milliseconds wait{};
  std::int32_t bytes_min = 0, bytes_max = 0; ///< not negative
  error refusal = error::none;               ///< of the whole request, which then has no topics
  log_topics topics{};
};
[[nodiscard]] fetch_message read_fetch(reader& in);
/// @returns the body in pieces, so that large batches are not copied
[[nodiscard]] std::vector<shared_bytes> write_fetch(writer& out, const fetch_message& message);

[[nodiscard]] log_topics read_list_offsets(reader& in);
void write_list_offsets(writer& out, const log_topics& topics);

[[nodiscard]] log_topics read_epoch_ends(reader& in);
void write_epoch_ends(writer& out, const log_topics& topics);

[[nodiscard]] log_topics read_delete_records(reader& in);
void write_delete_records(writer& out, const log_topics& topics);

} // namespace waybill::kafka
