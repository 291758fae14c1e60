// Divides `memory.bytes-max` among a node's caches and buffers, and finds its default.
#pragma once

#include "config/limits.hpp"
#include "storage/model/memory_pool.hpp"

#include <filesystem>

namespace waybill {

/// The bytes that this process may use: the machine's memory, or less if its cgroup or one above
/// it says so, in version 1 or 2. None: the system does not tell.
/// @param root where `proc` and the mounts of cgroups are found
[[nodiscard]] std::optional<std::uint64_t>
available_memory(const std::filesystem::path& root = "/");

/// The limits with a `memory.bytes-max` that is not 0, and with every cache and buffer lowered to
/// its share of that. Where the bound was left at 0, a size that differs from its default stays.
/// @pre the limits have no conflict; then the result has none
[[nodiscard]] limits fit_to_memory(limits configured, std::optional<std::uint64_t> available);

/// @param fitted a result of `fit_to_memory`
void set_limits(node_memory& of, const limits& fitted);

} // namespace waybill
