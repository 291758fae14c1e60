// SHA-256 by OpenSSL.
#include "tls/sha256.hpp"

#include <openssl/sha.h>

#include <array>

namespace waybill::tls {

std::string sha256_hex(std::string_view bytes) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), digest.data());
  std::string text;
  for (const auto byte : digest)
    for (const int shift : {4, 0})
      text += "0123456789abcdef"[(byte >> shift) & 0xf];
  return text;
}

} // namespace waybill::tls
