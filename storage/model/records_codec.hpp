// The bytes of the records: Cap'n Proto, storage/format.capnp. Bad bytes are a value, never a
// crash.
#pragma once

#include "storage/model/error.hpp"
#include "storage/model/records.hpp"

#include <map>
#include <optional>

namespace waybill {

[[nodiscard]] std::string encode(const delivery_record& r);
[[nodiscard]] std::string encode(const group_record& r);
[[nodiscard]] std::string encode(const producer_record& r);
[[nodiscard]] std::string encode(const redrive_record& r);
[[nodiscard]] std::string encode(const retention_record& r);
[[nodiscard]] std::string encode(const transfer_record& r);
[[nodiscard]] std::string encode(const history_record& r);
[[nodiscard]] std::string encode(const decision_record& r);
[[nodiscard]] std::string encode(const growth_record& r);
[[nodiscard]] std::string encode(const partition_snapshot& r);
[[nodiscard]] std::string encode(const dead_letter& r);
/// All @errors `damaged`: not the bytes of such a record.
[[nodiscard]] result<delivery_record> decode_delivery_record(std::string_view bytes);
[[nodiscard]] result<group_record> decode_group_record(std::string_view bytes);
[[nodiscard]] result<producer_record> decode_producer_record(std::string_view bytes);
[[nodiscard]] result<redrive_record> decode_redrive_record(std::string_view bytes);
[[nodiscard]] result<retention_record> decode_retention_record(std::string_view bytes);
[[nodiscard]] result<transfer_record> decode_transfer_record(std::string_view bytes);
[[nodiscard]] result<history_record> decode_history_record(std::string_view bytes);
[[nodiscard]] result<decision_record> decode_decision_record(std::string_view bytes);
[[nodiscard]] result<growth_record> decode_growth_record(std::string_view bytes);
[[nodiscard]] result<partition_snapshot> decode_partition_snapshot(std::string_view bytes);
[[nodiscard]] result<dead_letter> decode_dead_letter(std::string_view bytes);

[[nodiscard]] trash_entry entry_of(const trash_item& item);
/// The dead letters whose bodies belong to a state, by group and ascending: those that the groups
/// hold, those in the trash, and the pages of rollbacks.
[[nodiscard]] std::map<std::string, std::vector<message_offset>>
stored_dead_letters(const partition_snapshot& state);
/// Whether a release that knows only format 3 would misread it.
[[nodiscard]] bool needs_format_4(const partition_snapshot& state);
[[nodiscard]] bool needs_format_4(const entry& e);
/// Likewise for format 4.
[[nodiscard]] bool needs_format_5(const partition_snapshot& state);
[[nodiscard]] bool needs_format_5(const entry& e);

/// One message of a batch, with views into the batch's bytes.
struct message_view {
  std::string_view key;
  std::vector<std::pair<std::string_view, std::string_view>> headers;
  std::string_view body;
};
/// Of any message, whatever the settings.
inline constexpr std::size_t message_body_bytes_max = 16u << 20;

struct batch_limits {
  std::size_t messages_max = 0;
  std::size_t message_bytes_max = 0; ///< key, headers and body together
};
/// The times requested for a message: at most one of each pair. Spans count from the entry's stamp.
struct asked_times {
  std::optional<wall_time> deliver_at;
  std::optional<milliseconds> delay;
  std::optional<wall_time> expires;
  std::optional<milliseconds> time_to_live;
};
/// Why the times are invalid, worded to follow "the message has"; none: they are valid.
[[nodiscard]] std::optional<std::string> objection_to(const asked_times& times);
/// The absolute times for an entry with this stamp.
[[nodiscard]] message_times times_at(const asked_times& times, wall_time stamped);
/// Likewise, for a message that expires before it may be delivered.
[[nodiscard]] std::optional<std::string> objection_to(const message_times& times);
struct checked_batch {
  std::uint32_t messages = 0;
  std::uint32_t timed = 0; ///< messages with a delivery time or an expiry
};
/// Walks through the whole batch and counts its messages.
/// @errors `malformed_batch` (not a Batch, no message, or a bad pointer), `limit_reached` (too many
/// messages), `message_too_large`, `bad_argument` (times); the detail names the message's place
[[nodiscard]] result<checked_batch> check_batch(std::string_view batch, const batch_limits& limits);
/// How many messages a batch declares, without a walk; none: it is compressed or malformed.
[[nodiscard]] std::optional<std::uint32_t> messages_in_batch(std::string_view batch);
/// The absolute times of a checked batch's messages, by offset, for an entry with this stamp.
/// @errors `damaged`
[[nodiscard]] result<timed_messages> times_of(std::string_view batch, message_offset first,
                                              wall_time stamped);
/// Every message of a batch that was checked. The views point into `batch`. @errors `damaged`
[[nodiscard]] result<std::vector<message_view>> read_batch(std::string_view batch);
/// A serialised `Message`, likewise. @errors `damaged`
[[nodiscard]] result<message_view> read_message(std::string_view message);
/// A batch of the messages at `positions` (ascending) of `batch` alone, in that order, with their
/// times.
/// @errors `damaged`
[[nodiscard]] result<std::string> cut_batch(std::string_view batch,
                                            const std::vector<std::uint32_t>& positions);
/// The message at `position` as a serialised `Message`. @errors `damaged`
[[nodiscard]] result<std::string> extract_message(std::string_view batch, std::uint32_t position);
/// A batch of serialised `Message`s. Message i also gets the headers `added[i]`, which replace
/// headers of the same name. @errors `damaged`
[[nodiscard]] result<std::string>
join_messages(const std::vector<std::string>& messages,
              const std::vector<std::vector<std::pair<std::string, std::string>>>& added);
/// The spans of the message at `position` of a batch, counted from its entry's stamp; 0: none.
struct message_spans {
  std::uint32_t position = 0;
  milliseconds delay{}, time_to_live{};
  wall_time deliver_at{}, expires{}; ///< instead of the spans; the clock's epoch: none
  /// The time to live is the queue's, without a delay: see `expiry_run`.
  bool is_in_order = false;
};
/// A batch of these messages. @pre `spans` ascend by position, and each sets one span or time at
/// least
[[nodiscard]] std::string batch_of_messages(const std::vector<message_view>& messages,
                                            const std::vector<message_spans>& spans);
/// A prepared batch. @pre there is one name for each message
[[nodiscard]] std::string batch_of_prepared(const std::vector<message_view>& messages,
                                            const std::vector<transaction_name>& names);
/// Why the name is invalid, as a sentence without a full stop; none: it is valid.
[[nodiscard]] std::optional<std::string> objection_to(const transaction_name& name);
/// Checks what a prepared batch needs beyond `check_batch`: a valid name for each message, and no
/// times. @errors `malformed_batch`, `bad_argument`
[[nodiscard]] result<void> check_prepared(std::string_view batch);
/// The names of a batch that passed `check_prepared`, in the order of its messages.
/// @errors `damaged`
[[nodiscard]] result<std::vector<transaction_name>> transactions_of(std::string_view batch);
/// A batch of messages with these bodies, without keys and headers.
[[nodiscard]] std::string batch_of_bodies(const std::vector<std::string_view>& bodies);
/// The batch with new headers for the messages at the given places. All else stays.
/// @errors `damaged`, `bad_argument`: the batch has no message at such a place
[[nodiscard]] result<std::string>
with_headers(std::string_view batch,
             const std::map<std::uint32_t, std::vector<std::pair<std::string, std::string>>>& to);
/// A hash of each message's key; 0: the message has no key. @errors `damaged`
[[nodiscard]] result<std::vector<std::uint64_t>> message_keys(std::string_view batch);
/// Bytes of key, headers and body of each message in the batch. @errors `damaged`
[[nodiscard]] result<std::vector<std::uint32_t>> message_sizes(std::string_view batch);

} // namespace waybill
