// A TLS session over two buffers. OpenSSL's queue of errors belongs to the thread, which serves
// many connections. The queue is emptied before each call, or one connection's error would end
// another.
#include "tls/session.hpp"

#include "storage/model/assert.hpp"
#include "tls/openssl.hpp"
#include "tls/reasons.hpp"
#include "tls/resumption.hpp"

#include <algorithm>
#include <array>
#include <cstring>

namespace waybill::tls {

namespace {

/// A connection has the larger buffer only while input is heavy.
constexpr std::size_t input_bytes_few = 2u << 10, input_bytes_many = 120u << 10;
constexpr std::size_t record_bytes = 16u << 10;       ///< the most that TLS puts into one record
constexpr std::size_t record_overhead = 32;           ///< its head and its tag
constexpr std::size_t slice_bytes = 7 * record_bytes; ///< of one write to the line
/// Bounds the alerts for a peer that provokes them and reads none.
constexpr std::size_t output_bytes_max = 1u << 20;

/// Looking is much cheaper than clearing, which visits every slot of the queue.
void clear_errors() {
  if (ERR_peek_error() != 0)
    ERR_clear_error();
}

session& session_of(X509_STORE_CTX& check) {
  const auto* native =
      static_cast<SSL*>(X509_STORE_CTX_get_ex_data(&check, SSL_get_ex_data_X509_STORE_CTX_idx()));
  return *static_cast<session*>(SSL_get_app_data(native));
}

bool has_name(X509& shown, const certificate& facts, const expected& whom) {
  if (whom.what == expected::kind::node)
    return facts.is_of_node(whom.name);
  if (is_address(whom.name))
    return X509_check_ip_asc(&shown, whom.name.c_str(), 0) == 1;
  return X509_check_host(&shown, whom.name.data(), whom.name.size(),
                         X509_CHECK_FLAG_NEVER_CHECK_SUBJECT | X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS,
                         nullptr) == 1;
}

/// Whether all that this pinned certificate vouches for is one cluster. An intermediate, or a root
/// that may have some, signs for other servers too.
bool vouches_for_one_cluster(X509& pinned, const X509& own) {
  return X509_cmp(&pinned, &own) == 0 ||
         (X509_self_signed(&pinned, 0) == 1 && X509_get_pathlen(&pinned) == 0);
}

} // namespace

void drop_front(std::vector<std::string_view>& parts, std::size_t bytes) {
  auto first = parts.begin();
  for (; first != parts.end() && first->size() <= bytes; ++first)
    bytes -= first->size();
  if (first != parts.end())
    first->remove_prefix(bytes);
  parts.erase(parts.begin(), first);
}

/// How OpenSSL reaches the session's two buffers.
struct session::line {
  static int read(BIO* from, char* into, std::size_t most, std::size_t* count) {
    auto& s = *static_cast<session*>(BIO_get_data(from));
    BIO_clear_retry_flags(from);
    *count = std::min(most, s.input_end_ - s.input_begin_);
    if (*count == 0) {
      BIO_set_retry_read(from);
      return 0;
    }
    std::memcpy(into, s.input_.get() + s.input_begin_, *count);
    s.input_begin_ += *count;
    return 1;
  }

  static int write(BIO* to, const char* bytes, std::size_t size, std::size_t* count) {
    auto& s = *static_cast<session*>(BIO_get_data(to));
    if (s.output_.size() > output_bytes_max)
      return 0;
    s.output_.append(bytes, size);
    *count = size;
    return 1;
  }

  static BIO* of(session& owner) {
    static BIO_METHOD* const method = [] {
      auto* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "waybill");
      BIO_meth_set_read_ex(made, read);
      BIO_meth_set_write_ex(made, write);
      BIO_meth_set_ctrl(
          made, [](BIO*, int what, long, void*) { return what == BIO_CTRL_FLUSH ? 1L : 0L; });
      return made;
    }();
    auto* const made = BIO_new(method);
    WAYBILL_ASSERT(made != nullptr);
    BIO_set_data(made, &owner);
    BIO_set_init(made, 1);
    return made;
  }
};

session::session(context_ptr role) : role_{std::move(role)}, native_{SSL_new(role_->native_)} {
  WAYBILL_ASSERT(native_ != nullptr);
  auto* const both_ways = line::of(*this);
  SSL_set_bio(native_, both_ways, both_ways);
  SSL_set_app_data(native_, this);
  SSL_set_accept_state(native_);
}

session::session(context_ptr role, expected whom) : session{std::move(role)} {
  whom_ = std::move(whom);
  SSL_set_connect_state(native_);
  if (whom_->what == expected::kind::host && !is_address(whom_->name))
    SSL_set_tlsext_host_name(native_, whom_->name.c_str());
  offered_ = role_->tickets_ ? role_->tickets_->find(*whom_) : nullptr;
  if (offered_) // a duplicate, because OpenSSL spoils the state of a connection that breaks
    SSL_set_session(native_, ssl_session_ptr{SSL_SESSION_dup(offered_->state.get())}.get());
}

session::~session() { SSL_free(native_); }

bool session::is_resumed() const { return SSL_session_reused(native_) == 1; }

int session::keep_ticket(ssl_st* native, ssl_session_st* state) {
  const auto& s = *static_cast<session*>(SSL_get_app_data(native));
  ssl_session_ptr duplicate{SSL_SESSION_dup(state)};
  if (duplicate && s.whom_ && s.peer_ && !s.is_resumed() && SSL_version(native) >= TLS1_3_VERSION)
    s.role_->tickets_->keep(*s.whom_, {std::move(duplicate), *s.peer_, s.peer_ends_, s.anchor_,
                                       std::min(s.peer_ends_, s.anchor_ends_)});
  return 0;
}

// ---- The other side's certificate

int session::verify(x509_store_ctx_st* check, void*) { return session_of(*check).judge(*check); }

int session::spare_ended(int is_good, x509_store_ctx_st* check) {
  if (is_good || X509_STORE_CTX_get_error(check) != X509_V_ERR_CERT_HAS_EXPIRED)
    return is_good;
  const auto ended = facts_of(*X509_STORE_CTX_get_current_cert(check)).ends;
  if (time_now() >= ended + session_of(*check).role_->grace_)
    return 0;
  X509_STORE_CTX_set_error(check, X509_V_OK);
  return 1;
}

bool session::judge(x509_store_ctx_st& check) {
  auto& own = *X509_STORE_CTX_get0_cert(&check);
  auto shown = facts_of(own);
  SSL_set_num_tickets(native_, 0); // a client's certificate is checked at every connection
  const std::unique_ptr<STACK_OF(X509), void (*)(STACK_OF(X509)*)> pinned{
      sk_X509_new_null(), [](STACK_OF(X509) * all) { sk_X509_free(all); }};
  if (!role_->pinned_.empty()) {
    const auto* chain = X509_STORE_CTX_get0_untrusted(&check);
    for (int i = 0; i < sk_X509_num(chain); ++i)
      if (facts_of(*sk_X509_value(chain, i)).fingerprint == role_->pinned_)
        sk_X509_push(pinned.get(), sk_X509_value(chain, i));
    X509_STORE_CTX_set0_trusted_stack(&check, pinned.get());
    X509_STORE_CTX_set_flags(&check, X509_V_FLAG_PARTIAL_CHAIN);
  }
  X509_STORE_CTX_set_verify_cb(&check, spare_ended);
  const bool is_signed = X509_verify_cert(&check) == 1;
  const bool is_own_pin = sk_X509_num(pinned.get()) > 0 &&
                          vouches_for_one_cluster(*sk_X509_value(pinned.get(), 0), own);
  const bool needs_name = whom_ && (!is_own_pin || whom_->what == expected::kind::node);
  if (is_signed && (!needs_name || has_name(own, shown, *whom_))) {
    const auto* chain = X509_STORE_CTX_get0_chain(&check);
    const auto anchor = facts_of(*sk_X509_value(chain, sk_X509_num(chain) - 1));
    anchor_ = anchor.fingerprint;
    anchor_ends_ = anchor.ends;
    peer_ends_ = shown.ends;
    for (int i = 1; i < sk_X509_num(chain) - 1; ++i)
      peer_ends_ = std::min(peer_ends_, facts_of(*sk_X509_value(chain, i)).ends);
    peer_ = std::move(shown);
    return true;
  }
  if (is_signed)
    X509_STORE_CTX_set_error(&check, X509_V_ERR_HOSTNAME_MISMATCH);
  auto* const faulty = X509_STORE_CTX_get_current_cert(&check);
  ended_ = {trouble::kind::refused, why_refused(X509_STORE_CTX_get_error(&check), shown,
                                                faulty ? facts_of(*faulty) : shown)};
  return false;
}

// ---- The line

std::span<char> session::room() {
  WAYBILL_ASSERT(input_begin_ == input_end_);
  const auto wanted = input_end_ >= input_bytes_few ? input_bytes_many : input_bytes_few;
  if (wanted != input_size_) {
    input_ = std::make_unique_for_overwrite<char[]>(wanted);
    input_size_ = wanted;
  }
  return {input_.get(), input_size_};
}

void session::came(std::size_t bytes) {
  input_begin_ = 0;
  input_end_ = bytes;
  if (bytes == 0 && !ended_)
    ended_ = {trouble::kind::closed, "it has closed the connection"};
}

bool session::has_input() const {
  return !ended_ && (input_begin_ < input_end_ || SSL_pending(native_) > 0);
}

// ---- The payload --------------------------------------------------------------------------------

void session::look_at(int outcome) {
  const int error = SSL_get_error(native_, outcome);
  if (error == SSL_ERROR_WANT_READ)
    return;
  auto why = error == SSL_ERROR_ZERO_RETURN
                 ? trouble{trouble::kind::closed, "it has closed the connection"}
                 : why_failed();
  if (!ended_) // a refused certificate has its words already
    ended_ = std::move(why);
}

bool session::shake_hands() {
  if (ended_)
    return false;
  if (SSL_is_init_finished(native_) == 1)
    return true;
  clear_errors();
  const int outcome = SSL_do_handshake(native_);
  if (outcome != 1)
    look_at(outcome);
  if (outcome == 1 && offered_ && is_resumed()) {
    peer_ = offered_->peer;
    peer_ends_ = offered_->peer_ends;
    anchor_ = offered_->anchor;
  }
  return outcome == 1;
}

std::size_t session::read(std::span<char> into) {
  std::size_t all = 0;
  while (all < into.size() && has_input()) {
    std::size_t count = 0;
    clear_errors();
    if (const int outcome = SSL_read_ex(native_, into.data() + all, into.size() - all, &count);
        outcome != 1)
      look_at(outcome);
    all += count;
  }
  return all;
}

void session::seal(std::string_view bytes) {
  if (bytes.empty() || !can_write())
    return;
  std::size_t count = 0;
  clear_errors();
  if (SSL_write_ex(native_, bytes.data(), bytes.size(), &count) != 1)
    ended_ = why_failed();
}

void session::close() {
  if (!can_write() || SSL_is_init_finished(native_) != 1)
    return;
  clear_errors();
  SSL_shutdown(native_);
  clear_errors();
}

std::size_t session::write(std::span<const std::string_view> parts) {
  std::size_t taken = 0;
  for (auto each = parts.begin(); each != parts.end() && taken < slice_bytes; ++each)
    taken = std::min(taken + each->size(), slice_bytes);
  output_.reserve(output_.size() + taken + (taken / record_bytes + 2) * record_overhead);
  std::array<char, record_bytes> gathered; // not initialised, because it is large
  std::size_t there = 0, left = taken;
  for (auto each = parts.begin(); left > 0; ++each)
    for (auto part = each->substr(0, left); !part.empty();) {
      const bool is_whole = there == 0 && part.size() >= record_bytes;
      const auto count = is_whole ? part.size() - part.size() % record_bytes
                                  : std::min(part.size(), record_bytes - there);
      if (is_whole)
        seal(part.substr(0, count));
      else
        there += part.copy(gathered.data() + there, count);
      if (there == record_bytes)
        seal({gathered.data(), std::exchange(there, 0)});
      part.remove_prefix(count);
      left -= count;
    }
  seal({gathered.data(), there});
  return taken;
}

} // namespace waybill::tls
