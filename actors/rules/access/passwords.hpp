// What a password must be like. The node checks it, and so does whoever reads definitions.
#pragma once

#include "storage/model/error.hpp"

#include <algorithm>
#include <string_view>

namespace waybill {

/// A secret that begins with this is taken for a token.
inline constexpr std::string_view token_mark = "wb_";
inline constexpr std::ptrdiff_t password_characters_min = 15;

/// @param password UTF-8
/// @errors `bad_argument`: it is too short, or begins as a token does
[[nodiscard]] inline result<void> check_new_password(std::string_view password) {
  const auto characters =
      std::ranges::count_if(password, [](char c) { return (c & 0xc0) != 0x80; });
  if (characters < password_characters_min || password.starts_with(token_mark))
    return failure{ec::bad_argument, "a password must have at least 15 characters, and must not "
                                     "begin with wb_: a phrase of several words works well"};
  return {};
}

} // namespace waybill
