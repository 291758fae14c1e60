// Socket options for both ends of a client's connection. They let the kernel notice a peer that
// vanished because its machine or network failed.
#pragma once

#include <kj/async-io.h>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace waybill {

/// Bytes that the peer does not take for so long end the connection.
inline constexpr int untaken_ms_max = 20'000;

/// Probes an idle connection after 5 s, and gives it up after three probes without an answer.
inline void watch_for_silence(kj::AsyncIoStream& stream) {
  const auto set = [&stream](int level, int option, int value) {
    try {
      stream.setsockopt(level, option, &value, sizeof value);
    } catch (const kj::Exception&) {
      // Not a TCP socket, or an old kernel: calls to the peer have their own time-outs.
    }
  };
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
  set(IPPROTO_TCP, TCP_KEEPIDLE, 5);
  set(IPPROTO_TCP, TCP_KEEPINTVL, 3);
  set(IPPROTO_TCP, TCP_KEEPCNT, 3);
  set(IPPROTO_TCP, TCP_USER_TIMEOUT, untaken_ms_max);
}

} // namespace waybill
