// The nouns that every part of Waybill shares: numbers with one meaning, names, positions,
// receipts. Plain values: no I/O, no clock, no library of others. Source:
// docs/internals/architecture.md.
#pragma once

#include <array>
#include <chrono>
#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace waybill {

/// An integer with one meaning: explicit to make and to read; ordered; in messages, its integer.
template <class Tag>
struct tagged {
  std::uint64_t value = 0;
  friend auto operator<=>(const tagged&, const tagged&) = default;
  template <class Inspector>
  friend typename Inspector::result_type inspect(Inspector& f, tagged& x) {
    return f(x.value);
  }
};

using log_index = tagged<struct log_index_tag>;       ///< 1: a partition's first entry; 0: none yet
using epoch = tagged<struct epoch_tag>;               ///< 1: the first leadership; 0: none yet
using message_offset = tagged<struct offset_tag>;     ///< 0: a partition's first message
using topic_id = tagged<struct topic_id_tag>;         ///< random, drawn when a topic is created
using copy_id = tagged<struct copy_id_tag>;           ///< random, drawn when a replica is begun
using process_id = tagged<struct process_id_tag>;     ///< random, drawn when a node starts
using producer_epoch = tagged<struct fence_tag>;      ///< grows each time a producer is opened
using batch_number = tagged<struct batch_number_tag>; ///< a producer's own; 0: none before it
using consumer_id = tagged<struct consumer_id_tag>;   ///< one subscription of one process of ours

/// What happens to a message that exceeds a group's length limit. Numbers are on disk and the wire.
enum class overflow_mode : std::uint8_t {
  refuse = 0,                ///< the producer gets `queue_full`
  dead_letter = 1,           ///< the oldest ready messages become dead letters
  refuse_and_dead_letter = 2 ///< the new messages become dead letters; AMQP nacks them
};
/// By number.
inline constexpr std::array<std::string_view, 3> overflow_mode_names{"refuse", "dead-letter",
                                                                     "refuse-and-dead-letter"};
/// Given as a group's `max_length` or `max_bytes`, it removes that limit.
inline constexpr std::uint64_t no_length_limit = INT64_MAX;
/// The header that holds a message's priority, as a decimal number up to `priority_max`.
inline constexpr std::string_view priority_header = "priority";
inline constexpr std::uint32_t priority_max = 255;

/// The highest-numbered batch that a partition has taken from a producer.
struct last_batch {
  batch_number number;        ///< 0: no batch was taken
  std::uint32_t messages = 0; ///< in the batch; 0: not known
  bool is_known = true;       ///< false: the partition is out of service
  friend bool operator==(const last_batch&, const last_batch&) = default;
  template <class Inspector>
  friend typename Inspector::result_type inspect(Inspector& f, last_batch& x) {
    return f(x.number, x.messages, x.is_known);
  }
};

/// One partition of one topic; the topic by id, so that a name used again is another partition.
struct partition_id {
  topic_id topic;
  std::uint32_t number = 0; ///< 0 .. partitions - 1
  friend auto operator<=>(const partition_id&, const partition_id&) = default;
  template <class Inspector>
  friend typename Inspector::result_type inspect(Inspector& f, partition_id& x) {
    return f(x.topic, x.number);
  }
};

/// 128 bits of XXH3: of an entry and all before it (the chain), or of a batch's bytes.
struct hash128 {
  std::uint64_t high = 0;
  std::uint64_t low = 0;
  friend auto operator<=>(const hash128&, const hash128&) = default;
  template <class Inspector>
  friend typename Inspector::result_type inspect(Inspector& f, hash128& x) {
    return f(x.high, x.low);
  }
};

/// Where a log stands: an entry's index, the epoch it was written in, and the chain's hash there.
struct log_position {
  log_index index;
  epoch written;
  hash128 hash;
  friend auto operator<=>(const log_position&, const log_position&) = default;
  template <class Inspector>
  friend typename Inspector::result_type inspect(Inspector& f, log_position& x) {
    return f(x.index, x.written, x.hash);
  }
};

/// Wall-clock time, milliseconds since 1970 UTC. Only a leader stamps it; it never falls in a log.
using wall_time = std::chrono::sys_time<std::chrono::milliseconds>;

/// `2026-01-31T12:00:00.000Z`; a dash for the origin of time.
[[nodiscard]] std::string iso_time(wall_time at);

/// Messages [first, end): half open, empty when equal.
struct offset_range {
  message_offset first;
  message_offset end;
  friend auto operator<=>(const offset_range&, const offset_range&) = default;
  template <class Inspector>
  friend typename Inspector::result_type inspect(Inspector& f, offset_range& x) {
    return f(x.first, x.end);
  }
};

/// The next offset, and the range of one offset.
[[nodiscard]] constexpr message_offset after(message_offset offset) { return {offset.value + 1}; }
[[nodiscard]] constexpr offset_range just(message_offset offset) { return {offset, after(offset)}; }

/// Log entries [first, last]: both ends belong to it.
struct index_range {
  log_index first;
  log_index last;
  friend auto operator<=>(const index_range&, const index_range&) = default;
};

/// The proof that a producer holds once its message is committed. As text:
/// `topic/partition/offset@epoch.index.hash`, the hash as 32 lower-case hex digits.
struct receipt {
  std::string topic;
  std::uint32_t partition = 0;
  message_offset offset;
  log_position entry; ///< the entry that the message lies in
  friend bool operator==(const receipt&, const receipt&) = default;
};

/// `topic/partition/offset`.
[[nodiscard]] std::string message_id(std::string_view topic, std::uint32_t partition,
                                     message_offset offset);
[[nodiscard]] std::string to_string(const hash128& hash);
[[nodiscard]] std::string to_string(const receipt& value);
/// `topic/number`: how a partition is named to people.
[[nodiscard]] std::string partition_text(std::string_view topic, std::uint32_t number);
/// `topic#number`: a partition in an alarm's subject. Programs compare it, so it must not change.
[[nodiscard]] std::string partition_name(std::string_view topic, std::uint32_t number);
/// An alarm's subject as people read it: `orders/0, group billing`.
[[nodiscard]] std::string subject_text(std::string subject);
/// Nothing when the text is not a whole receipt.
[[nodiscard]] std::optional<receipt> parse_receipt(std::string_view text);
/// A topic's, group's or producer's name: 1 to 128 of `a-z A-Z 0-9 . _ -`, not beginning with a
/// dot.
[[nodiscard]] bool is_valid_name(std::string_view name) noexcept;
/// How the topics of AMQP's virtual hosts begin, except for those of `/`.
inline constexpr std::string_view vhost_topics = "waybill.vhost.";
/// A key's partition: 64-bit FNV-1a of the key's bytes, modulo the partitions. Clients in every
/// language use this function, so that a key keeps its partition.
[[nodiscard]] std::uint32_t partition_of_key(std::string_view key,
                                             std::uint32_t partitions) noexcept;

/// How keys choose their partitions in a topic; numbers are on the wire.
enum class key_partitioner : std::uint8_t {
  fnv1a = 0,
  murmur2 = 1 ///< as Kafka's Java client does
};
[[nodiscard]] std::uint32_t partition_of_key(std::string_view key, std::uint32_t partitions,
                                             key_partitioner by) noexcept;

/// How a topic's settings are stored. Numbers are in the coordinator's records and on the wire.
enum class settings_form : std::uint8_t {
  /// Before cluster version 12: Kafka's retention is stored beside Waybill's, a compacted topic has
  /// a `keep` that is derived, and any name may have any value.
  of_0_3 = 0,
  current = 1
};
/// Who changes a topic's settings.
enum class settings_source : std::uint8_t {
  native,
  kafka,          ///< a policy with `delete` brings suspended maxima into effect
  kafka_replacing ///< and Kafka's settings that are not named get their defaults
};

/// The settings of a topic that matter to Kafka's clients.
struct kafka_topic_options {
  /// Never changes. FNV-1a is for a topic that stands in for one of release 0.3.0 or earlier.
  key_partitioner partitioner = key_partitioner::murmur2;
  bool fetch_ignores_times = false; ///< Fetch returns delayed and expired messages like any others
  std::map<std::string, std::string>
      configs{};                              ///< all settings that have no member, by Kafka's name
  settings_form form = settings_form::of_0_3; ///< ignored in a request
  friend bool operator==(const kafka_topic_options&, const kafka_topic_options&) = default;
};

/// How a group's consumers settle messages; numbers are on disk.
enum class group_kind : std::uint8_t {
  leases = 0, ///< one by one, after a delivery
  offsets = 1 ///< by committing a position, as Kafka's clients do
};

/// Bytes that are written once and then shared between actors without a copy.
class shared_bytes {
public:
  shared_bytes() = default;
  explicit shared_bytes(std::string bytes)
      : owner_{std::make_shared<std::string>(std::move(bytes))}, view_{*owner_} {}
  [[nodiscard]] std::string_view view() const noexcept { return view_; }
  [[nodiscard]] std::size_t size() const noexcept { return view_.size(); }
  /// A part of these bytes, which stay alive with it. @pre `part` lies inside `view()`
  [[nodiscard]] shared_bytes slice(std::string_view part) const {
    shared_bytes result{*this};
    result.view_ = part;
    return result;
  }
  /// `head`, then these bytes. A slice that is the last holder of its bytes is not copied, if
  /// `head` fits into what was cut off before it.
  [[nodiscard]] shared_bytes prefixed(std::string_view head) &&;
  friend bool operator==(const shared_bytes& a, const shared_bytes& b) {
    return a.view() == b.view();
  }
  /// In messages: like a string, written without a copy, and read into a new one. As text: the
  /// size.
  template <class Inspector>
  friend typename Inspector::result_type inspect(Inspector& f, shared_bytes& x) {
    auto size = x.size();
    if constexpr (Inspector::writes_state) {
      std::string bytes;
      auto why = f(bytes);
      x = shared_bytes{std::move(bytes)};
      return why;
    } else if constexpr (requires { f.begin_sequence(size); }) {
      if (auto why = f.begin_sequence(size))
        return why;
      // CAF asks for a non-const pointer, but changes nothing when it writes.
      if (auto why = f.apply_raw(size, const_cast<char*>(x.view_.data())))
        return why;
      return f.end_sequence();
    } else {
      return f(size);
    }
  }

private:
  std::shared_ptr<std::string> owner_;
  std::string_view view_;
};

/// Of a transaction's group, and of its id.
inline constexpr std::size_t transaction_name_bytes_max = 128;

/// What a checker needs to find the outcome of a prepared message.
struct transaction_name {
  std::string group{}; ///< the producers that can answer for it
  std::string id{};    ///< their key for the transaction
  friend bool operator==(const transaction_name&, const transaction_name&) = default;
};

enum class transaction_state : std::uint8_t {
  committed, ///< or never prepared
  undecided,
  rolled_back,
  unknown ///< decided, and the outcome is forgotten
};

} // namespace waybill
