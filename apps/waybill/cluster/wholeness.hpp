// Whether the nodes of a cluster serve, all of them, and together.
#pragma once

#include "apps/waybill/common/descriptor.hpp"
#include "storage/model/error.hpp"

#include <condition_variable>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace waybill::cli::cluster {

/// Asks every node. Blocks for seconds where one does not answer.
/// @errors what is missing, in a sentence
[[nodiscard]] result<void> is_whole(const std::vector<std::string>& servers);

/// Asks again and again, in its own thread, until the cluster is whole or this object is destroyed.
class wholeness {
public:
  explicit wholeness(std::vector<std::string> servers);
  ~wholeness();
  wholeness(const wholeness&) = delete;
  wholeness& operator=(const wholeness&) = delete;

  /// Readable once the cluster is whole: for `poll`.
  [[nodiscard]] int descriptor_of_yes() const noexcept { return yes_.get(); }
  [[nodiscard]] bool yes() const;
  /// What was missing at the last check.
  [[nodiscard]] std::string missing() const;

private:
  void ask();

  std::vector<std::string> servers_;
  descriptor yes_;
  mutable std::mutex guard_;
  std::condition_variable changed_;
  bool whole_ = false, ending_ = false;
  std::string missing_;
  std::thread thread_;
};

} // namespace waybill::cli::cluster
