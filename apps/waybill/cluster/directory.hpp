// The directory of a cluster: its lock, and the plan that is remembered there between runs.
#pragma once

#include "apps/waybill/cluster/plan.hpp"
#include "apps/waybill/common/descriptor.hpp"
#include "storage/model/error.hpp"

#include <optional>

namespace waybill::cli::cluster {

/// Only one `waybill cluster up` at a time holds a directory. Every process that the command starts
/// inherits the lock. So the lock is free only when all of them have ended.
class directory_lock {
public:
  /// Makes the directory where there is none. Waits for a moment for processes that are about to
  /// end.
  /// @errors `directory_held`: a cluster runs there
  [[nodiscard]] static result<directory_lock> take(const std::filesystem::path& directory);

private:
  explicit directory_lock(descriptor held) : held_{std::move(held)} {}
  descriptor held_;
};

/// The plan with which the directory was used last; nothing: it was never used.
/// @errors `damaged`: the plan cannot be read
[[nodiscard]] result<std::optional<plan>> remembered_plan(const std::filesystem::path& directory);
/// Writes down the plan, and the files that ZooKeeper reads.
[[nodiscard]] result<void> remember(const plan& p);

} // namespace waybill::cli::cluster
