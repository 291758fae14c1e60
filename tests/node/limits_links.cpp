// What connections between nodes may cost, driven to its end: hubs without nodes around them.
#include "actors/rules/links/link_frames.hpp"
#include "tests/node/limits_support.hpp"
#include "tests/unit/actors/hosted_hub.hpp"

namespace waybill::test {

namespace {

constexpr std::uint64_t one_mib = 1u << 20;

/// Of a hub: its alarms are those of the node.
void expect_near(hosted_hub& of, std::string_view key) {
  const auto* limit = find_limit(key);
  REQUIRE(limit);
  std::string end{limit->at_end};
  end.pop_back(); // who shows the alarm ends its sentence
  CHECK(of.is_told("at the limit: " + end));
  alarms_met().insert(std::string{key});
}

void link_connections() {
  hosted_hub one{"depot-1", {.bounds = {.connections_max = 5}}};
  std::vector<dialled> lines;
  while (lines.size() < 6)
    lines.push_back(dial(one.address(), patience));
  CHECK(ends(*lines.back().line));
  CHECK(one.is_told("a connection was refused"));
  expect_near(one, "links.connections-max");
}

void greeting_timeout() {
  hosted_hub one{"depot-1", {.bounds = {.greeting_timeout = 1s}}}, two{"depot-2"};
  const auto prompt = two.call(one.address(), "depot-1");
  const auto silent = dial(one.address(), patience);
  CHECK(ends(*silent.line));
  REQUIRE(prompt);
  CHECK(ask(two, *prompt, "hello", patience) == "hello");
}

void link_message_bytes() {
  hosted_hub one{"depot-1", {.bounds = {.message_bytes_max = one_mib}}}, two{"depot-2"};
  const auto door = two.call(one.address(), "depot-1");
  REQUIRE(door);
  CHECK(ask(two, *door, std::string(one_mib, 'x'), patience) == "message_too_large");
  CHECK(two.is_told("links.message-bytes-max"));
  CHECK(ask(two, *door, std::string(one_mib - 500, 'x'), patience).size() == one_mib - 500);
}

/// A node that begins messages and ends none.
void gathered_bytes() {
  hosted_hub one{"depot-1",
                 {.bounds = {.message_bytes_max = one_mib, .gathered_bytes_max = 2 * one_mib}}};
  hosted_hub two{"depot-2"};
  const auto frame = [](link_frame head, const std::string& piece) {
    const auto bytes = encode(head);
    return std::string{bytes.data(), bytes.size()} + piece;
  };
  link_greeting greeting{.protocol = 6, .node = "depot-3", .cluster = "/waybill"};
  greeting.actors = far_actors::name_of(two.system);
  const auto text = encode(greeting);
  const auto size = static_cast<std::uint32_t>(text.size());
  auto all = frame({urgent_lane, size, size}, text);
  for (link_lane each = 1; each <= 3; ++each)
    all += frame({each, one_mib, piece_bytes_max}, std::string(piece_bytes_max, 'x'));
  const auto line = dial(one.address(), patience).line;
  REQUIRE(line);
  for (std::string_view rest{all}; !rest.empty();)
    rest.remove_prefix(line->write({&rest, 1}).value_or(rest.size()));
  CHECK(ends(*line));
  CHECK(one.is_told("links.gathered-bytes-max"));
}

void waiting_bytes() {
  hosted_hub one{"depot-1", {.bounds = {.waiting_bytes_max = one_mib}}}, two{"depot-2"};
  const auto door = one.call(two.address(), "depot-2");
  REQUIRE(door);
  CHECK(ask(one, *door, std::string(16 * one_mib, 'x'), patience) == "timed_out");
  expect_near(one, "links.waiting-bytes-max");
  CHECK(one.is_told("bytes are waiting to be sent"));
  CHECK(one.call(two.address(), "depot-2"));
}

void known_actors() {
  hosted_hub one{"depot-1", {.bounds = {.actors_max = 16}}}, two{"depot-2"};
  const auto door = two.call(one.address(), "depot-1");
  REQUIRE(door);
  std::vector<std::unique_ptr<caf::scoped_actor>> askers;
  for (int i = 0; i < 20; ++i) {
    askers.push_back(std::make_unique<caf::scoped_actor>(two.system));
    (*askers.back())->send(caf::actor_cast<echo_actor>(door->actor), atom::trace_v, std::string{});
  }
  CHECK(one.is_told("links.actors-max"));
  askers.clear();
  CHECK(two.call(one.address(), "depot-1"));
}

} // namespace

void add_link_drivers(limit_drivers& to) {
  to["links.connections-max"] = link_connections;
  to["links.greeting-timeout"] = greeting_timeout;
  to["links.message-bytes-max"] = link_message_bytes;
  to["links.gathered-bytes-max"] = gathered_bytes;
  to["links.waiting-bytes-max"] = waiting_bytes;
  to["links.actors-max"] = known_actors;
}

} // namespace waybill::test
