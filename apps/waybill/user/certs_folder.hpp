// The folder that `waybill certs` keeps: a CA, a secret for ZooKeeper, and a subfolder for each
// node. A subfolder holds all that goes into the node's `tls.directory`.
#pragma once

#include "tls/authority.hpp"

#include <filesystem>
#include <map>

namespace waybill::cli {

/// Every function throws `client_error` with the file's name and the fault.
class certs_folder {
public:
  explicit certs_folder(std::filesystem::path at) : at_{std::move(at)} {}

  /// Makes the CA and the secret where they are missing. @returns whether the CA is new
  bool begin();
  /// Oldest first. There are two while one CA replaces the other.
  [[nodiscard]] std::vector<tls::certificate> authorities() const;
  /// Throws if the CA that signs has expired.
  void check_authority() const;
  /// By node.
  [[nodiscard]] std::map<std::string, tls::certificate> nodes() const;
  /// Issues a new key and certificate for the node, by the CA that signs now.
  /// @param hosts names and addresses besides the node's own name
  void issue(const std::string& node, const std::vector<std::string>& hosts) const;
  /// Likewise, with the names that the node's certificate has.
  void renew(const std::string& node) const;
  /// Writes `zookeeper.pem`: key and certificate in one file, as ZooKeeper needs them. From then on
  /// that file is renewed with them.
  void combine(const std::string& node) const;

  // ---- Another CA, in three steps
  enum class change : std::uint8_t { none, both_trusted, new_one_signs };
  [[nodiscard]] change stage() const;
  void trust_new_authority() const;
  void sign_with_new_authority() const;
  void drop_old_authority() const;
  /// A certificate of the newest CA, valid for an hour, to ask nodes with; and all CAs, as PEM.
  [[nodiscard]] std::pair<tls::key_pair, std::string> visitor_by_newest() const;

private:
  [[nodiscard]] tls::key_pair authority(const char* key_file) const;
  void issue_by(const tls::key_pair& signer, const std::string& node,
                const std::vector<std::string>& hosts) const;
  void write_authorities(const std::string& pem) const;

  const std::filesystem::path at_;
};

} // namespace waybill::cli
