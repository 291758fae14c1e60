// The server over HTTP, asked byte by byte.
#include "net/http/http_server.hpp"
#include "tests/support/http_peer.hpp"

#include <catch2/catch.hpp>

#include <atomic>
#include <future>
#include <mutex>
#include <thread>

using namespace waybill;
using namespace waybill::test;
using namespace std::chrono_literals;

namespace {

using http::answerer;

http::server_options options_with(std::vector<http::route> routes) {
  http::server_options options;
  options.listen = "127.0.0.1:0";
  options.routes = std::move(routes);
  options.log = [](const std::string&) {};
  options.connections = [](std::uint64_t) {};
  options.answered = [](const std::string&, unsigned) {};
  return options;
}

std::unique_ptr<http::http_server> begin(http::server_options options) {
  auto started = http::http_server::start(std::move(options));
  REQUIRE(started);
  return *std::move(started);
}

/// A server with a few paths.
struct house {
  std::atomic<std::uint64_t> open{0};
  std::mutex guard;
  std::vector<std::pair<std::string, unsigned>> answered;
  std::thread late; ///< answers from elsewhere
  std::unique_ptr<http::http_server> server;

  explicit house(http_limits limits = {}) {
    auto options = options_with({
        {"/well",
         [](const http::request& what, const answerer& then) {
           then({200, shared_bytes{"well " + what.query + " " + what.accept}});
         }},
        {"/late",
         [this](const http::request&, const answerer& then) {
           late = std::thread{[then] { then({503, shared_bytes{std::string{"late"}}}); }};
         }},
        {"/large",
         [](const http::request&, const answerer& then) {
           then({200, shared_bytes{std::string(5'000'000, 'x')}});
         }},
    });
    options.names = {"depot-1"};
    options.limits = limits;
    options.connections = [this](std::uint64_t now) { open = now; };
    options.answered = [this](const std::string& route, unsigned status) {
      const std::lock_guard lock{guard};
      answered.emplace_back(route, status);
    };
    server = begin(std::move(options));
  }
  ~house() {
    if (late.joinable())
      late.join();
  }

  [[nodiscard]] http_answer ask(const std::string& line,
                                const std::string& headers = "Host: localhost\r\n") const {
    return ask_http(server->port(), line, headers);
  }
};

} // namespace

TEST_CASE("a path is served with its query and what is accepted", "[http]") {
  house h;
  const auto answer = h.ask("GET /well?a=b&c", "Host: depot-1:7413\r\nAccept: text/plain\r\n");
  CHECK(answer.status == 200);
  CHECK(answer.headers.find("\r\nX-Content-Type-Options: nosniff\r\n") != std::string::npos);
  CHECK(answer.body == "well a=b&c text/plain");
  const std::lock_guard lock{h.guard};
  CHECK(h.answered == std::vector<std::pair<std::string, unsigned>>{{"/well", 200}});
}

TEST_CASE("HEAD tells what GET would, without it", "[http]") {
  const house h;
  const auto answer = h.ask("HEAD /large");
  CHECK(answer.status == 200);
  CHECK(answer.headers.find("\r\nContent-Length: 5000000\r\n") != std::string::npos);
  CHECK(answer.body.empty());
  CHECK(h.ask("HEAD /nothing").body.empty());
  CHECK(h.ask("GET /large").body.size() == 5'000'000);
}

TEST_CASE("an answer may come from another thread", "[http]") {
  const house h;
  const auto answer = h.ask("GET /late");
  CHECK(answer.status == 503);
  CHECK(answer.body == "late");
}

TEST_CASE("what is not served is refused with a sentence", "[http]") {
  const house h;
  const auto lost = h.ask("GET /welll");
  CHECK(lost.status == 404);
  CHECK(lost.body == "There is nothing at /welll. This node serves:\n/well\n/late\n/large\n");
  CHECK(h.ask("GET /well/").status == 404);
  CHECK(h.ask("GET /../well").status == 404);
  const auto changing = h.ask("DELETE /well");
  CHECK(changing.status == 405);
  CHECK(changing.headers.find("\r\nAllow: GET, HEAD\r\n") != std::string::npos);
  const auto foreign = h.ask("GET /well", "Host: evil.example\r\n");
  CHECK(foreign.status == 421);
  CHECK(foreign.body.find("http.hosts") != std::string::npos);
  CHECK(h.ask("GET /well", "").status == 400);
}

TEST_CASE("what is no request is answered as such, and others go on", "[http]") {
  const house h;
  for (const std::string nonsense : {"\r\n\r\n", "GET\r\n\r\n", "NONSENSE / HTTP/1.1\r\n\r\n",
                                     "GET / HTTP/1.1\r\nno colon\r\n\r\n"}) {
    const http_peer asks{h.server->port()};
    asks.send(nonsense);
    const auto answer = asks.rest();
    INFO(answer);
    CHECK(answer.find("HTTP/1.1 200") == std::string::npos);
    CHECK(answer.find(".c++") == std::string::npos); // nothing of the inside
  }
  CHECK(h.ask("GET /\x1b[2J").body.find('\x1b') == std::string::npos);
  CHECK(h.ask("GET /well").status == 200);
}

TEST_CASE("a further connection than may be open is closed, and those that are go on", "[http]") {
  house h{{.connections_max = 2}};
  const http_peer first{h.server->port()};
  first.send("GET /well HTTP/1.1\r\n");
  const http_peer second{h.server->port()};
  second.send("GET /well HTTP/1.1\r\n");
  const http_peer third{h.server->port()};
  CHECK(third.rest().empty());
  CHECK(h.open == 2);
  first.send("Host: localhost\r\n\r\n");
  CHECK(first.rest().starts_with("HTTP/1.1 200 "));
}

TEST_CASE("an answer that breaks off has no last chunk, and a whole one has", "[http]") {
  using enum http::piece::kind;
  const auto end = GENERATE(last, broken);
  auto options = options_with({});
  options.others = [end](const auto&, const answerer& then) {
    const auto next = [end, count = 0](const auto& give) mutable {
      give(http::piece{"row", ++count < 3 ? more : end});
    };
    then({.body = {}, .more = std::make_shared<http::feed>(http::feed{next})});
  };
  const auto server = begin(std::move(options));
  const http_peer asks{server->port()};
  asks.send("GET /rows HTTP/1.1\r\nHost: localhost\r\n\r\n");
  const auto answer = asks.rest();
  CHECK(answer.find("3\r\nrow\r\n3\r\nrow\r\n") != std::string::npos);
  CHECK(answer.ends_with("0\r\n\r\n") == (end == last));
}

TEST_CASE("an answer to HTTP/1.0 that breaks off ends in a reset", "[http]") {
  using enum http::piece::kind;
  const auto end = GENERATE(last, broken);
  auto options = options_with({});
  options.others = [end](const auto&, const answerer& then) {
    const auto next = [end](const auto& give) { give(http::piece{"row", end}); };
    then({.body = {}, .more = std::make_shared<http::feed>(http::feed{next})});
  };
  const auto server = begin(std::move(options));
  const http_peer asks{server->port()};
  asks.send("GET /rows HTTP/1.0\r\n\r\n");
  CHECK(asks.is_reset() == (end == broken));
}

TEST_CASE("a port that is taken is told by its key", "[http]") {
  const house h;
  auto options = options_with({});
  const auto taken = "127.0.0.1:" + std::to_string(h.server->port());
  options.listen = taken;
  const auto started = http::http_server::start(std::move(options));
  REQUIRE_FALSE(started);
  CHECK(started.error().code == ec::bad_argument);
  CHECK(started.error().detail == "cannot listen on " + taken +
                                      " (http.listen): address already in use; is another process "
                                      "using the port?");
}

TEST_CASE("a loop that hangs says so, and does not keep its owner from ending", "[http]") {
  std::promise<void> go_on;
  auto server = begin(options_with(
      {{"/hangs", [wait = go_on.get_future().share()](const http::request&, const answerer& then) {
          wait.wait();
          then({});
        }}}));
  CHECK(server->answers(20s));
  const http_peer asks{server->port()};
  asks.send("GET /hangs HTTP/1.1\r\nHost: localhost\r\n\r\n");
  while (server->answers(10ms)) {
  }
  server.reset(); // returns
  go_on.set_value();
  CHECK_FALSE(asks.rest().starts_with("HTTP/1.1 500")); // its thread ends by itself
}
