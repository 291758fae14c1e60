// What the kernel says of the other end of a connection.
#include "tls/socket_peer.hpp"

#include <catch2/catch.hpp>

#include <array>

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

using namespace waybill;

TEST_CASE("the other end of a connection over loopback is known while it is there, and no longer") {
  sockaddr_in at{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
  auto* const any = reinterpret_cast<sockaddr*>(&at);
  socklen_t size = sizeof at;
  const int door = ::socket(AF_INET, SOCK_STREAM, 0), client = ::socket(AF_INET, SOCK_STREAM, 0);
  REQUIRE((::bind(door, any, size) == 0 && ::listen(door, 1) == 0 &&
           ::getsockname(door, any, &size) == 0 && ::connect(client, any, size) == 0));
  const int served = ::accept(door, nullptr, nullptr);
  CHECK(tls::peer_of(served).address == "127.0.0.1");
  CHECK(tls::peer_of(served).is_here);
  CHECK(tls::system_user_at(served) == ::geteuid());
  CHECK(tls::system_user_at(client) == ::geteuid());
  ::close(client);
  char nothing = 0;
  REQUIRE(::recv(served, &nothing, 1, 0) == 0);
  CHECK_FALSE(tls::system_user_at(served)); // and not root, as the kernel says of what is closed
  CHECK_FALSE(tls::system_user_at(door));
  ::close(served);
  ::close(door);
}

TEST_CASE("the other end of a Unix socket is known") {
  std::array<int, 2> ends{};
  REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()) == 0);
  CHECK(tls::peer_of(ends[0]).is_unix);
  CHECK(tls::system_user_at(ends[0]) == ::geteuid());
  for (const int each : ends)
    ::close(each);
}
