// The bytes of one file of an archive: a header, the sections, their table of contents, and a
// trailer. Pure. Source: docs/internals/archive.md.
#pragma once

#include "actors/rules/backup/shipped_log.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace waybill {

/// Of a file. The layout is the same, but release 0.3.0 reads only the first: it would drop what
/// cluster version 12 stores.
enum class archive_version : std::uint8_t { before_history = 1, with_history = 2 };

inline constexpr std::size_t archive_header_bytes = 16, archive_trailer_bytes = 32;
/// Bounds that a reader checks before it allocates. A section holds at least one whole entry.
inline constexpr std::size_t section_bytes_max = 128u << 20;
inline constexpr std::size_t contents_bytes_max = 8u << 20;
/// A writer ends a file after this many sections, which keeps the table within its bound.
inline constexpr std::size_t file_sections_max = 32'768;
/// Of all parts of one checkpoint.
inline constexpr std::uint64_t checkpoint_bytes_max = std::uint64_t{2} << 30;

/// The numbers are on disk.
enum class section_kind : std::uint8_t {
  topic = 1,         ///< the topic exists; precedes its other sections
  topic_deleted = 2, ///< the cluster no longer had the topic at `time`
  catalog = 3,       ///< `encode_catalog`, as read at `time`
  entries = 4,       ///< `encode_entries` of `run`
  state_begin = 5,   ///< begins a state, with the first part of its checkpoint
  checkpoint = 6,    ///< a further part of the checkpoint
  letters = 7,       ///< `encode_letters`
  state_end = 8      ///< the state that was begun last is valid, and is at `run.to`
};

/// Members that a kind does not use are zero.
struct archive_section {
  section_kind kind = section_kind::entries;
  partition_id partition{}; ///< of a `topic`: its id, and the number of its partitions
  log_run run{};
  wall_time time{};   ///< of a `topic`: when it was created
  std::string name{}; ///< of a `topic`
  std::uint32_t bytes = 0;
  hash128 hash{};
  std::uint64_t offset = 0; ///< in the file; not stored, because sections are contiguous
};

/// A file of an archive, by its base, its number there, and its digest.
struct file_link {
  std::string base;
  std::uint64_t number = 0; ///< from 1
  hash128 digest{};
  friend bool operator==(const file_link&, const file_link&) = default;
};

struct file_contents {
  file_link self;     ///< the digest is of the table, which has the hash of each section
  file_link previous; ///< for a base's first file: the last one of the base before, if any
  wall_time written{};
  /// The base, up to this file, restores every message that was committed before this time. The
  /// clock's epoch: this file makes no such claim. A file with a claim ends at a cut.
  wall_time reached{};
  std::vector<archive_section> sections;
};

[[nodiscard]] std::string archive_header(archive_version version);
/// The table and the trailer, which follow the last section. Sets the digest.
[[nodiscard]] std::string encode_contents(file_contents& contents);

/// The size of the table, from a file's first and last bytes.
/// @errors `damaged`, worded to follow the file's name; `version_unsupported`
[[nodiscard]] result<std::size_t> contents_size(std::string_view header, std::string_view trailer,
                                                std::uint64_t file_bytes);
/// @param tail the table and the trailer @errors `damaged`, likewise
[[nodiscard]] result<file_contents> decode_contents(std::string_view tail,
                                                    std::uint64_t file_bytes);

/// The entries of a section, with bodies inside `bytes`. @errors `damaged`: they are not its run
[[nodiscard]] result<std::vector<entry>> entries_of(const archive_section& section,
                                                    const shared_bytes& bytes);

} // namespace waybill
