// Checks what clients tell, and keeps the deadlines.
#include "actors/rules/alarms/told_alarms.hpp"

#include "storage/model/text_encoding.hpp"

#include <algorithm>

namespace waybill {

namespace {

constexpr std::size_t source_bytes_max = 128;
constexpr std::size_t told_detail_bytes_max = 1'024;
constexpr std::size_t told_by_user_max = 100;
constexpr std::size_t told_by_all_max = 1'000;

/// A client's words go into logs and onto terminals, so they stay one line of UTF-8.
std::string one_line(std::string_view rest) {
  std::string line;
  while (!rest.empty() && line.size() < told_detail_bytes_max) {
    const auto length = utf8_length(rest);
    const auto first = static_cast<unsigned char>(rest.front());
    const bool is_control =
        first < 0x20 || first == 0x7F ||
        (length == 2 && first == 0xC2 && static_cast<unsigned char>(rest[1]) < 0xA0);
    line += length == 0 || is_control ? std::string_view{"?"} : rest.substr(0, length);
    rest.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return line;
}

/// The user's name comes first, so that no client can end another user's alarm.
std::string subject_of(const told_alarms& told) {
  return (told.user.empty() ? "(client)" : told.user) + " " + one_line(told.source);
}

} // namespace

std::optional<failure> told_alarm_list::objection(const told_alarms& told) const {
  if (told.source.empty() || told.source.size() > source_bytes_max)
    return failure{ec::bad_name, "the source of an alarm must have 1 to 128 bytes"};
  if (told.alarms.size() > told_at_once_max || told.stays <= std::chrono::milliseconds{0})
    return failure{ec::bad_argument,
                   "report at most 32 alarms in one call, and give their duration"};
  std::size_t further = 0;
  for (const auto& each : told.alarms) {
    const auto* const kind = find_alarm_kind(each.name);
    if (!kind || kind->how != alarm_kind::lasts::while_told)
      return failure{ec::bad_name,
                     "\"" + one_line(each.name) +
                         "\" is not an alarm that clients can raise: see docs/alarms.md"};
    further += each.raised && !standing_.contains({each.name, subject_of(told)}) ? 1 : 0;
  }
  const auto own = static_cast<std::size_t>(std::ranges::count_if(
      standing_, [&told](const auto& each) { return each.second.user == told.user; }));
  if (own + further > told_by_user_max || standing_.size() + further > told_by_all_max)
    return failure{ec::limit_reached,
                   "this node has reached its limit of client alarms, 100 for each user and 1,000 "
                   "in total: resolve the active ones first"};
  return std::nullopt;
}

result<std::vector<alarm_report>> told_alarm_list::take(const told_alarms& told,
                                                        std::chrono::milliseconds now) {
  if (auto why = objection(told))
    return *std::move(why);
  const auto subject = subject_of(told);
  std::vector<alarm_report> reports;
  for (const auto& each : told.alarms) {
    if (each.raised)
      standing_[{each.name, subject}] = {told.user, now + std::min(told.stays, told_stays_max)};
    else
      standing_.erase({each.name, subject});
    reports.push_back(
        {each.name, subject, alarm_level::warning, one_line(each.detail), each.raised});
  }
  return reports;
}

std::vector<alarm_report> told_alarm_list::over(std::chrono::milliseconds now) {
  std::vector<alarm_report> reports;
  std::erase_if(standing_, [&](const auto& each) {
    const auto& [name, subject] = each.first;
    if (each.second.until <= now)
      reports.push_back(
          {name, subject, alarm_level::warning,
           subject + " has not reported it again: it is resolved, or that client is gone", false});
    return each.second.until <= now;
  });
  return reports;
}

std::optional<std::chrono::milliseconds> told_alarm_list::next() const {
  std::optional<std::chrono::milliseconds> first;
  for (const auto& [key, each] : standing_)
    first = std::min(each.until, first.value_or(each.until));
  return first;
}

} // namespace waybill
