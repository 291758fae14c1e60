// The batch's bytes: built in one pass into an array of the exact size, read with every pointer
// checked.
#include "net/client/batch.hpp"

#include "net/client/link.hpp"
#include "storage/format.capnp.h"
#include "storage/model/assert.hpp"
#include "storage/model/records_codec.hpp"

#include <capnp/serialize.h>
#include <kj/debug.h>
#include <kj/exception.h>

#include <algorithm>
#include <cstring>
#include <map>

namespace waybill::client_parts {
namespace {

constexpr std::size_t word_bytes = sizeof(capnp::word);

constexpr std::size_t words_of_times = 5;
constexpr std::size_t words_of_tag = 1;

std::size_t words_for(std::size_t bytes) { return (bytes + word_bytes - 1) / word_bytes; }

kj::ArrayPtr<const kj::byte> bytes_in(const std::string& s) {
  return kj::arrayPtr(reinterpret_cast<const kj::byte*>(s.data()), s.size());
}

std::string copy_of(capnp::Data::Reader data) {
  return {reinterpret_cast<const char*>(data.begin()), data.size()};
}

/// Calls `visit` with the name and the value of each header that is sent.
template <class Visit>
void for_each_header(const outgoing_message& m, Visit visit) {
  static const std::string tag_name{tag_header};
  for (const auto& [name, value] : m.headers)
    if (m.tag.empty() || name != tag_name)
      visit(name, value);
  if (!m.tag.empty())
    visit(tag_name, m.tag);
}

void write_message(format::Message::Builder to, const outgoing_message& from) {
  if (!from.key.empty())
    to.setKey(bytes_in(from.key));
  unsigned count = 0;
  for_each_header(from, [&count](const std::string&, const std::string&) { ++count; });
  if (count > 0) {
    auto list = to.initHeaders(count);
    unsigned next = 0;
    for_each_header(from, [&](const std::string& name, const std::string& value) {
      auto header = list[next++];
      header.setName(capnp::Text::Reader(name.c_str(), name.size()));
      if (!value.empty())
        header.setValue(bytes_in(value));
    });
  }
  if (!from.body.empty())
    to.setBody(bytes_in(from.body));
}

void write_times(format::MessageTimes::Builder to, unsigned position,
                 const outgoing_message& from) {
  to.setPosition(position);
  if (from.deliver_at)
    to.setDeliverAt(from.deliver_at->time_since_epoch().count());
  if (from.delay)
    to.setDelayMs(static_cast<std::uint64_t>(from.delay->count()));
  if (from.expires)
    to.setExpires(from.expires->time_since_epoch().count());
  if (from.time_to_live)
    to.setTtlMs(static_cast<std::uint64_t>(from.time_to_live->count()));
}

const outgoing_message& content_of(const pending_message& m) { return m.message; }
const outgoing_message& content_of(const outgoing_message* m) { return *m; }

template <class Messages>
unsigned count_timed(const Messages& messages) {
  return static_cast<unsigned>(std::ranges::count_if(
      messages, [](const auto& each) { return content_of(each).has_times(); }));
}

template <class Messages>
std::size_t flat_bytes(const Messages& messages, std::size_t words) {
  const auto timed = count_timed(messages);
  return (words - (timed > 0 ? timed - 1 : 0) * words_of_tag) * word_bytes; // times share one tag
}

template <class Messages>
void write_flat(const Messages& messages, const std::vector<transaction_name>& transactions,
                kj::ArrayPtr<kj::byte> into) {
  unsigned timed = 0;
  const auto words = into.size() / word_bytes;
  auto flat = kj::arrayPtr(reinterpret_cast<capnp::word*>(into.begin()), words);
  capnp::FlatMessageBuilder builder{flat.slice(1, words)};
  if (!transactions.empty())
    builder.initRoot<format::PreparedBatch>();
  auto batch = builder.getRoot<format::Batch>();
  auto list = batch.initMessages(static_cast<unsigned>(messages.size()));
  for (unsigned i = 0; i < list.size(); ++i) {
    write_message(list[i], content_of(messages[i]));
    timed += content_of(messages[i]).has_times() ? 1 : 0;
  }
  if (timed > 0) {
    auto times = batch.initTimes(timed);
    for (unsigned i = 0, next = 0; next < timed; ++i)
      if (content_of(messages[i]).has_times())
        write_times(times[next++], i, content_of(messages[i]));
  }
  if (!transactions.empty()) {
    auto names = builder.getRoot<format::PreparedBatch>().initTransactions(list.size());
    for (unsigned i = 0; i < names.size(); ++i) {
      const auto& [group, id] = transactions[i];
      names[i].setGroup(capnp::Text::Reader(group.c_str(), group.size()));
      names[i].setId(capnp::Text::Reader(id.c_str(), id.size()));
    }
  }
  builder.requireFilled();
  // The table of segments: one of them (its count less one is 0), and its size in words.
  const auto size = static_cast<std::uint32_t>(words - 1);
  std::memcpy(into.begin() + sizeof size, &size, sizeof size);
}

read_message read(format::Message::Reader from) {
  read_message m;
  m.key = copy_of(from.getKey());
  m.body = copy_of(from.getBody());
  const auto list = from.getHeaders();
  m.content_headers.reserve(list.size());
  for (const auto each : list)
    m.content_headers.emplace_back(std::string{each.getName().cStr(), each.getName().size()},
                                   copy_of(each.getValue()));
  return m;
}

/// Opens the bytes in place if they are aligned, else in a copy. Total reading is bounded, so that
/// many pointers to the same bytes cannot make a small message large.
template <class Read>
auto read_flat(kj::ArrayPtr<const kj::byte> bytes, Read how)
    -> result<decltype(how(std::declval<capnp::MessageReader&>()))> {
  const auto count = bytes.size() / word_bytes;
  if (count == 0 || bytes.size() % word_bytes != 0)
    return failure{ec::malformed_batch, "the node sent " + std::to_string(bytes.size()) +
                                            " bytes that are not a valid batch"};
  kj::Array<capnp::word> copy;
  const auto* words = reinterpret_cast<const capnp::word*>(bytes.begin());
  if (reinterpret_cast<std::uintptr_t>(words) % alignof(std::uint64_t) != 0) {
    copy = kj::heapArray<capnp::word>(count);
    std::memcpy(copy.begin(), bytes.begin(), bytes.size());
    words = copy.begin();
  }
  capnp::ReaderOptions options;
  options.traversalLimitInWords = 2 * count + 1'024;
  options.nestingLimit = 16;
  try {
    capnp::FlatArrayMessageReader reader{kj::arrayPtr(words, count), options};
    return how(reader);
  } catch (const kj::Exception& e) {
    return failure{ec::malformed_batch, std::string{"the node sent a batch that cannot be read: "} +
                                            e.getDescription().cStr()};
  }
}

/// At most one of `absolute` and `span` is set. A node takes no span above `longest`.
wall_time time_of(std::int64_t absolute, std::uint64_t span, wall_time published) {
  constexpr std::uint64_t longest = 1ull << 40;
  if (span == 0)
    return wall_time{milliseconds{absolute}};
  return published + milliseconds{static_cast<std::int64_t>(std::min(span, longest))};
}

void read_times(capnp::List<format::MessageTimes>::Reader from,
                const std::vector<std::uint32_t>& positions, wall_time published,
                std::vector<read_message>& to) {
  if (from.size() == 0)
    return;
  std::map<std::uint32_t, std::size_t> places;
  for (std::size_t i = 0; i < positions.size(); ++i)
    places.emplace(positions[i], i);
  for (const auto each : from)
    if (const auto found = places.find(each.getPosition()); found != places.end()) {
      auto& message = to[found->second];
      message.deliver_at = time_of(each.getDeliverAt(), each.getDelayMs(), published);
      message.expires = time_of(each.getExpires(), each.getTtlMs(), published);
    }
}

result<std::vector<read_message>> read_plain(kj::ArrayPtr<const kj::byte> batch,
                                             const std::vector<std::uint32_t>& positions,
                                             wall_time published) {
  return read_flat(batch, [&](capnp::MessageReader& reader) {
    const auto root = reader.getRoot<format::Batch>();
    const auto list = root.getMessages();
    std::vector<read_message> found;
    found.reserve(std::min<std::size_t>(positions.size(), list.size()));
    for (const auto position : positions) {
      KJ_REQUIRE(position < list.size(), "it has no message at this position", position,
                 list.size());
      found.push_back(read(list[position]));
    }
    read_times(root.getTimes(), positions, published, found);
    return found;
  });
}

} // namespace

std::size_t bytes_of(const outgoing_message& m) {
  auto bytes = m.key.size() + m.body.size();
  for_each_header(m, [&bytes](const std::string& name, const std::string& value) {
    bytes += name.size() + value.size();
  });
  return bytes;
}

std::size_t words_of(const outgoing_message& m) {
  // A Message is three pointers; a list of structs has a tag; a Text ends with a zero.
  auto words = 3 + words_for(m.key.size()) + words_for(m.body.size());
  if (!m.headers.empty() || !m.tag.empty())
    words += words_of_tag;
  for_each_header(m, [&words](const std::string& name, const std::string& value) {
    words += 2 + words_for(name.size() + 1) + words_for(value.size());
  });
  return m.has_times() ? words + words_of_times + words_of_tag : words;
}

std::size_t words_of(const transaction_name& name) {
  return 2 + words_for(name.group.size() + 1) + words_for(name.id.size() + 1);
}

std::optional<failure> objection_to_message(const outgoing_message& m, std::size_t bytes,
                                            const node_limits& limits) {
  if (bytes > limits.message_bytes_max)
    return failure{ec::message_too_large, "a message of " + std::to_string(bytes) +
                                              " bytes is larger than the node accepts (" +
                                              std::to_string(limits.message_bytes_max) + ")"};
  if (m.body.size() > message_body_bytes_max)
    return failure{ec::message_too_large, "a body of " + std::to_string(m.body.size()) +
                                              " bytes is larger than any node accepts (16 MiB)"};
  // Otherwise the node would refuse the whole batch because of this message.
  if (m.has_times())
    if (const auto why = objection_to({m.deliver_at, m.delay, m.expires, m.time_to_live}))
      return failure{ec::bad_argument, "a message has " + *why};
  const auto words = empty_batch_words + words_of(m);
  if (words * sizeof(capnp::word) > limits.batch_bytes_max)
    return failure{ec::batch_too_large,
                   "a message with so many headers makes a batch larger than the node accepts (" +
                       std::to_string(limits.batch_bytes_max) + " bytes)"};
  return std::nullopt;
}

std::size_t encoded_bytes(const outgoing_batch& b) { return flat_bytes(b.messages, b.words); }

void encode_batch(const outgoing_batch& b, kj::ArrayPtr<kj::byte> into) {
  write_flat(b.messages, b.transactions, into);
}

std::string encode_messages(const std::vector<const outgoing_message*>& messages,
                            std::size_t words) {
  std::string bytes(flat_bytes(messages, words), '\0');
  write_flat(messages, {}, kj::arrayPtr(bytes.data(), bytes.size()).asBytes());
  return bytes;
}

std::optional<std::string> compress_batch(const outgoing_batch& b, batch_compressor& with) {
  std::string plain(encoded_bytes(b), '\0');
  encode_batch(b, kj::arrayPtr(plain.data(), plain.size()).asBytes());
  return with.compress(plain);
}

result<std::vector<read_message>> read_batch(kj::ArrayPtr<const kj::byte> batch,
                                             const std::vector<std::uint32_t>& positions,
                                             wall_time published) {
  const auto chars = batch.asChars();
  if (const std::string_view bytes{chars.begin(), chars.size()}; is_compressed(bytes)) {
    const auto plain = decompress_batch(bytes, batch_bytes_most);
    return plain ? read_plain(bytes_in(*plain), positions, published) : plain.error();
  }
  return read_plain(batch, positions, published);
}

result<read_message> read_single(kj::ArrayPtr<const kj::byte> bytes) {
  return read_flat(
      bytes, [](capnp::MessageReader& reader) { return read(reader.getRoot<format::Message>()); });
}

} // namespace waybill::client_parts
