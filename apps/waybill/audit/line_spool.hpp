// Lines for `waybill import` that wait in a temporary file, because a journal does not hold
// messages in their order.
#pragma once

#include "storage/model/entry.hpp"

#include <cstdio>
#include <functional>
#include <map>
#include <memory>
#include <string>

namespace waybill::cli {

/// Every function throws `output_error`.
class line_spool {
public:
  struct extent {
    off_t at = 0;
    std::size_t bytes = 0;
  };
  [[nodiscard]] extent add(std::string_view lines);
  [[nodiscard]] std::string read(extent which);

private:
  std::unique_ptr<std::FILE, int (*)(std::FILE*)> file_{std::tmpfile(), std::fclose};
  off_t end_ = 0;
};

/// The messages that compaction has carried into pieces, each once.
class carried_lines {
public:
  /// Leaves out what cannot be read, and the messages of entries before `first`.
  void add(const std::string& topic, const entry& piece, log_index first);
  /// Passes the lines on in the order of their offsets.
  /// @param entry the hash of their original entry; none: any, if all pieces are of one log
  void for_each(offset_range offsets, std::optional<hash128> entry,
                const std::function<void(const std::string&)>& visit);

private:
  line_spool spool_;
  std::map<std::pair<message_offset, hash128>, line_spool::extent> lines_;
};

} // namespace waybill::cli
