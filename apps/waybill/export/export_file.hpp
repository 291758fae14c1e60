// How far an earlier run has come in a file of exported messages.
#pragma once

#include "storage/model/error.hpp"
#include "storage/model/types.hpp"

#include <cstdint>
#include <map>
#include <string>

namespace waybill::cli {

struct exported {
  std::uint64_t messages = 0;
  std::map<std::uint32_t, message_offset> places;      ///< by partition: behind the last message
  wall_time written{};                                 ///< when the file was last changed
  std::map<std::uint32_t, wall_time> last_published{}; ///< by partition: of its last message
};

/// Cuts a last line that was not written whole. A missing file or a pipe gives nothing.
/// @errors `bad_argument`: the file holds something else, or messages of another topic, and stays
///   unchanged. `not_found`: the file cannot be read or cut
[[nodiscard]] result<exported> continue_export(const std::string& path, const std::string& topic);

} // namespace waybill::cli
