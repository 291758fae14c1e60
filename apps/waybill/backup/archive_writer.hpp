// Appends files to one base of an archive. A file is written under a temporary name, synced and
// renamed, so a crash at any moment leaves only whole files. Source: docs/internals/archive.md.
#pragma once

#include "actors/rules/backup/base_index.hpp"
#include "actors/rules/backup/shipping.hpp"
#include "apps/waybill/common/descriptor.hpp"

#include <filesystem>
#include <functional>

namespace waybill::cli {

/// In a base's folder: the base ended because the cluster lost entries that it has.
inline constexpr const char* diverged_marker = "DIVERGED";
/// In a base's folder: a check has found a fault, so no run continues the base or counts on it.
inline constexpr const char* damaged_marker = "DAMAGED";

/// Creates the directory if it is missing, and locks it until the descriptor is closed.
/// @errors `directory_held`: another process writes there; `bad_argument`: it is a file, a base or
/// a data directory; `storage_failed`, `disk_full`
[[nodiscard]] result<descriptor> lock_archive(const std::filesystem::path& archive);
/// The host that first locked the archive, which its lock file remembers: in a container, each run
/// has another. @returns `own` if that cannot be read
[[nodiscard]] std::string first_host(const descriptor& lock, const std::string& own);
/// Writes or removes `damaged_marker`, if the folder can be written. Needs no lock.
void note_damage(const std::filesystem::path& base, std::size_t faults);
/// Replaces a marker of the base, which `read_marker` reads. @errors as the writer's
[[nodiscard]] result<void> write_marker(const std::filesystem::path& base, const char* marker,
                                        std::uint64_t number);
/// Writes `diverged_marker`, which a power cut must not take back. @errors likewise
[[nodiscard]] result<void> mark_diverged(const std::filesystem::path& base, std::uint64_t number);
/// Removes a base as a whole: a crash leaves no part of it under its name. @errors likewise
[[nodiscard]] result<void> remove_base(const std::filesystem::path& base);

/// All @errors `disk_full`, `storage_failed`. After an error, destroy the writer, which removes the
/// unfinished file, and go on from a freshly loaded index.
class base_writer final : public shipping_sink {
public:
  /// A file ends with the first section that takes it past this size.
  static constexpr std::uint64_t file_bytes = 256u << 20;

  /// @param folder created with the first file; its name must be a valid name
  /// @param index of the files that the base has; for a new base, at most `follows` is set
  base_writer(std::filesystem::path folder, const base_index& index);
  ~base_writer() override;
  base_writer(const base_writer&) = delete;
  base_writer& operator=(const base_writer&) = delete;

  /// Must precede the topic's other sections. Also takes back `put_deletion`.
  [[nodiscard]] result<void> put_topic(topic_id id, const archived_topic& topic);
  [[nodiscard]] result<void> put_deletion(topic_id id, wall_time noticed);
  /// @param bytes as `encode_catalog` writes them
  [[nodiscard]] result<void> put_catalog(std::string_view bytes, wall_time read);
  /// Holds from the unfinished file on. Entries and checkpoints that need it raise it themselves.
  void raise_version() { version_ = archive_version::with_history; }

  result<void> put_run(partition_id partition, const log_run& run, std::span<const entry> entries,
                       const shared_bytes& bytes) override;
  result<void> begin_state(partition_id partition, const checkpoint& state,
                           const shared_bytes& bytes) override;
  result<void> put_letters(partition_id partition, const shared_bytes& bytes) override;
  result<void> finish_state(partition_id partition, const log_point& at) override;

  /// Makes all that was put durable, as one more file, even if that has no section.
  /// @param reached as in `file_contents`
  [[nodiscard]] result<void> finish_file(wall_time reached);
  [[nodiscard]] bool has_unfinished_file() const { return static_cast<bool>(file_); }
  /// The newest durable file; it belongs to the base before while this one has none.
  [[nodiscard]] const file_link& last() const { return contents_.previous; }
  [[nodiscard]] const std::filesystem::path& folder() const { return folder_; }

  /// Called after each section, and may end the writing with an error.
  std::function<result<void>(const archive_section&)> after_section;

private:
  [[nodiscard]] result<void> put(archive_section section, std::string_view bytes);
  [[nodiscard]] result<void> begin_file();
  [[nodiscard]] result<void> write(std::string_view bytes);
  [[nodiscard]] std::filesystem::path temporary() const { return folder_ / "unfinished.tmp"; }

  std::filesystem::path folder_;
  file_contents contents_; ///< of the file that is being written
  descriptor file_;
  archive_version version_ = archive_version::before_history;
  std::uint64_t written_ = 0, flushed_ = 0; ///< bytes of `file_`
};

} // namespace waybill::cli
