// A pipe whose reader may leave: what it has taken out is known.
#include "apps/waybill/consume/watched_pipe.hpp"
#include "tests/unit/apps/support.hpp"

#include <csignal>
#include <fcntl.h>
#include <sys/socket.h>
#include <thread>

using namespace waybill::cli;
using namespace waybill::cli::testing;
using namespace std::chrono_literals;
using turn = watched_pipe::turn;
using until = watched_pipe::until;

namespace {

std::string take(const pipe_ends& from, std::size_t bytes) {
  std::string taken(bytes, ' ');
  const auto count = ::read(from.reader(), taken.data(), bytes);
  taken.resize(count > 0 ? static_cast<std::size_t>(count) : 0);
  return taken;
}

} // namespace

TEST_CASE("what a reader has taken out of a pipe is known, also after it has left",
          "[watched_pipe]") {
  std::signal(SIGPIPE, SIG_IGN);
  pipe_ends ends;
  REQUIRE(watched_pipe::is_one(ends.writer()));
  watched_pipe pipe{ends.writer()};
  pipe.add("one\ntwo\nthree\n");
  CHECK(pipe.go_on(until::written, 10s, -1) == turn::done);
  CHECK(pipe.taken() == 0);
  CHECK(pipe.go_on(until::taken, 1ms, -1) == turn::not_yet);
  CHECK(take(ends, 5) == "one\nt");
  CHECK(pipe.taken() == 5);
  CHECK(pipe.has_reader());
  ends.close_reader();
  CHECK_FALSE(pipe.has_reader());
  CHECK(pipe.go_on(until::taken, 10s, -1) == turn::reader_gone);
  CHECK(pipe.taken() == 5);
}

TEST_CASE("a reader that has taken everything may leave", "[watched_pipe]") {
  pipe_ends ends;
  watched_pipe pipe{ends.writer()};
  pipe.add("one\n");
  CHECK(pipe.go_on(until::written, 10s, -1) == turn::done);
  CHECK(take(ends, 100) == "one\n");
  ends.close_reader();
  CHECK(pipe.go_on(until::taken, 10s, -1) == turn::done);
}

TEST_CASE("of a local socket too it is known whether its reader has taken everything",
          "[watched_pipe]") {
  std::signal(SIGPIPE, SIG_IGN);
  for (const bool leaves_some : {false, true}) {
    int ends[2];
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0);
    REQUIRE(watched_pipe::is_one(ends[0]));
    {
      watched_pipe pipe{ends[0]};
      std::string read(100, ' ');
      pipe.add("one\n");
      CHECK(pipe.go_on(until::taken, 1ms, -1) == turn::not_yet);
      CHECK(::read(ends[1], read.data(), read.size()) == 4);
      CHECK(pipe.go_on(until::taken, 10s, -1) == turn::done);
      pipe.add("two\nthree\n");
      CHECK(pipe.go_on(until::written, 10s, -1) == turn::done);
      CHECK(::read(ends[1], read.data(), leaves_some ? 4 : 100) == (leaves_some ? 4 : 10));
      ::close(ends[1]);
      CHECK(pipe.go_on(until::taken, 10s, -1) == (leaves_some ? turn::reader_gone : turn::done));
      CHECK(pipe.taken() == (leaves_some ? 4 : 14));
    }
    ::close(ends[0]);
  }
}

TEST_CASE("a pipe is small until its reader has taken much, and has its size again then",
          "[watched_pipe]") {
  pipe_ends ends;
  const auto size = ::fcntl(ends.writer(), F_GETPIPE_SZ);
  {
    watched_pipe pipe{ends.writer()};
    CHECK(::fcntl(ends.writer(), F_GETPIPE_SZ) < size);
    std::size_t read = 0;
    std::thread reader{[&] {
      while (const auto count = take(ends, 10'000).size())
        read += count;
    }};
    const std::string bytes(watched_pipe::small_until + 100'000, 'x');
    pipe.add(bytes);
    CHECK(pipe.go_on(until::taken, 60s, -1) == turn::done);
    CHECK(pipe.taken() == bytes.size());
    CHECK_FALSE(pipe.is_small());
    CHECK(::fcntl(ends.writer(), F_GETPIPE_SZ) == size);
    ends.close_writer();
    reader.join();
    CHECK(read == bytes.size());
  }
  pipe_ends others;
  { watched_pipe pipe{others.writer()}; }
  CHECK(::fcntl(others.writer(), F_GETPIPE_SZ) == size);
}

TEST_CASE("a stop ends the wait for a pipe's reader, and what has not begun is left out",
          "[watched_pipe]") {
  pipe_ends ends, stop;
  stop.put("x");
  watched_pipe pipe{ends.writer()};
  pipe.add(std::string(10'000, 'a') + std::string(10'000, 'b'));
  CHECK(pipe.go_on(until::written, 60s, stop.reader()) == turn::stopped);
  CHECK(pipe.written() < 10'000);
  pipe.leave_out_behind(10'000);
  std::string read;
  std::thread reader{[&] {
    while (read.size() < 10'000)
      read += take(ends, 20'000);
  }};
  CHECK(pipe.go_on(until::taken, 60s, -1) == turn::done);
  reader.join();
  CHECK(read == std::string(10'000, 'a'));
}
