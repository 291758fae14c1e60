// The data directory that a restore or a standby writes: its lock, its marker, and its store.
#pragma once

#include "actors/rules/backup/replica_builder.hpp"

#include <filesystem>
#include <memory>

namespace waybill::cli::restoring {

using waybill::store; // net/admin has a function of this name

/// Every member function throws `client_error`.
class target {
public:
  enum class writer : std::uint8_t {
    restore, ///< takes an empty directory, or begins an interrupted restore again
    standby  ///< also continues in a directory that either has written and no node has opened
  };

  /// A new directory is marked as incomplete before anything else is written.
  target(std::filesystem::path directory, writer who, const limits& bounds,
         replica_builder::apply_observer observer);
  ~target();
  target(const target&) = delete;
  target& operator=(const target&) = delete;

  [[nodiscard]] const std::filesystem::path& directory() const { return directory_; }
  [[nodiscard]] store& data() { return *data_; }
  [[nodiscard]] replica_builder& builder() { return *builder_; }

  /// Why nodes refuse the directory.
  enum class marker : std::uint8_t { none, restoring, first_pass, replacing };
  [[nodiscard]] marker marked() const { return marker_; }
  /// Durable on return.
  void mark(marker next);
  /// The marker's text, which says what to do; empty: there is no marker.
  [[nodiscard]] std::string_view why_marked() const;

  /// The time up to which a standby was last known to be complete; the clock's epoch: none.
  [[nodiscard]] wall_time saved_reached() const;
  /// Does nothing on a nearly full disk. @pre the entries up to that time are written
  void save_reached(wall_time reached);
  /// The host that has first asked: in a container, each run has another.
  [[nodiscard]] std::string first_host(const std::string& own);

  /// False: a message that moved between partitions may be in neither.
  [[nodiscard]] bool is_at_cut() const { return is_at_cut_; }
  /// Durable on return, unless the disk is full. Then the next call tries again.
  void set_at_cut(bool is_at_cut);

  /// Opens the partition in the builder, and creates an empty replica if there is none.
  const replicated_state& open(partition_id partition);
  /// Writes those checkpoints, and deletes what they make unnecessary. On a full disk it writes
  /// all that it can, because only that makes room.
  void tidy(replica_builder::which checkpoints);

private:
  void take_directory(writer who);
  void check_unused_by_node() const;

  class directory_lock;
  std::filesystem::path directory_;
  std::unique_ptr<directory_lock> lock_;
  marker marker_ = marker::none;
  bool is_at_cut_ = true, is_saved_at_cut_ = true;
  std::unique_ptr<store> data_;
  std::optional<replica_builder> builder_;
  std::optional<milliseconds> erased_at_;
};

[[nodiscard]] milliseconds steady_now();
/// @throws client_error
void require(const result<void>& outcome);
template <class T>
[[nodiscard]] T value_of(result<T> outcome) {
  if (!outcome)
    require(outcome.error());
  return *std::move(outcome);
}

} // namespace waybill::cli::restoring
