// The checkpoint, dropped ranges and dead letters that begin a new copy, as a leader sends them to
// a follower. Entries are in storage/model/entries_codec. Source: docs/internals/replication.md.
#pragma once

#include "storage/model/error.hpp"
#include "storage/store.hpp"

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace waybill {

// Each encoding has its own checksum: unlike entries, these values are in no chain that would
// reveal damage. All decoders' @errors `damaged`.

[[nodiscard]] std::string encode_checkpoint(const checkpoint& c);
[[nodiscard]] result<checkpoint> decode_checkpoint(std::string_view bytes);

[[nodiscard]] std::string encode_dropped(const dropped_books& d);
[[nodiscard]] result<dropped_books> decode_dropped(std::string_view bytes);

[[nodiscard]] std::string encode_letters(std::span<const letter_change> changes);
[[nodiscard]] result<std::vector<letter_change>> decode_letters(std::string_view bytes);

} // namespace waybill
