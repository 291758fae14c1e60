// What a new copy of a partition is begun from, as it travels from a leader to a follower. The
// entries that go with it: storage/entries_codec. Source: docs/design.md, section 4 ("A replica too
// far behind").
#pragma once

#include "storage/model/error.hpp"
#include "storage/store.hpp"

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace waybill {

// Each with a checksum of its own: unlike entries, these are in no chain that would tell whether
// they came as they were sent. All decoders' @errors `damaged`.

[[nodiscard]] std::string encode_checkpoint(const checkpoint& c);
[[nodiscard]] result<checkpoint> decode_checkpoint(std::string_view bytes);

[[nodiscard]] std::string encode_dropped(const dropped_books& d);
[[nodiscard]] result<dropped_books> decode_dropped(std::string_view bytes);

[[nodiscard]] std::string encode_letters(std::span<const letter_change> changes);
[[nodiscard]] result<std::vector<letter_change>> decode_letters(std::string_view bytes);

} // namespace waybill
