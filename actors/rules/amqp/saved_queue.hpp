// What the trash keeps of a queue: its record and those of its bindings, a line each.
#pragma once

#include "actors/rules/amqp/records.hpp"

#include <sstream>

namespace waybill::amqp {

struct saved_queue {
  std::optional<queue_record> queue;
  std::vector<binding_record> bindings;
};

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
