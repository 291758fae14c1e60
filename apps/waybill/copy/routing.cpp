// Routes copied messages, and cuts them into batches.
#include "apps/waybill/copy/routing.hpp"

#include "storage/model/kafka_header.hpp"

namespace waybill::cli::copying {

namespace {

/// Messages without a key go to the partitions in blocks, so that batches fill. Changing this would
/// make a resumed copy skip and repeat messages.
constexpr std::uint64_t keyless_block = 100;

std::optional<wall_time> time_if_set(wall_time at) {
  return at == wall_time{} ? std::nullopt : std::optional{at};
}

/// Kafka's clients choose partitions themselves, by hashes that differ.
bool is_kafka_record(const browsed_message& m) {
  waybill::message_view view{m.key, {}, m.body};
  view.headers.assign(m.headers.begin(), m.headers.end());
  return kafka::find_header(view).has_value();
}

} // namespace

std::uint32_t target_partition(const browsed_message& m, partition_counts counts) {
  // A key that the topic's own hash has placed may have moved with a growth.
  const bool goes_by_key =
      !m.key.empty() && (counts.source_partitioner != counts.target_partitioner ||
                         (counts.has_grown && !is_kafka_record(m)));
  if (counts.source == counts.target && !goes_by_key)
    return m.partition % counts.target; // an added partition joins its ancestor
  if (!m.key.empty())
    return partition_of_key(m.key, counts.target, counts.target_partitioner);
  return static_cast<std::uint32_t>((m.partition + m.offset.value / keyless_block) % counts.target);
}

outgoing_message outgoing(browsed_message m) {
  return {.key = std::move(m.key),
          .headers = std::move(m.headers),
          .body = std::move(m.body),
          .deliver_at = time_if_set(m.deliver_at),
          .expires = time_if_set(m.expires)};
}

std::size_t weight_of(const browsed_message& m) {
  auto bytes = m.key.size() + m.body.size() + 96;
  for (const auto& [name, value] : m.headers)
    bytes += name.size() + value.size() + 32;
  return bytes;
}

std::vector<numbered_batch> cut_batches(std::vector<browsed_message> messages,
                                        batch_bounds bounds) {
  std::vector<numbered_batch> batches;
  std::size_t bytes = 0;
  batch_waits waits;
  for (auto& each : messages) {
    const auto weight = weight_of(each);
    const auto wait = wait_of(time_if_set(each.deliver_at), std::nullopt);
    if (batches.empty() || batches.back().messages.size() >= bounds.messages ||
        bytes + weight > bounds.bytes || !waits.admits(wait) || &each == &messages.back()) {
      batches.emplace_back();
      bytes = 0;
      waits = {};
    }
    bytes += weight;
    waits.add(wait);
    batches.back().number = batch_number{each.offset.value + 1};
    batches.back().messages.push_back(outgoing(std::move(each)));
  }
  return batches;
}

} // namespace waybill::cli::copying
