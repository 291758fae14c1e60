// The delays and expiries of a batch's messages: checked on arrival, and read when it is applied.
#include "storage/model/records_codec.hpp"

#include "storage/model/flat_message.hpp"
#include "storage/model/little_endian.hpp"

#include <algorithm>
#include <chrono>
#include <optional>

namespace waybill {
namespace {

/// Ten years. A longer span is a mistake, and a sum of such spans stays far from any overflow.
constexpr std::chrono::milliseconds span_max = std::chrono::days{3'653};

template <class T>
std::optional<T> unless_zero(T value) {
  return value == T{} ? std::nullopt : std::optional{value};
}

/// Clamps a huge number to a span that is still too long.
std::chrono::milliseconds span_of(std::uint64_t ms) {
  const auto longer = static_cast<std::uint64_t>(span_max.count()) + 1;
  return std::chrono::milliseconds{std::min(ms, longer)};
}

wall_time moment_of(std::int64_t ms) { return wall_time{std::chrono::milliseconds{ms}}; }

/// Why the times of one message are invalid; none: they are valid.
std::optional<std::string> objection_to_entry(format::MessageTimes::Reader t) {
  const asked_times asked{
      unless_zero(moment_of(t.getDeliverAt())), unless_zero(span_of(t.getDelayMs())),
      unless_zero(moment_of(t.getExpires())), unless_zero(span_of(t.getTtlMs()))};
  if (!asked.deliver_at && !asked.delay && !asked.expires && !asked.time_to_live)
    return "a timing entry that sets no time";
  return objection_to(asked);
}

/// At most one of `absolute` and `span` is set.
wall_time time_of(std::int64_t absolute, std::uint64_t span, wall_time stamped) {
  if (span != 0)
    return stamped + std::chrono::milliseconds{span};
  return moment_of(absolute);
}

/// True for a batch as all our writers begin it: one segment, the pointer to a `Batch` right behind
/// it, and a null pointer for its times. Cap'n Proto could read a follower's batch only after a
/// copy, because replication does not align it.
bool surely_has_no_times(std::string_view batch) {
  const auto word = [batch](std::size_t at) {
    return little_endian::take<std::uint64_t>(&batch[8 * at]);
  };
  return batch.size() >= 32 && batch.size() % 8 == 0 &&
         word(0) == std::uint64_t{batch.size() / 8 - 1} << 32 &&
         word(1) == std::uint64_t{2} << 48 && word(3) == 0;
}

std::chrono::milliseconds queue_ttl_of(format::MessageTimes::Reader t) {
  return span_of(t.getInOrder() && t.getDeliverAt() == 0 && t.getDelayMs() == 0 ? t.getTtlMs() : 0);
}

} // namespace

std::optional<std::string> objection_to(const asked_times& times) {
  constexpr std::chrono::milliseconds least{1};
  constexpr wall_time end = std::chrono::sys_days{std::chrono::year{10'000} / 1 / 1};
  if (times.deliver_at && times.delay)
    return "both a delivery time and a delay: set one";
  if (times.expires && times.time_to_live)
    return "both an expiry time and a time to live: set one";
  for (const auto& span : {times.delay, times.time_to_live}) {
    if (span && (*span < least || *span > span_max))
      return "a delay or a time to live that is not between 1 ms and ten years";
  }
  for (const auto& at : {times.deliver_at, times.expires}) {
    if (at && (*at <= wall_time{} || *at >= end))
      return "a time that is not after 1970 and before the year 10000";
  }
  return std::nullopt;
}

message_times times_at(const asked_times& times, wall_time stamped) {
  const auto at = [stamped](const auto& moment, const auto& span) {
    return span ? stamped + *span : moment.value_or(wall_time{});
  };
  return {at(times.deliver_at, times.delay), at(times.expires, times.time_to_live)};
}

std::optional<std::string> objection_to(const message_times& times) {
  if (times.not_before == wall_time{} || times.expires == wall_time{} ||
      times.not_before < times.expires)
    return std::nullopt;
  return "an expiry time, " + iso_time(times.expires) + ", that is not after its delivery time, " +
         iso_time(times.not_before) + ": it could never be delivered";
}

result<timed_messages> times_of(std::string_view batch, message_offset first, wall_time stamped) {
  if (surely_has_no_times(batch))
    return timed_messages{};
  const auto read = [&](detail::flat_message& in) -> result<timed_messages> {
    timed_messages found;
    for (const auto each : in.root<format::Batch>().getTimes())
      found.emplace_hint(found.end(), message_offset{first.value + each.getPosition()},
                         message_times{time_of(each.getDeliverAt(), each.getDelayMs(), stamped),
                                       time_of(each.getExpires(), each.getTtlMs(), stamped),
                                       queue_ttl_of(each), span_of(each.getDelayMs()),
                                       span_of(each.getTtlMs())});
    return found;
  };
  return detail::read_flat<timed_messages>(batch, ec::damaged, "the batch", read);
}

result<std::uint32_t> detail::check_times(format::Batch::Reader batch, std::uint32_t messages) {
  std::uint32_t next = 0;
  const auto times = batch.getTimes(); // once: each look counts against what a reader may traverse
  for (const auto each : times) {
    const auto position = each.getPosition();
    if (position < next || position >= messages)
      return failure{ec::malformed_batch,
                     "the batch's times name position " + std::to_string(position) +
                         ", which is not one of its " + std::to_string(messages) +
                         " messages or not in order"};
    if (const auto why = objection_to_entry(each))
      return failure{ec::bad_argument, "message " + std::to_string(position + 1) +
                                           " of the batch's " + std::to_string(messages) + " has " +
                                           *why};
    next = position + 1;
  }
  return times.size();
}

} // namespace waybill
