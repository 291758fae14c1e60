// Which servers the command line connects to, and as which user. Options, the environment and the
// login kept by `waybill login` decide.
#pragma once

#include "net/client/client.hpp"

#include <filesystem>

namespace waybill::cli {

inline constexpr const char* usual_servers = "127.0.0.1:7411";
/// The service also listens at this socket, and recognises root there.
inline constexpr const char* usual_socket = "/run/waybill/waybill.sock";

/// The login that `waybill login` keeps, in a file that only its user can read.
struct kept_login {
  std::string servers, user, token;
  std::string ca_file; ///< absolute; empty: none was named
  wall_time ends{};
  std::string fingerprint{}; ///< of the CA, if a URL named it
  known_cluster cluster{};   ///< as learned at the login
};
[[nodiscard]] std::filesystem::path login_file();
/// None: no login is kept. @throws client_error `not_allowed`: the file is unusable
[[nodiscard]] std::optional<kept_login> read_login();
/// @throws client_error
void keep_login(const kept_login& what);

class access {
public:
  /// Takes `WAYBILL_URL` and `WAYBILL_SECRET` out of the environment, so that no child process gets
  /// them. Call before any thread begins.
  void read_environment();
  /// Takes a URL out of this variable instead. @returns whether there was one
  bool read_url(const char* variable);
  /// The same servers, reached with what `other` names: another user, CA or use of TLS.
  [[nodiscard]] access with(const client_options& other) const;
  /// Call once the options are read; later calls change nothing.
  /// @param servers the servers that were named, or empty. Afterwards: the servers to connect to
  /// @throws client_error `bad_argument`, `not_allowed`
  void settle(std::string& servers);
  /// A client of the servers that `settle` has chosen. It turns to their cluster's other nodes.
  [[nodiscard]] client open(const std::string& servers, client_options options) const;
  /// A client of one node, at an address that the cluster has told, as the same user.
  /// @throws client_error `bad_argument`: the address is no host with a port
  [[nodiscard]] client open_node(const std::string& address, client_options options) const;
  /// Call before `open_node`, which then is no less safe than the connection of `depot`.
  void learn_from(client& depot) { knows(depot.cluster()); }
  void knows(known_cluster cluster) { cluster_ = std::move(cluster); }
  /// The login's other nodes, if the command goes where the login was made.
  [[nodiscard]] const known_cluster& cluster() const noexcept { return cluster_; }
  [[nodiscard]] const std::string& fingerprint() const noexcept { return fingerprint_; }

  client_options given{}; ///< user, secret, files, and whether TLS is used

private:
  void take_login(std::string& servers);

  std::string url_, fingerprint_;
  std::string socket_; ///< `unix:…`, if the command connects to a socket
  known_cluster cluster_;
  bool is_settled_ = false;
};

/// Asks on the terminal, without an echo. Without a terminal, reads the next line of standard
/// input.
/// @throws client_error `bad_argument`: there is no password
[[nodiscard]] std::string read_password(const std::string& question);

} // namespace waybill::cli
