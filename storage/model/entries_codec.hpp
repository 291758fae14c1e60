// Entries of one partition as a leader sends them to a follower: each as on disk, preceded by its
// length. Source: docs/internals/replication.md.
#pragma once

#include "storage/model/entry.hpp"
#include "storage/model/error.hpp"

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

namespace waybill {

/// @pre each entry's hash is right (asserted), and its encoded size fits 32 bits
[[nodiscard]] shared_bytes encode_entries(std::span<const entry> entries);
/// Decodes exactly `count` entries, copying each body once. Checks each hash, and that the entries
/// belong to one log of one partition. Indexes grow; adjacent entries continue the chain and the
/// offsets; epochs, offsets and stamps never fall. So the store may take all entries if the first
/// fits. @errors `damaged`: the detail names the entry
[[nodiscard]] result<std::vector<entry>> decode_entries(std::string_view bytes,
                                                        std::uint32_t count);
/// Likewise, without a copy: each body keeps `all` alive.
[[nodiscard]] result<std::vector<entry>> decode_entries_in_place(const shared_bytes& all,
                                                                 std::uint32_t count);

} // namespace waybill
