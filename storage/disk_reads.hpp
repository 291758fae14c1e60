// An Env between LevelDB and the working Env. Only this Env decides which read errors mean damage.
//
// LevelDB gets `Corruption` for a missing or short file, an unreadable sector or a lost permission.
// Its caller gets `damaged` (`read_failure` in level.hpp), which concerns only the partitions
// stored there. A lack of descriptors or memory is temporary, and says nothing of the disk. Any
// other IOError comes from a write: LevelDB writes when it opens a database, even for reading.
//
// On a real file system, tables are read by system calls. LevelDB's own Env maps them into memory,
// where a read error is a signal (SIGBUS) that ends the process.
#pragma once

#include <cerrno>
#include <cstdint>
#include <initializer_list>
#include <memory>

namespace leveldb {
class Env;
class Status;
} // namespace leveldb

namespace waybill {

/// This Env reads tables from the disk, or leaves that to the Env below, whose files may lie
/// elsewhere.
enum class tables_read_by : std::uint8_t { calls, env_below };

/// True if the status is one of these `errno` values. An Env hands over only the error's text.
[[nodiscard]] bool is_any_of(std::initializer_list<int> errors, const leveldb::Status& status);
/// Temporary shortages of the process.
inline constexpr std::initializer_list<int> shortages{EMFILE, ENFILE, ENOMEM};
inline constexpr std::initializer_list<int> lack_of_descriptors{EMFILE, ENFILE};
/// A disk, or a quota, that is used up.
inline constexpr std::initializer_list<int> lack_of_room{ENOSPC, EDQUOT};

/// @param below outlives what is returned
[[nodiscard]] std::unique_ptr<leveldb::Env> disk_reads(leveldb::Env* below, tables_read_by how);

} // namespace waybill
