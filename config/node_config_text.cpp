// A node's texts about its configuration: the help, the version, and the configuration itself.
#include "config/node_config.hpp"

#include "config/wrap.hpp"

#include <array>
#include <initializer_list>

namespace waybill {

std::string_view group_title(std::string_view group) {
  if (group == "node")
    return "the node itself";
  if (group == "coordinator")
    return "ZooKeeper, which makes several nodes one cluster";
  if (group == "net")
    return "connections, and what clients may send";
  if (group == "tls")
    return "certificates";
  if (group == "users")
    return "what each user may take, unless it has limits of its own";
  if (group == "http")
    return "the console, its API, health and metrics";
  if (group == "amqp")
    return "clients that speak AMQP 0-9-1";
  if (group == "memory")
    return "the one bound of all caches and buffers";
  if (group == "storage")
    return "the journal on disk";
  if (group == "delivery")
    return "groups: the policy of a new one, and the bounds of all";
  if (group == "producers")
    return "what is remembered of producers, so that a repeat is known";
  if (group == "partitions")
    return "topics and their partitions";
  if (group == "links")
    return "connections between the nodes of a cluster";
  if (group == "supervision")
    return "what happens when an actor fails";
  if (group == "extensions")
    return "behaviours that a program of one's own adds, and the sinks of alarms";
  return "threads";
}

std::string version_text() { return "waybilld " WAYBILL_VERSION; }

const help_parts& parts_of_help() {
  static const help_parts parts{
      .summary = "a node of the message broker Waybill",
      .usage = "waybilld [--config-file=FILE] [--GROUP.KEY=VALUE]...",
      .beginning = "Without any flag: a development node on 127.0.0.1:7411 with its data in "
                   "./waybill-data. No file is read but the one that --config-file names.",
      .flags = {{"--config-file=FILE", "read this configuration; flags go over what it says"},
                {"--dump-config",
                 "print the configuration in effect, in the format of a file, and end"},
                {"--help, -h", "print the keys that matter first, and end"},
                {"--help-all", "print every flag and key, and end"},
                {"--version, -V", "print the version and end"}},
      .example = "waybilld --node.data-dir=/var/lib/waybill --delivery.lease=1m",
      .file = R"([node]
data-dir = "/var/lib/waybill"   ; a comment
[delivery]
lease = 1m
)",
      .exit_status =
          "0 it was told to stop, and did; 1 it could not begin, or has failed, and says "
          "why; 2 wrong usage.",
  };
  return parts;
}

namespace {

/// The keys that nearly every node needs; the rest can wait.
constexpr std::array<std::string_view, 5> first_keys{"node.data-dir", "node.id", "net.listen",
                                                     "node.actor-listen", "coordinator.servers"};

constexpr std::size_t flag_says_at = 23; ///< the column where a flag's description begins
constexpr std::size_t key_says_at = 6;

void append(std::string& to, std::initializer_list<std::string_view> pieces) {
  for (const auto each : pieces)
    to += each;
}

/// `text` with two spaces before each line.
std::string indented(std::string_view text) {
  std::string result;
  bool begins = true;
  for (const char each : text) {
    if (begins)
      result += "  ";
    result += each;
    begins = each == '\n';
  }
  return result;
}

void add_title(std::string& help) {
  const auto& parts = parts_of_help();
  append(help, {version_text(), ": ", parts.summary, "\n\nUsage: ", parts.usage, "\n\n"});
}

/// Adds a key with its default, and its description below.
void add_key(std::string& help, const option& key) {
  const auto value = key.read(node_settings{});
  const auto* plain = std::get_if<std::string>(&value);
  append(help, {"  --", key.key, "=", plain ? *plain : to_string(value), "\n",
                std::string(key_says_at, ' '), wrapped(key.says, key_says_at, key_says_at), "\n"});
}

/// One more thing to know of a key.
void add_fact(std::string& help, std::string_view title, std::string_view fact) {
  const auto text = std::string{title} + ": " + std::string{fact};
  append(help, {std::string(key_says_at, ' '), wrapped(text, key_says_at, key_says_at + 2), "\n"});
}

std::string help_before_keys() {
  const auto& parts = parts_of_help();
  std::string help;
  add_title(help);
  append(help, {wrapped(parts.beginning, 0, 0), "\n\n"});
  for (const auto& [flag, says] : parts.flags)
    append(help, {"  ", flag, std::string(flag_says_at - 2 - flag.size(), ' '),
                  wrapped(says, flag_says_at, flag_says_at), "\n"});
  append(help, {"\nExample:\n", indented(parts.example), "\n\nIn a file the same is written as\n",
                indented(parts.file),
                "\nIn the environment, which overrides the file but not the flags:\n"
                "  WAYBILLD_NODE_DATA_DIR=/var/lib/waybill WAYBILLD_DELIVERY_LEASE=1m\n\n",
                wrapped("Exit status: " + std::string{parts.exit_status}, 0, 0),
                "\n\nEvery key, with its default:\n"});
  return help;
}

} // namespace

std::string help_text() {
  const auto& parts = parts_of_help();
  std::string help;
  add_title(help);
  help += "What nearly every node is told, with the defaults:\n";
  for (const auto key : first_keys)
    add_key(help, *find_option(key));
  append(help, {"\nExamples:\n", indented(parts.example),
                "\n  waybilld --config-file=/etc/waybill/waybilld.ini\n\n",
                wrapped(parts.beginning, 0, 0),
                "\n--help-all lists every flag and key, and shows how a file is written.\n"});
  return help;
}

std::string help_all_text() {
  auto help = help_before_keys();
  std::string_view group;
  for (const auto& each : options()) {
    if (each.group() != group) {
      group = each.group();
      append(help, {"\n", group, ": ", group_title(group), "\n"});
    }
    help += '\n';
    add_key(help, each);
    add_fact(help, "Allowed", each.allowed + ".");
    if (!each.at_end.empty()) {
      add_fact(help, "At its end", each.at_end);
      add_fact(help, "Alarm ahead", each.alarm);
    }
  }
  return help;
}

std::string config_text(const node_settings& values, keys_set set) {
  const node_settings defaults;
  std::string text = "; Configuration of a Waybill node: waybilld --config-file=FILE\n"
                     "; Every key of every group. What is left out has its default.\n"
                     "; Spans: 500ms, 30s, 5m, 1h30m, 1d, 1w. Sizes: 64KiB, 10GB. "
                     "Comments: behind ; or #.\n";
  std::string_view group;
  for (const auto& each : options()) {
    if (each.group() != group) {
      group = each.group();
      text += "\n; " + std::string{group_title(group)} + "\n[" + std::string{group} + "]\n";
    }
    text += "\n; " + std::string{each.says} + "\n";
    text += "; Allowed: " + each.allowed + ".\n";
    if (!each.at_end.empty())
      text += "; At its end: " + std::string{each.at_end} +
              "\n; Alarm ahead: " + std::string{each.alarm} + "\n";
    const auto value = each.read(values);
    const bool left_out = set == keys_set::not_at_default && value == each.read(defaults);
    if (each.is_secret && value != each.read(defaults)) {
      text += "; " + std::string{each.name()} + " is set, and not shown.\n";
      continue;
    }
    text += (left_out ? "; " : "") + std::string{each.name()} + " = " + to_string(value) + "\n";
  }
  return text;
}

} // namespace waybill
