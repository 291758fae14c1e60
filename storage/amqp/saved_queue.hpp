// What the trash keeps of a queue: its record and those of its bindings, a line each.
#pragma once

#include "storage/amqp/records.hpp"

#include <sstream>

namespace waybill::amqp {

struct saved_queue {
  std::optional<queue_record> queue;
  std::vector<binding_record> bindings;
};

[[nodiscard]] inline std::string saved_text(const queue_record& queue,
                                            const std::vector<binding_record>& bindings) {
  // The records of 1,000 deleted queues must fit a backup's catalog.
  constexpr std::size_t bindings_bytes_max = 16U << 10U;
  std::string lines;
  for (const auto& each : bindings)
    if (lines.size() < bindings_bytes_max)
      lines += to_text(each) + "\n";
  return to_text(queue) + "\n" + lines;
}

[[nodiscard]] inline saved_queue parse_saved(const std::string& definitions) {
  saved_queue found;
  std::istringstream lines{definitions};
  for (std::string line; std::getline(lines, line);) {
    const auto record = parse_record(line);
    if (const auto* const queue = std::get_if<queue_record>(&record))
      found.queue = *queue;
    else if (const auto* const binding = std::get_if<binding_record>(&record))
      found.bindings.push_back(*binding);
  }
  return found;
}

} // namespace waybill::amqp
