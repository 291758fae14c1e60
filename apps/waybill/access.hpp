// Which servers the command line connects to, and as which user. Options, the environment and the
// login kept by `waybill login` decide.
#pragma once

#include "net/client/client.hpp"

#include <filesystem>

namespace waybill::cli {

inline constexpr const char* usual_servers = "127.0.0.1:7411";

/// The login that `waybill login` keeps, in a file that only its user can read.
struct kept_login {
  std::string servers, user, token;
  std::string ca_file; ///< absolute; empty: none was named
  wall_time ends{};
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
  /// Call once the options are read; later calls change nothing.
  /// @param servers the servers that were named, or empty. Afterwards: the servers to connect to
  /// @throws client_error `bad_argument`, `not_allowed`
  void settle(std::string& servers);
  /// A client of these servers, or of another node of their cluster, as the same user.
  [[nodiscard]] client open(const std::string& servers, client_options options) const;

  client_options given{}; ///< user, secret, files, and whether TLS is used

private:
  void take_login(std::string& servers);

  std::string url_, fingerprint_;
  std::string socket_; ///< `unix:…`, if the command connects to a socket
  bool is_settled_ = false;
};

/// Asks on the terminal, without an echo. Without a terminal, reads the next line of standard
/// input.
/// @throws client_error `bad_argument`: there is no password
[[nodiscard]] std::string read_password(const std::string& question);

} // namespace waybill::cli
