// Finds the servers and the credentials of a command, and keeps the login file.
#include "apps/waybill/common/access.hpp"

#include "apps/waybill/command.hpp"
#include "apps/waybill/common/descriptor.hpp"
#include "apps/waybill/common/signals.hpp"
#include "net/client/credentials.hpp"
#include "net/client/node_directory.hpp"
#include "tls/private_file.hpp"

#include <algorithm>
#include <cstdlib>
#include <iostream>

#include <netdb.h>
#include <poll.h>
#include <termios.h>
#include <unistd.h>

namespace waybill::cli {

namespace {

std::string take_variable(const char* name) {
  auto* const value = std::getenv(name);
  const std::string text = value ? value : "";
  std::fill_n(value, text.size(), '\0'); // /proc shows what the process was started with
  ::unsetenv(name);
  return text;
}

bool have_a_server_in_common(const std::string& one, const std::string& other) {
  const auto others = places_of(other);
  return std::ranges::any_of(places_of(one), [&others](const place& each) {
    return std::ranges::any_of(
        others, [&each](const place& o) { return o.host == each.host && o.port == each.port; });
  });
}

bool is_learned(const std::string& servers, const known_cluster& cluster) {
  return std::ranges::any_of(cluster.nodes, [&servers](const known_node& each) {
    return have_a_server_in_common(servers, each.address);
  });
}

/// A login of an older release has none.
known_cluster cluster_in(const json& login) {
  known_cluster cluster{{}, login.at("user"), login.value("needs_tls", false)};
  for (const auto& each : login.value("nodes", json::array()))
    cluster.nodes.push_back({each.at("name"), each.at("address"), each.at("started")});
  return cluster;
}

/// Only an address of this machine can be listened at, which is the test.
bool is_this_machine(const std::string& servers) {
  const auto all = places_of(servers);
  addrinfo* found = nullptr;
  if (all.size() != 1 || ::getaddrinfo(all.front().host.c_str(), nullptr, nullptr, &found) != 0)
    return false;
  const descriptor probe{::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  const bool is_own = probe && ::bind(probe.get(), found->ai_addr, found->ai_addrlen) == 0;
  ::freeaddrinfo(found);
  return is_own;
}

} // namespace

std::filesystem::path login_file() {
  const auto* folder = std::getenv("XDG_CONFIG_HOME");
  const auto* home = std::getenv("HOME");
  const auto above = folder && *folder ? std::filesystem::path{folder}
                                       : std::filesystem::path{home ? home : "/"} / ".config";
  return above / "waybill" / "login.json";
}

std::optional<kept_login> read_login() {
  if (std::error_code unknown; !std::filesystem::exists(login_file(), unknown))
    return std::nullopt;
  const auto text = tls::read_private_file(login_file());
  if (!text)
    throw client_error{text.error()};
  try {
    const auto from = parse_json(*text);
    return kept_login{from.at("servers"),
                      from.at("user"),
                      from.at("token"),
                      from.at("ca"),
                      wall_time{milliseconds{from.at("ends").get<std::int64_t>()}},
                      from.value("fingerprint", std::string{}),
                      cluster_in(from)};
  } catch (const json::exception&) {
    throw client_error{{ec::not_allowed, login_file().string() + " is damaged: remove it"}};
  }
}

void keep_login(const kept_login& what) {
  std::error_code ignored; // the write reports any fault
  std::filesystem::create_directories(login_file().parent_path(), ignored);
  auto nodes = json::array();
  for (const auto& each : what.cluster.nodes)
    nodes.push_back({{"name", each.name}, {"address", each.address}, {"started", each.started}});
  const auto text = json_line({{"servers", what.servers},
                               {"user", what.user},
                               {"token", what.token},
                               {"ca", what.ca_file},
                               {"fingerprint", what.fingerprint},
                               {"nodes", std::move(nodes)},
                               {"needs_tls", what.cluster.needs_tls},
                               {"ends", what.ends.time_since_epoch().count()}});
  if (const auto written = tls::write_file(login_file(), text, tls::readers::owner); !written)
    throw client_error{written.error()};
}

void access::read_environment() {
  url_ = take_variable("WAYBILL_URL");
  given.secret = take_variable("WAYBILL_SECRET");
}

bool access::read_url(const char* variable) {
  url_ = take_variable(variable);
  return !url_.empty();
}

access access::with(const client_options& other) const {
  auto changed = *this;
  auto& to = changed.given;
  if (!other.user.empty() || !other.secret_file.empty() || !other.certificate_file.empty()) {
    to = other;
    to.ca_file = given.ca_file;
    to.tls = given.tls;
    changed.cluster_.nodes.clear(); // they were learned for another user
  }
  if (!other.ca_file.empty())
    to.ca_file = other.ca_file;
  if (other.tls != tls_use::automatic)
    to.tls = other.tls;
  return changed;
}

void access::take_login(std::string& servers) {
  const auto kept = read_login();
  if (!kept || !(given.user.empty() || given.user == kept->user))
    return;
  if (!servers.empty() && !have_a_server_in_common(servers, kept->servers)) {
    // Only the cluster says that this address is its own, so the token must travel as safely as it
    // did at the login.
    if (!is_learned(servers, kept->cluster) ||
        (kept->cluster.needs_tls && given.tls == tls_use::never))
      return;
    if (kept->cluster.needs_tls)
      given.tls = tls_use::always;
  }
  if (kept->ends <= this_moment())
    throw client_error{
        {ec::not_allowed, "The login of " + kept->user + " at " + kept->servers +
                              " has expired: run `waybill login` again, or `waybill logout`."}};
  given.secret = kept->token;
  if (given.ca_file.empty() && fingerprint_.empty()) {
    given.ca_file = kept->ca_file;
    fingerprint_ = kept->fingerprint;
  }
  if (servers.empty()) {
    servers = kept->servers;
    cluster_ = kept->cluster;
  }
}

void access::settle(std::string& servers) {
  if (std::exchange(is_settled_, true))
    return;
  const auto named = client_parts::parse_url(servers), url = client_parts::parse_url(url_);
  if (!named || !url)
    throw client_error{(named ? url : named).error()};
  if (!named->secret.empty())
    throw usage_error{"A secret cannot be an argument, because `ps` shows arguments to every user: "
                      "put the URL into WAYBILL_URL."};
  servers = named->servers.empty() ? url->servers : named->servers;
  fingerprint_ = named->fingerprint.empty() ? url->fingerprint : named->fingerprint;
  const auto has_own = [this] {
    return !given.secret.empty() || !given.secret_file.empty() || !given.certificate_file.empty();
  };
  if (!has_own() && !url->secret.empty()) {
    given.user = url->user;
    given.secret = url->secret;
  }
  if (!has_own())
    take_login(servers);
  std::error_code unknown;
  if (servers.empty())
    servers = std::filesystem::is_socket(usual_socket, unknown)
                  ? std::string{"unix:"} + usual_socket
                  : usual_servers;
  if (servers.starts_with('/'))
    servers.insert(0, "unix:");
  if (servers.starts_with("unix:/"))
    socket_ = servers;
}

client access::open_node(const std::string& address, client_options options) const {
  if (!client_parts::is_dialable(address))
    throw client_error{{ec::bad_argument, "`" + address + "` is not a valid HOST:PORT"}};
  auto as = *this;
  if (cluster_.needs_tls)
    as.given.tls = tls_use::always;
  return as.open(address, std::move(options));
}

client access::open(const std::string& servers, client_options options) const {
  options.cluster = cluster_;
  options.user = given.user;
  options.secret = given.secret;
  options.secret_file = given.secret_file;
  options.ca_file = given.ca_file;
  options.certificate_file = given.certificate_file;
  options.key_file = given.key_file;
  options.tls = given.tls;
  if (!socket_.empty() && is_this_machine(servers)) // only the socket recognises root
    return client{socket_, std::move(options)};
  return client{fingerprint_.empty() ? servers : "waybill://" + servers + "?ca=" + fingerprint_,
                std::move(options)};
}

std::string read_password(const std::string& question) {
  termios usual{};
  const bool is_typed = ::tcgetattr(STDIN_FILENO, &usual) == 0;
  if (is_typed) {
    auto hidden = usual;
    hidden.c_lflag &= ~static_cast<tcflag_t>(ECHO);
    ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &hidden);
    std::cerr << question << ": " << std::flush;
    // Ctrl-C must leave the terminal with its echo.
    for (pollfd typed{STDIN_FILENO, POLLIN, 0};
         !stop_signal::requested() && ::poll(&typed, 1, 100) <= 0;) {
    }
  }
  std::string line;
  if (!stop_signal::requested())
    std::getline(std::cin, line);
  if (is_typed) {
    ::tcsetattr(STDIN_FILENO, TCSANOW, &usual);
    std::cerr << '\n';
  }
  if (line.ends_with('\r'))
    line.pop_back();
  if (line.empty())
    throw client_error{{ec::bad_argument, "No password was given."}};
  return line;
}

} // namespace waybill::cli
