// One read and one write at a time, each with a buffer that is small while the client is quiet.
#include "net/amqp/served_connection.hpp"

#include <cstring>

#include <netinet/in.h>
#include <netinet/tcp.h>

namespace waybill::amqp {

namespace {

constexpr std::size_t quiet_bytes = 4u << 10, busy_bytes = 256u << 10;

/// A consumer may work for minutes without reading. Heartbeats tell whether it is there.
void bear_untaken_bytes(kj::AsyncIoStream& line) {
  const int for_ever = 0;
  (void)kj::runCatchingExceptions(
      [&] { line.setsockopt(IPPROTO_TCP, TCP_USER_TIMEOUT, &for_ever, sizeof for_ever); });
}

} // namespace

served_connection::served_connection(broker& all, frontend::accepted_socket socket,
                                     all_of_them& among)
    : frontend::connection{std::move(socket)}, all_{all}, among_{among} {
  bear_untaken_bytes(stream_);
}

served_connection::~served_connection() {
  *alive_ = nullptr;
  is_woken_ = true;
  among_.erase(this);
}

kj::Promise<void> served_connection::serve_protocol() {
  link_.emplace(all_, *this, [this] { wake(); });
  among_.insert(this);
  if (!is_private_enough()) {
    log_refusal("it connected without TLS");
    link_->refuse({reply::access_refused, "this port requires TLS: connect with amqps://"});
  }
  auto over = kj::newPromiseAndFulfiller<void>();
  over_ = kj::mv(over.fulfiller);
  return over.promise.exclusiveJoin(read()).then([this] {
    *alive_ = nullptr;
    write_ = nullptr;
    return writing_.empty() ? linger() : kj::READY_NOW;
  });
}

// ---- Reading ------------------------------------------------------------------------------------

/// Moves what is unread to the front of a buffer that holds `needed` bytes. A busy client gets a
/// larger one if the node has the memory.
void served_connection::make_room(std::size_t needed) {
  const bool is_large = is_busy_ && input_memory_.try_resize(busy_bytes);
  const auto bytes = std::max({needed, unread_.size(), is_large ? busy_bytes : quiet_bytes});
  std::unique_ptr<char[]> before;
  if (bytes > input_bytes_ ||
      (bytes < input_bytes_ && !is_large && (unread_.empty() || input_memory_.bytes() == 0))) {
    before = std::exchange(input_, std::make_unique_for_overwrite<char[]>(bytes));
    input_bytes_ = bytes;
    input_memory_.resize(is_large ? busy_bytes : 0);
  }
  if (!unread_.empty())
    std::memmove(input_.get(), unread_.data(), unread_.size());
  unread_ = {input_.get(), unread_.size()};
}

/// Never ends by itself: `over_` does that.
kj::Promise<void> served_connection::read() {
  const auto needed = link_->take(unread_);
  if (needed == 0) {
    if (input_memory_.bytes() == 0 && input_bytes_ > std::max(unread_.size(), quiet_bytes)) {
      is_busy_ = false; // thousands may wait like this
      make_room(0);
    }
    auto again = kj::newPromiseAndFulfiller<void>();
    may_read_ = kj::mv(again.fulfiller);
    return again.promise.then([this] { return read(); });
  }
  make_room(needed);
  char* const end = input_.get() + unread_.size();
  return kj::evalNow([this, end] { return stream_.tryRead(end, 1, input_bytes_ - unread_.size()); })
      .catch_([](kj::Exception&&) { return std::size_t{0}; })
      .then([this](std::size_t count) -> kj::Promise<void> {
        if (count == 0) {
          link_->vanished();
          return kj::NEVER_DONE;
        }
        unread_ = {input_.get(), unread_.size() + count};
        is_busy_ = unread_.size() >= quiet_bytes;
        link_->heard();
        return kj::evalLater([this] { return read(); }); // other clients have their turn
      });
}

// ---- Writing ------------------------------------------------------------------------------------

void served_connection::wake() {
  if (!std::exchange(is_woken_, true))
    all_.on().later([alive = alive_] {
      if (*alive)
        (*alive)->flush();
    });
}

void served_connection::flush() {
  is_woken_ = false;
  link_->flush();
  write();
  if (may_read_.get())
    std::exchange(may_read_, nullptr)->fulfill();
  if (link_->is_over())
    over_->fulfill();
}

void served_connection::write() {
  if (!writing_.empty())
    return;
  writing_ = link_->take_output();
  if (writing_.empty())
    return;
  write_ = kj::evalNow([this] { return stream_.write(writing_.data(), writing_.size()); })
               .then(
                   [this] {
                     writing_.clear();
                     writing_.shrink_to_fit();
                     link_->written();
                   },
                   [this](kj::Exception&&) { link_->vanished(); })
               .eagerlyEvaluate(nullptr);
}

} // namespace waybill::amqp
