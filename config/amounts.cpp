// Parses spans of time, sizes and counts, and prints spans.
#include "config/amounts.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <cmath>
#include <limits>
#include <optional>
#include <string>

namespace waybill {

namespace {

struct unit_names {
  std::uint64_t factor;
  std::array<std::string_view, 6> names;
};

constexpr std::uint64_t nanos_of_a_second = 1'000'000'000;

/// The largest unit first.
constexpr std::array span_units{
    unit_names{7 * 24 * 3'600 * nanos_of_a_second, {"w", "week", "weeks"}},
    unit_names{24 * 3'600 * nanos_of_a_second, {"d", "day", "days"}},
    unit_names{3'600 * nanos_of_a_second, {"h", "hr", "hrs", "hour", "hours"}},
    unit_names{60 * nanos_of_a_second, {"m", "min", "mins", "minute", "minutes"}},
    unit_names{nanos_of_a_second, {"s", "sec", "secs", "second", "seconds"}},
    unit_names{1'000'000, {"ms"}},
    unit_names{1'000, {"us"}},
    unit_names{1, {"ns"}},
};

/// The most nanoseconds or bytes: fits a signed number despite any rounding.
constexpr double most_of_all = 9.2e18;

bool is_figure(char c) { return c >= '0' && c <= '9'; }
bool is_letter(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }

std::string lower(std::string_view text) {
  std::string made{text};
  std::ranges::transform(made, made.begin(), [](char c) {
    return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  });
  return made;
}

void skip_spaces(std::string_view& rest) {
  rest.remove_prefix(std::min(rest.find_first_not_of(' '), rest.size()));
}

/// @returns whether there was a minus sign
bool take_minus(std::string_view& rest) {
  const bool is_negative = rest.starts_with('-');
  if (is_negative || rest.starts_with('+'))
    rest.remove_prefix(1);
  return is_negative;
}

struct number {
  std::uint64_t whole = 0;
  double value = 0; ///< the number with its fraction
  bool has_point = false, begins_with_zero = false, is_too_large = false;
};

/// Digits that `rest` begins with, without the `_` between them; empty: none, or a `_` elsewhere.
std::string take_digits(std::string_view& rest, bool (*fits)(char)) {
  std::string digits;
  std::size_t at = 0;
  for (; at < rest.size(); ++at) {
    if (fits(rest[at]))
      digits += rest[at];
    else if (rest[at] != '_' || at == 0 || at + 1 == rest.size() || !fits(rest[at + 1]))
      break;
  }
  if (at < rest.size() && rest[at] == '_')
    return {};
  rest.remove_prefix(at);
  return digits;
}

std::optional<number> whole_of(const std::string& digits, int base) {
  if (digits.empty())
    return std::nullopt;
  number made;
  const auto [end, error] =
      std::from_chars(digits.data(), digits.data() + digits.size(), made.whole, base);
  made.is_too_large = error == std::errc::result_out_of_range;
  made.value = static_cast<double>(made.whole);
  made.begins_with_zero = base == 10 && digits.size() > 1 && digits.front() == '0';
  return made;
}

/// A number without a sign, which `rest` begins with.
std::optional<number> take_number(std::string_view& rest) {
  if (rest.starts_with("0x") || rest.starts_with("0X")) {
    rest.remove_prefix(2);
    return whole_of(take_digits(rest,
                                [](char c) {
                                  return is_figure(c) || (c >= 'a' && c <= 'f') ||
                                         (c >= 'A' && c <= 'F');
                                }),
                    16);
  }
  auto digits = take_digits(rest, is_figure);
  if (!rest.starts_with('.'))
    return whole_of(digits, 10);
  rest.remove_prefix(1);
  const auto behind = take_digits(rest, is_figure);
  if (digits.empty() && behind.empty())
    return std::nullopt;
  auto made = whole_of(digits.empty() ? "0" : digits, 10);
  made->has_point = true;
  const auto all = digits + "." + behind;
  const auto* const end = all.data() + all.size();
  // The standard library can refuse here only a number beyond all our bounds.
  made->is_too_large |=
      std::from_chars(all.data(), end, made->value, std::chars_format::fixed).ec != std::errc{};
  return made;
}

std::string_view take_word(std::string_view& rest) {
  const auto length =
      static_cast<std::size_t>(std::ranges::find_if_not(rest, is_letter) - rest.begin());
  const auto word = rest.substr(0, length);
  rest.remove_prefix(length);
  return word;
}

/// `n` times a unit's factor; none: more than `most`.
std::optional<std::uint64_t> times(const number& n, std::uint64_t factor, double most) {
  if (n.is_too_large || n.value * static_cast<double>(factor) > most)
    return std::nullopt;
  // Whole numbers stay exact, however large.
  return n.has_point
             ? static_cast<std::uint64_t>(std::llround(n.value * static_cast<double>(factor)))
             : n.whole * factor;
}

/// The unit's place in `span_units`; none: no unit. `M` is refused, because it could mean a month.
std::optional<std::size_t> span_unit_of(std::string_view word) {
  const auto name = lower(word);
  if (name.empty() || word == "M")
    return std::nullopt;
  for (std::size_t at = 0; at < span_units.size(); ++at)
    if (std::ranges::find(span_units[at].names, name) != span_units[at].names.end())
      return at;
  return std::nullopt;
}

/// 0: the word is no unit. A `B` may be left out: `k`, `Ki`.
std::uint64_t bytes_of_unit(std::string_view word) {
  auto name = lower(word);
  if (name.empty() || name == "b" || name == "byte" || name == "bytes")
    return 1;
  if (name.size() > 1 && name.ends_with('b'))
    name.pop_back();
  const bool is_binary = name.size() == 2 && name.ends_with('i');
  const auto power = std::string_view{"kmgtpe"}.find(name.front());
  if (power == std::string_view::npos || (name.size() > 1 && !is_binary))
    return 0;
  std::uint64_t factor = 1;
  for (std::size_t i = 0; i <= power; ++i)
    factor *= is_binary ? 1'024 : 1'000;
  return factor;
}

written_size sized(const number& n, std::uint64_t factor, bool is_negative) {
  const auto all = times(n, factor, most_of_all);
  if (is_negative && n.value > 0)
    return {amount_is::below_zero, 0};
  return all ? written_size{amount_is::fine, *all} : written_size{amount_is::too_large, 0};
}

} // namespace

written_span parse_span(std::string_view text) {
  const bool is_negative = take_minus(text);
  written_span sum{amount_is::fine, {}, false};
  std::size_t next = 0; // units that may still come
  do {
    const auto n = take_number(text);
    if (!n)
      return {};
    const bool is_bare = text.empty() && next == 0;
    skip_spaces(text);
    const auto word = take_word(text);
    const auto unit = is_bare ? span_unit_of("s") : span_unit_of(word);
    if (!unit || *unit < next)
      return {};
    next = *unit + 1;
    sum.has_unit = !is_bare;
    const auto part =
        times(*n, span_units[*unit].factor, most_of_all - static_cast<double>(sum.value.count()));
    if (part)
      sum.value += std::chrono::nanoseconds{*part};
    else
      sum.how = amount_is::too_large;
    skip_spaces(text);
  } while (!text.empty());
  if (is_negative && sum.value.count() > 0)
    sum.how = amount_is::below_zero;
  return sum;
}

std::string told_span(std::chrono::milliseconds span) {
  const auto count = span.count();
  if (count != 0 && count % 3'600'000 == 0)
    return std::to_string(count / 3'600'000) + "h";
  if (count != 0 && count % 60'000 == 0)
    return std::to_string(count / 60'000) + "m";
  if (count != 0 && count % 1'000 == 0)
    return std::to_string(count / 1'000) + "s";
  return std::to_string(count) + "ms";
}

written_size parse_size(std::string_view text) {
  const bool is_negative = take_minus(text);
  const auto n = take_number(text);
  if (!n || n->begins_with_zero)
    return {};
  skip_spaces(text);
  const auto word = take_word(text);
  const auto factor = bytes_of_unit(word);
  if (factor == 0 || !text.empty() || (n->has_point && factor == 1))
    return {};
  return sized(*n, factor, is_negative);
}

written_size parse_count(std::string_view text) {
  const bool is_negative = take_minus(text);
  const auto n = take_number(text);
  if (!n || n->begins_with_zero || n->has_point || !text.empty())
    return {};
  return sized(*n, 1, is_negative);
}

std::optional<bool> parse_boolean(std::string_view text) {
  const auto is = [text](std::string_view word) {
    return std::ranges::equal(text, word, {}, [](unsigned char c) { return std::tolower(c); });
  };
  return is("true") || is("false") ? std::optional{is("true")} : std::nullopt;
}

} // namespace waybill
