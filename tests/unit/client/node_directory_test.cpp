// What a client learns about its cluster, and when a learned address needs TLS.
#include "net/client/core.hpp"
#include "net/client/node_directory.hpp"

#include <catch2/catch.hpp>

using namespace waybill;
using client_parts::given_session;
using client_parts::node_directory;

namespace {

const std::vector<known_node> two_nodes{{"1", "127.0.0.1:7411", 11}, {"2", "127.0.0.1:7421", 22}};

bool needs_tls_after(const given_session& session) {
  node_directory known{{}};
  known.connected(session);
  known.learn(two_nodes);
  return known.cluster().needs_tls;
}

} // namespace

TEST_CASE("a learned address is used no less safely than the given one", "[directory]") {
  CHECK(needs_tls_after({"1", "anna", 7411, true, false}));
  CHECK(needs_tls_after({"1", "anna", 0, false, true}));    // a Unix socket
  CHECK(needs_tls_after({"1", "anna", 9000, false, true})); // a tunnel
  CHECK_FALSE(needs_tls_after({"1", "anna", 7411, false, true}));
  CHECK_FALSE(needs_tls_after({"1", "anna", 9000, false, false}));
}

TEST_CASE("a later session without TLS does not lower the demand", "[directory]") {
  node_directory known{{.needs_tls = true}};
  known.connected({"1", "anna", 7411, false, true});
  CHECK(known.cluster().needs_tls);
}

TEST_CASE("a node cannot send a client to a socket or to a list", "[directory]") {
  node_directory known{{}};
  for (const auto* address :
       {"", "host", "unix:/run/x", "/run/x:1", "unix-abstract:x:1", "a:1,b:2"})
    known.learn({{"1", address, 1}});
  CHECK(known.cluster().nodes.empty());
}

TEST_CASE("a node that is down keeps its address, and one that has moved does not", "[directory]") {
  node_directory known{{two_nodes}};
  known.learn({{"1", "", 0}, {"2", "10.0.0.2:7411", 23}});
  const auto& nodes = known.cluster().nodes;
  REQUIRE(nodes.size() == 2);
  CHECK(nodes[0].address == "10.0.0.2:7411");
  CHECK(nodes[1].address == "127.0.0.1:7411");
}

TEST_CASE("another cluster with the same names and addresses is a stranger", "[directory]") {
  const node_directory known{{two_nodes}};
  CHECK(known.shares_a_process({{"1", "127.0.0.1:7411", 12}, {"2", "127.0.0.1:7421", 22}}));
  CHECK_FALSE(known.shares_a_process({{"1", "127.0.0.1:7411", 12}, {"2", "127.0.0.1:7421", 23}}));
}

TEST_CASE("a path is a socket, and never a host", "[directory]") {
  const auto servers = client_parts::parse_servers("/run/waybill/waybill.sock");
  REQUIRE(servers);
  CHECK(servers->front().text() == "unix:/run/waybill/waybill.sock");
  CHECK_FALSE(client_parts::parse_servers("./waybill.sock"));
}
