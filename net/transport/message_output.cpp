// Only what the socket does not take at once is written through a promise.
#include "net/transport/message_output.hpp"

#include "storage/model/little_endian.hpp"

#include <algorithm>
#include <array>

#include <sys/socket.h>

namespace waybill {

namespace {

constexpr std::size_t idle_output_bytes_max = 2u << 10;

} // namespace

message_output::message_output(transport_socket socket, kj::Timer& timer, listener& owner)
    : socket_{socket}, timer_{timer}, owner_{owner}, turn_ends_{[this] { flush(nullptr); }},
      overdue_{[this] { flush(nullptr); }}, writing_{[this] { backlog_written(); }} {}

void message_output::write(segments message, urgency how) {
  if (is_closed_)
    return;
  const auto table = held_.size();
  held_.append(little_endian::padded_to_8(4 * (message.size() + 1)), '\0');
  little_endian::put(&held_[table], static_cast<std::uint32_t>(message.size() - 1));
  auto bytes = held_.size();
  for (auto at = table; const auto each : message) {
    little_endian::put(&held_[at += 4], static_cast<std::uint32_t>(each.size()));
    bytes += each.asBytes().size();
  }
  if (bytes > held_bytes_max)
    return flush(message);
  for (const auto each : message)
    held_.append(each.asChars().begin(), each.asChars().size());
  if (how == urgency::awaited || ++unhurried_ >= unhurried_max)
    turn_ends_.schedule();
  else if (table == 0)
    overdue_.await(timer_.afterDelay(held_duration_max));
}

void message_output::close() {
  flush(nullptr);
  is_closed_ = true;
}

void message_output::flush(segments more) {
  overdue_.cancel();
  unhurried_ = 0;
  if (held_.empty())
    return;
  auto sent = has_backlog() || socket_.descriptor < 0 ? 0 : send_now(more);
  std::string rest;
  const auto keep_unsent = [&](kj::ArrayPtr<const char> piece) {
    if (sent < piece.size())
      rest.append(piece.begin() + sent, piece.size() - sent);
    sent -= std::min(sent, piece.size());
  };
  keep_unsent({held_.data(), held_.size()});
  for (const auto each : more)
    keep_unsent(each.asChars());
  held_.clear();
  if (held_.capacity() > idle_output_bytes_max)
    held_.shrink_to_fit();
  if (!rest.empty())
    add_to_backlog(std::move(rest));
}

/// The write of the backlog meets any error again, and reports it.
std::size_t message_output::send_now(segments more) {
  std::array<iovec, 8> pieces{{{held_.data(), held_.size()}}};
  msghdr message{};
  message.msg_iov = pieces.data();
  message.msg_iovlen = std::min(pieces.size(), more.size() + 1);
  for (std::size_t i = 1; i < message.msg_iovlen; ++i)
    pieces[i] = {const_cast<capnp::word*>(more[i - 1].begin()), more[i - 1].asBytes().size()};
  const auto sent = ::sendmsg(socket_.descriptor, &message, MSG_DONTWAIT | MSG_NOSIGNAL);
  return sent < 0 ? 0 : static_cast<std::size_t>(sent);
}

void message_output::add_to_backlog(std::string bytes) {
  if (backlog_.size() > 1 && backlog_.back().size() + bytes.size() <= held_bytes_max)
    backlog_.back() += bytes;
  else
    backlog_.push_back(std::move(bytes));
  if (backlog_.size() == 1)
    write_backlog();
}

void message_output::write_backlog() {
  const auto& first = backlog_.front();
  writing_.await(kj::evalNow([&] { return socket_.stream.write(first.data(), first.size()); }));
}

void message_output::backlog_written() {
  try {
    writing_.take();
  } catch (kj::Exception& e) {
    is_closed_ = true;
    held_.clear();
    backlog_.clear();
    return owner_.failed(kj::mv(e));
  }
  backlog_.pop_front();
  if (has_backlog())
    write_backlog();
  else
    owner_.drained();
}

} // namespace waybill
