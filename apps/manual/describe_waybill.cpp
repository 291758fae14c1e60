// Walks the argument parser's tables of `waybill`.
#include "apps/manual/description.hpp"

#include "apps/waybill/command.hpp"
#include "apps/waybill/common/help.hpp"

#include <utility>

namespace waybill::manual {

namespace {

/// An option may have both forms: a positional argument, and a value behind the option's name.
enum class as : std::uint8_t { argument, option };

std::vector<std::string> names_of(const CLI::Option& option, as what) {
  if (what == as::argument)
    return {option.get_name(true)};
  std::vector<std::string> names;
  for (const auto& name : option.get_lnames())
    names.push_back("--" + name);
  for (const auto& name : option.get_snames())
    names.push_back("-" + name);
  return names;
}

value_kind kind_of(const std::string& word) {
  if (word == "FILE" || word == "DB")
    return value_kind::file;
  if (word == "DIR")
    return value_kind::directory;
  if (word == "TOPIC" || word == "MESSAGE" || word == "TOPIC[/PARTITION]")
    return value_kind::topic;
  if (word == "GROUP")
    return value_kind::group;
  return word == "CMD" ? value_kind::command : value_kind::text;
}

described_option describe(const CLI::Option& option, as what) {
  auto facts = cli::facts_of(option);
  described_option result;
  result.names = names_of(option, what);
  result.says = option.get_description();
  result.environment = option.get_envname();
  result.required = option.get_required();
  result.repeatable = facts.repeatable;
  result.value = std::move(facts.value);
  result.choices = std::move(facts.choices);
  result.facts = std::move(facts.others);
  if (what == as::argument)
    result.kind = kind_of(result.names.front());
  else if (!result.value.empty())
    result.kind = kind_of(result.value);
  return result;
}

described_command describe(const CLI::App& app, const std::string& name) {
  described_command result{name, app.get_description(), app.get_footer(), {}, {{}}, {}};
  for (const auto* option : app.get_options()) {
    if (option->get_group().empty())
      continue; // not for people
    if (option->get_positional())
      result.arguments.push_back(describe(*option, as::argument));
    if (option->nonpositional())
      result.groups.front().options.push_back(describe(*option, as::option));
  }
  for (const auto* each : app.get_subcommands([](const CLI::App*) { return true; }))
    result.commands.push_back(describe(*each, name + " " + each->get_name()));
  return result;
}

} // namespace

described_program describe_waybill() {
  cli::context c;
  auto command = describe(cli::all_commands(c)->parser(), "waybill");
  // The command's name is shown beside this text, and a page's name has no full stop.
  command.says = command.says.substr(command.says.find(": ") + 2);
  command.says.pop_back();
  return {std::move(command), WAYBILL_VERSION, "1", {}, value_form::next_word};
}

} // namespace waybill::manual
