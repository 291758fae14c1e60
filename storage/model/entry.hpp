// One element of a partition's log, its bytes on disk, and the chain of hashes through them.
// Layout: docs/internals/format.md. Source: docs/internals/replication.md,
// docs/internals/storage.md.
#pragma once

#include "storage/model/error.hpp"
#include "storage/model/types.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace waybill {

/// What an entry does to the partition's state; numbers are on disk and keep their meaning.
enum class entry_kind : std::uint8_t {
  epoch_start = 1, ///< a leader's first; empty body. Committing it commits all before it
  messages = 2,    ///< a producer's batch: `publish_body`
  delivery = 3,    ///< acks, attempts, dead letters: `delivery_record`
  group = 4,       ///< a group created, changed or deleted: `group_record`
  producer = 5,    ///< a producer opened, older holders fenced: `producer_record`
  redrive = 6,     ///< dead letters sent back to their group, or purged: `redrive_record`
  retention = 7,   ///< drops or keeps messages: `retention_record`
  transfer = 8,    ///< dead letters on their way to another partition: `transfer_record`
  history = 9,     ///< for `waybill trace` alone, and changes nothing: `history_record`
  prepared = 10,   ///< a producer's batch of transactional messages: `publish_body`
  decision = 11,   ///< prepared messages committed or rolled back: `decision_record`
  growth = 12,     ///< the topic has more partitions: `growth_record`
  piece = 13,      ///< the messages that compaction keeps of a range of offsets: pieces.hpp
};

/// Whether the entry's body is a `publish_body`.
[[nodiscard]] constexpr bool is_publish(entry_kind kind) {
  return kind == entry_kind::messages || kind == entry_kind::prepared;
}

struct entry {
  partition_id partition;
  log_index index;
  epoch written;
  entry_kind kind = entry_kind::epoch_start;
  message_offset first_offset;     ///< of its first message; without messages: the next offset
  std::uint32_t message_count = 0; ///< 0 but for a publish, and a redrive that sends back
  wall_time stamped{};             ///< the leader's clock, never falling within a log
  hash128 previous;                ///< the chain at index - 1; zero before the first
  hash128 hash;                    ///< of all the fields above and the body: see `chain_hash`
  shared_bytes body;
};

/// An epoch that begins with this body has a mark (`entry_origin`). Commit 1880a80 wrote none.
inline constexpr std::string_view epoch_start_body{"\1\0\0\0\0\0\0\0", 8};

/// Bytes of an entry on disk before its body.
inline constexpr std::size_t entry_header_bytes = 88;

[[nodiscard]] inline log_position position_of(const entry& e) {
  return {e.index, e.written, e.hash};
}
[[nodiscard]] inline offset_range offsets_of(const entry& e) {
  return {e.first_offset, message_offset{e.first_offset.value + e.message_count}};
}
/// XXH3-128 of the header without its last 16 bytes, then the body. The header holds the previous
/// entry's chain hash. So one hash is the entry's checksum and proves all earlier entries too.
[[nodiscard]] hash128 chain_hash(const entry& e);
/// XXH3-128 of any bytes (a batch's, for de-duplication).
[[nodiscard]] hash128 hash_of(std::string_view bytes);
/// Appends the header and the body to `out`.
void encode_entry(const entry& e, std::string& out);
/// @errors `damaged`: too short, an unknown version, sizes that disagree, or a hash that does not
/// match; the detail says which
[[nodiscard]] result<entry> decode_entry(std::string_view bytes);
/// Likewise, without a copy: the body keeps all of `bytes` alive.
[[nodiscard]] result<entry> decode_entry(const shared_bytes& bytes);

/// The body of a `messages` or `prepared` entry: the producer, and the batch as it came.
struct publish_body {
  std::string producer;
  producer_epoch opened; ///< which opening of the producer sent it
  batch_number number;
  batch_number previous;
  /// A serialised `Batch` of storage/format.capnp; 8-byte aligned in the body.
  std::string_view batch;
  /// The hash of the batch as sent, if an interceptor has changed the batch. Identifies repeats.
  std::optional<hash128> sent{};
  /// Of a `prepared` entry only: who owns its transactions. Empty: no login was needed.
  std::string user{};
};
/// The hash that identifies a repeat of the batch.
[[nodiscard]] hash128 hash_as_sent(const publish_body& b);
/// The body's bytes: header, name padded to 8 bytes, batch.
[[nodiscard]] shared_bytes encode_publish_body(const publish_body& b);
/// The bytes that `batch_with_room` leaves free before a batch of this size; a multiple of 8.
[[nodiscard]] std::size_t room_before_batch(std::size_t batch_bytes);
/// A copy of a batch that has arrived. A large one has room before it for the head of a body.
[[nodiscard]] shared_bytes batch_with_room(std::string_view batch);
/// `encode_publish_body`, without a second copy if `batch` comes from `batch_with_room` and nobody
/// else holds it. @pre `b.batch` is `batch.view()`
[[nodiscard]] shared_bytes encode_publish_body(const publish_body& b, shared_bytes batch);
/// `batch` of the answer points into `body`. @errors `damaged`
[[nodiscard]] result<publish_body> decode_publish_body(std::string_view body);

} // namespace waybill
