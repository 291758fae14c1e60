// What the reasons of dead letters have in common, once numbers and ids are taken as one. Pure.
// Source: docs/console.md.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace waybill {

inline constexpr std::size_t shape_bytes_max = 200;

/// `mailbox 4711 of a@b.org is full` → `mailbox ‹id› of ‹id› is full`. A word is replaced if it has
/// a digit or an `@`. A word consists of ASCII letters and digits, and of `- _ . : @ +` between
/// them. A longer shape is cut between two characters at `shape_bytes_max`, and ends with `…`.
[[nodiscard]] std::string reason_shape(std::string_view reason);

} // namespace waybill
