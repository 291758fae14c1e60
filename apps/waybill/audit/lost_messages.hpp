// Writes lost messages out of an old data directory, as lines for `waybill import`.
#pragma once

#include "storage/old_directory.hpp"

#include <map>
#include <string>
#include <vector>

namespace waybill::cli {

/// The messages of a producer's entry as lines for `waybill import`. None: its batch is damaged.
/// The line of a prepared message names its transaction. Anchors and markers have no line.
[[nodiscard]] std::optional<std::string> import_lines(const std::string& topic, const entry& e);

struct written_messages {
  std::uint64_t written = 0;
  std::uint64_t unreadable = 0;
  /// Left out: each was a dead letter of one group, and the message itself came earlier.
  std::uint64_t redriven = 0;
  std::uint64_t undecided = 0, rolled_back = 0; ///< of prepared messages, by the directory's log
};

enum class lost_selection : std::uint8_t { committed, undecided };

/// Prints the messages of these entries of one topic, each partition's in order. Needs room for
/// them in the system's folder for temporary files. @throws client_error, output_error
[[nodiscard]] written_messages
write_lost_messages(const std::filesystem::path& directory, const std::string& topic,
                    const std::map<partition_id, std::vector<log_place>>& lost,
                    lost_selection wanted);

} // namespace waybill::cli
