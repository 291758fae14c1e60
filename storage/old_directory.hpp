// Lists the messages in a data directory that was put aside: broken, or replaced by a backup. Reads
// what can be read, and changes nothing. Bytes: docs/internals/format.md.
#pragma once

#include "storage/model/error.hpp"
#include "storage/store.hpp"

#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace waybill {

struct old_directory {
  /// Entries with messages, ascending by index. If two differ at one index, one is of an ended
  /// copy. Of an entry that only compaction's pieces still have, each run of messages is listed.
  std::map<partition_id, std::vector<log_place>> logs;
  /// The topics' records that a single node keeps itself, by key; a cluster has them in ZooKeeper.
  std::vector<std::pair<std::string, std::string>> topics;
  /// A cluster node's records of its copies' topics, by key.
  std::vector<std::pair<std::string, std::string>> known_topics;
  /// Folders that could not be read in full.
  std::vector<std::string> unread;
};

/// Needs room for a write buffer or two in the system's folder for temporary files.
/// @errors `bad_argument`: not a data directory; `directory_held`: a node uses it; `storage_failed`
[[nodiscard]] result<old_directory> read_old_directory(const std::filesystem::path& path);
/// Shows every entry that can be read whole, also those of a replaced tail, in no order, and some
/// more than once.
/// @errors as above
[[nodiscard]] result<void> read_old_entries(const std::filesystem::path& path,
                                            const std::function<void(const entry&)>& seen);

} // namespace waybill
