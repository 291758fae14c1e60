// Parses PEM certificates and keys, and extracts a certificate's facts.
#include "tls/openssl.hpp"

#include <algorithm>
#include <array>
#include <ctime>

#include <arpa/inet.h>

namespace waybill::tls {

namespace {

constexpr std::size_t shown_bytes_max = 300;

/// The peer chooses a certificate's texts, and they go into logs.
std::string printable(std::string text) {
  text.resize(std::min(text.size(), shown_bytes_max));
  std::ranges::replace_if(
      text, [](unsigned char c) { return c < 0x20 || c > 0x7e; }, '?');
  return text;
}

std::string text_of(const ASN1_STRING& from) {
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(&from)),
          static_cast<std::size_t>(ASN1_STRING_length(&from))};
}

std::string common_name(const X509_NAME& of) {
  const int at = X509_NAME_get_index_by_NID(&of, NID_commonName, -1);
  return at < 0 ? "" : printable(text_of(*X509_NAME_ENTRY_get_data(X509_NAME_get_entry(&of, at))));
}

wall_time time_of(const ASN1_TIME& from) {
  std::tm parts{};
  return ASN1_TIME_to_tm(&from, &parts) == 1 ? wall_time{std::chrono::seconds{::timegm(&parts)}}
                                             : wall_time{};
}

void add_name(certificate& to, const GENERAL_NAME& name) {
  if (name.type == GEN_DNS)
    to.hosts.push_back(text_of(*name.d.dNSName));
  if (name.type == GEN_EMAIL || name.type == GEN_URI)
    to.others.push_back(text_of(*name.d.ia5));
  if (name.type != GEN_IPADD)
    return;
  const auto bytes = text_of(*name.d.iPAddress);
  std::array<char, INET6_ADDRSTRLEN> digits{};
  if ((bytes.size() == 4 || bytes.size() == 16) &&
      ::inet_ntop(bytes.size() == 4 ? AF_INET : AF_INET6, bytes.data(), digits.data(),
                  digits.size()))
    to.addresses.emplace_back(digits.data());
}

std::string fingerprint_of(const X509& from) {
  std::array<unsigned char, 32> digest{};
  X509_digest(&from, EVP_sha256(), digest.data(), nullptr);
  std::string text = "sha256:";
  for (const auto byte : digest)
    for (const int shift : {4, 0})
      text += "0123456789abcdef"[(byte >> shift) & 0xf];
  return text;
}

bio_ptr reader_of(std::string_view text) {
  return bio_ptr{BIO_new_mem_buf(text.empty() ? "" : text.data(), static_cast<int>(text.size()))};
}

/// Without this callback OpenSSL would ask on the terminal.
int no_pass_phrase(char*, int, int, void*) { return -1; }

} // namespace

std::string last_error() {
  const auto* words = ERR_reason_error_string(ERR_peek_error());
  ERR_clear_error();
  return words ? words : "OpenSSL gives no reason";
}

result<std::vector<x509_ptr>> parse_certificates(std::string_view pem) {
  ERR_clear_error();
  const auto from = reader_of(pem);
  std::vector<x509_ptr> all;
  while (x509_ptr next{PEM_read_bio_X509(from.get(), nullptr, no_pass_phrase, nullptr)})
    all.push_back(std::move(next));
  const bool is_at_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  ERR_clear_error();
  if (!is_at_end)
    return failure{ec::bad_argument, "has a certificate that is truncated or damaged"};
  if (all.empty())
    return failure{ec::bad_argument, "holds no certificate in PEM (-----BEGIN CERTIFICATE-----)"};
  return all;
}

result<pkey_ptr> parse_key(std::string_view pem) {
  pkey_ptr key{PEM_read_bio_PrivateKey(reader_of(pem).get(), nullptr, no_pass_phrase, nullptr)};
  ERR_clear_error();
  if (!key)
    return failure{ec::bad_argument, "holds no complete, unencrypted private key in PEM"};
  return key;
}

certificate facts_of(X509& from) {
  certificate made;
  const std::unique_ptr<GENERAL_NAMES, freed_by<GENERAL_NAMES_free>> names{
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(&from, NID_subject_alt_name, nullptr, nullptr))};
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i)
    add_name(made, *sk_GENERAL_NAME_value(names.get(), i));
  made.subject = common_name(*X509_get_subject_name(&from));
  made.issuer = common_name(*X509_get_issuer_name(&from));
  made.begins = time_of(*X509_get0_notBefore(&from));
  made.ends = time_of(*X509_get0_notAfter(&from));
  made.fingerprint = fingerprint_of(from);
  return made;
}

bool certificate::is_of_node(const std::string& node) const {
  const auto& names = is_address(node) ? addresses : hosts; // a node may be called by its address
  return std::ranges::find(names, node) != names.end();
}

std::string certificate::names_text() const {
  std::string text;
  for (const auto* kind : {&hosts, &addresses, &others})
    for (const auto& each : *kind)
      text += (text.empty() ? "" : ", ") + each;
  return text.empty() ? "\"" + subject + "\", without any usable name" : printable(text);
}

result<std::vector<certificate>> read_certificates(std::string_view pem) {
  const auto parsed = parse_certificates(pem);
  if (!parsed)
    return parsed.error();
  std::vector<certificate> all;
  for (const auto& each : *parsed)
    all.push_back(facts_of(*each));
  return all;
}

bool is_address(const std::string& text) {
  in6_addr ignored{};
  return ::inet_pton(AF_INET, text.c_str(), &ignored) == 1 ||
         ::inet_pton(AF_INET6, text.c_str(), &ignored) == 1;
}

wall_time time_now() {
  return std::chrono::time_point_cast<std::chrono::milliseconds>(std::chrono::system_clock::now());
}

} // namespace waybill::tls
