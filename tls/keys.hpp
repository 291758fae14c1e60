// A node's folder of certificates (`tls.directory`): read, checked as a whole, and handed to every
// part that makes connections. The files are in docs/certificates.md.
#pragma once

#include "tls/chain.hpp"
#include "tls/context.hpp"

#include <filesystem>
#include <map>
#include <mutex>

namespace waybill::tls {

/// A folder's contents, by file name; a missing file is left out.
using key_files = std::map<std::string, std::string, std::less<>>;
/// A missing folder is empty.
/// @errors `not_allowed`: a file cannot be read, or a key is readable by everybody
[[nodiscard]] result<key_files> read_key_files(const std::filesystem::path& folder);

/// A certificate that must be valid for connections to succeed.
struct needed_certificate {
  std::string file;
  certificate facts;
  bool is_authority = false;
  /// The time within which a renewal is expected: its own lifetime, or the longer one of the
  /// certificate that depends on it.
  std::chrono::milliseconds lifetime{};
};

struct node_keys {
  context_ptr for_clients; ///< null: there is no certificate
  context_ptr for_nodes;   ///< likewise
  /// The paths from the node's certificates to their roots, and the users' CA that ends last.
  std::vector<needed_certificate> needed;
  /// Why peers will refuse a certificate whatever the date, by its file and the side that shows it.
  std::map<std::pair<std::string, purpose>, std::string> defects;
  /// The fingerprint of the CA that a client may pin. Empty: clients use the CAs that they know.
  std::string authority;
  std::string zookeeper_secret; ///< empty: there is none
};
using keys_ptr = std::shared_ptr<const node_keys>;

/// Checks that keys belong to their certificates, and that nodes and users have different CAs. The
/// node's certificate must lead to the CA and have the node's name. Dates and purposes are
/// reported, not refused, because the node may have no better files.
/// @param grace how long other nodes' certificates are still accepted after their end
/// @errors `bad_argument`: which file, and what is wrong with it
[[nodiscard]] result<keys_ptr> make_keys(const key_files& files, const std::string& node,
                                         std::chrono::milliseconds grace);

/// The keys that new connections get. Any thread.
class key_ring {
public:
  /// Never null.
  [[nodiscard]] keys_ptr now() const {
    const std::lock_guard lock{guard_};
    return now_;
  }
  void put(keys_ptr next) {
    const std::lock_guard lock{guard_};
    now_.swap(next);
  }

private:
  mutable std::mutex guard_;
  keys_ptr now_ = std::make_shared<const node_keys>();
};

} // namespace waybill::tls
