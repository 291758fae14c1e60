// Makes tokens, and hashes tokens and passwords with OpenSSL.
#include "actors/access/secrets.hpp"

#include "actors/rules/access/passwords.hpp"
#include "tls/authority.hpp"
#include "tls/sha256.hpp"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <optional>

namespace waybill {

namespace {

constexpr std::size_t id_letters = 8, random_letters = 43, checksum_letters = 6;
constexpr std::size_t salt_letters = 22;
/// The prefix of a hash made with the costs below.
constexpr std::string_view scrypt_mark = "$scrypt$ln=17,r=8,p=1$";
constexpr std::uint64_t scrypt_n = 1u << 17, scrypt_r = 8, scrypt_p = 1, scrypt_bytes = 192u << 20;

using digest = std::array<unsigned char, SHA256_DIGEST_LENGTH>;

const unsigned char* bytes_of(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

std::string in_hex(const digest& bytes) {
  std::string text;
  for (const auto byte : bytes)
    for (const int shift : {4, 0})
      text += "0123456789abcdef"[(byte >> shift) & 0xf];
  return text;
}

std::optional<std::string> scrypt(const secret& password, const std::string& salt) {
  digest made{};
  const auto text = password.reveal();
  if (EVP_PBE_scrypt(text.data(), text.size(), bytes_of(salt), salt.size(), scrypt_n, scrypt_r,
                     scrypt_p, scrypt_bytes, made.data(), made.size()) != 1)
    return std::nullopt;
  return std::string{scrypt_mark} + salt + "$" + in_hex(made);
}

} // namespace

secret::~secret() { OPENSSL_cleanse(text_.data(), text_.size()); }

secret make_token() {
  const auto text = std::string{token_mark} + tls::random_text(id_letters + random_letters);
  return secret{text + tls::sha256_hex(text).substr(0, checksum_letters)};
}

bool is_token(const secret& given) { return given.reveal().starts_with(token_mark); }

std::string token_id(const secret& token) {
  return std::string{token.reveal().substr(token_mark.size(), id_letters)};
}

std::string token_hash(const secret& token) { return tls::sha256_hex(token.reveal()); }

result<std::string> hash_password(const secret& password) {
  if (const auto allowed = check_new_password(password.reveal()); !allowed)
    return allowed.error();
  auto made = scrypt(password, tls::random_text(salt_letters));
  if (!made)
    return failure{ec::overloaded,
                   "the node lacks 128 MiB of memory to hash a password; try again"};
  return *std::move(made);
}

bool fits_password(const secret& password, const std::string& hash) {
  const auto salt = hash.starts_with(scrypt_mark) ? hash.substr(scrypt_mark.size(), salt_letters)
                                                  : std::string(salt_letters, '0');
  const auto made = scrypt(password, salt);
  return made && made->size() == hash.size() &&
         CRYPTO_memcmp(made->data(), hash.data(), hash.size()) == 0;
}

std::string mark_of(const secret& password, const std::string& hash) {
  static const auto own = tls::random_text(random_letters);
  const auto key = own + hash;
  digest made{};
  HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), bytes_of(password.reveal()),
       password.reveal().size(), made.data(), nullptr);
  return in_hex(made);
}

} // namespace waybill
