// Intervals, offsets and times, as RabbitMQ's streams take them.
#include "storage/amqp/streams.hpp"

#include "storage/amqp/field_table.hpp"
#include "storage/amqp/properties.hpp"

#include <algorithm>
#include <charconv>

namespace waybill::amqp {

std::optional<milliseconds> stream_interval_of(std::string_view text) {
  constexpr std::string_view units = "smhDMY";
  constexpr std::array<std::uint64_t, 6> seconds{1, 60, 3'600, 86'400, 30 * 86'400, 365 * 86'400};
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  if (error != std::errc{} || text.end() - end != 1 || number == 0)
    return std::nullopt;
  const auto unit = units.find(*end);
  if (unit == std::string_view::npos || number > 100 * seconds.back() / seconds[unit])
    return std::nullopt;
  return std::chrono::seconds{number * seconds[unit]};
}

verdict read_stream_start(std::string_view arguments, const queue_record& queue, wall_time now,
                          stream_start& into) {
  using enum stream_start::kind;
  constexpr std::uint64_t latest_second = std::uint64_t{1} << 40;
  const auto found = find_field(arguments, stream_offset_name);
  if (!found)
    return std::nullopt;
  const auto refused = [&queue](const char* words) {
    return refusal{reply::precondition_failed,
                   "invalid arg 'x-stream-offset' for " + named(queue) + ": " + words};
  };
  if (!queue.terms.is_stream)
    return refused("it is not a stream");
  const auto text = found->text().value_or("");
  if (found->type == 'T') {
    const auto second = std::min(wire_reader{found->value}.u64(), latest_second);
    into = {.where = time, .at = wall_time{std::chrono::seconds{second}}};
  } else if (const auto number = found->integer()) {
    into = {offset, message_offset{static_cast<std::uint64_t>(std::max<std::int64_t>(*number, 0))}};
  } else if (text == "first" || text == "last" || text == "next") {
    into = {text == "first" ? first : text == "last" ? last : next};
  } else if (const auto interval = stream_interval_of(text)) {
    into = {.where = time, .at = std::max(now - *interval, wall_time{})};
  } else {
    return refused("give first, last, next, an offset, a timestamp, or an interval such as 2h");
  }
  return std::nullopt;
}

std::string with_stream_offset(std::string_view given, message_offset offset) {
  auto all = *properties::read(given);
  table_builder headers{without_field(all.headers(), stream_offset_name)};
  headers.integer(stream_offset_name, static_cast<std::int64_t>(offset.value));
  all[property::headers] = headers.bytes();
  return all.write();
}

} // namespace waybill::amqp
