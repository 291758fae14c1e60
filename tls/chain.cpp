// Runs OpenSSL's verification to its end, past every error, to learn the whole path.
#include "tls/chain.hpp"

#include "tls/openssl.hpp"

#include <algorithm>
#include <array>
#include <functional>

namespace waybill::tls {

namespace {

void free_borrowed(STACK_OF(X509) * all) { sk_X509_free(all); }
using borrowed_certificates = std::unique_ptr<STACK_OF(X509), decltype(&free_borrowed)>;

borrowed_certificates borrow_all(const std::vector<x509_ptr>& all) {
  borrowed_certificates made{sk_X509_new_null(), free_borrowed};
  for (const auto& each : all)
    sk_X509_push(made.get(), each.get());
  return made;
}

/// Notes the first error that the path itself does not show.
int note_defect(int is_good, X509_STORE_CTX* check) {
  constexpr std::array seen_in_path{X509_V_ERR_CERT_HAS_EXPIRED,
                                    X509_V_ERR_CERT_NOT_YET_VALID,
                                    X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT,
                                    X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY,
                                    X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE,
                                    X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN,
                                    X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT};
  auto& defect = *static_cast<std::string*>(X509_STORE_CTX_get_app_data(check));
  const int error = X509_STORE_CTX_get_error(check);
  if (is_good || !defect.empty() || std::ranges::count(seen_in_path, error) > 0)
    return 1;
  defect = X509_verify_cert_error_string(error);
  if (auto* const faulty = X509_STORE_CTX_get_current_cert(check);
      faulty && X509_STORE_CTX_get_error_depth(check) > 0)
    defect += " of the CA \"" + facts_of(*faulty).subject + "\"";
  return 1;
}

} // namespace

result<checked_chain> check_chain(const std::string& chain, purpose use,
                                  const std::string& authorities) {
  const auto shown = parse_certificates(chain);
  auto named = authorities.empty() ? result<std::vector<x509_ptr>>{std::vector<x509_ptr>{}}
                                   : parse_certificates(authorities);
  if (!shown || !named)
    return shown ? named.error() : shown.error();
  // OpenSSL takes the first valid issuer, so a renewed CA must come before the one it replaces.
  std::ranges::sort(*named, std::greater{},
                    [](const x509_ptr& each) { return facts_of(*each).ends; });
  const auto between = borrow_all(*shown), trusted = borrow_all(*named);
  const std::unique_ptr<X509_STORE, freed_by<X509_STORE_free>> store{X509_STORE_new()};
  const std::unique_ptr<X509_STORE_CTX, freed_by<X509_STORE_CTX_free>> check{X509_STORE_CTX_new()};
  if (authorities.empty())
    X509_STORE_set_default_paths(store.get());
  X509_STORE_CTX_init(check.get(), store.get(), shown->front().get(), between.get());
  if (!authorities.empty())
    X509_STORE_CTX_set0_trusted_stack(check.get(), trusted.get());
  X509_STORE_CTX_set_default(check.get(), use == purpose::server ? "ssl_server" : "ssl_client");
  checked_chain made;
  X509_STORE_CTX_set_app_data(check.get(), &made.defect);
  X509_STORE_CTX_set_verify_cb(check.get(), note_defect);
  X509_verify_cert(check.get());
  const auto* const path = X509_STORE_CTX_get0_chain(check.get());
  for (int i = 0; i < sk_X509_num(path); ++i) {
    auto* const each = sk_X509_value(path, i);
    made.path.push_back(facts_of(*each));
    made.is_complete = X509_self_signed(each, 0) == 1;
    made.is_trusted |= i >= X509_STORE_CTX_get_num_untrusted(check.get()) ||
                       std::ranges::any_of(*named, [each](const x509_ptr& anchor) {
                         return X509_cmp(anchor.get(), each) == 0;
                       });
  }
  if (made.path.empty())
    return failure{ec::bad_argument, "cannot be checked: " + last_error()};
  ERR_clear_error();
  return made;
}

} // namespace waybill::tls
