// Replaces a standby's replica after a gap or a divergence. The store gives up the old replica when
// the new one is begun, and the source may fail at any moment. So the partition is first fetched
// into a small archive in the standby's directory, and then restored from that.
#pragma once

#include "apps/waybill/backup/archive_writer.hpp"
#include "apps/waybill/restore/target.hpp"

namespace waybill::cli::restoring {

/// Everything here throws `client_error`.
class refetch {
public:
  /// @param progress gets the size of each piece, and may end the fetching with an error
  refetch(target& into, partition_id partition, const archived_topic& topic,
          std::function<result<void>(std::size_t)> progress);
  /// Removes what was fetched, unless a start needs it.
  ~refetch();
  refetch(const refetch&) = delete;
  refetch& operator=(const refetch&) = delete;

  /// Fetches what is still missing, and replaces the replica once nothing is. Call it again after
  /// `incomplete` or `disk_full`; after anything else, destroy it.
  [[nodiscard]] shipping_outcome resume(const shipping_goal& goal, shipping_source& source);
  /// Whether the old replica may be gone, so that `resume` must be called again.
  [[nodiscard]] bool is_fetched() const { return is_fetched_; }

  /// Finishes the replacements that an earlier process had fetched, and removes the rest.
  static void recover(target& into);

private:
  target& into_;
  base_writer writer_;
  shipped_log log_;
  bool is_fetched_ = false;
};

/// The first of the standby's entries that the source lacks. Those before it are a common prefix.
[[nodiscard]] log_index first_diverged(const store& data, const partition_ref& partition,
                                       shipping_source& source);
/// Writes the messages of the entries from `first` on into a file for `waybill import`, synced.
/// @returns a sentence about that
std::string save_diverged(target& from, const partition_ref& partition, log_index first);
/// The folder of those files; empty: it has none.
[[nodiscard]] std::string diverged_files(const target& in);

} // namespace waybill::cli::restoring
