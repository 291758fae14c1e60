// What the trash keeps of a queue: its record, those of its bindings, and the names of their
// exchanges, a line each. Release 0.3.0 neither writes nor reads the names and the last line.
#pragma once

#include "storage/amqp/records.hpp"

#include <cstdlib>
#include <map>
#include <sstream>

namespace waybill::amqp {

/// The records of 1,000 deleted queues must fit a backup's catalog.
inline constexpr std::size_t saved_bindings_bytes_max = 16U << 10U;
inline constexpr std::string_view omitted_bindings_prefix = "kind=omitted;bindings=";

struct saved_queue {
  std::optional<queue_record> queue;
  std::vector<binding_record> bindings;
  std::map<entity_id, std::string> exchanges; ///< the names of the bindings' sources
  /// Bindings that did not fit. None: release 0.3.0 may have left some out.
  std::optional<std::uint64_t> omitted = 0;
};

/// @pre it has a queue
[[nodiscard]] inline std::string saved_text(const saved_queue& what) {
  std::string lines;
  std::map<entity_id, std::string> sources;
  auto omitted = what.bindings.size();
  for (const auto& each : what.bindings) {
    if (lines.size() >= saved_bindings_bytes_max)
      break;
    lines += to_text(each) + "\n";
    --omitted;
    if (const auto named = what.exchanges.find(each.source); named != what.exchanges.end())
      sources.insert(*named);
  }
  for (const auto& [id, name] : sources)
    lines += to_text(exchange_record{name, id, "direct"}) + "\n";
  return to_text(*what.queue) + "\n" + lines + std::string{omitted_bindings_prefix} +
         std::to_string(omitted) + ";\n";
}

[[nodiscard]] inline saved_queue parse_saved(const std::string& definitions) {
  saved_queue found;
  std::size_t bindings_bytes = 0;
  std::istringstream lines{definitions};
  for (std::string line; std::getline(lines, line);) {
    const auto record = parse_record(line);
    if (const auto* const queue = std::get_if<queue_record>(&record)) {
      found.queue = *queue;
    } else if (const auto* const exchange = std::get_if<exchange_record>(&record)) {
      found.exchanges[exchange->id] = exchange->name;
    } else if (const auto* const binding = std::get_if<binding_record>(&record)) {
      found.bindings.push_back(*binding);
      bindings_bytes += line.size() + 1;
      if (bindings_bytes >= saved_bindings_bytes_max)
        found.omitted.reset();
    } else if (line.starts_with(omitted_bindings_prefix)) {
      found.omitted = std::strtoull(&line[omitted_bindings_prefix.size()], nullptr, 10);
    }
  }
  return found;
}

/// A sentence about the bindings that did not fit; empty: all did.
[[nodiscard]] inline std::string omitted_text(const saved_queue& what) {
  if (what.omitted == 0U)
    return {};
  return "The " + named(*what.queue) +
         (what.omitted ? " lacks " + std::to_string(*what.omitted) : " may lack some") +
         " of its bindings: the trash keeps only " +
         std::to_string(saved_bindings_bytes_max >> 10U) + " KiB of them. Declare them again.";
}

} // namespace waybill::amqp
