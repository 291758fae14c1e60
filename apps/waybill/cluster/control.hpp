// A socket in the cluster's directory, by which other commands speak to the command that runs the
// cluster. So only a process's parent signals it, and the parent knows that it hits the right
// process.
#pragma once

#include "apps/waybill/common/descriptor.hpp"
#include "apps/waybill/common/text.hpp"
#include "net/admin/json.hpp"
#include "storage/model/error.hpp"

#include <filesystem>
#include <optional>
#include <poll.h>
#include <string>
#include <vector>

namespace waybill::cli::cluster {

/// A command's request about the processes of a cluster.
struct request {
  std::string action; ///< "list", "kill", "pause", "resume", "stop", "start"
  std::string name{}; ///< of the process; empty with "list"
};

/// Asks, and waits for the answer: an object for each process that the request was about.
/// @errors `not_found`: no cluster runs there, or the cluster has no such process; `timed_out`;
///   `not_allowed`: why the request was not carried out
[[nodiscard]] result<json> ask(const std::filesystem::path& directory, const request& what,
                               milliseconds patience);

/// The server's end. A caller that has connected waits until it is answered.
class control_server {
public:
  struct caller {
    descriptor connection;
    std::optional<request> wants{}; ///< nothing: the caller has not asked yet
    bool begun = false;             ///< for the answering code: the request is under way
  };

  /// @pre nobody else runs a cluster in the directory
  [[nodiscard]] static result<control_server> open(const std::filesystem::path& directory);
  /// Adds the descriptors to `poll` for.
  void add_to(std::vector<pollfd>& watched) const;
  /// Accepts new callers, reads their requests, and drops callers that have gone.
  void look();
  [[nodiscard]] std::vector<caller>& callers() noexcept { return callers_; }
  /// Answers, and then hangs up on the caller.
  static void answer(caller& to, const result<json>& with);

private:
  explicit control_server(descriptor listening) : listening_{std::move(listening)} {}
  descriptor listening_;
  std::vector<caller> callers_;
};

} // namespace waybill::cli::cluster
