// Words the hints for mistyped commands, options, topics and groups.
#include "apps/waybill/common/advice.hpp"

#include "apps/waybill/common/help.hpp"
#include "apps/waybill/common/text.hpp"

#include <algorithm>

namespace waybill::cli {

namespace {

/// A hint is not worth a longer wait.
constexpr milliseconds patience_with_hints{2'000};

/// `waybill topic create`: the command as far as it was understood.
const CLI::App& chosen_command(const CLI::App& app) {
  const auto* command = &app;
  while (!command->get_subcommands().empty())
    command = command->get_subcommands().front();
  return *command;
}

/// The first option, or other word, that the parser did not expect; empty: there is none.
std::string unknown_word(const CLI::App& app, bool is_option) {
  for (const auto& word : app.remaining(true))
    if (word.size() > 1 && word.starts_with('-') == is_option)
      return word;
  return {};
}

std::vector<std::string> options_of(const CLI::App* command) {
  std::vector<std::string> names;
  for (; command; command = command->get_parent())
    for (const auto* option : command->get_options())
      for (const auto& name : option->get_lnames())
        names.push_back("--" + name);
  return names;
}

std::string unknown_option_text(const CLI::App& command, const std::string& word) {
  if (word.starts_with("--secret") && !word.starts_with("--secret-"))
    return "A secret cannot be an argument, because `ps` shows arguments to every user: use "
           "--secret-file, or `waybill login`";
  const auto near = nearest_name(word.substr(0, word.find('=')), options_of(&command));
  return "`" + printable(word, 80) + "` is not an option of `" + full_name(command) + "`" +
         (near.empty() ? "" : "; did you mean `" + near + "`?");
}

std::string unknown_command_text(const CLI::App& command, const std::string& word,
                                 const std::vector<std::string>& known) {
  const auto name = "`" + full_name(command) + "`";
  if (word.empty())
    return name + " requires a command: " + joined(known, ", ");
  const auto near = nearest_name(word, known);
  constexpr std::size_t listed_max = 14; // the help has all, and the most used stand first
  auto listed = known;
  if (listed.size() > listed_max) {
    listed.resize(listed_max);
    listed.emplace_back("and more");
  }
  return "`" + printable(word, 80) + "` is not a command of " + name +
         (near.empty() ? "; the commands are: " + joined(listed, ", ")
                       : "; did you mean `" + near + "`?");
}

/// The text typed for the first of these names that the command has.
std::string typed_for(const CLI::App& command, std::initializer_list<const char*> names) {
  for (const auto* name : names)
    if (const auto* option = command.get_option_no_throw(name); option && option->count() > 0)
      return option->results().front();
  return {};
}

} // namespace

std::string usage_text(const CLI::App& app, const std::string& what) {
  return sentence(what) + " See `" + full_name(chosen_command(app)) + " --help`.";
}

std::string parse_error_text(const CLI::App& app, const std::string& what) {
  const auto& command = chosen_command(app);
  if (const auto word = unknown_word(app, true); !word.empty())
    return usage_text(app, unknown_option_text(command, word));
  std::vector<std::string> known;
  for (const auto* each : command.get_subcommands([](const CLI::App*) { return true; }))
    known.push_back(each->get_name());
  return usage_text(
      app, known.empty() ? what : unknown_command_text(command, unknown_word(app, false), known));
}

std::string what_was_meant(context& c, const CLI::App& app, ec code) {
  if (code != ec::unknown_topic && code != ec::unknown_group)
    return {};
  const auto& command = chosen_command(app);
  const auto place = typed_for(command, {"TOPIC", "NAME", "MESSAGE"});
  const auto topic = place.substr(0, place.find('/')); // `place` may be a message's id
  try {
    c.timeout = patience_with_hints;
    c.ledger.clear(); // nothing is published or consumed
    client depot = c.connect();
    std::vector<std::string> names;
    if (code == ec::unknown_topic)
      for (const auto& each : depot.list_topics())
        names.push_back(each.name);
    else
      for (const auto& each : depot.list_groups(topic))
        names.push_back(each.name);
    const auto near = nearest_name(
        code == ec::unknown_topic ? topic : typed_for(command, {"GROUP", "--group"}), names);
    return near.empty() ? near : "Did you mean " + near + "?";
  } catch (const std::exception&) {
    return {}; // the error itself is still reported
  }
}

} // namespace waybill::cli
