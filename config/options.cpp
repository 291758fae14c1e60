// The table of keys, and how values of each type are read and written.
#include "config/options.hpp"

#include "config/amounts.hpp"
#include "config/ip_network.hpp"
#include "config/nearest.hpp"
#include "config/option_kinds.hpp"
#include "config/placement.hpp"
#include "storage/model/types.hpp"

#include <algorithm>
#include <array>
#include <type_traits>

namespace waybill {

namespace {

using namespace option_kinds;

/// `1048576 (1 MiB)`: large sizes are hard to read in bytes.
std::string shown_size(std::uint64_t bytes) {
  constexpr std::array names{"KiB", "MiB", "GiB", "TiB"};
  auto text = std::to_string(bytes);
  for (std::size_t power = names.size(); power > 0; --power) {
    const auto unit = std::uint64_t{1} << (10 * power);
    if (bytes >= unit && bytes % unit == 0)
      return text + " (" + std::to_string(bytes / unit) + " " + names[power - 1] + ")";
  }
  return text;
}

std::string allowed_span(milliseconds low, milliseconds high, std::string_view example) {
  return "a duration from " + told_span(low) + " to " + told_span(high) +
         " in whole milliseconds, such as " + std::string{example};
}

std::string allowed_values(const limit_key& limit) {
  if (const auto* shortest = std::get_if<milliseconds>(&limit.low))
    return allowed_span(*shortest, std::get<milliseconds>(limit.high), "30s or 500ms");
  const auto low = to_string(limit.low);
  const auto high = to_string(limit.high);
  if (std::holds_alternative<double>(limit.low))
    return "a number from " + low + " to " + high;
  if (limit.unit == "bytes")
    return "a whole number of bytes from " + shown_size(std::get<std::uint64_t>(limit.low)) +
           " to " + shown_size(std::get<std::uint64_t>(limit.high)) +
           ", also written as 64KiB, 16MiB or 1GiB" +
           (limit.in_range(automatic_bytes) ? ", or auto" : "");
  if (limit.unit == "percent")
    return "a whole percentage from " + low + " to " + high;
  return "a whole number of " + std::string{limit.unit} + " from " + low + " to " + high;
}

/// Nothing for a text or a switch, which no limit is.
std::optional<limit_value> as_limit(const setting_value& value) {
  return std::visit(
      [](const auto& each) -> std::optional<limit_value> {
        using type = std::decay_t<decltype(each)>;
        if constexpr (std::is_same_v<type, std::string> || std::is_same_v<type, bool>)
          return std::nullopt;
        else
          return limit_value{each};
      },
      value);
}

option from_limit(const limit_key& limit) {
  option made{limit.key,
              limit.unit,
              allowed_values(limit),
              limit.bounds,
              limit.at_end,
              to_text(limit.alarm),
              {},
              {}};
  made.read = [&limit](const node_settings& from) {
    return std::visit([](auto value) { return setting_value{value}; }, limit.read(from.bounds));
  };
  made.write = [&limit](node_settings& to, const setting_value& value) {
    const auto given = as_limit(value);
    if (!given || !limit.in_range(*given))
      return false;
    limit.write(to.bounds, *given);
    return true;
  };
  return made;
}

option node_id() {
  option made{"node.id",
              {},
              "a name of 1 to 128 of a-z A-Z 0-9 . _ -, not beginning with a dot",
              "The node's name in its logs and in the cluster.",
              {},
              {},
              {},
              {}};
  made.read = [](const node_settings& from) { return setting_value{from.node.id}; };
  made.write = [](node_settings& to, const setting_value& value) {
    const auto& text = std::get<std::string>(value);
    if (!is_valid_name(text))
      return false;
    to.node.id = text;
    return true;
  };
  return made;
}

bool is_path(const std::string& text) {
  const auto is_control = [](unsigned char c) { return c < 0x20 || c == 0x7f; };
  return text.size() <= 4'095 && std::ranges::none_of(text, is_control);
}

option data_dir() {
  option made{"node.data-dir",
              {},
              "a path of 1 to 4095 bytes without control characters",
              "The node's data directory; only one node can use it at a time.",
              {},
              {},
              {},
              {}};
  made.read = [](const node_settings& from) { return setting_value{from.node.data_dir.string()}; };
  made.write = [](node_settings& to, const setting_value& value) {
    const auto& text = std::get<std::string>(value);
    if (text.empty() || !is_path(text))
      return false;
    to.node.data_dir = text;
    return true;
  };
  return made;
}

option http_listen() {
  auto made = optional_listen(
      "http.listen",
      "Address for the console, the HTTP API, health checks and metrics; empty disables it.",
      [](auto& in) -> auto& { return in.http.listen; });
  made.write = [write = made.write](node_settings& to, const setting_value& value) {
    if (!write(to, value))
      return false;
    to.http.is_asked_for = true;
    return true;
  };
  return made;
}

/// A span of time within bounds.
template <class Place>
option span(std::string_view key, std::string_view example, std::string_view says, milliseconds low,
            milliseconds high, Place place) {
  option made{key, {}, allowed_span(low, high, example), says, {}, {}, {}, {}};
  made.read = [place](const node_settings& from) { return setting_value{place(from)}; };
  made.write = [place, low, high](node_settings& to, const setting_value& value) {
    const auto given = std::get<milliseconds>(value);
    if (given < low || given > high)
      return false;
    place(to) = given;
    return true;
  };
  return made;
}

/// A path of ZooKeeper's: `/`, then names with slashes between.
bool is_record_path(const std::string& text) {
  const auto is_odd = [](unsigned char c) { return c < 0x21 || c > 0x7e; };
  return text.size() > 1 && text.size() <= 1'024 && text.front() == '/' && text.back() != '/' &&
         text.find("//") == std::string::npos && text.find("/.") == std::string::npos &&
         std::ranges::none_of(text, is_odd);
}

void add_extension_places(std::vector<option>& to) {
  to.push_back(placing(
      "extensions.alarm-sinks", "comma-separated names, such as pager,mailer",
      "Alarm sinks that are notified in addition to the log; a custom node program registers them.",
      [](auto& in) -> auto& { return in.extensions.alarm_sinks; },
      [](const std::string& text) { return bool(parse_names(text)); }));
  to.push_back(placing(
      "extensions.interceptors",
      "comma-separated TOPIC=NAME, such as orders=checker, where * in TOPIC matches any characters "
      "and the first match applies",
      "The interceptor that checks each batch of a topic before it is accepted.",
      [](auto& in) -> auto& { return in.extensions.interceptors; },
      [](const std::string& text) { return bool(parse_placements(text, placed_at::topic)); }));
  to.push_back(placing(
      "extensions.letter-listeners",
      "comma-separated TOPIC/GROUP=NAME, such as orders/billing=support, where * matches any "
      "characters and all matches apply",
      "Listeners that are notified of a group's dead letters.",
      [](auto& in) -> auto& { return in.extensions.letter_listeners; },
      [](const std::string& text) { return bool(parse_placements(text, placed_at::group)); }));
  to.push_back(placing(
      "extensions.redelivery-policies",
      "comma-separated TOPIC/GROUP=NAME, such as orders/billing=patient, where * matches any "
      "characters and the first match applies",
      "The policy that decides what happens to a message that a consumer failed to process.",
      [](auto& in) -> auto& { return in.extensions.redelivery_policies; },
      [](const std::string& text) { return bool(parse_placements(text, placed_at::group)); }));
}

void add_coordinator(std::vector<option>& to) {
  to.push_back(placing(
      "coordinator.servers",
      "comma-separated HOST:PORT, such as 10.0.0.1:2181,10.0.0.2:2181,10.0.0.3:2181",
      "The cluster's ZooKeeper servers; empty for a single node.",
      [](auto& in) -> auto& { return in.coordinator.servers; },
      [](const std::string& text) { return text.empty() || parse_server_list(text); }));
  to.push_back(span(
      "coordinator.session-timeout", "4s",
      "A node that is unresponsive for this long is considered down, and its partitions get new "
      "leaders.",
      milliseconds{400}, milliseconds{60'000},
      [](auto& in) -> auto& { return in.coordinator.session_timeout; }));
  to.push_back(toggle(
      "coordinator.single-node",
      "Whether this node is the whole cluster. Until another node joins, it waits for none, and "
      "topics get one replica.",
      [](auto& in) -> auto& { return in.coordinator.is_single_node; }));
  to.push_back(placing(
      "coordinator.root", "a path such as /waybill",
      "The ZooKeeper path for the cluster's metadata; it must be the same on all nodes.",
      [](auto& in) -> auto& { return in.coordinator.root; }, is_record_path));
  const auto is_user = [](const std::string& text) { return text.find(':') == std::string::npos; };
  to.push_back(placing(
      "coordinator.user", "a string without a colon",
      "The user name that protects the cluster's metadata in ZooKeeper (digest authentication); "
      "empty leaves it unprotected.",
      [](auto& in) -> auto& { return in.coordinator.user; }, is_user));
  to.push_back(placing(
      "coordinator.secret", "a string", "The secret of coordinator.user.",
      [](auto& in) -> auto& { return in.coordinator.secret; },
      [](const std::string&) { return true; }));
  to.back().is_secret = true;
  to.push_back(placing(
      "coordinator.secret-file", "a path, or an empty string",
      "A file that contains that secret and is not world-readable; if neither is set, "
      "zookeeper.secret in tls.directory is used.",
      [](auto& in) -> auto& { return in.coordinator.secret_file; }, is_path));
}

void add_net(std::vector<option>& to) {
  to.push_back(listen(
      "net.listen", "Address for client connections.",
      [](auto& in) -> auto& { return in.net.listen; }));
  to.push_back(advertise(
      "net.advertise",
      "Where clients are told to connect; empty: net.listen, with the host that other nodes use in "
      "place of *.",
      [](auto& in) -> auto& { return in.net.advertise; }));
  to.push_back(placing(
      "net.socket", "an absolute path of at most 100 bytes, or an empty string",
      "An additional Unix socket for clients on this machine, on which root is an administrator.",
      [](auto& in) -> auto& { return in.net.socket; },
      [](const std::string& text) {
        return text.empty() || (text.starts_with('/') && text.size() <= 100 && is_path(text));
      }));
  to.push_back(choice(
      "net.tls", "Whether clients on other machines have to use TLS.", {"required", "allowed"},
      [](auto& in) -> auto& { return in.net.tls; }));
  to.push_back(toggle(
      "net.allow-insecure", "Whether other machines may connect without TLS and without users.",
      [](auto& in) -> auto& { return in.net.allow_insecure; }));
  to.push_back(placing(
      "net.proxy-from",
      "comma-separated addresses or networks, such as 10.0.0.5,10.0.1.0/28; or an empty string",
      "Load balancers that send their clients' addresses with PROXY protocol v2; empty for none.",
      [](auto& in) -> auto& { return in.net.proxy_from; },
      [](const std::string& text) { return ip_network::parse_list(text).has_value(); }));
  to.push_back(choice(
      "net.local-logins",
      "Where a process can log in as its system user without a secret: on any local connection "
      "(machine), or only on net.socket (socket).",
      {"machine", "socket"}, [](auto& in) -> auto& { return in.net.local_logins; }));
  to.push_back(thread_count(
      "net.loops",
      "Number of event loops, each with a thread, over which client connections are spread; 0 is "
      "one per four CPU cores, from 1 to 8.",
      64, [](auto& in) -> auto& { return in.net.loops; }));
}

void add_tls(std::vector<option>& to) {
  auto folder = placing(
      "tls.directory", "a path, or an empty string",
      "The directory with the node's certificates, as written by waybill certs new; empty for "
      "none.",
      [](auto& in) -> auto& { return in.tls.directory; }, is_path);
  folder.write = [write = folder.write](node_settings& in, const setting_value& value) {
    if (!write(in, value))
      return false;
    in.tls.is_asked_for = true;
    return true;
  };
  to.push_back(std::move(folder));
  to.push_back(span(
      "tls.expired-nodes-for", "14d",
      "Grace period during which nodes still accept each other's expired certificates; clients "
      "never do.",
      milliseconds{0}, std::chrono::days{90},
      [](auto& in) -> auto& { return in.tls.expired_nodes_for; }));
}

void add_http(std::vector<option>& to) {
  to.push_back(http_listen());
  to.push_back(advertise(
      "http.advertise",
      "Where the consoles of other nodes link to; empty: http.listen, with the host that clients "
      "use in place of *.",
      [](auto& in) -> auto& { return in.http.advertise; }));
  to.push_back(optional_listen(
      "http.probe-listen",
      "Address that serves only health checks and metrics, also to other machines; anyone who can "
      "reach it sees topic and group names. Empty disables it.",
      [](auto& in) -> auto& { return in.http.probe_listen; }));
  const auto are_hosts = [](const std::string& text) {
    return std::ranges::all_of(text, [](char c) {
      return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
             c == '.' || c == '-' || c == '_' || c == ',';
    });
  };
  to.push_back(placing(
      "http.hosts", "comma-separated names, such as depot-1,depot-1.example.org",
      "Host names accepted in HTTP requests, in addition to IP addresses and localhost.",
      [](auto& in) -> auto& { return in.http.hosts; }, are_hosts));
  to.push_back(choice(
      "http.access",
      "Whether HTTP requests may make changes (all) or not (read-only, also called look).",
      {"all", "read-only", "look"}, [](auto& in) -> auto& { return in.http.access; }));
  to.push_back(toggle(
      "http.bodies", "Whether keys, headers and bodies of messages are shown over HTTP.",
      [](auto& in) -> auto& { return in.http.bodies; }));
}

void add_node(std::vector<option>& to) {
  to.push_back(node_id());
  to.push_back(data_dir());
  to.push_back(toggle(
      "node.allow-single",
      "Whether a node without a coordinator, and therefore without replication, may serve other "
      "machines.",
      [](auto& in) -> auto& { return in.node.allow_single; }));
  to.push_back(toggle(
      "node.allow-volatile",
      "Whether the data directory may be on tmpfs or overlayfs, which raises an alarm; false in "
      "the container image.",
      [](auto& in) -> auto& { return in.node.allow_volatile; }));
  to.push_back(choice(
      "node.log-level", "The minimum severity that is logged.",
      {"trace", "debug", "info", "warning", "error", "off"},
      [](auto& in) -> auto& { return in.node.log_level; }));
  to.push_back(listen(
      "node.actor-listen", "Address for connections from the other nodes of the cluster.",
      [](auto& in) -> auto& { return in.node.actor_listen; }));
  to.push_back(advertise(
      "node.actor-advertise", "Where other nodes are told to connect; empty: node.actor-listen.",
      [](auto& in) -> auto& { return in.node.actor_advertise; }));
  to.push_back(placing(
      "node.rack", "a string of at most 128 bytes",
      "The node's failure domain, such as a rack or zone; replicas are spread across racks.",
      [](auto& in) -> auto& { return in.node.rack; },
      [](const std::string& text) { return text.size() <= 128; }));
  to.push_back(span(
      "node.replica-lag", "3s",
      "A replica that stores none of its pending entries for this long leaves the in-sync set, and "
      "confirms no longer wait for it.",
      milliseconds{100}, milliseconds{60'000},
      [](auto& in) -> auto& { return in.node.replica_lag; }));
  to.push_back(span(
      "node.broadcast-grace", "10s",
      "How long a partition keeps settled messages at least after a failover, for groups that "
      "started while it was offline; with 0 it never keeps any for them.",
      milliseconds{0}, milliseconds{86'400'000},
      [](auto& in) -> auto& { return in.node.broadcast_grace; }));
  to.push_back(span(
      "node.upgrade-alarm-after", "24h",
      "How long an upgrade may wait for `waybill cluster finalize` before the alarm "
      "upgrade-unfinished is raised.",
      milliseconds{1'000}, std::chrono::hours{8'760},
      [](auto& in) -> auto& { return in.node.upgrade_alarm_after; }));
  to.push_back(placing(
      "node.definitions", "a path, or an empty string",
      "A file as for `waybill apply`; at each start, the node creates what is missing from it.",
      [](auto& in) -> auto& { return in.node.definitions; }, is_path));
}

std::vector<option> make_options() {
  std::vector<option> all;
  add_node(all);
  add_coordinator(all);
  add_net(all);
  for (const auto& limit : limit_keys()) {
    if (limit.key == "users.connections-max")
      add_tls(all); // behind the limits of `net`
    if (limit.key == "http.connections-max")
      add_http(all); // before the limits of its group
    if (limit.key == "amqp.channels-max")
      add_amqp(all);
    if (limit.key == "kafka.partitions")
      add_kafka(all);
    all.push_back(from_limit(limit));
  }
  add_extension_places(all); // behind the limits of their group, which is the last
  all.push_back(choice(
      "scheduler.policy", "How runnable actors are distributed over threads.",
      {"handover", "sharing", "stealing"}, [](auto& in) -> auto& { return in.scheduler.policy; }));
  all.push_back(thread_count(
      "scheduler.max-threads",
      "Number of threads that run actors; 0 is one per CPU core, and at least two.", 1'024,
      [](auto& in) -> auto& { return in.scheduler.max_threads; }));
  return all;
}

} // namespace

std::optional<client_door> door_to_others(const node_settings& of) {
  if (!of.net.listen.is_loopback())
    return client_door{"net.listen", of.net.listen};
  if (of.amqp.listen && !of.amqp.listen->is_loopback())
    return client_door{"amqp.listen", *of.amqp.listen};
  if (of.amqp.tls_listen && !of.amqp.tls_listen->is_loopback())
    return client_door{"amqp.tls-listen", *of.amqp.tls_listen};
  if (of.kafka.listen && !of.kafka.listen->is_loopback())
    return client_door{"kafka.listen", *of.kafka.listen};
  return std::nullopt;
}

const std::vector<option>& options() {
  static const std::vector<option> all = make_options();
  return all;
}

const std::vector<std::string_view>& option_groups() {
  static const std::vector<std::string_view> all = [] {
    std::vector<std::string_view> groups;
    for (const auto& each : options())
      if (groups.empty() || groups.back() != each.group())
        groups.push_back(each.group());
    return groups;
  }();
  return all;
}

const option* find_option(std::string_view key) {
  if (key == "delivery.prefetch-messages-max")
    key = "delivery.credit-messages-max";
  else if (key == "delivery.prefetch-bytes-max")
    key = "delivery.credit-bytes-max";
  const auto found = std::ranges::find(options(), key, &option::key);
  return found == options().end() ? nullptr : &*found;
}

std::string_view nearest_key(std::string_view key) {
  std::vector<std::string_view> known;
  for (const auto& each : options())
    known.push_back(each.key);
  return nearest(key, known);
}

bool may_be_secret(std::string_view key) {
  if (const auto* known = find_option(key))
    return known->is_secret;
  std::string name{key.substr(key.rfind('.') + 1)};
  std::ranges::transform(name, name.begin(), [](unsigned char c) { return std::tolower(c); });
  const std::vector<std::string_view> words{"secret", "password", "token"};
  return !nearest(name, words).empty() || std::ranges::any_of(words, [&name](auto word) {
    return name.find(word.substr(0, 4)) != std::string::npos;
  });
}

std::string_view nearest_group(std::string_view group) { return nearest(group, option_groups()); }

} // namespace waybill
