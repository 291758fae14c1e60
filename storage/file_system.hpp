// Whether a directory is on a file system that keeps what was synced.
#pragma once

#include <cstdint>
#include <filesystem>

namespace waybill {

enum class file_system_kind : std::uint8_t {
  durable, ///< or unknown
  memory,  ///< tmpfs or ramfs: ends with a reboot
  overlay  ///< a container's own layer: ends with the container
};

/// For a directory that does not exist yet, its nearest existing parent counts.
[[nodiscard]] file_system_kind file_system_of(const std::filesystem::path& directory);

} // namespace waybill
