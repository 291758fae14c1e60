// How other commands speak to the one that runs a cluster: a socket in the cluster's directory. So
// a signal is sent by the parent of a process alone, who knows that it is the one that was meant.
#pragma once

#include "apps/waybill/cluster/descriptor.hpp"
#include "apps/waybill/duration.hpp"
#include "apps/waybill/json.hpp"
#include "storage/model/error.hpp"

#include <filesystem>
#include <optional>
#include <poll.h>
#include <string>
#include <vector>

namespace waybill::cli::cluster {

/// What a command wants of the processes of a cluster.
struct request {
  std::string action; ///< "list", "kill", "pause", "resume", "stop", "start"
  std::string name{}; ///< of the process; empty with "list"
};

/// Asks, and waits for the answer: an object for each process that the request was about.
/// @errors `not_found`: no cluster runs there, or it has no such process; `timed_out`;
/// `not_allowed`: it was not done, and why
[[nodiscard]] result<json> ask(const std::filesystem::path& directory, const request& what,
                               milliseconds patience);

/// The other end. Whoever has connected waits until it is answered.
class control_server {
public:
  struct caller {
    descriptor connection;
    std::optional<request> wants{}; ///< nothing: it has not asked yet
    bool begun = false;             ///< for whoever answers: what it wants is under way
  };

  /// @pre nobody else runs a cluster in the directory
  [[nodiscard]] static result<control_server> open(const std::filesystem::path& directory);
  /// What to `poll` for.
  void add_to(std::vector<pollfd>& watched) const;
  /// Takes in who connects, who asks and who has gone.
  void look();
  [[nodiscard]] std::vector<caller>& callers() noexcept { return callers_; }
  /// Hangs up on the caller after it.
  static void answer(caller& to, const result<json>& with);

private:
  explicit control_server(descriptor listening) : listening_{std::move(listening)} {}
  descriptor listening_;
  std::vector<caller> callers_;
};

} // namespace waybill::cli::cluster
