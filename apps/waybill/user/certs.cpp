// `waybill certs`: a CA for a cluster's nodes, their certificates, and renewals.
#include "apps/waybill/cluster/inventory.hpp"
#include "apps/waybill/command.hpp"
#include "apps/waybill/common/descriptor.hpp"
#include "apps/waybill/common/table.hpp"
#include "apps/waybill/common/text.hpp"
#include "apps/waybill/user/certs_folder.hpp"
#include "config/wrap.hpp"
#include "tls/socket_session.hpp"

#include <map>
#include <netdb.h>
#include <poll.h>
#include <sstream>

namespace waybill::cli {

namespace {

constexpr std::chrono::days renewed_within{90};
constexpr milliseconds node_answers_within{3'000};
/// Under TLS 1.3 a refusal comes after the handshake, and silence means consent.
constexpr milliseconds refusal_comes_within{700};

struct certs_settings {
  std::string folder;
  std::vector<std::string> nodes; ///< NAME=HOST,HOST
  bool all = false, unchecked = false;
  std::uint16_t port = 7412;
};

/// @param written nodes whose folders have changed
status tell_certificates(context& c, const certs_settings& s,
                         const std::vector<std::string>& written, const std::string& next) {
  const certs_folder folder{s.folder};
  json nodes = json::array(), authorities = json::array();
  table t{{{"NODE"}, {"NAMES"}, {"EXPIRES"}, {""}}};
  for (const auto& each : folder.authorities()) {
    authorities.push_back(
        {{"name", each.subject}, {"fingerprint", each.fingerprint}, {"ends", iso_time(each.ends)}});
    t.add({"(CA)", each.subject, iso_time(each.ends).substr(0, 10), ""});
  }
  for (const auto& [node, each] : folder.nodes()) {
    nodes.push_back({{"node", node},
                     {"hosts", each.hosts},
                     {"addresses", each.addresses},
                     {"ends", iso_time(each.ends)},
                     {"written", contains(written, node)}});
    t.add({node, each.names_text(), iso_time(each.ends).substr(0, 10),
           contains(written, node) ? "written" : ""});
  }
  answer(c, {{"directory", s.folder}, {"authorities", authorities}, {"nodes", nodes}},
         t.text() + (next.empty() ? "" : "\n" + wrapped(next, 0, 0) + "\n"));
  return status::done;
}

std::string copy_advice(const certs_settings& s) {
  if (std::filesystem::exists(std::filesystem::path{s.folder} / cluster::inventory_file_name))
    return "Run the script `deploy` in " + s.folder +
           " to install the certificates. A running node loads the new files within 10 s.";
  return "Copy the files in " + s.folder +
         "/NODE to /etc/waybill/tls on each node. A running node loads them within 10 s.";
}

std::pair<std::string, std::vector<std::string>> node_and_hosts(const std::string& text) {
  const auto equals = std::min(text.find('='), text.size());
  const auto node = text.substr(0, equals);
  if (!is_valid_name(node) || node.starts_with("ca.") || node == "zookeeper.secret")
    throw usage_error{"`" + printable(text, 80) + "` must be a node.id, then = and the hosts at " +
                      "which it is reached, such as depot-1=10.0.0.1,depot-1.example.org."};
  std::vector<std::string> hosts;
  std::istringstream rest{text.substr(std::min(equals + 1, text.size()))};
  for (std::string host; std::getline(rest, host, ',');) {
    if (!tls::is_address(host) && !is_valid_name(host))
      throw usage_error{"`" + printable(host, 80) +
                        "` is neither a host name nor an address: " + "write it without a port."};
    hosts.push_back(host);
  }
  return {node, hosts};
}

status new_certificates(context& c, const certs_settings& s) {
  std::map<std::string, std::vector<std::string>> wanted;
  for (const auto& each : s.nodes)
    if (!wanted.insert(node_and_hosts(each)).second)
      throw usage_error{
          "A node is listed twice: list it once, with its hosts separated by commas."};
  certs_folder folder{s.folder};
  const bool is_new = folder.begin();
  std::vector<std::string> written;
  for (const auto& [node, hosts] : wanted)
    folder.issue(written.emplace_back(node), hosts);
  return tell_certificates(
      c, s, written,
      copy_advice(s) + " Clients need " + s.folder + "/ca.crt." +
          (is_new ? " Store " + s.folder +
                        "/ca.key safely: anyone who has it can create node certificates."
                  : ""));
}

status renew_certificates(context& c, const certs_settings& s) {
  const certs_folder folder{s.folder};
  folder.check_authority();
  const auto soon = this_moment() + renewed_within;
  std::vector<std::string> written;
  for (const auto& [node, each] : folder.nodes())
    if (s.all || each.ends <= soon)
      folder.renew(written.emplace_back(node));
  if (folder.authorities().back().ends <= soon)
    c.err.note("The CA expires within 90 days: replace it with `waybill certs change-ca`.");
  return tell_certificates(
      c, s, written, written.empty() ? "No certificate expires within 90 days." : copy_advice(s));
}

// ---- Another CA

descriptor dial_node(const std::string& host, std::uint16_t port) {
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &wanted, &found) != 0)
    return descriptor{-1};
  descriptor line{::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  const timeval patience{node_answers_within.count() / 1'000, 0};
  ::setsockopt(line.get(), SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
  const bool is_connected = ::connect(line.get(), found->ai_addr, found->ai_addrlen) == 0;
  ::freeaddrinfo(found);
  return is_connected ? std::move(line) : descriptor{-1};
}

/// Why the node is not ready for the next step; empty: it is.
std::string why_not_ready_at(const std::string& host, std::uint16_t port,
                             const certs_folder& folder, const std::string& node) {
  const auto line = dial_node(host, port);
  const auto [own, authorities] = folder.visitor_by_newest();
  const auto role = tls::context::of_node(own, authorities, renewed_within);
  if (!line || !role)
    return role ? "it is unreachable at " + host + ", port " + std::to_string(port)
                : role.error().detail;
  tls::socket_session with{line.get(), std::make_unique<tls::session>(
                                           *role, tls::expected{tls::expected::kind::node, node})};
  const bool is_secured = with.shake_hands(node_answers_within);
  pollfd refusal{line.get(), POLLIN, 0};
  if (std::array<char, 1> ignored{};
      is_secured && ::poll(&refusal, 1, refusal_comes_within.count()) > 0)
    static_cast<void>(with.read(ignored));
  if (with.state().ended() || !is_secured)
    return is_secured             ? "it does not trust the new CA yet"
           : with.state().ended() ? with.state().ended()->words
                                  : "it does not answer";
  const bool shows_old = with.state().anchor() != folder.authorities().back().fingerprint;
  return shows_old && folder.stage() == certs_folder::change::new_one_signs
             ? "it still presents a certificate of the old CA"
             : "";
}

/// Some hosts of a certificate may be those of a load balancer, so each is tried.
std::string why_not_ready(const certs_folder& folder, const std::string& node,
                          const tls::certificate& names, std::uint16_t port) {
  auto hosts = names.addresses;
  std::ranges::remove_copy(names.hosts, std::back_inserter(hosts), node);
  if (names.addresses.empty())
    hosts.push_back(node);
  std::vector<std::string> reasons;
  for (const auto& host : hosts)
    if (reasons.emplace_back(why_not_ready_at(host, port, folder, node)).empty())
      return {};
  return joined(reasons, "; ");
}

status change_authority(context& c, const certs_settings& s) {
  using enum certs_folder::change;
  const certs_folder folder{s.folder};
  const auto stage = folder.stage();
  std::vector<std::string> all;
  for (const auto& [node, each] : folder.nodes()) {
    all.push_back(node);
    if (const auto why =
            stage == none || s.unchecked ? "" : why_not_ready(folder, node, each, s.port);
        !why.empty())
      throw client_error{{ec::not_allowed, "Node " + node + " is not ready for the next step: " +
                                               why + ". " + copy_advice(s)}};
  }
  const auto again = " Then run this again.";
  switch (stage) {
  case none:
    folder.trust_new_authority();
    return tell_certificates(c, s, all,
                             "Step 1 of 3: ca.crt has both CAs. " + copy_advice(s) +
                                 " Give every client the new ca.crt." + again);
  case both_trusted:
    folder.sign_with_new_authority();
    return tell_certificates(c, s, all,
                             "Step 2 of 3: the new CA has signed. " + copy_advice(s) + again);
  case new_one_signs:
    break;
  }
  folder.drop_old_authority();
  return tell_certificates(c, s, all, "Step 3 of 3: ca.crt has only the new CA. " + copy_advice(s));
}

} // namespace

void add_certs_commands(command_spec& app, context& c) {
  auto& all = *app.add_subcommand("certs", "Create and renew the TLS certificates of a cluster");
  all.require_subcommand(1);
  all.footer("Example: waybill certs new certs depot-1=10.0.0.1 depot-2=10.0.0.2");
  const auto s = std::make_shared<certs_settings>();
  const auto add = [&](const char* name, const char* about, const char* footer,
                       status (*run)(context&, const certs_settings&)) -> command_spec& {
    auto& command = *all.add_subcommand(name, about);
    command
        .add_option("DIRECTORY", s->folder,
                    "Directory with the CA and a subdirectory for each node")
        ->required();
    command.footer(footer);
    command.callback([s, &c, run] { c.run = [s, &c, run] { return run(c, *s); }; });
    return command;
  };
  add("new", "Create a CA, a ZooKeeper secret and a certificate for each node",
      "If the directory already has a CA, the nodes are added or get new certificates. Node "
      "certificates are valid for three years, the CA for ten.\n"
      "Example: waybill certs new certs depot-1=10.0.0.1 depot-2=10.0.0.2",
      new_certificates)
      .add_option("NODE", s->nodes,
                  "NAME=HOST,HOST: the node.id, and every host name or address of the node")
      ->required();
  add("list", "List the certificates with their names and expiry dates",
      "Example: waybill certs list certs",
      [](context& with, const certs_settings& of) { return tell_certificates(with, of, {}, {}); });
  add("renew", "Renew the certificates that expire within 90 days",
      "Example: waybill certs renew certs", renew_certificates)
      .add_flag("--all", s->all, "Renew all certificates, whenever they expire");
  auto& change =
      add("change-ca", "Rotate the CA without downtime: run the next of three steps",
          "First both CAs are trusted, then the new one signs, then the old one is removed. A step "
          "is refused until every node has loaded the files of the previous one.\n"
          "Example: waybill certs change-ca certs",
          change_authority);
  change.add_option("--port", s->port, "Port of node.actor-listen, at which the nodes are checked")
      ->type_name("N")
      ->check(whole_number(1, 65'535))
      ->capture_default_str();
  change.add_flag("--unchecked", s->unchecked,
                  "Do not check the nodes, if they are unreachable from here");
}

} // namespace waybill::cli
