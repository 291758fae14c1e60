// Takes the flags apart; the table of keys says elsewhere which of them exist.
#include "config/command_line.hpp"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

namespace waybill {

namespace {

failure wrong(std::string what) { return {ec::bad_argument, std::move(what)}; }

result<void> read_flag(const std::string& argument, command_line& to) {
  if (!argument.starts_with("--") || argument.size() == 2)
    return wrong(
        "the argument '" +
        (may_be_secret(argument.substr(0, argument.find('='))) ? "…" : argument) +
        "' is not a flag: flags have the form --group.key=value; --help-all lists them all.");
  const auto equals = argument.find('=');
  const bool has_value = equals != std::string::npos;
  const auto name = argument.substr(2, has_value ? equals - 2 : std::string::npos);
  const auto value = has_value ? argument.substr(equals + 1) : std::string{};
  if (name == "dump-config" || name == "help" || name == "help-all" || name == "version") {
    if (has_value)
      return wrong("the flag --" + name + " takes no value, but '" + value + "' was given.");
    to.wants = wanted_action::dump_config;
    return {};
  }
  if (name == "config-file") {
    if (value.empty())
      return wrong(
          "the flag --config-file needs a value: write --config-file=FILE as one argument.");
    if (to.config_file)
      return wrong("the flag --config-file was given twice, with '" + *to.config_file + "' and '" +
                   value + "': one file is allowed.");
    to.config_file = value;
    return {};
  }
  const auto* known = find_option(name);
  if (known != nullptr && !has_value) {
    if (!std::holds_alternative<bool>(known->read(node_settings{})))
      return wrong("the flag --" + name + " needs a value: write --" + name +
                   "=VALUE as one argument; expected " + known->allowed + ".");
    to.flags.push_back({name, {"true", false}, "the flag " + argument});
    return {};
  }
  to.flags.push_back(
      {name, {value, false}, "the flag " + (may_be_secret(name) ? "--" + name : argument)});
  return {};
}

} // namespace

result<command_line> parse_command_line(std::span<const std::string> arguments) {
  command_line found;
  constexpr std::array<std::pair<std::string_view, wanted_action>, 5> texts{
      {{"--help-all", wanted_action::help_all},
       {"--help", wanted_action::help},
       {"-h", wanted_action::help},
       {"--version", wanted_action::version},
       {"-V", wanted_action::version}}};
  for (const auto& [flag, text] : texts)
    if (std::ranges::find(arguments, flag) != arguments.end()) {
      found.wants = text;
      return found;
    }
  for (const auto& each : arguments)
    if (auto done = read_flag(each, found); !done)
      return done.error();
  return found;
}

} // namespace waybill
