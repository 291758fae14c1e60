// Completion for bash: a function that completes, and one that holds the program's tables.
#include "apps/manual/completion.hpp"

#include "apps/manual/words.hpp"

#include <algorithm>
#include <functional>

namespace waybill::manual {

namespace {

constexpr const char* helpers = R"(
_{}_words() { COMPREPLY=($(compgen -W "$1" -- "$cur")); }
_{}_files() {
  mapfile -t COMPREPLY < <(compgen "$1" -- "$cur")
  compopt -o filenames 2> /dev/null
}
)";

constexpr const char* table_head = R"(
# What may follow `command`: its options, those of them that have a value, its own commands, and what its
# arguments are, in their order; the last one may be repeated.
_{}_table() {
  options= valued= commands= arguments=() many=
  case $command in
)";

/// Only for programs that complete names of topics and groups. A line's words are not `COMP_WORDS`,
/// since bash splits an address at its colon.
constexpr const char* names_helper = R"bash(
# Asks the node, passing the words that precede the current one.
_{}_names() {
  local -a line
  read -ra line <<< "${COMP_LINE:0:COMP_POINT-${#cur}}"
  _{}_words "$("${COMP_WORDS[0]}" __names "$1" "${line[@]}" 2> /dev/null)"
}
)bash";

/// bash makes separate words of `=` and `:`. So `--key=value` is three words, and the option stands
/// before the `=`.
constexpr const char* beginning = R"(  esac
}

_{}() {
  local cur=${COMP_WORDS[COMP_CWORD]} prev=${COMP_WORDS[COMP_CWORD - 1]} i word place=0
  local command={} options valued commands arguments many
  COMPREPLY=()
  if [[ $cur == = ]]; then
    cur=
  elif [[ $prev == = ]]; then
    prev=${COMP_WORDS[COMP_CWORD - 2]}
  fi
  _{}_table
  for ((i = 1; i < COMP_CWORD; ++i)); do
    word=${COMP_WORDS[i]}
    if [[ " $valued " == *" $word "* ]]; then
      [[ ${COMP_WORDS[i + 1]} == = ]] && ((++i))
      ((++i)) # its value, which may have colons
      while [[ ${COMP_WORDS[i + 1]} == : ]]; do ((i += 2)); done
    elif [[ " $commands " == *" $word "* ]]; then
      command+=" $word"
      _{}_table
    elif [[ $word != -* ]]; then
      ((++place))
    fi
  done
  case "$command $prev" in
)";

constexpr const char* ending = R"(  esac
  [[ " $valued " == *" $prev "* ]] && return # nothing is known of its value
  if [[ $cur != -* && -n $commands ]]; then
    _{}_words "$commands"
  elif [[ $cur == -* ]]; then
    _{}_words "$options"
  else
    [[ -n $many && $place -ge ${#arguments[@]} ]] && place=$((${#arguments[@]} - 1))
    case ${arguments[place]} in
      file) _{}_files -f ;;
      topics | groups) _{}_names "${arguments[place]}" ;;
      *) _{}_words "$options" ;;
    esac
  fi
  # After `--key=` comes its value, without a space.
  [[ ${COMPREPLY[0]} == *= ]] && compopt -o nospace 2> /dev/null
  return 0
}
complete -F _{} {}
)";

std::string with_name(std::string text, const std::string& name) {
  for (auto at = text.find("{}"); at != std::string::npos; at = text.find("{}", at))
    text.replace(at, 2, name);
  return text;
}

/// Visits every command, the program itself first.
void visit(const described_command& command,
           const std::function<void(const described_command&)>& what) {
  what(command);
  for (const auto& each : command.commands)
    visit(each, what);
}

void add(std::string& words, const std::string& word) {
  if ((" " + words + " ").find(" " + word + " ") == std::string::npos)
    words += (words.empty() ? "" : " ") + word;
}

std::string helpers_for(const described_program& program) {
  return std::string{helpers} + (completes_names(program.command) ? names_helper : "") + table_head;
}

std::vector<const described_option*> options_of(const described_command& command) {
  std::vector<const described_option*> all;
  for (const auto& group : command.groups)
    for (const auto& each : group.options)
      all.push_back(&each);
  return all;
}

/// How the option's value is completed; empty: nothing is known of the value.
std::string action(const described_option& option, const std::string& function) {
  if (!option.choices.empty())
    return function + "_words '" + joined(option.choices, " ") + "'";
  switch (option.kind) {
  case value_kind::file:
    return function + "_files -f";
  case value_kind::directory:
    return function + "_files -d";
  case value_kind::command:
    return function + "_files -c";
  case value_kind::topic:
    return function + "_names topics";
  case value_kind::group:
    return function + "_names groups";
  case value_kind::none:
  case value_kind::text:
    break;
  }
  return {};
}

std::string arguments_of(const described_command& command) {
  std::vector<std::string> words;
  for (const auto& each : command.arguments)
    words.push_back(each.kind == value_kind::file    ? "file"
                    : each.kind == value_kind::topic ? "topics"
                    : each.kind == value_kind::group ? "groups"
                                                     : "word");
  return joined(words, " ");
}

std::string row_of_table(const described_program& program, const described_command& command) {
  std::string options, valued, commands;
  auto all = options_of(command);
  if (&command != &program.command)
    for (const auto* option : options_of(program.command))
      all.push_back(option);
  for (const auto* option : all)
    for (const auto& name : option->names) {
      const bool joined = program.form == value_form::joined && !option->value.empty();
      add(options, joined ? name + "=" : name);
      if (!option->value.empty())
        add(valued, name);
    }
  for (const auto& each : command.commands)
    add(commands, each.name.substr(each.name.rfind(' ') + 1));
  auto text = "    '" + command.name + "')\n      options='" + options + "'\n      valued='" +
              valued + "'\n";
  if (!commands.empty())
    text += "      commands='" + commands + "'\n";
  if (!command.arguments.empty())
    text += "      arguments=(" + arguments_of(command) + ")\n";
  if (!command.arguments.empty() && command.arguments.back().repeatable)
    text += "      many=yes\n";
  return text + "      ;;\n";
}

/// A `case` for each option whose value can be completed. The program's own options go with any
/// command.
std::string values_of(const described_program& program, const described_command& command) {
  const auto before =
      &command == &program.command ? command.name + "*' " : "'" + command.name + " ";
  std::string text;
  for (const auto* option : options_of(command)) {
    const auto what = action(*option, "_" + program.command.name);
    if (option->value.empty() || what.empty())
      continue;
    std::vector<std::string> patterns(option->names.size());
    std::ranges::transform(option->names, patterns.begin(),
                           [&before](const auto& name) { return before + name + "'"; });
    text += "    " + joined(patterns, " | ") + ")\n      " + what + "\n      return\n      ;;\n";
  }
  return text;
}

} // namespace

bool completes_names(const described_command& command) {
  const auto is_name = [](const described_option& each) {
    return each.kind == value_kind::topic || each.kind == value_kind::group;
  };
  return std::ranges::any_of(command.arguments, is_name) ||
         std::ranges::any_of(
             command.groups,
             [&](const auto& group) { return std::ranges::any_of(group.options, is_name); }) ||
         std::ranges::any_of(command.commands, completes_names);
}

std::string bash_completion(const described_program& program) {
  const auto& name = program.command.name;
  std::string text = "# Completion of " + name +
                     " for bash. Written by the build, from the same text as --help.\n" +
                     with_name(helpers_for(program), name);
  visit(program.command, [&](const auto& each) { text += row_of_table(program, each); });
  text += with_name(beginning, name);
  visit(program.command, [&](const auto& each) { text += values_of(program, each); });
  return text + with_name(ending, name);
}

} // namespace waybill::manual
