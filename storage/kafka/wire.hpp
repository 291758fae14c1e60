// The primitive types of Kafka's protocol, in the classic and the flexible encoding.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace waybill::kafka {

enum class error : std::int16_t;

/// Of all arrays of one request together: an item takes far more memory than its bytes.
inline constexpr std::size_t request_items_max = 100'000;

struct uuid {
  std::int64_t high = 0, low = 0;
  friend bool operator==(const uuid&, const uuid&) = default;
};

struct wire_format {
  std::int16_t version = 0;
  bool is_flexible = false;
};

/// A read past the end gives zero or an empty view, and clears `good`. Views point into the input.
class reader {
public:
  /// From a client's name for a topic to the topic's own; empty: they are the same.
  using topic_lookup = std::function<std::string(std::string_view)>;

  reader(std::string_view input, wire_format format, topic_lookup topics = {})
      : rest_{input}, format_{format}, topics_{std::move(topics)} {}

  [[nodiscard]] std::int16_t version() const { return format_.version; }
  [[nodiscard]] bool good() const { return is_good_; }
  [[nodiscard]] std::string_view rest() const { return rest_; }

  bool boolean();
  std::int8_t int8();
  std::int16_t int16();
  std::int32_t int32();
  std::int64_t int64();
  uuid id();
  /// Null reads as empty, here and in `bytes` and `count`.
  std::string_view text();
  std::optional<std::string_view> nullable_text();
  /// A text that names a topic. @returns the topic's own name
  std::string topic();
  std::string_view bytes();
  /// Of an array. A count above the bytes left, or beyond `request_items_max`, is malformed.
  std::size_t count();
  std::optional<std::size_t> nullable_count();
  /// Skips the tagged fields.
  void end_struct();

private:
  std::string_view take(std::size_t size);
  std::uint64_t fixed(std::size_t width);
  std::uint32_t varint();
  /// @param width in the classic encoding
  std::optional<std::size_t> length(std::size_t width);
  void fail();

  std::string_view rest_;
  wire_format format_;
  topic_lookup topics_;
  std::size_t items_left_ = request_items_max;
  bool is_good_ = true;
};

class writer {
public:
  explicit writer(wire_format format) : format_{format} {}

  [[nodiscard]] std::int16_t version() const { return format_.version; }

  void int8(std::int8_t value); ///< a boolean too
  void int16(std::int16_t value);
  void int32(std::int32_t value);
  void int64(std::int64_t value);
  void code(error value);
  void id(uuid value);
  /// Cuts what exceeds 32,767 bytes.
  void text(std::string_view value);
  void nullable_text(std::optional<std::string_view> value);
  void topic(std::string_view name);         ///< as Kafka's clients call it
  void text_or_null(std::string_view value); ///< null if it is empty
  void bytes(std::string_view value);
  /// Also the length of bytes that follow through `raw`.
  void count(std::size_t items);
  void raw(std::string_view value) { output_ += value; }
  void end_struct();
  [[nodiscard]] std::string take() { return std::exchange(output_, {}); }

private:
  void varint(std::size_t value);

  std::string output_;
  wire_format format_;
};

/// Topics by name, each with its partitions. `write_fields` writes what follows a partition's
/// index.
template <class Topics, class WriteFields>
void write_topics(writer& out, const Topics& topics, const WriteFields& write_fields) {
  out.count(topics.size());
  for (const auto& topic : topics) {
    out.topic(topic.name);
    out.count(topic.partitions.size());
    for (const auto& each : topic.partitions) {
      out.int32(each.index);
      write_fields(out, each);
      out.end_struct();
    }
    out.end_struct();
  }
}

} // namespace waybill::kafka
