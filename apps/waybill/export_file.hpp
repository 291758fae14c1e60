// A file of exported messages that an earlier run has begun: how far it goes.
#pragma once

#include "storage/model/error.hpp"
#include "storage/model/types.hpp"

#include <cstdint>
#include <map>
#include <string>

namespace waybill::cli {

struct exported {
  std::uint64_t messages = 0;
  std::map<std::uint32_t, message_offset> places; ///< by partition: behind its last message there
  wall_time written{};                            ///< when the file was last changed
};

/// Cuts a last line that was not written whole. One that does not exist, or is
/// no file but a pipe: nothing.
/// @errors `bad_argument`: it holds something else, or messages of another topic; nothing is
/// changed then. `not_found`: it cannot be read or cut
[[nodiscard]] result<exported> continue_export(const std::string& path, const std::string& topic);

} // namespace waybill::cli
