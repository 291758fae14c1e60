// Batches: the messages that a producer gathers and sends as one entry of the log. Writes and reads
// the bytes of storage/format.capnp.
#pragma once

#include "net/client/core.hpp"
#include "storage/model/batch_waits.hpp"
#include "storage/model/compression.hpp"

#include <capnp/message.h>
#include <kj/array.h>

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace waybill::client_parts {

struct node_limits;

using message_done = std::function<void(result<receipt>, outgoing_message)>;
using batch_done = std::function<void(result<std::vector<receipt>>)>;

struct pending_message {
  pending_message(outgoing_message&& m, message_done&& d)
      : message{std::move(m)}, done{std::move(d)} {}
  outgoing_message message;
  message_done done; ///< may be empty
};

/// One batch on its way. Callers fill it under the producer's lock; once sealed, it belongs to the
/// loop.
struct outgoing_batch {
  std::uint32_t partition = 0;
  std::vector<pending_message> messages;
  /// Of a prepared batch, one for each message; else empty.
  std::vector<transaction_name> transactions;
  batch_done done;               ///< of a batch that the caller numbered
  bool is_numbered = false;      ///< by the caller
  std::size_t message_bytes = 0; ///< key, headers, body: counted against `waiting_bytes_max`
  std::size_t words = 0;         ///< of the serialised batch
  steady_time accepted{};        ///< of its first message: the delivery time-out runs from here
  std::uint64_t round = 0;       ///< of `flush`
  batch_waits waits;

  batch_number number; ///< given at the first send (or by the caller), and never changed
  batch_number previous;
  std::uint32_t routed_by = 0; ///< the partition count that it is sent with; 0: none
  bool was_sent = false;
  std::uint32_t sends = 0;        ///< all sends
  std::uint32_t open_ends = 0;    ///< sends not surely refused: the batch may have been taken
  std::uint32_t attempts = 0;     ///< sends that count under the retry policy
  std::uint64_t current_send = 0; ///< the send whose error counts; 0: none is under way
  steady_time sent_at{};
  bool is_settled = false;
  failure last_error{ec::none, {}};
  /// From the first send on, if the batch goes compressed: a repeat has the same bytes. A plain
  /// batch is written anew for each send, which gives the same bytes too.
  std::optional<std::string> compressed;
};

/// Bytes of key, headers and body together, which the node's `messageBytesMax` bounds.
[[nodiscard]] std::size_t bytes_of(const outgoing_message& m);
/// Words that `m` adds to a serialised batch, and those of an empty batch.
[[nodiscard]] std::size_t words_of(const outgoing_message& m);
/// Segment table, root, two pointers to lists, the tag of the messages' list.
inline constexpr std::size_t empty_batch_words = 5;
/// Words that a prepared message adds for its name, and those that the list of names adds.
[[nodiscard]] std::size_t words_of(const transaction_name& name);
inline constexpr std::size_t empty_names_words = 2;
/// Why the node would refuse any batch with this message. @param bytes its `bytes_of`
[[nodiscard]] std::optional<failure>
objection_to_message(const outgoing_message& m, std::size_t bytes, const node_limits& limits);
/// The size of the batch as one flat array of one segment.
[[nodiscard]] std::size_t encoded_bytes(const outgoing_batch& b);
/// Writes that array. @pre `into` has its size, holds zeros, and is aligned to a word
void encode_batch(const outgoing_batch& b, kj::ArrayPtr<kj::byte> into);
/// That array, of messages that stay their owner's. @param words as in `outgoing_batch`
[[nodiscard]] std::string encode_messages(const std::vector<const outgoing_message*>& messages,
                                          std::size_t words);
/// None: compressing would not make the batch smaller.
[[nodiscard]] std::optional<std::string> compress_batch(const outgoing_batch& b,
                                                        batch_compressor& with);

/// A message read from a delivered batch.
struct read_message {
  std::string key;
  headers content_headers;
  std::string body;
  wall_time deliver_at{}, expires{}; ///< the times it came with; the clock's epoch: none
};
/// Copies of the messages at `positions` of a batch, which may be compressed. `published`: when the
/// node took the batch; its spans count from then.
/// @errors `malformed_batch`: not a Batch, or a position outside it; `batch_too_large`: once
/// decompressed, larger than any batch that a node takes
[[nodiscard]] result<std::vector<read_message>>
read_batch(kj::ArrayPtr<const kj::byte> batch, const std::vector<std::uint32_t>& positions,
           wall_time published);
/// A serialised Message. @errors `malformed_batch`
[[nodiscard]] result<read_message> read_single(kj::ArrayPtr<const kj::byte> bytes);

} // namespace waybill::client_parts
