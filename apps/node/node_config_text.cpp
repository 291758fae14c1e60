// A node's texts about its configuration: the help, the version, and the configuration itself.
#include "apps/node/node_config.hpp"

#include "config/wrap.hpp"

#include <array>
#include <initializer_list>

namespace waybill {

std::string_view group_title(std::string_view group) {
  if (group == "node")
    return "the node itself";
  if (group == "coordinator")
    return "ZooKeeper, which joins nodes into a cluster";
  if (group == "net")
    return "client connections and request limits";
  if (group == "tls")
    return "certificates";
  if (group == "users")
    return "default quotas, for users without their own";
  if (group == "http")
    return "the console, its API, health and metrics";
  if (group == "amqp")
    return "AMQP 0-9-1 clients";
  if (group == "kafka")
    return "Kafka clients";
  if (group == "memory")
    return "the total limit for caches and buffers";
  if (group == "storage")
    return "the journal on disk";
  if (group == "delivery")
    return "consumer groups: default policy and limits";
  if (group == "producers")
    return "producer state, for deduplicating retries";
  if (group == "partitions")
    return "topics and their partitions";
  if (group == "links")
    return "connections between the nodes of a cluster";
  if (group == "supervision")
    return "restarts of failed actors";
  if (group == "extensions")
    return "custom extensions and alarm sinks";
  return "threads";
}

std::string version_text() { return "waybilld " WAYBILL_VERSION; }

const help_parts& parts_of_help() {
  static const help_parts parts{
      .summary = "a node of the Waybill message broker",
      .usage = "waybilld [--config-file=FILE] [--GROUP.KEY=VALUE]...",
      .beginning = "Without flags, it runs a development node on 127.0.0.1:7411 with its data in "
                   "./waybill-data. A configuration file is read only if --config-file is given.",
      .flags = {{"--config-file=FILE", "read this configuration file; flags override it"},
                {"--dump-config", "print the effective configuration in file format and exit"},
                {"--help, -h", "print the most important settings and exit"},
                {"--help-all", "print every flag and setting and exit"},
                {"--version, -V", "print the version and exit"}},
      .example = "waybilld --node.data-dir=/var/lib/waybill --delivery.lease=1m",
      .file = R"([node]
data-dir = "/var/lib/waybill"   ; a comment
[delivery]
lease = 1m
)",
      .exit_status = "0 stopped on request; 1 could not start or has failed, with the reason in "
                     "the log; 2 usage error.",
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
  append(help, {"\nExample:\n", indented(parts.example), "\n\nThe same in a configuration file:\n",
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
  help += "The most important settings, with their defaults:\n";
  for (const auto key : first_keys)
    add_key(help, *find_option(key));
  append(help, {"\nExamples:\n", indented(parts.example),
                "\n  waybilld --config-file=/etc/waybill/waybilld.ini\n\n",
                wrapped(parts.beginning, 0, 0),
                "\n--help-all lists every flag and key, and shows the file format.\n"});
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
      add_fact(help, "At the limit", each.at_end);
      add_fact(help, "Early warning", each.alarm);
    }
  }
  return help;
}

std::string config_text(const node_settings& values, keys_set set) {
  const node_settings defaults;
  std::string text = "; Configuration of a Waybill node: waybilld --config-file=FILE\n"
                     "; All settings are listed. Omitted settings use their defaults.\n"
                     "; Durations: 500ms, 30s, 5m, 1h30m, 1d, 1w. Sizes: 64KiB, 10GB. Comments "
                     "start with ; or #.\n";
  std::string_view group;
  for (const auto& each : options()) {
    if (each.group() != group) {
      group = each.group();
      text += "\n; " + std::string{group_title(group)} + "\n[" + std::string{group} + "]\n";
    }
    text += "\n; " + std::string{each.says} + "\n";
    text += "; Allowed: " + each.allowed + ".\n";
    if (!each.at_end.empty())
      text += "; At the limit: " + std::string{each.at_end} +
              "\n; Early warning: " + std::string{each.alarm} + "\n";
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
