// Reads and writes the CAs, keys and certificates in the folder of `waybill certs`.
#include "apps/waybill/user/certs_folder.hpp"

#include "net/client/client.hpp"
#include "tls/private_file.hpp"

#include <algorithm>

namespace waybill::cli {

namespace {

using tls::readers;

template <class Value>
Value must_have(result<Value> outcome) {
  if (!outcome)
    throw client_error{outcome.error()};
  if constexpr (!std::is_void_v<Value>)
    return *std::move(outcome);
}

std::vector<tls::certificate> certificates_in(const std::filesystem::path& file) {
  const auto all = tls::read_certificates(must_have(tls::read_public_file(file)));
  if (!all)
    throw client_error{{ec::bad_argument, file.string() + " " + all.error().detail}};
  return *all;
}

/// Two CAs must have different names, since a certificate finds its CA by name.
tls::key_pair new_authority() {
  return must_have(tls::make_authority("Waybill nodes " + tls::random_text(8),
                                       tls::from_now(tls::authority_lasts)));
}

void make_folder(const std::filesystem::path& folder) {
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (error)
    throw client_error{
        {ec::not_allowed, folder.string() + " cannot be created: " + error.message()}};
}

std::vector<std::string> hosts_in(const tls::certificate& of) {
  auto all = of.hosts;
  all.insert(all.end(), of.addresses.begin(), of.addresses.end());
  return all;
}

} // namespace

bool certs_folder::begin() {
  make_folder(at_);
  if (!exists(at_ / "zookeeper.secret"))
    must_have(tls::write_file(at_ / "zookeeper.secret", tls::random_secret(), readers::owner));
  if (exists(at_ / "ca.crt"))
    return false;
  if (exists(at_ / "ca.key"))
    throw client_error{
        {ec::bad_argument, "There is " + (at_ / "ca.key").string() +
                               " but no ca.crt: restore that file, or remove the key."}};
  const auto made = new_authority();
  must_have(tls::write_file(at_ / "ca.key", made.key, readers::owner));
  must_have(tls::write_file(at_ / "ca.crt", made.chain, readers::all));
  return true;
}

std::vector<tls::certificate> certs_folder::authorities() const {
  return certificates_in(at_ / "ca.crt");
}

std::map<std::string, tls::certificate> certs_folder::nodes() const {
  std::map<std::string, tls::certificate> all;
  std::error_code none;
  for (const auto& each : std::filesystem::directory_iterator{at_, none})
    if (exists(each.path() / "node.crt", none))
      all[each.path().filename()] = certificates_in(each.path() / "node.crt").front();
  return all;
}

tls::key_pair certs_folder::authority(const char* key_file) const {
  const auto key = tls::read_private_file(at_ / key_file);
  if (!key && key.error().code == ec::not_found)
    throw client_error{{ec::not_found, (at_ / key_file).string() +
                                           " is missing: restore it from where you store it."}};
  return {must_have(tls::read_public_file(at_ / "ca.crt")), must_have(key)};
}

void certs_folder::issue_by(const tls::key_pair& signer, const std::string& node,
                            const std::vector<std::string>& hosts) const {
  std::vector<std::string> names{node};
  for (const auto& each : hosts)
    if (std::ranges::find(names, each) == names.end())
      names.push_back(each);
  const auto own = must_have(tls::issue(signer, names, tls::from_now(tls::certificate_lasts)));
  const auto folder = at_ / node;
  make_folder(folder);
  must_have(tls::write_file(folder / "ca.crt", signer.chain, readers::all));
  must_have(tls::write_file(folder / "zookeeper.secret",
                            must_have(tls::read_private_file(at_ / "zookeeper.secret")),
                            readers::group));
  must_have(tls::write_file(folder / "node.key", own.key, readers::group));
  must_have(tls::write_file(folder / "node.crt", own.chain, readers::all));
  if (exists(folder / "zookeeper.pem"))
    combine(node);
}

void certs_folder::combine(const std::string& node) const {
  const auto folder = at_ / node;
  must_have(tls::write_file(folder / "zookeeper.pem",
                            must_have(tls::read_private_file(folder / "node.key")) +
                                must_have(tls::read_public_file(folder / "node.crt")),
                            readers::group));
}

void certs_folder::issue(const std::string& node, const std::vector<std::string>& hosts) const {
  check_authority();
  issue_by(authority("ca.key"), node, hosts);
}

void certs_folder::check_authority() const {
  const auto all = authorities();
  const auto ends = (stage() == change::both_trusted ? all.front() : all.back()).ends;
  if (ends <= tls::time_now())
    throw client_error{{ec::not_allowed, "The CA expired on " + iso_time(ends) +
                                             ", so nothing that it signs is valid: replace it "
                                             "with `waybill certs change-ca " +
                                             at_.string() + "`."}};
}

void certs_folder::renew(const std::string& node) const { issue(node, hosts_in(nodes().at(node))); }

certs_folder::change certs_folder::stage() const {
  if (authorities().size() == 1)
    return change::none;
  return exists(at_ / "ca.next.key") ? change::both_trusted : change::new_one_signs;
}

/// The folder's own `ca.crt` is written last: that file marks a step as done.
void certs_folder::write_authorities(const std::string& pem) const {
  for (const auto& [node, each] : nodes())
    must_have(tls::write_file(at_ / node / "ca.crt", pem, readers::all));
  must_have(tls::write_file(at_ / "ca.crt", pem, readers::all));
}

void certs_folder::trust_new_authority() const {
  const auto made = new_authority();
  must_have(tls::write_file(at_ / "ca.next.key", made.key, readers::owner));
  write_authorities(must_have(tls::read_public_file(at_ / "ca.crt")) + made.chain);
}

void certs_folder::sign_with_new_authority() const {
  const auto signer = authority("ca.next.key");
  for (const auto& [node, each] : nodes())
    issue_by(signer, node, hosts_in(each));
  must_have(tls::write_file(at_ / "ca.key", signer.key, readers::owner));
  std::filesystem::remove(at_ / "ca.next.key"); // if a power cut undoes this, the step is repeated
}

void certs_folder::drop_old_authority() const {
  const auto both = must_have(tls::read_public_file(at_ / "ca.crt"));
  write_authorities(both.substr(both.rfind("-----BEGIN CERTIFICATE-----")));
}

std::pair<tls::key_pair, std::string> certs_folder::visitor_by_newest() const {
  const auto signer = authority(stage() == change::both_trusted ? "ca.next.key" : "ca.key");
  return {must_have(tls::issue(signer, {"waybill-certs"}, tls::from_now(std::chrono::hours{1}))),
          signer.chain};
}

} // namespace waybill::cli
