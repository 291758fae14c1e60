// Parses SCRAM's messages, and computes its keys with OpenSSL.
#include "actors/access/scram.hpp"

#include "storage/model/assert.hpp"
#include "storage/model/encodings.hpp"
#include "tls/authority.hpp"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <algorithm>

namespace waybill {

namespace {

/// The least that clients accept. Stored verifiers depend on it, and on `scram_hash::salt`.
constexpr int scram_iterations = 4'096;
constexpr std::size_t scram_message_bytes_max = 1'024, scram_nonce_letters = 32;

class scram_hash {
public:
  explicit scram_hash(scram_mechanism mechanism)
      : type_{mechanism == scram_mechanism::sha_256 ? EVP_sha256() : EVP_sha512()} {}

  [[nodiscard]] std::size_t size() const { return static_cast<std::size_t>(EVP_MD_size(type_)); }

  [[nodiscard]] std::string of(std::string_view text) const {
    std::string out(size(), '\0');
    const auto status = EVP_Digest(text.data(), text.size(), output(out), nullptr, type_, nullptr);
    WAYBILL_ASSERT(status == 1);
    return out;
  }

  [[nodiscard]] std::string hmac(const std::string& key, std::string_view text) const {
    std::string out(size(), '\0');
    const auto* const made = HMAC(type_, key.data(), static_cast<int>(key.size()), input(text),
                                  text.size(), output(out), nullptr);
    WAYBILL_ASSERT(made);
    return out;
  }

  [[nodiscard]] std::string salt(const std::string& user_name) const {
    return of("waybill-scram:" + user_name).substr(0, 18);
  }

  /// As `user_token::scram` has it.
  [[nodiscard]] std::string verifier(const std::string& user_name, const secret& token) const {
    const auto text = token.reveal();
    const auto user_salt = salt(user_name);
    std::string salted(size(), '\0');
    const auto status =
        PKCS5_PBKDF2_HMAC(text.data(), static_cast<int>(text.size()), input(user_salt),
                          static_cast<int>(user_salt.size()), scram_iterations, type_,
                          static_cast<int>(size()), output(salted));
    WAYBILL_ASSERT(status == 1);
    auto client_key = hmac(salted, "Client Key");
    const auto keys = of(client_key) + hmac(salted, "Server Key");
    OPENSSL_cleanse(salted.data(), salted.size());
    OPENSSL_cleanse(client_key.data(), client_key.size());
    return base64(keys);
  }

private:
  static const unsigned char* input(std::string_view text) {
    return reinterpret_cast<const unsigned char*>(text.data());
  }
  static unsigned char* output(std::string& text) {
    return reinterpret_cast<unsigned char*>(text.data());
  }

  const EVP_MD* type_;
};

std::string scram_keys(const user_token& token, scram_mechanism mechanism) {
  return base64_decoded(token.scram[static_cast<std::size_t>(mechanism)]).value_or("");
}

/// Removes the text up to the next comma, and that comma.
std::string_view take_attribute(std::string_view& message) {
  const auto attribute = message.substr(0, message.find(','));
  message.remove_prefix(std::min(attribute.size() + 1, message.size()));
  return attribute;
}

failure bad_scram_message(const char* what) {
  return {ec::not_allowed, std::string{"the client's SCRAM message "} + what};
}

} // namespace

std::optional<scram_mechanism> scram_mechanism_named(std::string_view name) {
  const auto* const found = std::ranges::find(scram_mechanism_names, name);
  if (found == scram_mechanism_names.end())
    return std::nullopt;
  return static_cast<scram_mechanism>(found - scram_mechanism_names.begin());
}

void add_scram_verifiers(user& to, const secret& token) {
  const auto found = std::ranges::find(to.tokens, token_hash(token), &user_token::hash);
  for (std::size_t i = 0; found != to.tokens.end() && i < found->scram.size(); ++i)
    if (found->scram[i].empty())
      found->scram[i] = scram_hash{static_cast<scram_mechanism>(i)}.verifier(to.name, token);
}

result<scram_exchange> scram_exchange::begin(scram_mechanism mechanism,
                                             std::string_view client_first) {
  if (client_first.size() > scram_message_bytes_max)
    return bad_scram_message("is longer than 1,024 bytes");
  auto rest = client_first;
  const auto binding = take_attribute(rest), acts_as = take_attribute(rest);
  const auto bare = rest;
  const auto name = take_attribute(rest), nonce = take_attribute(rest);
  if (binding.starts_with("p="))
    return bad_scram_message("requires channel binding, which is not supported");
  if ((binding != "n" && binding != "y") || !name.starts_with("n=") || !nonce.starts_with("r="))
    return bad_scram_message("is malformed: it must begin with n,,n=USER,r=NONCE");
  scram_exchange made;
  made.mechanism_ = mechanism;
  made.user_name_ = name.substr(2); // no valid name has a character that SCRAM escapes
  if (!acts_as.empty() && acts_as != "a=" + made.user_name_)
    return bad_scram_message("asks to act as another user: leave the authorization id empty");
  made.gs2_header_ = client_first.substr(0, client_first.size() - bare.size());
  made.nonce_ = std::string{nonce.substr(2)} + tls::random_text(scram_nonce_letters);
  made.server_first_ = "r=" + made.nonce_ +
                       ",s=" + base64(scram_hash{mechanism}.salt(made.user_name_)) +
                       ",i=" + std::to_string(scram_iterations);
  made.transcript_ = std::string{bare} + "," + made.server_first_ + ",";
  return made;
}

result<void> scram_exchange::read_proof(std::string_view client_final) {
  constexpr std::string_view proof_mark = ",p=";
  const auto end = client_final.rfind(proof_mark);
  if (end == std::string_view::npos)
    return bad_scram_message("has no proof");
  auto rest = client_final.substr(0, end);
  const auto binding = take_attribute(rest), nonce = take_attribute(rest);
  // Older versions of librdkafka repeat their own nonce before the combined one.
  if (binding != "c=" + base64(gs2_header_) || !nonce.starts_with("r=") || !nonce.ends_with(nonce_))
    return bad_scram_message("does not belong to this exchange");
  transcript_ += client_final.substr(0, end);
  proof_ = base64_decoded(client_final.substr(end + proof_mark.size())).value_or("");
  return {};
}

const user_token* scram_exchange::proved_token(const user_table& users) const {
  const scram_hash hash{mechanism_};
  const auto* const who = users.find(user_name_);
  if (!who || proof_.size() != hash.size())
    return nullptr;
  for (const auto& token : who->tokens) {
    const auto keys = scram_keys(token, mechanism_);
    if (keys.size() != 2 * hash.size())
      continue;
    auto client_key = hash.hmac(keys.substr(0, hash.size()), transcript_);
    std::ranges::transform(client_key, proof_, client_key.begin(), std::bit_xor<char>{});
    const auto stored_key = hash.of(client_key);
    OPENSSL_cleanse(client_key.data(), client_key.size());
    if (CRYPTO_memcmp(stored_key.data(), keys.data(), hash.size()) == 0)
      return &token;
  }
  return nullptr;
}

std::string scram_exchange::server_final(const user_token& proved) const {
  const scram_hash hash{mechanism_};
  return "v=" + base64(hash.hmac(scram_keys(proved, mechanism_).substr(hash.size()), transcript_));
}

} // namespace waybill
