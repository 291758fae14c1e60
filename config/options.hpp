// Every key of a node's configuration in one table: the limits, and all other settings. Files,
// flags, `--help`, `--dump-config` and the sample are all made from this table, so they cannot
// differ.
#pragma once

#include "config/limits.hpp"

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace waybill {

/// Where a node listens. The host is a name, an IPv4 address, an IPv6 address without its brackets,
/// or `*` for every address of the machine.
struct listen_address {
  std::string host = "127.0.0.1";
  std::uint16_t port = 7411; ///< 0: any free one
  friend bool operator==(const listen_address&, const listen_address&) = default;
  /// Whether only this machine can reach it: 127.0.0.0/8, ::1 or `localhost`. Other names are not
  /// looked up and count as reachable from elsewhere.
  [[nodiscard]] bool is_loopback() const;
};
/// `127.0.0.1:7411`, `[::1]:7411`: what KJ's network understands.
[[nodiscard]] std::string to_string(const listen_address& address);
/// Nothing when the text is not HOST:PORT.
[[nodiscard]] std::optional<listen_address> parse_listen_address(std::string_view text);

/// All of a node's settings, with the defaults.
struct node_settings {
  struct {
    std::string id = "waybill-1"; ///< a valid name (`is_valid_name`), unique in its cluster
    std::filesystem::path data_dir = "waybill-data";
    bool allow_single = false;
    std::string log_level = "info"; ///< a name that spdlog knows: trace … error, off
    listen_address actor_listen{"127.0.0.1", 7412}; ///< for other nodes; used with a coordinator
    std::string rack; ///< nodes of one rack may fail together; empty: not said
    milliseconds replica_lag{3'000};
    std::string actor_advertise{}; ///< HOST or HOST:PORT, like all advertised addresses; or empty
    bool allow_volatile = true;    ///< false: `data_dir` on tmpfs or overlayfs is refused
    milliseconds upgrade_alarm_after{86'400'000};
    milliseconds broadcast_grace{10'000};
    std::string definitions{}; ///< a file, as for `waybill apply`; empty: none
  } node;
  struct {
    std::string servers; ///< of ZooKeeper: HOST:PORT, with commas between; empty: none, one node
    milliseconds session_timeout{4'000};
    std::string root = "/waybill"; ///< below which the cluster's records lie
    std::string user, secret;      ///< digest authentication; both or none
    std::string secret_file{};     ///< a file that holds `secret`
    bool is_single_node = false;   ///< the cluster has only this node
  } coordinator;
  struct {
    listen_address listen;
    bool allow_insecure = false;
    std::string tls = "required";         ///< for other machines; or `allowed`
    std::string socket{};                 ///< the path of a Unix socket; empty: there is none
    std::string proxy_from{};             ///< networks of load balancers, with commas between
    std::string local_logins = "machine"; ///< where a system user is recognised; or `socket`
    std::string advertise{};
    std::uint64_t loops = 0; ///< 0: by the number of cores
  } net;
  struct {
    std::optional<listen_address> listen{{"127.0.0.1", 7413}}; ///< none: no HTTP is served
    bool is_asked_for = false;                  ///< `listen` was set, so a taken port is an error
    std::string hosts;                          ///< names, with commas between
    std::optional<listen_address> probe_listen; ///< for probes and metrics alone; none: nowhere
    std::string access = "all";                 ///< or `read-only`, also called `look`
    bool bodies = true;                         ///< false: keys, headers and bodies are not shown
    std::string advertise{};
  } http;
  struct {
    std::string policy = "handover"; ///< or CAF's own: sharing, stealing
    std::uint64_t max_threads = 0;   ///< 0: one per processor core, two at the least
  } scheduler;
  struct {
    std::string alarm_sinks;         ///< names, with commas between
    std::string interceptors;        ///< TOPIC=NAME, likewise
    std::string letter_listeners;    ///< TOPIC/GROUP=NAME, likewise
    std::string redelivery_policies; ///< likewise
  } extensions;
  limits bounds;
  struct {
    std::string directory = "/etc/waybill/tls";
    bool is_asked_for = false; ///< `directory` was set, so a node on loopback reads it too
    milliseconds expired_nodes_for = std::chrono::days{14};
  } tls;
  struct {
    std::optional<listen_address> listen{};     ///< none: AMQP clients are not served
    std::optional<listen_address> tls_listen{}; ///< for TLS alone
    std::string product = "Waybill";
    bool nack_counts = true;
    bool keep_expired = false;
    std::string advertise{}, tls_advertise{};
    bool exclusive_in_memory = true;
  } amqp{};
  struct {
    std::optional<listen_address> listen{}; ///< none: Kafka's clients are not served
    std::string advertise{};
    bool auto_create = true;
  } kafka{};
};

/// A key that says where clients connect, and its address.
using client_door = std::pair<std::string_view, listen_address>;
/// The first listener for native, AMQP or Kafka clients that other machines can reach.
[[nodiscard]] std::optional<client_door> door_to_others(const node_settings& of);

/// `HOST:PORT` each, with commas between. Nothing when the text is no such list.
[[nodiscard]] std::optional<std::vector<std::string>> parse_server_list(std::string_view text);

/// A key's value, typed: a text, a switch, a count, a span of time, a factor.
using setting_value = std::variant<std::string, bool, std::uint64_t, milliseconds, double>;

/// A value as it was written.
struct written_value {
  std::string text;    ///< without its quotes, escapes resolved
  bool quoted = false; ///< then it can only be a text
};

/// One key.
struct option {
  std::string_view key;    ///< `net.listen`: group, dot, name
  std::string_view unit;   ///< of a limit; empty for all others
  std::string allowed;     ///< for people: `a whole number of bytes from 1024 to 16777216`
  std::string_view says;   ///< one sentence: what it is
  std::string_view at_end; ///< of a limit: one sentence of what happens there; empty for all others
  std::string_view alarm;  ///< of a limit: the alarm that comes first; empty for all others
  std::function<setting_value(const node_settings&)> read;
  /// False when the value, though of the right type, is not allowed; nothing is changed then.
  std::function<bool(node_settings&, const setting_value&)> write;
  std::vector<std::string_view> words{}; ///< all values, where these are a few words
  bool is_secret = false;                ///< its value is shown nowhere

  [[nodiscard]] std::string_view group() const { return key.substr(0, key.find('.')); }
  [[nodiscard]] std::string_view name() const { return key.substr(key.find('.') + 1); }
};

/// Every key, group by group.
[[nodiscard]] const std::vector<option>& options();
/// The groups in the order of `options()`.
[[nodiscard]] const std::vector<std::string_view>& option_groups();
/// Also finds a key by its second name, if it has one. Null when there is no such key.
[[nodiscard]] const option* find_option(std::string_view key);
/// The known key that is spelled most like `key`. Empty when none is close, because a far-fetched
/// suggestion does not help.
[[nodiscard]] std::string_view nearest_key(std::string_view key);
/// The same for a group.
[[nodiscard]] std::string_view nearest_group(std::string_view group);

/// True if this key's value may be a secret, even if the key is mistyped. No error shows such a
/// value.
[[nodiscard]] bool may_be_secret(std::string_view key);

/// As in a configuration file: texts in quotes, spans of time with their unit.
[[nodiscard]] std::string to_string(const setting_value& value);

/// Sets `key` to what was written.
/// @returns nothing when it is done, else the end of a sentence that says what is wrong:
///   `is out of range: allowed is a whole number of bytes from 1024 to 16777216`
[[nodiscard]] std::optional<std::string> assign(const option& key, const written_value& written,
                                                node_settings& to);

} // namespace waybill
