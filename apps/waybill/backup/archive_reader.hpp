// Reads an archive from a directory. Every error names its file. Takes no lock: files never change,
// so a backup may run meanwhile. Source: docs/internals/archive.md.
#pragma once

#include "actors/rules/backup/catalog.hpp"
#include "actors/rules/backup/restoration.hpp"
#include "apps/waybill/common/descriptor.hpp"

#include <filesystem>
#include <functional>

namespace waybill::cli {

/// In a base's folder: names its newest file, so that the loss of that file is noticed.
inline constexpr const char* last_file_marker = "LAST";

/// `000001.wb`.
[[nodiscard]] std::string archive_file_name(std::uint64_t number);
/// The name of a base that begins at this time: `2027-01-31T020000.000Z`.
[[nodiscard]] std::string base_name_at(wall_time time);
/// The folders of an archive's bases, the oldest first. @errors `not_found`
[[nodiscard]] result<std::vector<std::filesystem::path>>
list_bases(const std::filesystem::path& archive);
/// As `list_bases`, but also takes the folder of one base. @errors `not_found`: there is no base
[[nodiscard]] result<std::vector<std::filesystem::path>>
bases_to_read(const std::filesystem::path& archive_or_base);
/// The file number in a marker of the base; 0: there is no such marker.
[[nodiscard]] std::uint64_t read_marker(const std::filesystem::path& base, const char* marker);

/// One base. One thread at a time. All @errors `damaged`, `version_unsupported`, `storage_failed`.
class base_reader final : public base_source {
public:
  explicit base_reader(std::filesystem::path folder) : folder_{std::move(folder)} {}

  /// Reads the table of contents of every file. After an error, `index()` has the files before the
  /// faulty one, which can still be restored.
  /// @param following the index of the next base, which names this one's last file; may be null
  [[nodiscard]] result<void> load(const base_index* following = nullptr);
  /// Like `load`, but stops after the first file whose claim covers the time.
  [[nodiscard]] result<void> load_until(wall_time time);
  [[nodiscard]] const base_index& index() const override { return index_; }
  [[nodiscard]] const std::filesystem::path& folder() const { return folder_; }

  /// Visits the sections of all indexed files in order, and reads only their tables of contents.
  /// The visitor reads the sections that it wants. @errors also the visitor's
  [[nodiscard]] result<void> for_each_section(const section_visitor& visit) override;

  /// A section's bytes, checked against its hash.
  [[nodiscard]] result<shared_bytes> read(const section_ref& where);
  /// The entries of a section of that kind, with their hashes and their chain checked.
  [[nodiscard]] result<std::vector<entry>> read_entries(const archive_section& section,
                                                        const section_ref& where) override;
  [[nodiscard]] result<checkpoint> read_checkpoint(const archived_state& state) override;
  /// @param where one of `archived_state::letters`
  [[nodiscard]] result<std::vector<letter_change>> read_letters(const section_ref& where) override;
  [[nodiscard]] result<catalog_records> read_catalog(const archived_catalog& catalog);

private:
  [[nodiscard]] result<void> load_up_to(std::uint64_t last);
  [[nodiscard]] result<file_contents> read_contents(std::uint64_t number);
  [[nodiscard]] result<void> open(std::uint64_t number);
  [[nodiscard]] result<std::string> read_at(std::uint64_t offset, std::size_t bytes) const;
  /// Puts the file's name before the detail.
  [[nodiscard]] failure in_file(std::uint64_t number, const failure& why) const;
  [[nodiscard]] failure in_section(const section_ref& where, const failure& why) const;

  std::filesystem::path folder_;
  base_index index_;
  wall_time until_ = wall_time::max();
  descriptor file_;
  std::uint64_t file_number_ = 0, file_bytes_ = 0; ///< of `file_`
};

} // namespace waybill::cli
