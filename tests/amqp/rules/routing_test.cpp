// Names, records, arguments, and where each type of exchange sends a message.
#include "net/amqp/rules/topology.hpp"
#include "storage/amqp/arguments.hpp"
#include "storage/amqp/field_table.hpp"

#include <catch2/catch.hpp>

using namespace waybill;
using namespace waybill::amqp;

namespace {

class routes {
public:
  entity_id exchange(const std::string& name, const std::string& type, std::string arguments = {}) {
    const exchange_record made{name,  entity_id{++last_},  type, true, false,
                               false, std::move(arguments)};
    all.take(exchange_key("/", name), 1, to_text(made));
    return made.id;
  }
  entity_id queue(const std::string& name, queue_stage stage = queue_stage::ready) {
    const queue_record made{
        .name = name, .id = entity_id{++last_}, .topic = topic_of("/", name), .stage = stage};
    all.take(queue_key("/", name), 1, to_text(made));
    return made.id;
  }
  void bind(const binding_record& what) { all.take(key_of(what), 1, to_text(what)); }
  /// The queues' names, in the order of their making.
  [[nodiscard]] std::string to(const std::string& from, std::vector<std::string_view> keys,
                               const std::string& headers = {}) const {
    std::string names;
    for (const auto& each : all.route_of(*all.find_exchange("/", from), keys, headers).queues)
      names += each->name;
    return names;
  }

  topology all;

private:
  std::uint64_t last_ = 100;
};

bool topic_matches(const std::string& pattern, std::string_view key) {
  routes r;
  r.bind({r.exchange("x", "topic"), r.queue("q"), pattern});
  return r.to("x", {key}) == "q";
}

queue_record declared_with(const table_builder& arguments) {
  return {.name = "jobs", .arguments = arguments.bytes()};
}

} // namespace

TEST_CASE("a topic exchange takes * for one word and # for any number") {
  using pair = std::pair<const char*, const char*>;
  for (const auto& [pattern, key] : {pair{"a.b", "a.b"},
                                     {"a.*", "a.b"},
                                     {"#", ""},
                                     {"#", "a.b.c"},
                                     {"a.#", "a"},
                                     {"#.c", "c"},
                                     {"a.#.c", "a.b.b.c"},
                                     {"*.#.*", "a.b"},
                                     {"a.*.c", "a..c"},
                                     {"", ""},
                                     {"#.#", "a"}}) {
    INFO(pattern << " and " << key);
    CHECK(topic_matches(pattern, key));
  }
  for (const auto& [pattern, key] : {pair{"a.b", "a.bb"},
                                     {"a.*", "a"},
                                     {"a.*", "a.b.c"},
                                     {"*", ""},
                                     {"a.#.c", "a.c.d"},
                                     {"a#", "ab"},
                                     {"a#", "a#.b"},
                                     {"a", "*"},
                                     {"", "a"},
                                     {"*.#.*", "a"}}) {
    INFO(pattern << " and " << key);
    CHECK_FALSE(topic_matches(pattern, key));
  }
}

TEST_CASE("a pattern of many # is matched without trying every way") {
  std::string pattern, key;
  for (int i = 0; i < 60; ++i) {
    pattern += "#.a.";
    key += "a.a.";
  }
  CHECK(topic_matches(pattern + "b", key + "b"));
  CHECK_FALSE(topic_matches(pattern + "b", key + "c"));
}

TEST_CASE("a queue gets a message once, by any of its keys, through a cycle of exchanges") {
  routes r;
  const auto first = r.exchange("first", "direct"), second = r.exchange("second", "fanout");
  const auto a = r.queue("a"), b = r.queue("b");
  for (const auto& each : {binding_record{first, a, "k"},
                           {first, a, "copy"},
                           {first, second, "on"},
                           {second, first},
                           {second, b}})
    r.bind(each);
  CHECK(r.to("first", {"k", "copy"}) == "a");
  CHECK(r.to("first", {"on"}) == "b");
  CHECK(r.to("second", {"k"}) == "ab");
  CHECK(r.to("", {"b", "a", "none"}) == "ab");
}

TEST_CASE("a headers exchange matches all or any, and passes over x- unless told") {
  routes r;
  const auto x = r.exchange("x", "headers");
  for (const std::string how : {"all", "any", "all-with-x"})
    r.bind(
        {x, r.queue(how + " "), "",
         table_builder{}.text("x-match", how).integer("n", 1).text("s", "y").yes("x-y").bytes()});
  auto headers = table_builder{}.add({"n", 'b', "\1"});
  CHECK(r.to("x", {""}).empty());
  CHECK(r.to("x", {""}, headers.bytes()) == "any ");
  CHECK(r.to("x", {""}, headers.text("s", "y").bytes()) == "all any ");
  CHECK(r.to("x", {""}, headers.yes("x-y").bytes()) == "all any all-with-x ");
}

TEST_CASE("an alternate exchange gets what its exchange cannot route") {
  routes r;
  const auto x =
      r.exchange("x", "direct", table_builder{}.text("alternate-exchange", "rest").bytes());
  r.bind({x, r.queue("a"), "k"});
  r.bind({r.exchange("rest", "fanout"), r.queue("b")});
  CHECK(r.to("x", {"k"}) == "a");
  CHECK(r.to("x", {"other"}) == "b");
}

TEST_CASE("a binding holds only for the ready queue that it was made for") {
  routes r;
  const auto x = r.exchange("x", "fanout");
  r.bind({x, r.queue("a")});
  r.bind({x, r.queue("b", queue_stage::deleting)});
  CHECK(r.to("x", {""}) == "a");
  r.queue("a");
  CHECK(r.to("x", {""}).empty());
  for (const auto& key : r.all.keys())
    r.all.take(key, 0, {});
  CHECK(r.all.binding_count() + r.all.exchange_count() + r.all.queues().size() == 0);
}

TEST_CASE("any name has a topic of its own, and comes back from its record") {
  using namespace std::string_literals;
  CHECK(topic_of("/", "orders.eu") == "orders.eu");
  std::set<std::string> topics;
  for (const auto& name : {"a@b"s, "a:b"s, ".a"s, "waybill.access"s, topic_of("/", "a@b"),
                           "ä;=%\n\0"s, std::string(255, 'x')}) {
    const auto topic = topic_of("/", name);
    CHECK((is_valid_name(topic) && topic.starts_with("amqp.") && topics.insert(topic).second));
    const queue_record made{.name = name,
                            .id = entity_id{9},
                            .topic = topic,
                            .owner = queue_owner{"n", process_id{3}, 4},
                            .arguments = table_builder{}.integer("x-expires", 59).bytes()};
    const auto read = std::get<queue_record>(parse_record(to_text(made)));
    CHECK(read.name == name);
    CHECK(read.owner == made.owner);
    CHECK(read.terms.expires == milliseconds{59});
  }
  CHECK(std::holds_alternative<std::monostate>(parse_record("{\"kind\": 1}")));
}

TEST_CASE("an argument that would not be kept is refused by its name") {
  for (const auto& arguments :
       {table_builder{}.integer("x-max-length", -1), table_builder{}.integer("x-max-priority", 256),
        table_builder{}.text("x-single-active-consumer", "one"),
        table_builder{}.integer("x-expires", 0), table_builder{}.text("x-message-ttl", "5"),
        table_builder{}.text("x-queue-type", "other"),
        table_builder{}.text("x-dead-letter-routing-key", "k")}) {
    auto wish = declared_with(arguments);
    const auto why = read_terms(wish);
    REQUIRE(why);
    CHECK(why->code == reply::precondition_failed);
    CHECK_THAT(why->words, Catch::Contains(std::string{fields_of(wish.arguments).front().name}));
  }
}

TEST_CASE("declarations differ only by what has an effect") {
  const table_builder quorum = table_builder{}.text("x-queue-type", "quorum");
  const auto current = declared_with(table_builder{quorum}.integer("x-message-ttl", 5));
  CHECK_FALSE(difference(
      current,
      declared_with(table_builder{quorum}.add({"x-message-ttl", 'b', "\5"}).yes("x-new"))));
  CHECK_FALSE(difference(declared_with({}),
                         declared_with(table_builder{}.text("x-queue-type", "classic"))));
  CHECK(difference(current, declared_with(quorum))->words ==
        "inequivalent arg 'x-message-ttl' for queue 'jobs' in vhost '/': received none but current "
        "is '5'");
}
