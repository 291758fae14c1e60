// Parses and evaluates, and compares the verdict with those of related filters.
#include "tests/filter/fuzz/filter_trial.hpp"

#include "actors/rules/filter/expression.hpp"
#include "storage/amqp/field_table.hpp"
#include "storage/amqp/properties.hpp"
#include "storage/model/text_encoding.hpp"

#include <algorithm>

namespace waybill::test {

namespace {

std::string_view take_part(std::string_view& input) {
  const auto part = input.substr(0, input.find('\0'));
  input.remove_prefix(std::min(part.size() + 1, input.size()));
  return part;
}

bool is_short_line(std::string_view text) {
  return !text.empty() && text.size() < 500 && is_utf8(text) &&
         std::ranges::none_of(text, [](unsigned char each) { return each < 0x20; });
}

std::string check_refusal(const failure& refusal, std::string_view filter) {
  constexpr std::string_view start = "the filter is wrong at column ";
  if (refusal.code != ec::bad_argument || !refusal.detail.starts_with(start) ||
      !is_short_line(refusal.detail))
    return "a refusal is a bad_argument, in one line with a column";
  const auto column = std::stoul(refusal.detail.substr(start.size()));
  return column >= 1 && column <= filter.size() + 1 ? "" : "the column is within the filter";
}

std::string check_verdict(const filter_verdict& verdict, const std::string& filter,
                          const message_view& message) {
  if (verdict.outcome == filter_outcome::invalid ? !is_short_line(verdict.reason)
                                                 : !verdict.reason.empty())
    return "an invalid message, and no other, has a reason of one line";
  const auto negated =
      filter_expression::parse("NOT (" + filter + "\n)"); // it may end in a comment
  const auto restored = filter_expression::parse("NOT (NOT (" + filter + "\n) OR FALSE)");
  if (!negated || !restored) // beyond a limit
    return "";
  if (verdict.outcome == filter_outcome::matches &&
      negated->evaluate(message).outcome != filter_outcome::filtered)
    return "what a filter matches, its negation filters";
  return restored->evaluate(message).outcome == verdict.outcome ? "" : "two negations cancel";
}

std::string properties_of_every_type() {
  amqp::table_builder table;
  const std::string_view bytes = "\x81\x02\x03\x04\x05\x06\x07\x08";
  const std::pair<std::string_view, std::size_t> widths[]{{"VAF", 0}, {"tB", 1}, {"s", 2},
                                                          {"If", 4},  {"DS", 5}, {"ldT", 8}};
  for (const auto& [types, width] : widths)
    for (const char type : types)
      table.add({{&type, 1}, type, bytes.substr(0, width)});
  amqp::properties properties;
  properties[amqp::property::headers] = table.bytes();
  return properties.write();
}

} // namespace

filter_trial try_filter(std::string_view input) {
  const std::string filter{take_part(input)};
  message_view message{take_part(input), {}, {}};
  for (const std::string_view name : {"a", "b", "tag"})
    if (!input.empty())
      message.headers.emplace_back(name, take_part(input));
  message.headers.emplace_back("amqp", input);

  const auto parsed = filter_expression::parse(filter);
  if (!parsed)
    return {false, check_refusal(parsed.error(), filter)};
  return {true, check_verdict(parsed->evaluate(message), filter, message)};
}

std::vector<std::string> filter_seeds() {
  std::vector<std::string> seeds{
      "TAGS IN ('paid', 'it''s') AND (a > 100 OR NOT b <> 'é')",
      "a NOT BETWEEN -1.5 AND +2e3 OR .5 <= a AND a NOT IN (1, 120.50)",
      "KEY LIKE 'or_er!_%' ESCAPE '!' AND \"x-\"\"y\" IS NULL AND b NOT LIKE '_%'",
      "KEYS CONTAINS 'r_' /* c */ AND b NOT ENDSWITH 'é' AND (t OR 1 = 1L) AND a STARTSWITH '1' -- "
      "c",
      "NOT (TRUE AND (t = FALSE OR b != TRUE OR V IS NOT NULL))",
      "D >= 1 OR f > 1 OR d > 1 OR l > 1 OR T < 1 OR B = 1 OR s < 1 OR I < 1 OR A = 'x'",
  };
  for (auto& seed : seeds) {
    for (const auto* const part : {"", "order_17", "120.5", "é", "paid"})
      seed.append(part).push_back('\0');
    seed += properties_of_every_type();
  }
  return seeds;
}

} // namespace waybill::test
