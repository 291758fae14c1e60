// Tokens and passwords: made, hashed, and checked. Sources: OWASP, "Password Storage Cheat Sheet";
// RFC 7914.
#pragma once

#include "storage/model/error.hpp"

#include <string>
#include <string_view>

namespace waybill {

/// A text that cannot be printed by a slip, and is wiped when it ends.
class secret {
public:
  secret() = default;
  explicit secret(std::string_view text) : text_{text} {}
  secret(const secret&) = default;
  secret& operator=(const secret&) = default;
  ~secret();
  [[nodiscard]] std::string_view reveal() const noexcept { return text_; }
  [[nodiscard]] bool empty() const noexcept { return text_.empty(); }

private:
  std::string text_;
};

/// `wb_`, 8 letters that find its record, 43 random ones (256 bits), and 6 of a checksum by which
/// scanners of repositories know it.
[[nodiscard]] secret make_token();
/// Whether it begins as a token does: then it is never taken for a password.
[[nodiscard]] bool is_token(const secret& given);
/// @pre `is_token`
[[nodiscard]] std::string token_id(const secret& token);
/// SHA-256 in hex: what is random needs no slow hash.
[[nodiscard]] std::string token_hash(const secret& token);

/// By scrypt, with a new salt: 128 MiB and some 0.4 s.
/// @errors `bad_argument`: it has fewer than 15 characters, or begins as a token does;
///   `overloaded`: there is not enough memory
[[nodiscard]] result<std::string> hash_password(const secret& password);
/// Takes as long where `hash` is empty, or none that is known here.
[[nodiscard]] bool fits_password(const secret& password, const std::string& hash);
/// Stands for this pair in this process alone, and is quick: by it a check is remembered.
[[nodiscard]] std::string mark_of(const secret& password, const std::string& hash);

} // namespace waybill
