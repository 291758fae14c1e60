// A few filters, and the header values on both sides of their bounds.
#include "filter_cases.hpp"

#include <algorithm>
#include <array>

namespace waybill::simulation {

namespace {

constexpr std::array<std::string_view, 3> tags{"a", "b", "c"};
constexpr std::array<std::string_view, 5> amounts{"7", "50", "100", "101", "180"};
constexpr std::string_view bad_amount = "much";

filter_outcome matches_if(bool condition) {
  return condition ? filter_outcome::matches : filter_outcome::filtered;
}

filter_outcome amount_matches_if(const filter_input& m, bool condition) {
  return m.has_bad_amount ? filter_outcome::invalid : matches_if(m.amount && condition);
}

const std::array<filter_case, 7> cases{{
    {"", [](const filter_input&) { return filter_outcome::matches; }},
    {"TAGS IN ('a', 'b')",
     [](const filter_input& m) { return matches_if(m.tag == 'a' || m.tag == 'b'); }},
    {"TAGS = 'c'", [](const filter_input& m) { return matches_if(m.tag == 'c'); }},
    {"TAGS = 'z'", [](const filter_input&) { return filter_outcome::filtered; }},
    {"TAGS IS NULL OR TAGS <> 'a'", [](const filter_input& m) { return matches_if(m.tag != 'a'); }},
    {"amount > 100", [](const filter_input& m) { return amount_matches_if(m, m.amount > 100); }},
    {"NOT (amount BETWEEN 50 AND 100)",
     [](const filter_input& m) { return amount_matches_if(m, m.amount < 50 || m.amount > 100); }},
}};

} // namespace

void draw_headers(world& chance, bad_headers bad, message_view& into) {
  if (chance.chance(850))
    into.headers.emplace_back("tag", tags[chance.below(tags.size())]);
  if (bad == bad_headers::some && chance.chance(60))
    into.headers.emplace_back("amount", bad_amount);
  else if (chance.chance(850))
    into.headers.emplace_back("amount", amounts[chance.below(amounts.size())]);
}

filter_input filter_input_of(const message_view& message) {
  filter_input input;
  for (const auto& [name, value] : message.headers)
    if (name == "tag")
      input.tag = value.front();
    else if (name == "amount" && value == bad_amount)
      input.has_bad_amount = true;
    else if (name == "amount")
      input.amount = std::stoi(std::string{value});
  return input;
}

std::string draw_filter(world& chance) {
  return std::string{cases[chance.below(cases.size())].text};
}

const filter_case& filter_case_of(std::string_view text) {
  const auto found = std::ranges::find(cases, text, &filter_case::text);
  demand(found != cases.end(), "a group has a filter that nobody set");
  return *found;
}

} // namespace waybill::simulation
