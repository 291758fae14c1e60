// Finds a number's significant digits, and compares them one by one.
#include "actors/rules/filter/decimal.hpp"

namespace waybill::filtering {

namespace {

/// Removes a sign from the front of `text`. @returns -1 or 1
int take_sign(std::string_view& text) {
  const bool is_negative = text.starts_with('-');
  text.remove_prefix(is_negative || text.starts_with('+') ? 1 : 0);
  return is_negative ? -1 : 1;
}

/// Where the digits that start at `from` end.
std::size_t end_of_digits(std::string_view text, std::size_t from) {
  while (from < text.size() && text[from] >= '0' && text[from] <= '9')
    ++from;
  return from;
}

/// Reads all that follows a number's digits: nothing, or `e-5`.
std::optional<std::int64_t> read_exponent(std::string_view text) {
  if (text.empty())
    return 0;
  if (text.front() != 'e' && text.front() != 'E')
    return std::nullopt;
  text.remove_prefix(1);
  const int sign = take_sign(text);
  if (text.empty() || text.size() > exponent_digits_max || end_of_digits(text, 0) != text.size())
    return std::nullopt;
  std::int64_t value = 0;
  for (const char digit : text)
    value = value * 10 + (digit - '0');
  return sign * value;
}

} // namespace

std::optional<decimal> decimal::read(std::string_view text) noexcept {
  if (text.size() > number_bytes_max)
    return std::nullopt;
  const int sign = take_sign(text);
  const auto point = end_of_digits(text, 0);
  const bool has_point = point < text.size() && text[point] == '.';
  const auto digits = text.substr(0, has_point ? end_of_digits(text, point + 1) : point);
  const auto exponent = read_exponent(text.substr(digits.size()));
  if (!exponent || digits.empty() || digits == ".")
    return std::nullopt;

  decimal number;
  const auto first = digits.find_first_not_of("0.");
  if (first == std::string_view::npos)
    return number;
  number.sign_ = sign;
  number.digits_ = digits.substr(first, digits.find_last_not_of("0.") + 1 - first);
  number.exponent_ = *exponent + static_cast<std::int64_t>(point) -
                     static_cast<std::int64_t>(first) + (first > point ? 1 : 0);
  return number;
}

std::weak_ordering decimal::operator<=>(const decimal& other) const noexcept {
  if (sign_ != other.sign_)
    return sign_ <=> other.sign_;
  return sign_ < 0 ? other.compare_magnitude(*this) : compare_magnitude(other);
}

std::weak_ordering decimal::compare_magnitude(const decimal& other) const noexcept {
  if (exponent_ != other.exponent_)
    return exponent_ <=> other.exponent_;
  auto left = digits_;
  auto right = other.digits_;
  while (!left.empty() && !right.empty()) {
    left.remove_prefix(left.front() == '.' ? 1 : 0);
    right.remove_prefix(right.front() == '.' ? 1 : 0);
    if (left.front() != right.front())
      return left.front() <=> right.front();
    left.remove_prefix(1);
    right.remove_prefix(1);
  }
  return left.size() <=> right.size();
}

} // namespace waybill::filtering
