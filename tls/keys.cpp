// Reads a node's key files, checks them against each other, and makes its TLS contexts.
#include "tls/keys.hpp"

#include "tls/private_file.hpp"

#include <algorithm>

namespace waybill::tls {

namespace {

failure unusable(std::string why) { return {ec::bad_argument, std::move(why)}; }

/// Empty: the file is not there.
std::string text_in(const key_files& files, std::string_view name) {
  const auto found = files.find(name);
  return found == files.end() ? std::string{} : found->second;
}

result<void> read_all_certificates(const key_files& files, node_keys& to) {
  for (const auto& [name, text] : files) {
    if (!name.ends_with(".crt"))
      continue;
    const auto all = read_certificates(text);
    if (!all)
      return unusable(name + " " + all.error().detail);
    if (name == "users-ca.crt") {
      const auto& last = *std::ranges::max_element(*all, {}, &certificate::ends);
      to.needed.push_back({name, last, true, last.lifetime()});
    }
  }
  return {};
}

/// Checks the chain in `file` as a peer will, and notes its defect.
result<checked_chain> check_file(const key_files& files, const std::string& file, purpose use,
                                 node_keys& to) {
  const auto authorities = file == "node.crt" ? text_in(files, "ca.crt") : std::string{};
  auto checked = check_chain(text_in(files, file), use, authorities);
  if (!checked)
    return unusable(file + " " + checked.error().detail);
  if (!checked->defect.empty())
    to.defects[{file, use}] =
        use == purpose::server
            ? "clients and nodes will refuse " + file + " (" + checked->defect +
                  "): have it issued for serverAuth"
            : "other nodes will refuse " + file + " when this node connects to them (" +
                  checked->defect +
                  "): have it issued for serverAuth and clientAuth, or use it as clients.crt";
  return checked;
}

void note_path(const std::string& file, const checked_chain& chain, node_keys& to) {
  const auto& own = chain.path.front();
  for (const auto& each : chain.path) {
    const bool is_authority = &each != &own;
    const bool is_anchor =
        is_authority && file == "node.crt" && to.for_nodes->trusts(each.fingerprint);
    to.needed.push_back({is_anchor ? "ca.crt" : file, each, is_authority,
                         std::max(each.lifetime(), own.lifetime())});
  }
}

result<void> look_for_missing(const key_files& files) {
  for (const auto& [one, other] : {std::pair{"node.crt", "node.key"},
                                   {"node.key", "node.crt"},
                                   {"node.crt", "ca.crt"},
                                   {"clients.crt", "clients.key"},
                                   {"clients.key", "clients.crt"}})
    if (files.contains(one) && !files.contains(other))
      return unusable(std::string{"there is "} + one + ", and no " + other);
  return {};
}

result<void> add_for_nodes(const key_files& files, const std::string& node,
                           std::chrono::milliseconds grace, node_keys& to) {
  const key_pair own{text_in(files, "node.crt"), text_in(files, "node.key")};
  const auto made = context::of_node(own, text_in(files, "ca.crt"), grace);
  if (!made)
    return unusable("node.crt and node.key: " + made.error().detail);
  const auto accepting = check_file(files, "node.crt", purpose::server, to);
  const auto dialling = check_file(files, "node.crt", purpose::client, to);
  if (!accepting || !dialling)
    return (accepting ? dialling : accepting).error();
  const auto& shown = accepting->path.front();
  if (!accepting->is_trusted || !(*made)->vouches_for(own.chain))
    return unusable("node.crt is signed by \"" + accepting->path.back().issuer +
                    "\", which is not in ca.crt");
  if (!shown.is_of_node(node))
    return unusable("node.crt is the certificate of " + shown.names_text() + ", and node.id is " +
                    node + ": copy this node's own directory here");
  to.for_nodes = *made;
  to.authority = accepting->path.back().fingerprint;
  note_path("node.crt", *accepting, to);
  return {};
}

result<void> add_for_clients(const key_files& files, node_keys& to) {
  const bool is_apart = files.contains("clients.crt");
  const std::string stem = is_apart ? "clients" : "node";
  key_pair own{text_in(files, stem + ".crt"), text_in(files, stem + ".key")};
  if (!is_apart) // a client that knows the CA by its fingerprint alone has to be shown it
    own.chain += "\n" + text_in(files, "ca.crt");
  const auto made = context::of_server(own, text_in(files, "users-ca.crt"));
  if (!made)
    return unusable(stem + ".crt and " + stem + ".key: " + made.error().detail);
  if (to.for_nodes && ((*made)->vouches_for(text_in(files, "node.crt")) ||
                       to.for_nodes->vouches_for(text_in(files, "users-ca.crt"))))
    return unusable("users-ca.crt and ca.crt have a CA in common, so any user could pose as a "
                    "node: give users their own CA");
  to.for_clients = *made;
  if (!is_apart)
    return {};
  const auto chain = check_file(files, "clients.crt", purpose::server, to);
  if (!chain)
    return chain.error();
  note_path("clients.crt", *chain, to);
  // A public CA changes its intermediates without notice, so only a private root is worth a pin.
  to.authority = chain->is_complete && !chain->is_trusted ? chain->path.back().fingerprint : "";
  return {};
}

} // namespace

result<key_files> read_key_files(const std::filesystem::path& folder) {
  key_files files;
  for (const std::string name : {"ca.crt", "node.crt", "node.key", "clients.crt", "clients.key",
                                 "users-ca.crt", "zookeeper.secret"}) {
    auto text = name.ends_with(".crt")   ? read_public_file(folder / name)
                : name.ends_with(".key") ? read_private_file(folder / name)
                                         : read_secret_file(folder / name);
    if (text)
      files.emplace(name, *std::move(text));
    else if (text.error().code != ec::not_found)
      return text.error();
  }
  return files;
}

result<keys_ptr> make_keys(const key_files& files, const std::string& node,
                           std::chrono::milliseconds grace) {
  auto made = std::make_shared<node_keys>();
  made->zookeeper_secret = text_in(files, "zookeeper.secret");
  auto done = look_for_missing(files);
  if (done)
    done = read_all_certificates(files, *made);
  if (done && files.contains("node.crt"))
    done = add_for_nodes(files, node, grace, *made);
  if (done && (files.contains("node.crt") || files.contains("clients.crt")))
    done = add_for_clients(files, *made);
  return done ? result<keys_ptr>{std::move(made)} : done.error();
}

} // namespace waybill::tls
