// Names, message ids and receipts as text, and the ways from a key to its partition.
#include "storage/model/types.hpp"

#include "storage/model/assert.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <charconv>
#include <cstdio>
#include <ctime>

namespace waybill {
namespace {

constexpr std::size_t name_bytes_max = 128;
constexpr std::size_t hash_digits = 32;

bool is_name_byte(char c) noexcept { // by hand: the locale must not have a say in it
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
         c == '_' || c == '-';
}

/// The text up to `mark`, which is taken off `rest` together with the mark; nothing: no mark.
std::optional<std::string_view> take_until(std::string_view& rest, char mark) {
  const auto at = rest.find(mark);
  if (at == std::string_view::npos)
    return std::nullopt;
  const auto taken = rest.substr(0, at);
  rest.remove_prefix(at + 1);
  return taken;
}

/// All of `text` as a number of this base; nothing when it is anything else, or too large.
template <class Number>
std::optional<Number> whole_number(std::string_view text, int base = 10) {
  Number value{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value, base);
  if (error != std::errc{} || end != text.data() + text.size())
    return std::nullopt;
  return value;
}

/// Austin Appleby's MurmurHash2, 32 bit, with the seed that Kafka's clients use.
std::uint32_t murmur2_of(std::string_view key) noexcept {
  constexpr std::uint32_t seed = 0x9747b28c, factor = 0x5bd1e995;
  const auto little_endian = [](std::string_view bytes) {
    std::uint32_t word = 0;
    for (std::size_t i = 0; i < bytes.size(); ++i)
      word |= std::uint32_t{static_cast<unsigned char>(bytes[i])} << (8 * i);
    return word;
  };
  auto hash = seed ^ static_cast<std::uint32_t>(key.size());
  for (; key.size() >= 4; key.remove_prefix(4)) {
    const auto word = little_endian(key.substr(0, 4)) * factor;
    hash = (hash * factor) ^ ((word ^ (word >> 24)) * factor);
  }
  if (!key.empty())
    hash = (hash ^ little_endian(key)) * factor;
  hash = (hash ^ (hash >> 13)) * factor;
  return hash ^ (hash >> 15);
}

} // namespace

std::string message_id(std::string_view topic, std::uint32_t partition, message_offset offset) {
  return std::string{topic} + '/' + std::to_string(partition) + '/' + std::to_string(offset.value);
}

std::string to_string(const hash128& hash) {
  char text[hash_digits + 1];
  std::snprintf(text, sizeof text, "%016llx%016llx", static_cast<unsigned long long>(hash.high),
                static_cast<unsigned long long>(hash.low));
  return text;
}

std::string to_string(const receipt& value) {
  return message_id(value.topic, value.partition, value.offset) + '@' +
         std::to_string(value.entry.written.value) + '.' + std::to_string(value.entry.index.value) +
         '.' + to_string(value.entry.hash);
}

std::string partition_text(std::string_view topic, std::uint32_t number) {
  return std::string{topic} + '/' + std::to_string(number);
}

std::string partition_name(std::string_view topic, std::uint32_t number) {
  return std::string{topic} + '#' + std::to_string(number);
}

std::string subject_text(std::string subject) {
  std::ranges::replace(subject, '#', '/'); // no topic's name has one
  return subject;
}

std::string iso_time(wall_time at) {
  const auto since = at.time_since_epoch().count();
  if (since == 0)
    return "-";
  std::time_t seconds = since / 1'000;
  auto rest = since % 1'000;
  if (rest < 0) {
    rest += 1'000;
    --seconds;
  }
  std::tm utc{};
  gmtime_r(&seconds, &utc);
  std::array<char, 32> date{};
  std::strftime(date.data(), date.size(), "%Y-%m-%dT%H:%M:%S", &utc);
  std::array<char, 48> whole{};
  std::snprintf(whole.data(), whole.size(), "%s.%03dZ", date.data(), static_cast<int>(rest));
  return whole.data();
}

std::optional<receipt> parse_receipt(std::string_view text) {
  auto rest = text;
  const auto topic = take_until(rest, '/');
  const auto partition = take_until(rest, '/');
  const auto offset = take_until(rest, '@');
  const auto written = take_until(rest, '.');
  const auto index = take_until(rest, '.');
  if (!topic || !partition || !offset || !written || !index)
    return std::nullopt;
  if (!is_valid_name(*topic) || rest.size() != hash_digits)
    return std::nullopt;
  const auto partition_number = whole_number<std::uint32_t>(*partition);
  const auto offset_number = whole_number<std::uint64_t>(*offset);
  const auto written_number = whole_number<std::uint64_t>(*written);
  const auto index_number = whole_number<std::uint64_t>(*index);
  const auto high = whole_number<std::uint64_t>(rest.substr(0, hash_digits / 2), 16);
  const auto low = whole_number<std::uint64_t>(rest.substr(hash_digits / 2), 16);
  if (!partition_number || !offset_number || !written_number || !index_number || !high || !low)
    return std::nullopt;
  if (*written_number == 0 || *index_number == 0) // no message lies before the first entry
    return std::nullopt;
  receipt found{std::string{*topic},
                *partition_number,
                message_offset{*offset_number},
                {log_index{*index_number}, epoch{*written_number}, hash128{*high, *low}}};
  // One receipt, one text: leading zeros and upper-case digits would pass all of the above.
  if (to_string(found) != text)
    return std::nullopt;
  return found;
}

bool is_valid_name(std::string_view name) noexcept {
  return !name.empty() && name.size() <= name_bytes_max && name.front() != '.' &&
         std::all_of(name.begin(), name.end(), is_name_byte);
}

std::uint32_t partition_of_key(std::string_view key, std::uint32_t partitions) noexcept {
  WAYBILL_ASSERT(partitions > 0);
  std::uint64_t hash = 0xcbf29ce484222325; // the offset basis and prime of FNV-1a, 64 bit
  for (const char c : key) {
    hash ^= static_cast<unsigned char>(c);
    hash *= 0x100000001b3;
  }
  return static_cast<std::uint32_t>(hash % partitions);
}

std::uint32_t partition_of_key(std::string_view key, std::uint32_t partitions,
                               key_partitioner by) noexcept {
  WAYBILL_ASSERT(partitions > 0);
  return by == key_partitioner::murmur2 ? (murmur2_of(key) & 0x7fff'ffff) % partitions
                                        : partition_of_key(key, partitions);
}

shared_bytes shared_bytes::prefixed(std::string_view head) && {
  const auto room = owner_ ? static_cast<std::size_t>(view_.data() - owner_->data()) : 0;
  if (owner_.use_count() != 1 || view_.empty() || room < head.size()) {
    std::string both;
    both.reserve(head.size() + size());
    return shared_bytes{std::move(both.append(head).append(view_))};
  }
  std::atomic_thread_fence(std::memory_order_acquire); // earlier holders have finished reading
  char* const begin = owner_->data() + (room - head.size());
  head.copy(begin, head.size());
  view_ = {begin, head.size() + size()};
  return std::move(*this);
}

} // namespace waybill
