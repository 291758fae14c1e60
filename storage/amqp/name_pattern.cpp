// PCRE2 with a match limit, and `std::regex` for the policies of release 0.2.0.
#include "storage/amqp/name_pattern.hpp"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#include <array>
#include <memory>
#include <regex>

namespace waybill::amqp {

namespace {

/// For each of the 255 positions in a name at which a match may begin.
constexpr std::uint32_t match_steps_max = 10'000;
constexpr std::uint32_t match_heap_kib_max = 4'096;
constexpr std::size_t automaton_workspace = 8'192;

#ifdef __GLIBCXX__
constexpr auto syntax_of_0_2 = std::regex::ECMAScript | std::regex_constants::__polynomial;
#else
constexpr auto syntax_of_0_2 = std::regex::ECMAScript;
#endif

name_match match_name(const pcre2_code* code, const std::string& name) {
  const std::unique_ptr<pcre2_match_data, void (*)(pcre2_match_data*)> data{
      pcre2_match_data_create(1, nullptr), pcre2_match_data_free};
  const std::unique_ptr<pcre2_match_context, void (*)(pcre2_match_context*)> bounds{
      pcre2_match_context_create(nullptr), pcre2_match_context_free};
  if (!data || !bounds)
    return name_match::undecided;
  pcre2_set_match_limit(bounds.get(), match_steps_max);
  pcre2_set_heap_limit(bounds.get(), match_heap_kib_max);
  const auto* const subject = reinterpret_cast<PCRE2_SPTR>(name.data());
  auto found = pcre2_match(code, subject, name.size(), 0, 0, data.get(), bounds.get());
  if (found < PCRE2_ERROR_NOMATCH) { // this one does not backtrack, but knows no back-references
    std::array<int, automaton_workspace> workspace{};
    found = pcre2_dfa_match(code, subject, name.size(), 0, 0, data.get(), bounds.get(),
                            workspace.data(), workspace.size());
  }
  if (found == PCRE2_ERROR_NOMATCH)
    return name_match::no;
  return found >= 0 ? name_match::yes : name_match::undecided;
}

/// RabbitMQ's PCRE takes the hyphen in `[\w-.]` literally, where PCRE2 sees a bad range.
/// @param near where PCRE2 has stopped: at the hyphen or behind it, by its version
bool escape_hyphen(std::string& pattern, std::size_t near) {
  for (const auto at : {near, near - 1})
    if (at >= 2 && at < pattern.size() && pattern[at] == '-' &&
        (pattern[at - 2] == '\\' || pattern[at - 1] == '}' || pattern[at - 1] == ']')) {
      pattern.insert(at, 1, '\\');
      return true;
    }
  return false;
}

/// It also takes an unknown escape, such as `\y`, for its letter. @param near as above
bool drop_backslash(std::string& pattern, std::size_t near) {
  const auto at = near == 0 ? std::string::npos : pattern.rfind('\\', near - 1);
  if (at != std::string::npos)
    pattern.erase(at, 1);
  return at != std::string::npos;
}

} // namespace

name_pattern compile_pattern(std::string_view pattern, letter_case letters) {
  const std::uint32_t options = letters == letter_case::ignored ? PCRE2_CASELESS : 0;
  std::string text{pattern};
  for (std::size_t repairs = 0; repairs <= pattern.size(); ++repairs) {
    int error = 0;
    PCRE2_SIZE offset = 0;
    if (auto* const code = pcre2_compile(reinterpret_cast<PCRE2_SPTR>(text.data()), text.size(),
                                         options, &error, &offset, nullptr))
      return [compiled = std::shared_ptr<pcre2_code>{code, pcre2_code_free}](
                 const std::string& name) { return match_name(compiled.get(), name); };
    if (!(error == PCRE2_ERROR_CLASS_INVALID_RANGE && escape_hyphen(text, offset)) &&
        !(error == PCRE2_ERROR_UNKNOWN_ESCAPE && drop_backslash(text, offset)))
      break;
  }
  return nullptr;
}

name_pattern compile_pattern_of_0_2(std::string_view pattern) {
  constexpr std::string_view ignores_case = "(?i)";
  auto syntax = syntax_of_0_2;
  if (pattern.starts_with(ignores_case)) {
    pattern.remove_prefix(ignores_case.size());
    syntax |= std::regex::icase;
  }
  try {
    return [compiled = std::regex{std::string{pattern}, syntax}](const std::string& name) {
      return std::regex_search(name, compiled) ? name_match::yes : name_match::no;
    };
  } catch (const std::regex_error&) {
    return nullptr;
  }
}

} // namespace waybill::amqp
