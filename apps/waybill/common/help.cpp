// Lays out `--help`, and reads an option's facts from the argument parser.
#include "apps/waybill/common/help.hpp"

#include "apps/waybill/common/text.hpp"
#include "config/wrap.hpp"

#include <algorithm>
#include <set>

namespace waybill::cli {

namespace {

constexpr std::size_t says_at = 28; ///< the column at which descriptions begin

std::string row(const std::string& name, const std::string& says) {
  auto text = "  " + name;
  if (text.size() + 2 > says_at)
    text += "\n" + std::string(says_at, ' ');
  else
    text.resize(says_at, ' ');
  return text + wrapped(says, says_at, says_at) + "\n";
}

/// `words --a, --b`: the parser keeps options by address, so they are sorted here.
void add_others(const char* words, const std::set<CLI::Option*>& others, option_facts& to) {
  std::vector<std::string> names(others.size());
  std::ranges::transform(others, names.begin(), [](const auto* each) { return each->get_name(); });
  std::ranges::sort(names);
  if (!names.empty())
    to.others.push_back(words + joined(names, ", "));
}

/// The parser's type is a word, a colon, and what its checks say of themselves: `N:1 to 5`,
/// `TEXT:{raw,json}`.
void read_type(const std::string& type, option_facts& to) {
  const auto colon = type.find(':');
  to.value = type.substr(0, colon);
  if (to.value == "UINT" || to.value == "INT" || to.value == "FLOAT")
    to.value = "N";
  if (colon == std::string::npos)
    return;
  const auto check = type.substr(colon + 1);
  if (!check.starts_with('{') || !check.ends_with('}')) {
    to.others.push_back(check);
    return;
  }
  const auto words = check.substr(1, check.size() - 2);
  for (std::size_t begin = 0; begin <= words.size();) {
    const auto end = std::min(words.find(',', begin), words.size());
    to.choices.push_back(words.substr(begin, end - begin));
    begin = end + 1;
  }
}

} // namespace

option_facts facts_of(const CLI::Option& option) {
  option_facts result;
  if (option.get_items_expected_max() > 0) {
    read_type(option.get_type_name(), result);
    result.repeatable = option.get_expected_max() >= CLI::detail::expected_max_vector_size;
  }
  if (!option.get_default_str().empty())
    result.others.push_back("default " + option.get_default_str());
  if (!option.get_envname().empty())
    result.others.push_back("or " + option.get_envname() + " in the environment");
  add_others("requires ", option.get_needs(), result);
  add_others("not with ", option.get_excludes(), result);
  return result;
}

// The versions of CLI11 differ in the blank lines between these parts.
std::string help_layout::make_help(const CLI::App* app, std::string name,
                                   CLI::AppFormatMode mode) const {
  return make_description(app) + make_usage(app, std::move(name)) + make_positionals(app) +
         make_groups(app, mode) + make_subcommands(app, mode) + "\n" + make_footer(app);
}

std::string help_layout::make_description(const CLI::App* app) const {
  return wrapped(app->get_description(), 0, 0) + "\n";
}

std::string help_layout::make_usage(const CLI::App* app, std::string name) const {
  const auto usage = CLI::Formatter::make_usage(app, std::move(name));
  return wrapped(usage.substr(0, usage.find('\n')), 0, 7) + "\n";
}

std::string help_layout::make_option(const CLI::Option* option, bool is_argument) const {
  const auto facts = facts_of(*option);
  auto told = facts.others;
  if (!facts.choices.empty())
    told.insert(told.begin(), "one of " + joined(facts.choices, ", "));
  if (option->get_required() && !is_argument)
    told.emplace_back("required");
  if (facts.repeatable)
    told.emplace_back("repeatable");
  const auto name = make_option_name(option, is_argument);
  return row(is_argument || facts.value.empty() ? name : name + " " + facts.value,
             option->get_description() + (told.empty() ? "" : " (" + joined(told, "; ") + ")"));
}

std::string help_layout::make_subcommand(const CLI::App* command) const {
  return row(command->get_name(), command->get_description());
}

std::string help_layout::make_footer(const CLI::App* app) const {
  const auto text = fitted(app->get_footer());
  return text.empty() ? text : text + "\n";
}

std::string full_name(const CLI::App& command) {
  const auto* parent = command.get_parent();
  return (parent ? full_name(*parent) + " " : "") + command.get_name();
}

std::string help_of(const CLI::App& command) {
  return command.get_formatter()->make_help(&command, full_name(command),
                                            CLI::AppFormatMode::Normal);
}

} // namespace waybill::cli
