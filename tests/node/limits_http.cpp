// What is served over HTTP, driven to its end.
#include "tests/node/limits_support.hpp"
#include "tests/support/http_peer.hpp"

namespace waybill::test {

namespace {

const std::string anywhere = "--http.listen=127.0.0.1:0";

void http_connections() {
  small_house house{{.flags = {anywhere, flag("http.connections-max", 5)}}};
  const auto port = house.node().http_port();
  std::vector<raw_peer> peers;
  while (peers.size() < 5)
    peers.emplace_back(port);
  house.expect_near("http.connections-max");
  raw_peer further{port};
  CHECK(further.is_closed_within(patience));
  CHECK(house.node().has_said("HTTP connections are refused: the limit of http.connections-max"));
  CHECK_NOTHROW(house.admin().list_topics());
  peers.clear();
  house.expect_over("http.connections-max");
  CHECK(ask_http(port, "GET /health/ready").status == 200);
  house.finish();
}

/// The bystander has a topic as well.
void metrics_topics() {
  small_house house{{.flags = {anywhere, flag("http.metrics-topics-max", 2)}}};
  const auto tells = [port = house.node().http_port()](const std::string& words) {
    return comes_true(patience, [&] {
      return ask_http(port, "GET /metrics").body.find("\n" + words) != std::string::npos;
    });
  };
  house.admin().create_topic("orders", 1);
  CHECK(tells("waybill_messages_confirmed_total{topic=\"orders\"} 0\n"));
  house.expect_near("http.metrics-topics-max");
  house.admin().create_topic("mails", 1);
  CHECK(tells("waybill_metrics_left_out 3\n"));
  CHECK(tells("waybill_messages_confirmed_total "));
  house.admin().delete_topic("orders");
  house.admin().delete_topic("mails");
  CHECK(tells("waybill_metrics_left_out 0\n"));
  house.expect_over("http.metrics-topics-max");
  house.finish();
}

http_answer post(small_house& house, const std::string& link, const std::string& header = {}) {
  return post_http(house.node().http_port(), "/v1/topics/orders/" + link, {}, header);
}

void request_keys_held() {
  small_house house{{.flags = {anywhere, flag("producers.request-keys-max", 2)}}};
  house.admin().create_topic("orders", 1);
  const auto send = [&](const std::string& key) {
    return post(house, "messages", "Idempotency-Key: " + key + "\r\n");
  };
  CHECK(send("a").status == 200);
  CHECK(send("b").status == 200);
  const auto further = send("c");
  CHECK(further.status == 503);
  CHECK_THAT(further.body,
             Catch::Contains("overloaded") && Catch::Contains("producers.request-keys-max"));
  CHECK_THAT(send("a").body, Catch::Contains(R"("repeated":true)"));
  CHECK(post(house, "messages").status == 200);
  CHECK(house.admin().describe_topic("orders").partitions[0].held_messages == 3);
  house.finish();
}

void waiting_takes() {
  small_house house{{.flags = {anywhere, flag("http.waiting-max", 1)}}};
  house.admin().create_topic("orders", 1);
  house.admin().set_group("orders", "billing", {});
  const auto group = [&] { return house.group("orders", "billing").partitions[0]; };
  const http_peer first{house.node().http_port()};
  first.send(
      "POST /v1/topics/orders/groups/billing/take?wait=15s HTTP/1.1\r\nHost: localhost\r\n\r\n");
  CHECK(comes_true(patience, [&] { return group().consumers == 1; }));
  const auto further = post(house, "groups/billing/take?wait=15s");
  CHECK(further.status == 503);
  CHECK_THAT(further.body, Catch::Contains("http.waiting-max"));
  CHECK(post(house, "messages").status == 200);
  CHECK(comes_true(patience, [&] { return group().leased == 1; }));
  house.finish();
}

void longest_take() {
  small_house house{{.flags = {anywhere, "--http.wait-max=50ms"}}};
  house.admin().create_topic("orders", 1);
  CHECK_THAT(post(house, "groups/billing/take?wait=50ms").body,
             Catch::Contains(R"("messages":[])"));
  const auto longer = post(house, "groups/billing/take?wait=51ms");
  CHECK(longer.status == 400);
  CHECK_THAT(longer.body, Catch::Contains("http.wait-max"));
  house.finish();
}

/// The history of a quiet group weighs some 300 bytes.
void series_room() {
  small_house house{{.flags = {anywhere, flag("http.series-bytes", 3'000)}}};
  const auto tells = [&house](const std::string& group, const std::string& words) {
    const auto told = ask_http(house.node().http_port(), "GET /v1/topics/" + group + "/series");
    return told.body.find(words) != std::string::npos;
  };
  for (const auto* topic : {"orders", "quiet"})
    house.admin().create_topic(topic, 1);
  house.admin().set_group("orders", "billing", {});
  for (int i = 0; i < 20; ++i)
    house.admin().set_group("quiet", "g" + std::to_string(i), {});
  CHECK(comes_true(patience, [&] {
    house.send("orders", 1);
    return tells("quiet/groups/g19", R"("kept":false)") ||
           tells("quiet/groups/g0", R"("kept":false)");
  }));
  CHECK(comes_true(patience, [&] {
    house.send("orders", 1);
    return tells("orders/groups/billing", R"("whole":true)");
  }));
  house.finish();
}

} // namespace

void add_http_drivers(limit_drivers& to) {
  to["http.connections-max"] = http_connections;
  to["http.waiting-max"] = waiting_takes;
  to["http.wait-max"] = longest_take;
  to["producers.request-keys-max"] = request_keys_held;
  to["http.series-bytes"] = series_room;
  to["http.metrics-topics-max"] = metrics_topics;
}

} // namespace waybill::test
