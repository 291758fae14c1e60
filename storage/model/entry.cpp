// The bytes of an entry on disk, the hash that chains entries, and the body of a producer's batch.
//
// An entry: a header of 88 bytes, then the body. All integers are little-endian.
//
//   at  bytes  field
//    0      1  mark, always 0x57 ('W')
//    1      1  version of this layout, 1
//    2      1  kind (`entry_kind`)
//    3      1  zero
//    4      4  bytes of the body
//    8      8  topic id
//   16      8  log index
//   24      8  epoch
//   32      8  first offset
//   40      8  stamp, milliseconds since 1970 UTC, signed
//   48      4  partition number
//   52      4  number of messages
//   56     16  chain hash of the entry before: its high 64 bits, then its low 64 bits
//   72     16  chain hash of this entry, alike: XXH3-128 (seed 0) of bytes 0 to 71 and the body
//   88      …  body
//
// The body of a `messages` or `prepared` entry:
//
//    0      8  batch number
//    8      8  number of the batch before
//   16      8  opening of the producer (`producer_epoch`)
//   24      4  bytes of the producer's name
//   28      4  bytes of the batch
//   32      …  the name, padded with zeros to a multiple of 8
//    …     16  if bit 31 of the name's size is set: the hash of the batch as it was sent
//    …      …  if bit 30 is set: 8 bytes with the size of the user's name, and that name, padded
//    …      …  the batch
#include "storage/model/entry.hpp"

#include "storage/model/assert.hpp"
#include "storage/model/entry_header.hpp"
#include "storage/model/little_endian.hpp"

#include <xxhash.h>
// Where the library offers it, the same hashes come from the processor's widest instructions.
#if defined(__x86_64__) && __has_include(<xxh_x86dispatch.h>)
#include <xxh_x86dispatch.h>
#endif

#include <algorithm>
#include <array>
#include <limits>
#include <memory>

namespace waybill {
namespace {

using little_endian::padded_to_8, little_endian::put, little_endian::put_hash, little_endian::take,
    little_endian::take_hash;

constexpr std::uint8_t entry_mark = 0x57;
constexpr std::uint8_t entry_version = 1;
constexpr std::size_t hash_bytes = 16;
constexpr std::size_t hashed_header_bytes = entry_header_bytes - hash_bytes;
constexpr std::size_t publish_header_bytes = 32;
/// Set in the name's size field (a name has 128 bytes at most): the hash as sent follows the name.
constexpr std::uint32_t changed_mark = 0x8000'0000;

using header_bytes = std::array<char, entry_header_bytes>;

std::uint32_t size32(std::size_t bytes) {
  WAYBILL_ASSERT(bytes <= std::numeric_limits<std::uint32_t>::max()); // limits are far below
  return static_cast<std::uint32_t>(bytes);
}

header_bytes header_of(const entry& e) {
  header_bytes h{};
  h[0] = static_cast<char>(entry_mark);
  h[1] = static_cast<char>(entry_version);
  h[2] = static_cast<char>(e.kind);
  put(&h[4], size32(e.body.size()));
  put(&h[8], e.partition.topic.value);
  put(&h[16], e.index.value);
  put(&h[24], e.written.value);
  put(&h[32], e.first_offset.value);
  put(&h[40], std::int64_t{e.stamped.time_since_epoch().count()});
  put(&h[48], e.partition.number);
  put(&h[52], e.message_count);
  put_hash(&h[56], e.previous);
  put_hash(&h[72], e.hash);
  return h;
}

struct free_hash_state {
  void operator()(XXH3_state_t* state) const noexcept { XXH3_freeState(state); }
};

/// XXH3-128 of a header's first 72 bytes and the body. Copying a small body costs less than hashing
/// in steps.
hash128 hash_of_parts(const char* header, std::string_view body) {
  if (std::array<char, 2'048> both; hashed_header_bytes + body.size() <= both.size()) {
    std::ranges::copy(body, std::copy_n(header, hashed_header_bytes, both.data()));
    return hash_of({both.data(), hashed_header_bytes + body.size()});
  }
  // Only the library loaded at run time knows the size of a state.
  thread_local const std::unique_ptr<XXH3_state_t, free_hash_state> state{XXH3_createState()};
  WAYBILL_ASSERT(state);
  XXH3_128bits_reset(state.get());
  XXH3_128bits_update(state.get(), header, hashed_header_bytes);
  XXH3_128bits_update(state.get(), body.data(), body.size());
  const auto hash = XXH3_128bits_digest(state.get());
  return {hash.high64, hash.low64};
}

bool is_known(entry_kind kind) noexcept {
  return kind >= entry_kind::epoch_start && kind <= entry_kind::piece;
}

failure damaged(std::string detail) { return {ec::damaged, std::move(detail)}; }

/// A damaged entry's name in error messages. The fields may be damaged themselves.
std::string place_of(const char* header) {
  return "the entry that says it is index " + std::to_string(take<std::uint64_t>(header + 16)) +
         " of partition " + std::to_string(take<std::uint32_t>(header + 48)) + " of topic id " +
         std::to_string(take<std::uint64_t>(header + 8));
}

} // namespace

hash128 chain_hash(const entry& e) { return hash_of_parts(header_of(e).data(), e.body.view()); }

hash128 hash_of(std::string_view bytes) {
  const auto hash = XXH3_128bits(bytes.data(), bytes.size());
  return {hash.high64, hash.low64};
}

header_bytes encode_entry_header(const entry& e) {
  const auto header = header_of(e);
  WAYBILL_ASSERT(e.hash == hash_of_parts(header.data(), e.body.view()));
  return header;
}

void encode_entry(const entry& e, std::string& out) {
  const auto header = encode_entry_header(e);
  const auto body = e.body.view();
  out.reserve(out.size() + header.size() + body.size());
  out.append(header.data(), header.size());
  out.append(body);
}

result<void> check_entry(std::string_view bytes) {
  if (bytes.size() < entry_header_bytes)
    return damaged("an entry of " + std::to_string(bytes.size()) +
                   " bytes is shorter than its header of " + std::to_string(entry_header_bytes));
  const char* h = bytes.data();
  if (take<std::uint8_t>(h) != entry_mark)
    return damaged("these bytes are not an entry: they do not begin with its magic number");
  if (take<std::uint8_t>(h + 1) != entry_version)
    return damaged("an entry has version " + std::to_string(take<std::uint8_t>(h + 1)) +
                   " of the layout, and only version 1 is known here");
  const auto body = bytes.substr(entry_header_bytes);
  if (take<std::uint32_t>(h + 4) != body.size())
    return damaged(place_of(h) + " should have a body of " +
                   std::to_string(take<std::uint32_t>(h + 4)) + " bytes and has one of " +
                   std::to_string(body.size()));
  if (const auto hash = take_hash(h + 72); hash != hash_of_parts(h, body))
    return damaged(place_of(h) + " does not match its hash " + to_string(hash));
  const auto kind = static_cast<entry_kind>(take<std::uint8_t>(h + 2));
  if (!is_known(kind) || take<std::uint8_t>(h + 3) != 0) // intact, so of a newer version
    return damaged(place_of(h) + " has kind " + std::to_string(take<std::uint8_t>(h + 2)) +
                   ", which is not known here");
  return {};
}

std::size_t stated_entry_bytes(std::string_view bytes) {
  return entry_header_bytes + take<std::uint32_t>(bytes.data() + 4);
}

entry read_entry_header(std::string_view bytes) {
  const char* h = bytes.data();
  entry e;
  e.kind = static_cast<entry_kind>(take<std::uint8_t>(h + 2));
  e.partition = {topic_id{take<std::uint64_t>(h + 8)}, take<std::uint32_t>(h + 48)};
  e.index = log_index{take<std::uint64_t>(h + 16)};
  e.written = epoch{take<std::uint64_t>(h + 24)};
  e.first_offset = message_offset{take<std::uint64_t>(h + 32)};
  e.stamped = wall_time{std::chrono::milliseconds{take<std::int64_t>(h + 40)}};
  e.message_count = take<std::uint32_t>(h + 52);
  e.previous = take_hash(h + 56);
  e.hash = take_hash(h + 72);
  return e;
}

result<entry> decode_entry(std::string_view bytes) {
  return decode_entry(shared_bytes{std::string{bytes}});
}

result<entry> decode_entry(const shared_bytes& bytes) {
  if (auto whole = check_entry(bytes.view()); !whole)
    return whole.error();
  auto e = read_entry_header(bytes.view());
  e.body = bytes.slice(bytes.view().substr(entry_header_bytes));
  return e;
}

constexpr std::uint32_t user_mark = 1u << 30;
constexpr std::size_t user_size_bytes = 8;

/// All of a body that comes before its batch. Valid until the thread's next call.
static std::string_view head_of(const publish_body& b) {
  const auto hash_at = publish_header_bytes + padded_to_8(b.producer.size());
  const auto user_at = hash_at + (b.sent ? hash_bytes : 0);
  const auto batch_at =
      user_at + (b.user.empty() ? 0 : user_size_bytes + padded_to_8(b.user.size()));
  thread_local std::string out;
  out.assign(batch_at, '\0');
  put(&out[0], b.number.value);
  put(&out[8], b.previous.value);
  put(&out[16], b.opened.value);
  put(&out[24],
      size32(b.producer.size()) | (b.sent ? changed_mark : 0) | (b.user.empty() ? 0 : user_mark));
  put(&out[28], size32(b.batch.size()));
  std::ranges::copy(b.producer, &out[publish_header_bytes]);
  if (b.sent) {
    put(&out[hash_at], b.sent->high);
    put(&out[hash_at + 8], b.sent->low);
  }
  if (!b.user.empty()) {
    put(&out[user_at], std::uint64_t{b.user.size()});
    b.user.copy(&out[user_at + user_size_bytes], b.user.size());
  }
  return out;
}

shared_bytes encode_publish_body(const publish_body& b) {
  return shared_bytes{std::move(std::string{head_of(b)}.append(b.batch))};
}

std::size_t room_before_batch(std::size_t batch_bytes) {
  // Unused room would weigh in a cache of many small batches, so theirs fits only the usual names.
  constexpr std::size_t large_bytes = 4'096, name_bytes_usual = 32, name_bytes_most = 128;
  return publish_header_bytes + (batch_bytes < large_bytes ? name_bytes_usual : name_bytes_most);
}

shared_bytes batch_with_room(std::string_view batch) {
  const auto room = room_before_batch(batch.size());
  std::string bytes;
  bytes.reserve(room + batch.size());
  const shared_bytes whole{std::move(bytes.append(room, '\0').append(batch))};
  return whole.slice(whole.view().substr(room));
}

shared_bytes encode_publish_body(const publish_body& b, shared_bytes batch) {
  WAYBILL_ASSERT(b.batch.data() == batch.view().data() && b.batch.size() == batch.size());
  return std::move(batch).prefixed(head_of(b));
}

result<publish_body> decode_publish_body(std::string_view body) {
  publish_body b;
  if (const auto read = read_publish_body(body, b); !read)
    return read.error();
  return b;
}

result<void> read_publish_body(std::string_view body, publish_body& b) {
  if (body.size() < publish_header_bytes)
    return damaged("the body of a batch, of " + std::to_string(body.size()) +
                   " bytes, is shorter than its header of " + std::to_string(publish_header_bytes));
  const char* h = body.data();
  const auto marked = take<std::uint32_t>(h + 24);
  const bool changed = (marked & changed_mark) != 0;
  const std::size_t name_bytes = marked & ~(changed_mark | user_mark);
  const std::size_t batch_bytes = take<std::uint32_t>(h + 28);
  const auto hash_at = publish_header_bytes + padded_to_8(name_bytes);
  const auto user_at = hash_at + (changed ? hash_bytes : 0);
  const bool has_user = (marked & user_mark) != 0;
  const bool has_user_size = has_user && user_at + user_size_bytes <= body.size();
  const std::size_t user_bytes = has_user_size ? take<std::uint64_t>(h + user_at) : 0;
  if (has_user && (user_bytes == 0 || user_bytes > body.size()))
    return damaged("the body of a batch has no room for its user's name");
  const auto batch_at = user_at + (has_user ? user_size_bytes + padded_to_8(user_bytes) : 0);
  if (batch_at + batch_bytes != body.size())
    return damaged("the body of a batch should have " + std::to_string(batch_at + batch_bytes) +
                   " bytes and has " + std::to_string(body.size()));
  const auto padding =
      body.substr(publish_header_bytes + name_bytes, hash_at - publish_header_bytes - name_bytes);
  if (std::ranges::any_of(padding, [](char c) { return c != '\0'; }))
    return damaged("the body of a batch has non-zero padding after the producer's name");
  b.user.clear();
  b.sent.reset();
  b.number = batch_number{take<std::uint64_t>(h)};
  b.previous = batch_number{take<std::uint64_t>(h + 8)};
  b.opened = producer_epoch{take<std::uint64_t>(h + 16)};
  b.producer = body.substr(publish_header_bytes, name_bytes);
  b.batch = body.substr(batch_at);
  if (has_user)
    b.user = body.substr(user_at + user_size_bytes, user_bytes);
  if (changed)
    b.sent = hash128{take<std::uint64_t>(h + hash_at), take<std::uint64_t>(h + hash_at + 8)};
  return {};
}

hash128 hash_as_sent(const publish_body& b) { return b.sent ? *b.sent : hash_of(b.batch); }

} // namespace waybill
