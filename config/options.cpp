// The table of keys, and how values of each type are read and written.
#include "config/options.hpp"

#include "actors/rules/access/ip_network.hpp"
#include "actors/rules/delivery/placement.hpp"
#include "config/amounts.hpp"
#include "config/nearest.hpp"
#include "config/option_kinds.hpp"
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
  return "a span of time from " + told_span(low) + " to " + told_span(high) +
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
           ", also written as 64KiB, 16MiB or 1GiB";
  if (limit.unit == "percent")
    return "a whole number of percent from " + low + " to " + high;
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
              "The node's name, in its logs and in its cluster.",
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
              "The directory that holds the node's messages; one node at a time uses it.",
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
      "http.listen", "Where the console, its API, health and metrics are served; empty: nowhere.",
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
      "extensions.alarm-sinks", "names with commas between, such as pager,mailer",
      "Which alarm sinks are told of alarms, besides the log; a program of one's own registers "
      "them.",
      [](auto& in) -> auto& { return in.extensions.alarm_sinks; },
      [](const std::string& text) { return bool(parse_names(text)); }));
  to.push_back(placing(
      "extensions.interceptors",
      "TOPIC=NAME with commas between, such as orders=checker, where * in TOPIC stands for any "
      "letters and the first that fits counts",
      "Which interceptor is asked before a batch of a topic is taken.",
      [](auto& in) -> auto& { return in.extensions.interceptors; },
      [](const std::string& text) { return bool(parse_placements(text, placed_at::topic)); }));
  to.push_back(placing(
      "extensions.letter-listeners",
      "TOPIC/GROUP=NAME with commas between, such as orders/billing=desk, where * stands for any "
      "letters and all that fit are told",
      "Which listeners are told of a group's dead letters.",
      [](auto& in) -> auto& { return in.extensions.letter_listeners; },
      [](const std::string& text) { return bool(parse_placements(text, placed_at::group)); }));
  to.push_back(placing(
      "extensions.redelivery-policies",
      "TOPIC/GROUP=NAME with commas between, such as orders/billing=patient, where * stands for "
      "any "
      "letters and the first that fits counts",
      "Which policy is asked what becomes of a message that its consumer could not process.",
      [](auto& in) -> auto& { return in.extensions.redelivery_policies; },
      [](const std::string& text) { return bool(parse_placements(text, placed_at::group)); }));
}

void add_coordinator(std::vector<option>& to) {
  to.push_back(placing(
      "coordinator.servers",
      "HOST:PORT with commas between, such as 10.0.0.1:2181,10.0.0.2:2181,10.0.0.3:2181",
      "The ZooKeeper servers of the node's cluster; none: it is a single node.",
      [](auto& in) -> auto& { return in.coordinator.servers; },
      [](const std::string& text) { return text.empty() || parse_server_list(text); }));
  to.push_back(span(
      "coordinator.session-timeout", "4s",
      "After so long without a sign of life a node counts as gone, and its partitions get other "
      "leaders.",
      milliseconds{400}, milliseconds{60'000},
      [](auto& in) -> auto& { return in.coordinator.session_timeout; }));
  to.push_back(placing(
      "coordinator.root", "a path such as /waybill",
      "Below which path of ZooKeeper the cluster's records lie; the same for all of its nodes.",
      [](auto& in) -> auto& { return in.coordinator.root; }, is_record_path));
  const auto is_user = [](const std::string& text) { return text.find(':') == std::string::npos; };
  to.push_back(placing(
      "coordinator.user", "a text without a colon",
      "The name with which the node's records in ZooKeeper are protected (digest); empty: they are "
      "not.",
      [](auto& in) -> auto& { return in.coordinator.user; }, is_user));
  to.push_back(placing(
      "coordinator.secret", "a text", "The secret that belongs to coordinator.user.",
      [](auto& in) -> auto& { return in.coordinator.secret; },
      [](const std::string&) { return true; }));
  to.back().is_secret = true;
  to.push_back(placing(
      "coordinator.secret-file", "a path, or an empty text",
      "A file that has that secret, and that not everybody can read; without either, "
      "zookeeper.secret in tls.directory counts.",
      [](auto& in) -> auto& { return in.coordinator.secret_file; }, is_path));
}

void add_net(std::vector<option>& to) {
  to.push_back(listen(
      "net.listen", "Where clients connect.", [](auto& in) -> auto& { return in.net.listen; }));
  to.push_back(advertise(
      "net.advertise",
      "Where clients are told to connect; empty: net.listen, with the host that other nodes use in "
      "place of *.",
      [](auto& in) -> auto& { return in.net.advertise; }));
  to.push_back(placing(
      "net.socket", "a path of 100 bytes at most that begins with a slash, or an empty text",
      "A Unix socket at which clients of this machine connect besides, and root administers.",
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
      "addresses or networks with commas between, such as 10.0.0.5,10.0.1.0/28; or an empty text",
      "The load balancers that send their clients' addresses by PROXY protocol v2; empty: none.",
      [](auto& in) -> auto& { return in.net.proxy_from; },
      [](const std::string& text) { return ip_network::parse_list(text).has_value(); }));
  to.push_back(choice(
      "net.local-logins",
      "Where a process logs in as its system user, without a secret: on any connection within "
      "this machine, or only at net.socket.",
      {"machine", "socket"}, [](auto& in) -> auto& { return in.net.local_logins; }));
}

void add_tls(std::vector<option>& to) {
  auto folder = placing(
      "tls.directory", "a path, or an empty text",
      "The folder with the node's certificates, as waybill certs new writes it; empty: none.",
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
      "For so long after its end nodes still take each other's certificate; clients never do.",
      milliseconds{0}, std::chrono::days{90},
      [](auto& in) -> auto& { return in.tls.expired_nodes_for; }));
}

option max_threads() {
  option made{"scheduler.max-threads",
              {},
              "a whole number from 0 to 1024",
              "How many threads run actors; 0 is one per processor core, two at the least.",
              {},
              {},
              {},
              {}};
  made.read = [](const node_settings& from) { return setting_value{from.scheduler.max_threads}; };
  made.write = [](node_settings& to, const setting_value& value) {
    const auto count = std::get<std::uint64_t>(value);
    if (count > 1'024)
      return false;
    to.scheduler.max_threads = count;
    return true;
  };
  return made;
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
      "Where health and metrics alone are served, to other machines too: whoever reaches it reads "
      "the names of topics and groups; empty: nowhere.",
      [](auto& in) -> auto& { return in.http.probe_listen; }));
  const auto are_hosts = [](const std::string& text) {
    return std::ranges::all_of(text, [](char c) {
      return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
             c == '.' || c == '-' || c == '_' || c == ',';
    });
  };
  to.push_back(placing(
      "http.hosts", "names with commas between, such as depot-1,depot-1.example.org",
      "Names by which this node is asked over HTTP, beside addresses in digits and localhost.",
      [](auto& in) -> auto& { return in.http.hosts; }, are_hosts));
  to.push_back(choice(
      "http.access", "Whether requests over HTTP may change something, or only look.",
      {"all", "look"}, [](auto& in) -> auto& { return in.http.access; }));
  to.push_back(toggle(
      "http.bodies", "Whether keys, headers and bodies of messages are shown over HTTP.",
      [](auto& in) -> auto& { return in.http.bodies; }));
}

void add_amqp(std::vector<option>& to) {
  to.push_back(optional_listen(
      "amqp.listen", "Where AMQP 0-9-1 clients connect, usually at port 5672; empty: nowhere.",
      [](auto& in) -> auto& { return in.amqp.listen; }));
  to.push_back(advertise(
      "amqp.advertise",
      "The address that the log gives for amqp.listen; empty: as for http.advertise.",
      [](auto& in) -> auto& { return in.amqp.advertise; }));
  to.push_back(optional_listen(
      "amqp.tls-listen", "Where they connect with TLS alone, usually at port 5671; empty: nowhere.",
      [](auto& in) -> auto& { return in.amqp.tls_listen; }));
  to.push_back(advertise(
      "amqp.tls-advertise", "The same for amqp.tls-listen.",
      [](auto& in) -> auto& { return in.amqp.tls_advertise; }));
  to.push_back(placing(
      "amqp.product", "a text of 1 to 128 bytes",
      "The name that the node gives to AMQP clients, for programs that insist on RabbitMQ.",
      [](auto& in) -> auto& { return in.amqp.product; },
      [](const std::string& text) { return !text.empty() && text.size() <= 128; }));
  to.push_back(toggle(
      "amqp.nack-counts",
      "Whether basic.nack with requeue counts an attempt, as basic.reject does.",
      [](auto& in) -> auto& { return in.amqp.nack_counts; }));
  to.push_back(toggle(
      "amqp.keep-expired",
      "Whether what expires in a queue without a dead-letter exchange stays as a dead letter.",
      [](auto& in) -> auto& { return in.amqp.keep_expired; }));
}

std::vector<option> make_options() {
  std::vector<option> all;
  all.push_back(node_id());
  all.push_back(data_dir());
  all.push_back(toggle(
      "node.allow-single",
      "Whether a node without a coordinator, so without replicas, may serve other machines.",
      [](auto& in) -> auto& { return in.node.allow_single; }));
  all.push_back(toggle(
      "node.allow-volatile",
      "Whether the data directory may be on tmpfs or overlayfs, which raises an alarm; false in "
      "the container image.",
      [](auto& in) -> auto& { return in.node.allow_volatile; }));
  all.push_back(choice(
      "node.log-level", "The least severe messages that are logged.",
      {"trace", "debug", "info", "warning", "error", "off"},
      [](auto& in) -> auto& { return in.node.log_level; }));
  all.push_back(listen(
      "node.actor-listen", "Where the other nodes of the cluster connect.",
      [](auto& in) -> auto& { return in.node.actor_listen; }));
  all.push_back(advertise(
      "node.actor-advertise", "Where other nodes are told to connect; empty: node.actor-listen.",
      [](auto& in) -> auto& { return in.node.actor_advertise; }));
  all.push_back(placing(
      "node.rack", "a text of 128 bytes at most",
      "What the node shares with others that may fail together; replicas are spread over racks.",
      [](auto& in) -> auto& { return in.node.rack; },
      [](const std::string& text) { return text.size() <= 128; }));
  all.push_back(span(
      "node.replica-lag", "3s",
      "A replica that stores nothing for so long of what it was sent leaves the in-sync set, and "
      "confirms no longer wait for it.",
      milliseconds{100}, milliseconds{60'000},
      [](auto& in) -> auto& { return in.node.replica_lag; }));
  add_coordinator(all);
  add_net(all);
  for (const auto& limit : limit_keys()) {
    if (limit.key == "users.connections-max")
      add_tls(all); // behind the limits of `net`
    if (limit.key == "http.connections-max")
      add_http(all); // before the limits of its group
    if (limit.key == "amqp.channels-max")
      add_amqp(all);
    all.push_back(from_limit(limit));
  }
  add_extension_places(all); // behind the limits of their group, which is the last
  all.push_back(choice(
      "scheduler.policy", "How threads share the actors that have work.",
      {"handover", "sharing", "stealing"}, [](auto& in) -> auto& { return in.scheduler.policy; }));
  all.push_back(max_threads());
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
