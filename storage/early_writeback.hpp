// An Env between LevelDB and the real file system, which starts a table's writeback while LevelDB
// still writes the table.
//
// A table is written in one go and synced at its end. By default the kernel keeps the whole table
// in memory until then, and a journal's `fdatasync` may wait behind all of it. With early writeback
// only one piece is left for the end. This does not change what is synced, or when.
#pragma once

#include <cstdint>
#include <memory>

namespace leveldb {
class Env;
}

namespace waybill {

/// How much of a table is handed to the disk at a time. Measured: docs/performance.md.
inline constexpr std::uint64_t writeback_piece_bytes = 512u << 10;

/// @param below LevelDB's default Env; outlives what is returned
[[nodiscard]] std::unique_ptr<leveldb::Env> early_writeback(leveldb::Env* below);

} // namespace waybill
