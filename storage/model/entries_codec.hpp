// Entries of one partition as they travel from a leader to a follower: one after the other, as they
// lie on the disk, each behind its length. Source: docs/design.md, section 4.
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
/// Exactly `count` entries, each body copied once. Each one's hash was checked, and that they are
/// of one partition and one log: indexes grow; where one follows the other directly it continues
/// its chain and its offsets; epochs, offsets and stamps never fall. So they may be handed to the
/// store if the first one fits. @errors `damaged`: the detail names the entry
[[nodiscard]] result<std::vector<entry>> decode_entries(std::string_view bytes,
                                                        std::uint32_t count);

} // namespace waybill
