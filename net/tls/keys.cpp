// Reads a node's key files, checks them against each other, and makes its TLS contexts.
#include "net/tls/keys.hpp"

#include "net/tls/private_file.hpp"

#include <algorithm>

namespace waybill::tls {

namespace {

failure unusable(std::string why) { return {ec::bad_argument, std::move(why)}; }

/// Empty: the file is not there.
std::string text_in(const key_files& files, std::string_view name) {
  const auto found = files.find(name);
  return found == files.end() ? std::string{} : found->second;
}

result<void> read_dates(const key_files& files, node_keys& to) {
  for (const auto& [name, text] : files) {
    if (!name.ends_with(".crt"))
      continue;
    const auto all = read_certificates(text);
    if (!all)
      return unusable(name + " " + all.error().detail);
    to.dated[name] = name.ends_with("ca.crt")
                         ? *std::ranges::max_element(*all, {}, &certificate::ends)
                         : all->front();
  }
  return {};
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
  const auto& shown = to.dated.at("node.crt");
  if (!(*made)->vouches_for(own.chain))
    return unusable("node.crt is signed by \"" + shown.issuer + "\", who is not in ca.crt");
  if (!shown.is_of_node(node))
    return unusable("node.crt is the certificate of " + shown.names_text() + ", and node.id is " +
                    node + ": copy this node's own folder here");
  to.for_nodes = *made;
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
    return unusable("users-ca.crt and ca.crt have a CA in common, so that every user could pose as "
                    "a node: give users a CA of their own");
  to.for_clients = *made;
  const auto chain = *read_certificates(own.chain);
  const auto signer = std::ranges::find(chain, chain.front().issuer, &certificate::subject);
  to.authority = (signer == chain.end() ? chain.front() : *signer).fingerprint;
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
    done = read_dates(files, *made);
  if (done && files.contains("node.crt"))
    done = add_for_nodes(files, node, grace, *made);
  if (done && (files.contains("node.crt") || files.contains("clients.crt")))
    done = add_for_clients(files, *made);
  return done ? result<keys_ptr>{std::move(made)} : done.error();
}

} // namespace waybill::tls
