// A program that runs many histories of one kind, each from its seed.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace waybill::simulation {

struct history_request {
  std::uint64_t seed = 0;
  std::size_t mistake = 0;
  bool is_traced = false;
};

struct history_outcome {
  std::optional<std::string> broken; ///< the promise
  std::map<std::string, std::uint64_t> sightings;
};

struct history_program {
  std::string name, summary, explanation;
  std::span<const std::string_view> mistakes;     ///< by their numbers; the first is "none"
  history_outcome (*run)(const history_request&); ///< is called from several threads
};

/// @returns the exit status
int run_program(const history_program& program, int argc, char** argv);

} // namespace waybill::simulation
