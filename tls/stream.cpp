// Moves a TLS session's bytes over a KJ stream. KJ allows one write at a time, so reading never
// writes: TLS's own replies go out with the next write.
#include "tls/stream.hpp"

#include "tls/proxy_header.hpp"
#include "tls/socket_peer.hpp"

#include <kj/debug.h>

#include <algorithm>

namespace waybill::tls {

constexpr std::size_t drain_bytes = 16u << 10;

static result<void> peer_refused(std::string why) {
  return failure{ec::not_allowed, std::move(why)};
}

kj::Promise<bool> stream::peek(std::size_t size) {
  const auto there = unread_.size();
  if (there >= size)
    return true;
  ahead_.resize(size);
  unread_ = {ahead_.data(), there};
  return socket_->tryRead(ahead_.data() + there, size - there, size - there)
      .then([this, there, size](std::size_t count) {
        unread_ = {ahead_.data(), there + count};
        return unread_.size() == size;
      });
}

/// Asks for no byte that another protocol's client may keep back until it has an answer.
kj::Promise<void> stream::peek_proxy_prefix() {
  return peek(std::max<std::size_t>(unread_.size() + 1, 2))
      .then([this](bool is_open) -> kj::Promise<void> {
        if (is_open && proxy_version_of(unread_) == proxy_version::undecided)
          return peek_proxy_prefix();
        return kj::READY_NOW;
      });
}

kj::Promise<result<void>> stream::identify(const origin_policy& policy) {
  const auto peer = peer_of(socket());
  const bool is_private = peer.is_here && !peer.may_be_forwarder;
  origin_ = {peer.address, peer.is_unix, is_private && (peer.is_unix || policy.trusts_local_tcp),
             is_private, peer.port};
  const bool is_balancer = policy.is_balancer(peer.address);
  const bool needs_header = is_balancer && policy.requires_header && !peer.is_here;
  return peek_proxy_prefix().then([this, is_balancer, needs_header]() -> kj::Promise<result<void>> {
    const auto version = proxy_version_of(unread_);
    if (version == proxy_version::one)
      return peer_refused(
          "it uses version 1 of the PROXY protocol: configure it to send version 2");
    if (version == proxy_version::two && !is_balancer)
      return peer_refused("it uses the PROXY protocol, and is not listed in net.proxy-from");
    if (version == proxy_version::two)
      return read_proxy_header();
    if (needs_header && !unread_.empty()) // a health check may connect and say nothing
      return peer_refused("it is listed in net.proxy-from, and has sent no PROXY header");
    return result<void>{};
  });
}

kj::Promise<result<void>> stream::read_proxy_header() {
  return peek(proxy_header_bytes(unread_)).then([this](bool is_whole) {
    if (!is_whole)
      return peer_refused("its PROXY header is truncated");
    const auto header = std::exchange(unread_, {});
    const auto client = proxied_address(header);
    if (client && !client->empty())
      origin_.port = proxied_port(header);
    std::string{}.swap(ahead_);
    if (!client)
      return peer_refused("its PROXY header " + client.error().detail);
    origin_.is_local = false;
    origin_.is_private = origin_.is_private && (client->starts_with("127.") || *client == "::1");
    if (!client->empty())
      origin_.address = *client;
    return result<void>{};
  });
}

std::optional<uid_t> stream::system_user() const {
  return origin_.is_local ? system_user_at(socket()) : std::nullopt;
}

kj::Promise<bool> stream::is_asked_for_tls() {
  return peek(2).then(
      [this](bool is_open) { return is_open && begins_handshake(unread_[0], unread_[1]); });
}

kj::Promise<bool> stream::secure(std::unique_ptr<session> by) {
  session_ = std::move(by);
  if (!unread_.empty()) {
    const auto room = session_->room();
    session_->came(take_unread(room));
  }
  return shake_hands();
}

kj::Promise<bool> stream::shake_hands() {
  const bool is_done = session_->shake_hands();
  // A line that refuses writes may still have the reason waiting to be read.
  return flush().catch_([](kj::Exception&&) {}).then([this, is_done]() -> kj::Promise<bool> {
    if (is_done || session_->ended())
      return is_done;
    return fill().then([this] { return shake_hands(); });
  });
}

kj::Promise<void> stream::fill() {
  const auto room = session_->room();
  return kj::evalNow([&] { return socket_->tryRead(room.data(), 1, room.size()); })
      .then([this](std::size_t count) { session_->came(count); },
            [this](kj::Exception&&) { session_->came(0); });
}

kj::Promise<void> stream::flush() {
  if (session_->output_bytes() == 0)
    return kj::READY_NOW;
  auto bytes = kj::heap<std::string>(session_->take_output());
  return kj::evalNow([&] { return socket_->write(bytes->data(), bytes->size()); })
      .attach(kj::mv(bytes));
}

kj::Promise<void> stream::linger() {
  if (session_)
    session_->close();
  return (session_ ? flush() : kj::Promise<void>{kj::READY_NOW})
      .then([this] {
        socket_->shutdownWrite();
        return drain();
      })
      .catch_([](kj::Exception&&) {});
}

kj::Promise<void> stream::drain() {
  auto ignored = kj::heapArray<char>(drain_bytes);
  auto read = socket_->tryRead(ignored.begin(), ignored.size(), ignored.size());
  return read.then([this, ignored = kj::mv(ignored)](std::size_t count) -> kj::Promise<void> {
    if (count < ignored.size())
      return kj::READY_NOW;
    return drain();
  });
}

kj::Exception stream::end_of_session() const {
  return kj::Exception{kj::Exception::Type::DISCONNECTED, __FILE__, __LINE__,
                       kj::heapString(session_->ended()->words.c_str())};
}

kj::Promise<std::size_t> stream::tryRead(void* into, std::size_t least, std::size_t most) {
  auto* const bytes = static_cast<char*>(into);
  if (session_)
    return read_secured({bytes, most}, least, 0);
  if (unread_.empty())
    return socket_->tryRead(into, least, most);
  const auto there = take_unread({bytes, most});
  if (there >= least)
    return there;
  return socket_->tryRead(bytes + there, least - there, most - there)
      .then([there](std::size_t more) { return there + more; });
}

std::size_t stream::take_unread(std::span<char> into) {
  const auto count = unread_.copy(into.data(), into.size());
  unread_.remove_prefix(count);
  return count;
}

kj::Promise<std::size_t> stream::read_secured(std::span<char> into, std::size_t least,
                                              std::size_t there) {
  there += session_->read(into.subspan(there));
  if (there >= least)
    return there;
  if (!session_->ended())
    return fill().then([this, into, least, there] { return read_secured(into, least, there); });
  if (session_->ended()->what == trouble::kind::closed)
    return there;
  return end_of_session();
}

kj::Promise<void> stream::write(const void* bytes, std::size_t size) {
  if (!session_)
    return socket_->write(bytes, size);
  return write_secured({{static_cast<const char*>(bytes), size}});
}

kj::Promise<void> stream::write(kj::ArrayPtr<const kj::ArrayPtr<const kj::byte>> pieces) {
  if (!session_)
    return socket_->write(pieces);
  std::vector<std::string_view> parts;
  parts.reserve(pieces.size());
  for (const auto each : pieces)
    parts.emplace_back(each.asChars().begin(), each.size());
  return write_secured(std::move(parts));
}

kj::Promise<void> stream::write_secured(std::vector<std::string_view> parts) {
  drop_front(parts, session_->write(parts));
  if (!session_->can_write())
    return end_of_session();
  if (parts.empty())
    return flush();
  return flush().then(
      [this, parts = std::move(parts)]() mutable { return write_secured(std::move(parts)); });
}

} // namespace waybill::tls
