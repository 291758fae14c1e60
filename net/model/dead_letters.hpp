// Dead letters, and what became of those that were moved.
#pragma once

#include "storage/model/error.hpp"
#include "storage/model/types.hpp"

#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace waybill {

struct dead_letter_info {
  std::uint32_t partition = 0;
  message_offset offset;
  std::uint32_t attempts = 0;
  std::string why, reason, consumer;
  wall_time first_delivered{}, published{}, died{};
  std::string key;
  std::vector<std::pair<std::string, std::string>> headers; ///< empty unless bodies are asked for
  std::string body;                                         ///< likewise
  std::uint32_t bytes = 0;                                  ///< of key, headers and body
  /// The state of a transfer to another partition: "under-way", "in-doubt" (arrival is unknown, and
  /// a person decides), or empty.
  std::string transfer;
  std::string transfer_to;  ///< `topic/partition`
  std::string transfer_why; ///< why the transfer is in doubt
};
/// A dead letter that was left in place, and why.
struct letter_left {
  message_offset offset;
  failure why;
};
struct redriven {
  std::uint32_t partition = 0;
  /// The old offset, and the new one if redriven.
  std::vector<std::pair<message_offset, std::optional<message_offset>>> moved;
  std::vector<letter_left> left;
};
/// Dead letters of one partition that went to another topic or partition.
struct transferred {
  struct moved_letter {
    message_offset from;
    std::uint32_t to_partition = 0;
    message_offset to;
  };
  std::vector<moved_letter> moved;
  std::vector<letter_left> left;
};

} // namespace waybill
