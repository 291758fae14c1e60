// Keeps marks along a log, and finds by them the messages that are too old or too many bytes
// behind.
#include "actors/rules/delivery/retention.hpp"

#include <algorithm>
#include <iterator>

namespace waybill {

std::optional<std::string> objection_to(const message_times& times,
                                        const retention_settings& settings, wall_time now) {
  const auto gone = now + settings.age;
  if (settings.age <= milliseconds{0} || times.not_before < gone)
    return std::nullopt;
  return "a delivery time, " + iso_time(times.not_before) +
         ", that is not before the topic's retention deletes it, " + iso_time(gone) +
         ": choose an earlier time, or a longer retain-age";
}

retention::retention(const partition_snapshot& from)
    : published_{from.published}, marks_{from.marks} {}

/// Sets a mark before the entry, if the stretch between two marks would otherwise get too long.
void retention::arrived(const entry& e, std::optional<wall_time> highest_time) {
  // The age of a log from before there were marks is unknown, so it counts as young as possible.
  const mark here{e.first_offset, published_.bytes_before,
                  published_.bytes_before == 0 ? e.stamped : published_.stamped_before};
  published_ = {offsets_of(e).end, here.bytes_before + entry_header_bytes + e.body.size(),
                e.stamped};
  const bool is_first = marks_.empty() || is_apart(marks_.back(), published_);
  if (is_first)
    marks_.push_back(here);
  if (auto& last = marks_.back(); highest_time || last.highest_time != wall_time{}) {
    const auto before = is_first ? wall_time{milliseconds{1}} : highest_time_between(last, here);
    last.highest_time = std::max(before, highest_time.value_or(e.stamped));
    last.ahead_max = std::max(last.ahead_max, highest_time.value_or(e.stamped) - e.stamped);
  }
  if (marks_.size() > marks_max)
    thin_out();
}

bool retention::is_apart(const mark& from, const mark& to) const {
  return to.bytes_before - from.bytes_before >= spacing_bytes_min << doublings_ ||
         to.stamped_before - from.stamped_before >=
             spacing_time_min * (std::int64_t{1} << doublings_);
}

/// Thins the marks evenly to half of `marks_max`, by doubling their least distance.
void retention::thin_out() {
  while (marks_.size() > marks_max / 2) {
    ++doublings_;
    std::vector<mark> kept;
    for (std::size_t i = 0; i < marks_.size(); ++i) {
      const auto& following = i + 1 < marks_.size() ? marks_[i + 1] : published_;
      if (kept.empty() || is_apart(kept.back(), following)) {
        kept.push_back(marks_[i]);
      } else if (auto& last = kept.back();
                 std::max(last.highest_time, marks_[i].highest_time) != wall_time{}) {
        last.highest_time = std::max(highest_time_between(last, marks_[i]),
                                     highest_time_between(marks_[i], following));
        last.ahead_max = std::max(last.ahead_max, marks_[i].ahead_max);
      }
    }
    marks_ = std::move(kept);
  }
}

/// Once the marks are few, new marks may lie closer together.
void retention::trim(message_offset first_needed) {
  const auto last = std::ranges::upper_bound(marks_, first_needed, {}, &mark::offset);
  if (last - marks_.begin() > 1)
    marks_.erase(marks_.begin(), last - 1); // one earlier mark stays: it dates the first message
  if (marks_.size() < marks_max / 8)
    doublings_ = 0;
}

milliseconds retention::age_at(wall_time then, message_offset offset) const {
  const auto next = std::ranges::upper_bound(marks_, offset, {}, &mark::offset);
  return then - (next == marks_.end() ? published_ : *next).stamped_before;
}

std::uint64_t retention::bytes_from(message_offset offset) const {
  const auto first = std::ranges::lower_bound(marks_, offset, {}, &mark::offset);
  return first == marks_.end() ? 0 : published_.bytes_before - first->bytes_before;
}

/// Interpolates between the marks.
std::uint64_t retention::bytes_before(message_offset offset) const {
  const auto next = std::ranges::upper_bound(marks_, offset, {}, &mark::offset);
  const auto from = next == marks_.begin() ? mark{} : *std::prev(next);
  const auto& to = next == marks_.end() ? published_ : *next;
  if (offset >= to.offset)
    return to.bytes_before;
  const auto share = static_cast<double>(offset.value - from.offset.value) /
                     static_cast<double>(to.offset.value - from.offset.value);
  return from.bytes_before + static_cast<std::uint64_t>(
                                 share * static_cast<double>(to.bytes_before - from.bytes_before));
}

std::uint64_t retention::bytes_of(const std::vector<offset_range>& messages) const {
  constexpr std::uint64_t gap_counted_max = 1'000;
  std::uint64_t bytes = 0;
  for (auto at = messages.begin(); at != messages.end();) {
    auto run = *at;
    while (++at != messages.end() && at->first.value - run.end.value <= gap_counted_max)
      run.end = at->end;
    bytes += std::max<std::uint64_t>(1, bytes_before(run.end) - bytes_before(run.first));
  }
  return bytes;
}

void retention::snapshot(partition_snapshot& into) const {
  into.published = published_;
  into.marks = marks_;
}

/// The end of the messages that are `age` old, or are followed by `bytes` bytes. A limit of 0 is
/// off.
message_offset retention::beyond(milliseconds age, std::uint64_t bytes, wall_time now) const {
  const auto is_beyond = [&](const mark& m) {
    return (age > milliseconds{0} && m.stamped_before <= now - age) ||
           (bytes > 0 && published_.bytes_before - m.bytes_before >= bytes);
  };
  if (is_beyond(published_))
    return published_.offset;
  const auto last = std::ranges::find_if(marks_.rbegin(), marks_.rend(), is_beyond);
  return last == marks_.rend() ? message_offset{} : last->offset;
}

retention::outlook retention::look(const retention_settings& settings,
                                   std::optional<message_offset> kept_from, wall_time now,
                                   message_offset first_unread, message_offset end,
                                   const age_lookup& aged) {
  const auto exceeding = [&](milliseconds age, std::uint64_t bytes) {
    return std::max(beyond(age, bytes, now),
                    aged && age.count() > 0 ? aged(age) : message_offset{});
  };
  const auto due = std::min({exceeding(settings.age, settings.bytes), warned_below_, end});
  outlook seen{exceeding(settings.age - settings.age / 5, settings.bytes - settings.bytes / 5),
               std::nullopt};
  warned_below_ = seen.endangered_below = std::min(seen.endangered_below, end);
  const bool keeps = settings.keep > milliseconds{0};
  retention_record next{std::max(due, dropped_below_), std::nullopt};
  if (keeps) {
    const auto before = kept_from.value_or(message_offset{});
    next.kept_from = std::max(std::min(before, first_unread), exceeding(settings.keep, 0));
    next.keeps_unread = !kept_from || next.kept_from < kept_from;
  }
  if (next.dropped_below > dropped_below_ || next.kept_from != kept_from) {
    dropped_below_ = next.dropped_below;
    seen.change = next;
  }
  return seen;
}

} // namespace waybill
