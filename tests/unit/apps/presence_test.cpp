// Whether a node can be there: on ports of this test's own.
#include "apps/waybill/common/presence.hpp"

#include <arpa/inet.h>
#include <catch2/catch.hpp>
#include <fcntl.h>
#include <fstream>
#include <sys/socket.h>
#include <sys/wait.h>
#include <thread>
#include <unistd.h>

using namespace waybill::cli;
using namespace std::chrono_literals;

namespace {

/// A port of 127.0.0.1 that nobody else gets. Nothing listens there until it is told to.
class own_port {
public:
  own_port() : socket_{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)} {
    sockaddr_in at{};
    at.sin_family = AF_INET;
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    auto* address = reinterpret_cast<sockaddr*>(&at);
    socklen_t size = sizeof at;
    REQUIRE(::bind(socket_, address, size) == 0);
    REQUIRE(::getsockname(socket_, address, &size) == 0);
    number_ = ntohs(at.sin_port);
  }
  ~own_port() { ::close(socket_); }
  own_port(const own_port&) = delete;
  own_port& operator=(const own_port&) = delete;
  void listen() const { REQUIRE(::listen(socket_, 1) == 0); }
  [[nodiscard]] place at(const std::string& host) const { return {host, number_}; }

private:
  int socket_;
  std::uint16_t number_ = 0;
};

} // namespace

TEST_CASE("a node can be where something listens, and where this machine cannot tell",
          "[presence]") {
  const own_port open, shut;
  open.listen();
  CHECK(look_for_node({open.at("127.0.0.1")}, 0ms) == presence::possible);
  CHECK(look_for_node({shut.at("127.0.0.1"), open.at("127.0.0.1")}, 0ms) == presence::possible);
  // No name is looked up for that.
  CHECK(look_for_node({shut.at("depot.invalid")}, 0ms) == presence::possible);
}

TEST_CASE("where nothing listens on this machine, no node is there", "[presence]") {
  const own_port shut;
  if (has_young_process("waybilld", 61s, "rpc", {shut.at("127.0.0.1")}))
    return; // another test's node: it may be about to listen
  CHECK(look_for_node({shut.at("127.0.0.1")}, 0ms) == presence::none);
  CHECK(look_for_node({shut.at("localhost")}, 0ms) == presence::none);
}

TEST_CASE("a process is found by its name, its age and a thread that it has not", "[presence]") {
  std::string own_name;
  std::getline(std::ifstream{"/proc/self/comm"}, own_name);
  CHECK(has_young_process(own_name, 1h, "rpc", {}));
  CHECK_FALSE(has_young_process(own_name, 1h, own_name, {})); // its first thread has its name
  CHECK_FALSE(has_young_process("no such process", 1h, "rpc", {}));
}

TEST_CASE("a process whose flags send it to another port is not waited for", "[presence]") {
  // A shell that has the flag among its arguments, under a name that nobody else has.
  int gate[2];
  REQUIRE(::pipe2(gate, O_CLOEXEC) == 0);
  const auto child = ::fork();
  REQUIRE(child >= 0);
  if (child == 0) {
    ::dup2(gate[0], 0);
    ::execl("/bin/sh", "sh", "-c", "printf presence-test > /proc/$$/comm; read end", "sh",
            "--net.listen=127.0.0.1:7411", nullptr);
    ::_exit(1);
  }
  const auto is_found = [](std::uint16_t port) {
    return has_young_process("presence-test", 1h, "rpc", {{"127.0.0.1", port}});
  };
  while (!is_found(7411) && ::waitpid(child, nullptr, WNOHANG) == 0)
    std::this_thread::yield();
  CHECK(is_found(7411));
  CHECK_FALSE(is_found(7412));
  ::close(gate[1]); // it reads the end, and goes
  ::close(gate[0]);
  ::waitpid(child, nullptr, 0);
}
