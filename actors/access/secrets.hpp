// Tokens and passwords: made, hashed, and checked. Sources: OWASP, "Password Storage Cheat Sheet";
// RFC 7914.
#pragma once

#include "storage/model/error.hpp"

#include <string>
#include <string_view>

namespace waybill {

/// A text that cannot be printed by mistake, and is wiped when it ends.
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

/// `wb_`, 8 letters that find the token's record, 43 random ones (256 bits), and a checksum of 6.
/// Scanners of repositories recognise a token by the checksum.
[[nodiscard]] secret make_token();
/// Whether the secret begins as a token does. Such a secret is never taken for a password.
[[nodiscard]] bool is_token(const secret& given);
/// @pre `is_token`
[[nodiscard]] std::string token_id(const secret& token);
/// SHA-256 in hex: a random token needs no slow hash.
[[nodiscard]] std::string token_hash(const secret& token);

/// By scrypt, with a new salt: 128 MiB and some 0.4 s.
/// @errors `bad_argument`: the password has fewer than 15 characters, or begins as a token does;
///   `overloaded`: there is not enough memory
[[nodiscard]] result<std::string> hash_password(const secret& password);
/// Takes just as long if `hash` is empty or of an unknown form.
[[nodiscard]] bool fits_password(const secret& password, const std::string& hash);
/// A quick mark of this pair, valid only in this process. A successful check is remembered by it.
[[nodiscard]] std::string mark_of(const secret& password, const std::string& hash);

} // namespace waybill
