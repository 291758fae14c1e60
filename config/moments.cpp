// Parses dates and times, guesses the time behind a bare number, and prints times.
#include "config/moments.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdio>
#include <ctime>

namespace waybill {

namespace {

using std::chrono::milliseconds;

/// Takes texts apart from their beginning.
class text_eater {
public:
  explicit text_eater(std::string_view text) : rest_{text} {}
  [[nodiscard]] bool is_empty() const { return rest_.empty(); }
  bool take(std::string_view expected) {
    if (!rest_.starts_with(expected))
      return false;
    rest_.remove_prefix(expected.size());
    return true;
  }
  /// A number of exactly so many digits, within [low, high].
  std::optional<int> number(std::size_t digits, int low, int high) {
    int value = 0;
    const auto text = rest_.substr(0, digits);
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
    if (text.size() != digits || text.front() == '-' || error != std::errc{} ||
        end != text.data() + text.size() || value < low || value > high)
      return std::nullopt;
    rest_.remove_prefix(digits);
    return value;
  }
  /// The one to nine digits after a point, as milliseconds.
  std::optional<int> fraction() {
    const auto digits = std::min(rest_.find_first_not_of("0123456789"), rest_.size());
    if (digits == 0 || digits > 9)
      return std::nullopt;
    auto three = std::string{rest_.substr(0, std::min<std::size_t>(digits, 3))};
    three.resize(3, '0');
    rest_.remove_prefix(digits);
    return std::stoi(three);
  }
  /// Whether a number of one digit stands here, and a colon behind it: `8:00`.
  [[nodiscard]] bool has_short_hour() const { return rest_.size() > 1 && rest_[1] == ':'; }

private:
  std::string_view rest_;
};

struct clock_time {
  int hour = 0, minute = 0, second = 0, millis = 0;
};

std::optional<clock_time> take_clock(text_eater& from) {
  clock_time t;
  const auto hour = from.number(from.has_short_hour() ? 1 : 2, 0, 23);
  if (!hour || !from.take(":"))
    return std::nullopt;
  const auto minute = from.number(2, 0, 59);
  if (!minute)
    return std::nullopt;
  t.hour = *hour;
  t.minute = *minute;
  if (!from.take(":"))
    return t;
  const auto second = from.number(2, 0, 59);
  if (!second)
    return std::nullopt;
  t.second = *second;
  if (!from.take("."))
    return t;
  const auto millis = from.fraction();
  if (!millis)
    return std::nullopt;
  t.millis = *millis;
  return t;
}

/// `Z`, `UTC`, `+01:00` or `-0530`: the span to subtract to get UTC. Behind a time of day also
/// `+01`, as PostgreSQL writes it; behind a date that could be an hour.
std::optional<std::chrono::minutes> take_offset(text_eater& from,
                                                const std::optional<clock_time>& behind) {
  from.take(" ");
  if (from.take("Z") || from.take("UTC"))
    return std::chrono::minutes{0};
  const bool is_east = from.take("+");
  if (!is_east && !from.take("-"))
    return std::nullopt;
  const auto hours = from.number(2, 0, 14);
  const bool has_minutes = from.take(":") || !from.is_empty() || !behind;
  const auto minutes = has_minutes ? from.number(2, 0, 59) : 0;
  if (!hours || !minutes)
    return std::nullopt;
  const auto span = std::chrono::hours{*hours} + std::chrono::minutes{*minutes};
  return is_east ? span : -span;
}

std::optional<std::chrono::year_month_day> a_day(std::optional<int> year, std::optional<int> month,
                                                 std::optional<int> day) {
  if (!year || !month || !day)
    return std::nullopt;
  const std::chrono::year_month_day found{std::chrono::year{*year},
                                          std::chrono::month{static_cast<unsigned>(*month)},
                                          std::chrono::day{static_cast<unsigned>(*day)}};
  return found.ok() ? std::optional{found} : std::nullopt;
}

wall_time from_local(std::chrono::year_month_day day, const clock_time& at) {
  std::tm local{};
  local.tm_year = static_cast<int>(day.year()) - 1900;
  local.tm_mon = static_cast<int>(static_cast<unsigned>(day.month())) - 1;
  local.tm_mday = static_cast<int>(static_cast<unsigned>(day.day()));
  local.tm_hour = at.hour;
  local.tm_min = at.minute;
  local.tm_sec = at.second;
  local.tm_isdst = -1;
  return wall_time{std::chrono::seconds{std::mktime(&local)}} + milliseconds{at.millis};
}

std::string text_of(std::chrono::year_month_day day) {
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%04d-%02u-%02u", static_cast<int>(day.year()),
                static_cast<unsigned>(day.month()), static_cast<unsigned>(day.day()));
  return text.data();
}

/// Eight digits: year, month and day, or the year last. Ambiguous digits give no answer.
std::string day_of_digits(std::string_view text) {
  constexpr int first_year = 1970, last_year = 2199;
  text_eater year_first{text};
  const auto year = year_first.number(4, first_year, last_year);
  const auto month = year_first.number(2, 1, 12);
  if (const auto day = a_day(year, month, year_first.number(2, 1, 31)))
    return text_of(*day);
  text_eater year_last{text};
  const auto one = year_last.number(2, 1, 31), other = year_last.number(2, 1, 31);
  const auto last = year_last.number(4, first_year, last_year);
  const auto day_first = a_day(last, other, one), month_first = a_day(last, one, other);
  if (day_first && month_first && *day_first != *month_first)
    return "YYYY-MM-DD";
  return day_first ? text_of(*day_first) : month_first ? text_of(*month_first) : "";
}

} // namespace

std::optional<wall_time> parse_time(std::string_view text) {
  text_eater from{text};
  const auto year = from.number(4, 1970, 9999);
  if (!year || !from.take("-"))
    return std::nullopt;
  const auto month = from.number(2, 1, 12);
  if (!month || !from.take("-"))
    return std::nullopt;
  const auto day = a_day(year, month, from.number(2, 1, 31));
  if (!day)
    return std::nullopt;
  std::optional<clock_time> given;
  if (from.take("T") || from.take(" ")) {
    given = take_clock(from);
    if (!given)
      return std::nullopt;
  }
  const auto at = given.value_or(clock_time{});
  if (from.is_empty())
    return from_local(*day, at);
  const auto offset = take_offset(from, given);
  if (!offset || !from.is_empty())
    return std::nullopt;
  return wall_time{std::chrono::sys_days{*day}} + std::chrono::hours{at.hour} +
         std::chrono::minutes{at.minute} + std::chrono::seconds{at.second} +
         milliseconds{at.millis} - *offset;
}

std::string time_like_number(std::string_view text) {
  if (text.find_first_not_of("0123456789") != std::string_view::npos)
    return {};
  if (text.size() == 8)
    return day_of_digits(text);
  if (text.size() == 12 || text.size() == 14) { // with hour and minute
    const auto day = day_of_digits(text.substr(0, 8));
    const auto hour = text.substr(8, 2), minute = text.substr(10, 2);
    return day.empty() || hour > "23" || minute > "59"
               ? std::string{}
               : day + "T" + std::string{hour} + ":" + std::string{minute};
  }
  constexpr std::string_view since_1970 = "1000000000"; // September 2001, in seconds
  if ((text.size() != since_1970.size() && text.size() != since_1970.size() + 3) ||
      text.front() == '0')
    return {};
  const auto number = std::stoll(std::string{text});
  return iso_time(
      wall_time{milliseconds{text.size() == since_1970.size() ? number * 1'000 : number}});
}

std::string told_time(wall_time at) {
  const auto seconds = std::chrono::floor<std::chrono::seconds>(at);
  const std::time_t moment = seconds.time_since_epoch().count();
  std::tm local{};
  localtime_r(&moment, &local);
  if (local.tm_gmtoff == 0)
    return iso_time(at);
  const auto offset = std::abs(local.tm_gmtoff) / 60;
  std::array<char, 64> here{};
  std::snprintf(here.data(), here.size(), " = %02d:%02d %c%02ld:%02ld", local.tm_hour, local.tm_min,
                local.tm_gmtoff < 0 ? '-' : '+', offset / 60, offset % 60);
  return iso_time(at) + here.data();
}

} // namespace waybill
