#include "tests/node/amqp_peer.hpp"

#include "storage/amqp/field_table.hpp"

#include <catch2/catch.hpp>

#include <array>

#include <arpa/inet.h>
#include <poll.h>
#include <unistd.h>

namespace waybill::test {

namespace amqp_id = amqp::id;

amqp_peer::amqp_peer(std::uint16_t port)
    : socket_{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)} {
  sockaddr_in to{};
  to.sin_family = AF_INET;
  to.sin_port = htons(port);
  to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  REQUIRE(::connect(socket_, reinterpret_cast<const sockaddr*>(&to), sizeof to) == 0);
}

amqp_peer::~amqp_peer() { ::close(socket_); }

bool amqp_peer::send(std::string_view bytes, std::chrono::milliseconds patience) {
  unsent_ += bytes;
  while (!unsent_.empty()) {
    pollfd writable{socket_, POLLOUT, 0};
    const auto count =
        ::poll(&writable, 1, static_cast<int>(patience.count())) == 1
            ? ::send(socket_, unsent_.data(), unsent_.size(), MSG_NOSIGNAL | MSG_DONTWAIT)
            : -1;
    if (count <= 0)
      return false;
    unsent_.erase(0, static_cast<std::size_t>(count));
  }
  return true;
}

bool amqp_peer::read_more(std::chrono::milliseconds patience) {
  pollfd readable{socket_, POLLIN, 0};
  if (::poll(&readable, 1, static_cast<int>(patience.count())) != 1)
    return false;
  std::array<char, 65'536> some{};
  const auto count = ::read(socket_, some.data(), some.size());
  has_ended_ = count <= 0;
  if (!has_ended_)
    unread_.append(some.data(), static_cast<std::size_t>(count));
  return !has_ended_;
}

amqp_peer::heard amqp_peer::next(std::chrono::milliseconds patience) {
  send({}, std::chrono::milliseconds{0});
  for (;;) {
    std::string_view rest = unread_;
    const auto cut = amqp::cut_frame(rest, UINT32_MAX);
    const auto* const found = std::get_if<amqp::frame>(&cut);
    if (!found && !read_more(patience))
      return {};
    if (!found)
      continue;
    heard told{amqp::id_of(*found)};
    if (found->type == amqp::frame_type::method)
      told.arguments = found->payload.substr(4);
    unread_.erase(0, unread_.size() - rest.size());
    if (told.what != amqp::method_id{})
      return told;
  }
}

bool amqp_peer::is_dropped() {
  while (read_more(usual_patience))
    unread_.clear();
  return has_ended_;
}

amqp_peer& amqp_peer::open(std::chrono::seconds heartbeat) {
  using namespace std::string_view_literals;
  send(amqp::protocol_header);
  REQUIRE(next().what == amqp_id::connection_start);
  const auto able = amqp::table_builder{}.yes("connection.blocked").bytes();
  say(amqp_id::connection_start_ok, 0)
      .long_text(amqp::table_builder{}.table("capabilities", able).bytes())
      .short_text("PLAIN")
      .long_text("\0guest\0guest"sv)
      .short_text("en_US");
  const auto tune = next();
  REQUIRE(tune.what == amqp_id::connection_tune);
  amqp::wire_reader offered{tune.arguments};
  const auto channels = offered.u16();
  frame_max = offered.u32();
  offered_heartbeat = offered.u16();
  say(amqp_id::connection_tune_ok, 0)
      .u16(channels)
      .u32(frame_max)
      .u16(static_cast<std::uint16_t>(heartbeat.count()));
  say(amqp_id::connection_open, 0).short_text("/").u16(0);
  REQUIRE(next().what == amqp_id::connection_open_ok);
  say(amqp_id::channel_open).u8(0);
  REQUIRE(next().what == amqp_id::channel_open_ok);
  return *this;
}

amqp_peer::heard amqp_peer::declare_queue(std::string_view name) {
  say(amqp_id::queue_declare).u16(0).short_text(name).u8(2).u32(0);
  return next();
}

amqp_peer::heard amqp_peer::declare_exchange(std::string_view name) {
  say(amqp_id::exchange_declare).u16(0).short_text(name).short_text("direct").u8(2).u32(0);
  return next();
}

amqp_peer::heard amqp_peer::bind(std::string_view queue, std::string_view key) {
  say(amqp_id::queue_bind)
      .u16(0)
      .short_text(queue)
      .short_text("amq.direct")
      .short_text(key)
      .u8(0)
      .u32(0);
  return next();
}

void amqp_peer::select_confirms() {
  say(amqp_id::confirm_select).u8(0);
  REQUIRE(next().what == amqp_id::confirm_select_ok);
}

void amqp_peer::consume(std::string_view queue) {
  say(amqp_id::basic_consume).u16(0).short_text(queue).short_text({}).u8(0).u32(0);
  REQUIRE(next().what == amqp_id::basic_consume_ok);
}

void amqp_peer::publish(std::string_view queue, std::string_view body, std::string_view exchange) {
  say(amqp_id::basic_publish).u16(0).short_text(exchange).short_text(queue).u8(0);
  amqp::write_content(unsent_, 1, {std::string_view{"\0\0", 2}, body}, frame_max);
}

} // namespace waybill::test
