// Cuts the lines of a resumable publish into batches. The rule does not depend on time, so the same
// input gives the same batches again. A block of a fixed number of the given lines belongs to one
// partition. Within a block, a batch ends at a fixed number of bytes. A large line travels alone.
// Delayed lines are kept apart from the others.
#pragma once

#include "storage/model/batch_waits.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace waybill::cli {

struct numbered_line {
  std::uint64_t number = 0; ///< 1: the input's first line
  std::string body;
  bool newline = true; ///< the line ended with a newline
  /// A key read from a record is the message's key, even if empty. None: the body or the command
  /// gives the key.
  std::optional<std::string> key{};
  /// How long its message is delayed, if lines differ in that. It may depend on the clock, so a
  /// run that sets it must not repeat earlier batches for their receipts.
  std::chrono::milliseconds wait{};
};

struct line_batch {
  std::uint64_t block = 0;
  std::vector<numbered_line> lines; ///< at least one
  bool alone = false;               ///< one line, too large to share a batch
  [[nodiscard]] std::uint64_t last() const { return lines.back().number; }
};

class batch_cutter {
public:
  struct options {
    std::uint64_t block_lines = 1'000;
    std::size_t batch_bytes_max = 256 * 1024;
    std::size_t alone_bytes = 64 * 1024; ///< a longer line travels alone
    std::size_t line_overhead = 64;      ///< of key, headers and framing, added to each line
  };
  explicit batch_cutter(options o) : options_{o} {}
  /// Takes the next line. @returns the batches that are complete now, in order
  /// @pre numbers ascend
  [[nodiscard]] std::vector<line_batch> add(numbered_line line);
  /// Takes the batch that waits for more lines.
  [[nodiscard]] std::optional<line_batch> take();
  [[nodiscard]] bool holds_lines() const { return !open_.lines.empty(); }
  [[nodiscard]] bool goes_alone(const numbered_line& line) const {
    return line.body.size() > options_.alone_bytes;
  }
  /// Skips lines that were made a batch elsewhere. @pre no line waits
  void pass_over(std::uint64_t lines);

private:
  options options_;
  line_batch open_;
  batch_waits waits_;
  std::size_t bytes_ = 0;
  std::uint64_t taken_ = 0; ///< lines so far
};

} // namespace waybill::cli
