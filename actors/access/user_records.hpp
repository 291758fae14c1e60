// Users and banned nodes as records of the coordinator: their keys and their text (JSON).
// Source: docs/internals/format.md.
#pragma once

#include "actors/rules/access/users.hpp"

namespace waybill {

inline constexpr std::string_view security_prefix = "security/";
inline constexpr std::string_view user_prefix = "security/users/";
inline constexpr std::string_view ban_prefix = "security/banned/";

struct node_ban {
  std::uint64_t serial = 0; ///< as a user's
  bool is_banned = false;
};

[[nodiscard]] std::string to_text(const user& who);
[[nodiscard]] std::string to_text(const node_ban& what);
/// Puts the record into the table. A grant that this version does not know is left out.
/// @returns false: the text is no such record, and nothing has changed
bool read_record(std::string_view key, std::string_view text, user_table& into);

} // namespace waybill
