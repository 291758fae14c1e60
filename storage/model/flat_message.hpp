// Between bytes and Cap'n Proto: one flat array in, one flat array out. Only the codecs and their
// headers include this file (records_codec, transfer_codec, batch_codec, records_leaves). They are
// the one place where a header of ours names Cap'n Proto.
#pragma once

#include "storage/format.capnp.h"
#include "storage/model/records_codec.hpp"

#include <capnp/message.h>
#include <capnp/serialize.h>
#include <kj/exception.h>
#include <kj/io.h>

#include <cstdint>
#include <cstring>
#include <stdexcept>
#include <string>
#include <string_view>

namespace waybill::detail {

/// Thrown and caught within the codecs: the bytes are well formed, their content is not.
struct bad_content : std::runtime_error {
  using std::runtime_error::runtime_error;
};

enum class written_by : std::uint8_t { anybody, node };

/// A flat array that is read in place where it is aligned for Cap'n Proto, else through a copy.
/// Construction throws unless the bytes are exactly one flat array.
class flat_message {
public:
  explicit flat_message(std::string_view bytes, written_by author = written_by::anybody)
      : bytes_{bytes}, words_{aligned(bytes)}, reader_{words_, options_for(words_.size(), author)} {
    if (bytes.empty())
      throw bad_content{"it has no bytes"};
    if (bytes.size() % sizeof(capnp::word) != 0)
      throw bad_content{"its size of " + std::to_string(bytes.size()) + " is not a multiple of 8"};
    if (reader_.getEnd() != words_.end())
      throw bad_content{"there are bytes after its end"};
  }

  template <class Schema>
  typename Schema::Reader root() {
    return reader_.getRoot<Schema>();
  }

  /// `part` as a view into the caller's array, even if it was read from a copy.
  [[nodiscard]] std::string_view in_place(kj::ArrayPtr<const kj::byte> part) const {
    if (part.size() == 0)
      return {};
    const auto at = part.begin() - words_.asBytes().begin();
    return bytes_.substr(static_cast<std::size_t>(at), part.size());
  }

  /// A message's parts, each read once: Cap'n Proto counts every reading of a pointer.
  void read(format::Message::Reader m, message_view& into) const {
    into.key = in_place(m.getKey());
    const auto headers = m.getHeaders();
    into.headers.clear();
    into.headers.reserve(headers.size());
    for (const auto header : headers)
      into.headers.emplace_back(in_place(header.getName().asBytes()), in_place(header.getValue()));
    into.body = in_place(m.getBody());
  }

private:
  /// Many pointers may lead to one place, so a small message could stand for a large one. Total
  /// reading is therefore bounded by the array's size. The constant leaves room for lists of empty
  /// elements, which count a word each. A checkpoint has any number of pointers that count so, but
  /// no more than it has words.
  static capnp::ReaderOptions options_for(std::size_t words, written_by author) {
    capnp::ReaderOptions options;
    options.traversalLimitInWords = (author == written_by::node ? 2 * words : words) + 16 * 1024;
    options.nestingLimit = 16; // deeper than any of our schemas goes
    return options;
  }

  kj::ArrayPtr<const capnp::word> aligned(std::string_view bytes) {
    const auto count = bytes.size() / sizeof(capnp::word);
    if (reinterpret_cast<std::uintptr_t>(bytes.data()) % alignof(capnp::word) == 0)
      return kj::arrayPtr(reinterpret_cast<const capnp::word*>(bytes.data()), count);
    copy_ = kj::heapArray<capnp::word>(count);
    std::memcpy(copy_.begin(), bytes.data(), count * sizeof(capnp::word));
    return copy_.asPtr();
  }

  std::string_view bytes_;
  // Empty when the bytes are aligned; before `words_`, which may use it.
  kj::Array<capnp::word> copy_;
  kj::ArrayPtr<const capnp::word> words_;
  capnp::FlatArrayMessageReader reader_;
};

/// The result of `read`; for bad bytes, a failure with `code`, `what` and the reason.
template <class T, class Read>
result<T> read_flat(std::string_view bytes, ec code, const char* what, Read read,
                    written_by author = written_by::anybody) {
  try {
    flat_message message{bytes, author};
    return read(message);
  } catch (const kj::Exception& e) {
    return failure{code, std::string{what} + " cannot be read: " + e.getDescription().cStr()};
  } catch (const bad_content& e) {
    return failure{code, std::string{what} + " cannot be read: " + e.what()};
  }
}

/// The message as one flat array.
inline std::string flatten(capnp::MessageBuilder& message) {
  std::string out(capnp::computeSerializedSizeInWords(message) * sizeof(capnp::word), '\0');
  kj::ArrayOutputStream stream{kj::arrayPtr(reinterpret_cast<kj::byte*>(out.data()), out.size())};
  capnp::writeMessage(stream, message);
  return out;
}

inline kj::ArrayPtr<const kj::byte> data_of(std::string_view bytes) {
  return kj::arrayPtr(reinterpret_cast<const kj::byte*>(bytes.data()), bytes.size());
}

/// How many messages have times (batch_times.cpp). @errors `malformed_batch`, `bad_argument`
[[nodiscard]] result<std::uint32_t> check_times(format::Batch::Reader batch,
                                                std::uint32_t messages);

} // namespace waybill::detail
