// Two TLS sessions with nothing between them: who is taken, and what each side says of a refusal.
#include "tls/session.hpp"

#include "tests/support/certificates.hpp"
#include "tls/resumption.hpp"

#include <catch2/catch.hpp>

#include <functional>
#include <random>

using namespace waybill;
using namespace waybill::test;
using namespace std::chrono_literals;
using Catch::Contains;
using std::chrono::days;

namespace {

/// May change what is on its way; it is given the number of the flight.
using meddler = std::function<void(int flight, std::string& bytes)>;

/// @returns what the other side has read
std::string pass(std::string_view bytes, tls::session& to) {
  std::string read;
  while (!bytes.empty() && !to.ended()) {
    const auto room = to.room();
    const auto count = bytes.copy(room.data(), room.size());
    bytes.remove_prefix(count);
    to.came(count);
    while (to.shake_hands() && to.has_input()) {
      std::string piece(5'000, '\0');
      read += piece.substr(0, to.read(piece));
    }
  }
  return read;
}

struct meeting {
  meeting(tls::context_ptr dials, tls::expected whom, tls::context_ptr accepts,
          const meddler& between = {})
      : client{std::move(dials), std::move(whom)}, server{std::move(accepts)} {
    static_cast<void>(client.shake_hands());
    for (int flight = 0; flight < 4; ++flight) {
      auto bytes = (flight % 2 == 0 ? client : server).take_output();
      if (between && !bytes.empty())
        between(flight, bytes);
      pass(bytes, flight % 2 == 0 ? server : client);
    }
  }
  [[nodiscard]] bool stands() { return client.shake_hands() && server.shake_hands(); }
  /// @returns what has arrived
  std::string send(std::vector<std::string_view> parts) {
    std::string arrived;
    while (!parts.empty()) {
      tls::drop_front(parts, client.write(parts));
      arrived += pass(client.take_output(), server);
    }
    return arrived;
  }
  [[nodiscard]] std::string client_says() const { return client.ended().value().words; }
  [[nodiscard]] std::string server_says() const { return server.ended().value().words; }
  tls::session client, server;
};

struct house {
  authority nodes{"Nodes"}, users{"Users"};
  [[nodiscard]] tls::context_ptr server(tls::validity when = for_a_year()) const {
    auto own = nodes.sign({"depot-1", "depot-1.example.org", "10.0.0.1"}, when);
    own.chain += nodes.own.chain;
    return *tls::context::of_server(own, users.own.chain);
  }
  [[nodiscard]] tls::context_ptr client(const std::optional<tls::key_pair>& own = {}) const {
    return *tls::context::of_client({.authorities = nodes.own.chain}, own);
  }
};

/// Not in a head, where TLS 1.3 keeps bytes for old times that nobody checks.
std::size_t place_in_a_record(std::string_view flight, std::mt19937& random) {
  std::vector<std::size_t> places;
  for (std::size_t at = 0; at < flight.size();) {
    const std::size_t size = std::uint8_t(flight[at + 3]) * 256u + std::uint8_t(flight[at + 4]);
    for (std::size_t i = 0; i < size && size > 1; ++i)
      places.push_back(at + 5 + i);
    at += 5 + size;
  }
  return places[random() % places.size()];
}

const tls::expected depot{.name = "10.0.0.1"};

} // namespace

TEST_CASE("a node is taken by a name or an address in its certificate, and by no other") {
  const house h;
  for (const auto* name : {"10.0.0.1", "depot-1", "DEPOT-1.example.org"})
    CHECK(meeting{h.client(), {.name = name}, h.server()}.stands());
  for (const auto* name : {"10.0.0.2", "depot-2", "example.org", "::1"}) {
    meeting other{h.client(), {.name = name}, h.server()};
    CHECK_FALSE(other.stands());
    CHECK_THAT(other.client_says(),
               Contains("the certificate of depot-1, depot-1.example.org, 10.0.0.1"));
    CHECK_THAT(other.server_says(), Contains("lacks the name"));
  }
  CHECK_FALSE(meeting{h.client(), {tls::expected::kind::node, "DEPOT-1"}, h.server()}.stands());
}

TEST_CASE(
    "a node's certificate that has ended, has not begun or is a stranger's is refused by name") {
  const house h;
  meeting ended{h.client(), depot, h.server(between(days{-9}, days{-1}))};
  CHECK_THAT(ended.client_says(),
             Contains("expired on " + iso_time(tls::time_now() - days{1}).substr(0, 4)));
  CHECK_THAT(ended.server_says(), Contains("which has expired"));
  meeting early{h.client(), depot, h.server(between(days{1}, days{9}))};
  CHECK_THAT(early.client_says(), Contains("clock right?"));
  CHECK_THAT(early.server_says(), Contains("not valid yet"));
  meeting strange{*tls::context::of_client({.authorities = h.users.own.chain}, {}), depot,
                  h.server()};
  CHECK_THAT(strange.client_says(),
             Contains("is signed by \"Nodes\", which is not a CA that this side trusts"));
  CHECK_THAT(strange.server_says(), Contains("a CA that it does not trust"));
}

TEST_CASE("a CA is trusted by its fingerprint, and one of the same name is not") {
  const house h, other;
  const auto pinned = *tls::context::of_client(
      {.fingerprint = tls::read_certificates(h.nodes.own.chain)->front().fingerprint}, {});
  CHECK(meeting{pinned, {.name = "any.example.org"}, h.server()}.stands());
  CHECK_FALSE(meeting{pinned, depot, other.server()}.stands());
  auto forged = other.nodes.sign({"10.0.0.1"}); // it shows the right CA, who has not signed it
  forged.chain += h.nodes.own.chain;
  CHECK_FALSE(meeting{pinned, depot, *tls::context::of_server(forged, {})}.stands());
}

TEST_CASE("a user's certificate is asked for, not insisted on, and must be good") {
  const house h;
  meeting without{h.client(), depot, h.server()};
  CHECK(without.stands());
  CHECK_FALSE(without.server.peer());
  meeting with{h.client(h.users.sign({"shop.example.org"})), depot, h.server()};
  REQUIRE(with.stands());
  CHECK(with.server.peer()->hosts == std::vector<std::string>{"shop.example.org"});
  CHECK(h.server()->trusts(with.server.anchor()));

  meeting ended{h.client(h.users.sign({"shop"}, between(-9h, -1h))), depot, h.server()};
  CHECK_THAT(ended.server_says(), Contains("its certificate (shop) expired on"));
  CHECK_THAT(ended.client_says(), Contains("refused this side's certificate, which has expired"));
  meeting node{h.client(h.nodes.sign({"depot-2"})), depot, h.server()};
  CHECK_THAT(node.server_says(), Contains("signed by \"Nodes\""));
  CHECK_FALSE(node.server.peer());
}

TEST_CASE("nodes take each other's certificates for as long after their end as they are told") {
  const authority ca{"Nodes"};
  const auto node = [&](const char* name, days ended, days grace) {
    return *tls::context::of_node(ca.sign({name}, between(days{-50}, -ended)), ca.own.chain, grace);
  };
  const tls::expected two{tls::expected::kind::node, "two"};
  CHECK(meeting{node("one", days{13}, days{14}), two, node("two", days{1}, days{14})}.stands());
  CHECK_FALSE(
      meeting{node("one", days{15}, days{14}), two, node("two", days{1}, days{14})}.stands());
  CHECK_FALSE(
      meeting{node("one", days{1}, days{14}), two, node("two", days{15}, days{14})}.stands());
  CHECK_FALSE(meeting{node("one", days{1}, days{0}), two, node("two", days{1}, days{0})}.stands());
  meeting nameless{*tls::context::of_client({.authorities = ca.own.chain}, {}), two,
                   node("two", days{-1}, days{0})};
  CHECK_THAT(nameless.server_says(), Contains("no certificate"));
}

TEST_CASE("parts of any size arrive as they were written, also beside connections that fail") {
  const house h;
  meeting good{h.client(), depot, h.server()};
  std::mt19937 random{Catch::rngSeed()};
  for (int round = 0; round < 40; ++round) {
    std::vector<std::string> parts(1 + random() % 9);
    std::string all;
    for (auto& each : parts) {
      each.resize(random() % 3 == 0 ? random() % 200'000 : random() % 3 * 8'192);
      std::ranges::generate(each, [&random] { return static_cast<char>(random()); });
      all += each;
    }
    tls::session bad{h.server()}; // its error is this thread's
    pass("GET / HTTP/1.1\r\n\r\n", bad);
    REQUIRE(bad.ended());
    REQUIRE((good.send({parts.begin(), parts.end()}) == all));
  }
}

TEST_CASE("a handshake of which any flight is cut or changed does not stand") {
  const house h;
  const auto dials = h.client(h.users.sign({"shop"})), accepts = h.server();
  std::mt19937 random{Catch::rngSeed()};
  for (int round = 0; round < 300; ++round) {
    meeting hurt{dials, depot, accepts, [&](int flight, std::string& bytes) {
                   if (flight != round % 3)
                     return;
                   const auto at = place_in_a_record(bytes, random);
                   if (round % 2 == 0)
                     bytes.resize(at);
                   else
                     bytes[at] = static_cast<char>(bytes[at] ^ (1 + random() % 255));
                 }};
    REQUIRE_FALSE(hurt.server.shake_hands());
  }
  for (int round = 0; round < 300; ++round) {
    std::string noise = "\x16\x03\x01";
    std::generate_n(std::back_inserter(noise), 2 + random() % 3'000,
                    [&random] { return random() % 4 ? random() : 0; });
    tls::session server{accepts};
    pass(noise, server);
    REQUIRE_FALSE(server.shake_hands());
  }
}

TEST_CASE("what speaks something else is told from what is damaged") {
  const house h;
  tls::session client{h.client(), depot};
  CHECK_FALSE(client.shake_hands());
  pass(tls::no_tls_here, client);
  CHECK(client.ended().value().what == tls::trouble::kind::not_tls);
  meeting good{h.client(), depot, h.server()};
  const std::string_view words = "two boxes";
  good.client.write({&words, 1});
  auto bytes = good.client.take_output();
  bytes.back() ^= 1;
  CHECK(pass(bytes, good.server).empty());
  CHECK(good.server.ended().value().what == tls::trouble::kind::broken);
}

TEST_CASE("a client resumes its session, also with a node that has restarted") {
  const house h;
  const auto own = h.nodes.sign({"depot-1", "10.0.0.1"}, for_a_year());
  const auto started = [&] { return *tls::context::of_server(own, h.users.own.chain); };
  const auto client = h.client();
  CHECK_FALSE(meeting{client, depot, started()}.client.is_resumed());
  for (int round = 0; round < 2; ++round) {
    meeting again{client, depot, started()};
    CHECK(again.server.is_resumed());
    CHECK(again.send({"hello"}) == "hello");
    CHECK(again.client.peer().value_or(tls::certificate{}).is_of_node("depot-1"));
    CHECK(client->trusts(again.client.anchor()));
    CHECK_FALSE(again.server.peer());
  }
  SECTION("but not under another name") {
    CHECK_FALSE(meeting{client, {.name = "10.0.0.2"}, started()}.stands());
  }
  SECTION("nor after the node's certificate or its users' CAs have changed") {
    meeting changed{client, depot,
                    GENERATE(true, false) ? h.server() : *tls::context::of_server(own, {})};
    CHECK(changed.stands());
    CHECK_FALSE(changed.server.is_resumed());
  }
}

TEST_CASE("a client's certificate is checked at every connection") {
  const house h;
  const auto server = h.server();
  const auto client = h.client(h.users.sign({"shop"}, for_a_year()));
  for (int round = 0; round < 2; ++round) {
    const meeting with{client, depot, server};
    CHECK_FALSE(with.server.is_resumed());
    CHECK(with.server.peer());
  }
}

TEST_CASE("a ticket expires with the certificates that it replaces") {
  tls::ticket_cache cache;
  cache.keep(depot, {nullptr, {}, {}, {}, tls::time_now() + days{1}});
  CHECK(cache.find(depot));
  cache.keep(depot, {nullptr, {}, {}, {}, tls::time_now()});
  CHECK_FALSE(cache.find(depot));
}
