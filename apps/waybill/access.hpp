// Where the command line goes, and as whom: by its options, its environment, and what `waybill
// login` has kept.
#pragma once

#include "net/client/client.hpp"

#include <filesystem>

namespace waybill::cli {

inline constexpr const char* usual_servers = "127.0.0.1:7411";

/// What `waybill login` keeps, in a file of its user alone.
struct kept_login {
  std::string servers, user, token;
  std::string ca_file; ///< absolute; empty: none was named
  wall_time ends{};
};
[[nodiscard]] std::filesystem::path login_file();
/// None: there is none. @throws client_error `not_allowed`: the file is of no use
[[nodiscard]] std::optional<kept_login> read_login();
/// @throws client_error
void keep_login(const kept_login& what);

class access {
public:
  /// Takes `WAYBILL_URL` and `WAYBILL_SECRET` out of the environment, so that no command that is
  /// started gets them. Before any thread begins.
  void read_environment();
  /// Once the options are read; later calls change nothing.
  /// @param servers as they were named; empty: they were not. Afterwards: where to go
  /// @throws client_error `bad_argument`, `not_allowed`
  void settle(std::string& servers);
  /// A client of these servers, or of another node of their cluster, as the same user.
  [[nodiscard]] client open(const std::string& servers, client_options options) const;

  client_options given{}; ///< user, secret, files, and whether TLS is used

private:
  void take_login(std::string& servers);

  std::string url_, fingerprint_;
  std::string socket_; ///< `unix:…`, if that is where it goes
  bool is_settled_ = false;
};

/// Asks on the terminal, without an echo; elsewhere it is the next line of standard input.
/// @throws client_error `bad_argument`: there is none
[[nodiscard]] std::string read_password(const std::string& question);

} // namespace waybill::cli
