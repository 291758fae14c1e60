// Moves a TLS session's bytes over a KJ stream. KJ allows one write at a time, so reading never
// writes: TLS's own replies go out with the next write.
#include "net/tls/stream.hpp"

#include <kj/debug.h>

#include <algorithm>

namespace waybill::tls {

/// The RPC system reads a message in two or three parts. One system call brings all of a small one.
constexpr std::size_t read_ahead_bytes = 2u << 10;

kj::Promise<bool> stream::is_asked_for_tls() {
  return socket_->tryRead(first_.data(), first_.size(), first_.size()).then([this](std::size_t n) {
    unread_ = {first_.data(), n};
    return n == first_.size() && begins_handshake(first_[0], first_[1]);
  });
}

kj::Promise<bool> stream::secure(std::unique_ptr<session> by) {
  session_ = std::move(by);
  if (!unread_.empty())
    session_->came(std::exchange(unread_, {}).copy(session_->room().data(), first_.size()));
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
  return kj::evalNow([this] {
           socket_->shutdownWrite();
           return drain();
         })
      .catch_([](kj::Exception&&) {});
}

kj::Promise<void> stream::drain() {
  auto ignored = kj::heapArray<char>(4'096);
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
  const auto there = take_unread({bytes, most});
  if (there >= least)
    return there;
  const std::span rest{bytes + there, most - there};
  if (rest.size() >= read_ahead_bytes)
    return socket_->tryRead(rest.data(), least - there, rest.size())
        .then([there](std::size_t more) { return there + more; });
  ahead_.resize(read_ahead_bytes);
  return socket_->tryRead(ahead_.data(), least - there, ahead_.size())
      .then([this, rest, there](std::size_t more) {
        unread_ = {ahead_.data(), more};
        return there + take_unread(rest);
      });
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
  if (session_->ended())
    return end_of_session();
  if (parts.empty())
    return flush();
  return flush().then(
      [this, parts = std::move(parts)]() mutable { return write_secured(std::move(parts)); });
}

} // namespace waybill::tls
