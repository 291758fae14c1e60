// Frames between nodes, in AMQP's own numbers and texts.
#include "net/amqp/rules/memory_frames.hpp"

#include "storage/amqp/names.hpp"
#include "storage/amqp/wire.hpp"
#include "storage/model/records_codec.hpp"

namespace waybill::amqp {

namespace {

constexpr std::size_t node_tag_letters = 8;
enum class batch_source : std::uint8_t { none, previous_item, follows };

std::chrono::milliseconds read_duration(wire_reader& from) {
  constexpr std::uint64_t longest = 1ull << 48; // sums of these cannot overflow
  return std::chrono::milliseconds{static_cast<std::int64_t>(std::min(from.u64(), longest))};
}

} // namespace

std::string node_tag(std::string_view node) {
  return digest_text(node).substr(0, node_tag_letters);
}

std::string_view node_tag_in(std::string_view queue_name) {
  for (const auto prefix : {generated_prefix, reply_prefix})
    if (queue_name.starts_with(prefix))
      return queue_name.substr(prefix.size(), node_tag_letters);
  return {};
}

std::string encode_memory_frame(const memory_frame& what) {
  std::string bytes;
  wire_writer to{bytes};
  to.u32(what.loop).u64(what.number).u32(static_cast<std::uint32_t>(what.outcomes.size()));
  for (const auto each : what.outcomes)
    to.u8(static_cast<std::uint8_t>(each));
  const char* previous = nullptr;
  for (const auto& [topic, message] : what.items) {
    const auto batch = message.batch.view();
    const auto source = batch.empty()              ? batch_source::none
                        : batch.data() == previous ? batch_source::previous_item
                                                   : batch_source::follows;
    previous = batch.data();
    to.long_text(topic)
        .u32(message.body_bytes)
        .u8(message.priority)
        .u64(static_cast<std::uint64_t>(message.delay.count()))
        .u64(static_cast<std::uint64_t>(message.time_to_live.count()))
        .u8(static_cast<std::uint8_t>(source));
    if (source == batch_source::follows)
      to.long_text(batch);
  }
  return bytes;
}

std::optional<memory_frame> decode_memory_frame(std::string_view bytes) {
  wire_reader from{bytes};
  memory_frame found{from.u32(), from.u64()};
  for (const char each : from.long_text()) {
    found.outcomes.push_back(static_cast<memory_outcome>(each));
    if (found.outcomes.back() > memory_outcome::no_memory)
      return std::nullopt;
  }
  while (from.good() && !from.rest().empty()) {
    memory_item item{std::string{from.long_text()},
                     {{}, from.u32(), from.u8(), read_duration(from), read_duration(from)}};
    const auto source = static_cast<batch_source>(from.u8());
    if (source == batch_source::follows) {
      item.message.batch = shared_bytes{std::string{from.long_text()}};
      if (const auto messages = read_batch(item.message.batch.view());
          !messages || messages->size() != 1)
        return std::nullopt;
    } else if (source == batch_source::previous_item && !found.items.empty()) {
      item.message.batch = found.items.back().message.batch;
    } else if (source != batch_source::none) {
      return std::nullopt;
    }
    found.items.push_back(std::move(item));
  }
  return from.good() ? std::optional{std::move(found)} : std::nullopt;
}

} // namespace waybill::amqp
