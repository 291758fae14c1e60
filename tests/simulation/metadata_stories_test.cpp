// Single histories of the metadata replica, mostly with AMQP's records.
#include "metadata_world.hpp"
#include "storage/amqp/records.hpp"

#include <catch2/catch.hpp>

#include <random>

using namespace waybill;
using namespace waybill::amqp;

namespace {

constexpr entity_id events_id{100}, jobs_id{200};
constexpr milliseconds round_timeout = simulation::metadata_world::round_timeout,
                       long_time = std::chrono::hours{24};

using coordinator_records = simulation::metadata_world::records;

/// Every node hears of a write at once.
class modelled_cluster : public simulation::metadata_world {
public:
  static constexpr std::size_t size = 3;

  modelled_cluster() : metadata_world{metadata::all_rows()} {
    for (std::size_t node = 0; node < size; ++node)
      start(add_node());
    add_exchange(events_id);
    put(queue_key("/", "jobs"),
        to_text(queue_record{.name = "jobs", .id = jobs_id, .stage = queue_stage::ready}));
    run();
  }

  [[nodiscard]] const coordinator_records& backup() const { return coordinator(); }
  void restore(coordinator_records from) {
    metadata_world::restore(std::move(from));
    for (std::size_t node = 0; node < size; ++node)
      if (runs(node))
        connect(node);
  }
  void put(const std::string& key, const std::string& text) {
    metadata_world::put(key, text);
    for (std::size_t node = 0; node < size; ++node)
      if (is_connected(node))
        flush(node);
  }
  void add_exchange(entity_id id) {
    put(exchange_key("/", "events"), to_text(exchange_record{"events", id, "direct"}));
  }
  /// @param has_id false: as the previous release binds
  void bind(const std::string& key, bool has_id = true) {
    const binding_record made{
        events_id, jobs_id, key, {}, has_id ? binding_id(clock_of(0), {}) : entity_id{}};
    put(key_of(made), to_text(made));
  }
  void unbind(const std::string& key) { put(key_of({events_id, jobs_id, key}), {}); }
  [[nodiscard]] bool is_bound(const std::string& key, entity_id source = events_id) const {
    return coordinator().contains(key_of({source, jobs_id, key}));
  }

  void wait(milliseconds duration) {
    run();
    pass(duration);
    run();
  }
};

} // namespace

TEST_CASE("the invariants find a record that the replica's index of ids lacks") {
  std::vector<metadata::row> rows{metadata::all_rows().begin(), metadata::all_rows().end()};
  metadata::replica own{rows, metadata::node_kind::clustered, {}};
  const auto key = exchange_key("/", "events");
  own.take(key, {1, to_text(exchange_record{"events", events_id, "direct"})});
  own.set_in_step(true);
  CHECK_FALSE(own.check_invariants());
  for (auto& each : rows) // records of such rows are indexed
    each.missing = metadata::absence::unproven;
  CHECK(own.check_invariants() == "record " + key + " disagrees with the index of ids");
}

TEST_CASE("no node routes by a coordinator that has lost records, until most nodes have answered") {
  modelled_cluster all;
  all.stop(2);
  all.bind("k");
  all.run();
  all.stop(0);
  all.stop(1);
  all.restore({});
  all.start(2);
  all.wait(long_time);
  CHECK((all.at(2).status().is_recovering && all.seen_by(2, exchange_key("/", "events")).empty()));
  CHECK(all.at(2).awaited() == std::vector<std::string>{"0", "1"});
  all.start(0);
  all.run();
  CHECK((all.is_bound("k") && all.at(2).status().is_in_step && !all.at(2).status().is_recovering));
}

TEST_CASE("a single node's records reach only a coordinator that does not know the node") {
  modelled_cluster all;
  const binding_record binding{events_id, jobs_id, "k"};
  const bool is_new_cluster = GENERATE(false, true);
  for (std::size_t node = 0; node < modelled_cluster::size; ++node)
    all.wipe(node);
  if (is_new_cluster)
    all.restore({});
  all.start(0);
  all.run();
  all.start(1);
  all.at(1).records().inherit({{"coordinator/" + key_of(binding), "7\n" + to_text(binding)}});
  all.run();
  CHECK(all.is_bound("k") == is_new_cluster);
  CHECK((all.at(0).status().is_in_step && all.at(1).status().is_in_step));
}

TEST_CASE("a node whose replica is older than the backup knows that it has heard of nobody") {
  modelled_cluster all;
  for (std::size_t node = 0; node < modelled_cluster::size; ++node)
    all.stop(node);
  all.start(2);
  all.run();
  CHECK(all.at(2).status().is_alone);
  all.wait(long_time); // no time tells it what the others know
  CHECK(all.at(2).status().is_alone);
  all.start(0);
  all.run();
  CHECK_FALSE(all.at(2).status().is_alone);
}

TEST_CASE("a node that comes after the recovery brings back nothing that was deleted since") {
  modelled_cluster all;
  all.bind("k");
  all.run();
  all.stop(2);
  all.restore({});
  all.wait(round_timeout);
  REQUIRE(all.is_bound("k"));
  all.unbind("k");
  all.start(2);
  all.run();
  CHECK((all.at(2).status().is_in_step && !all.is_bound("k")));
}

TEST_CASE("no node routes by a backup before what was deleted since is removed from it") {
  for (unsigned seed = 0; seed < 50; ++seed) {
    INFO("seed " << seed);
    std::mt19937 random{seed};
    modelled_cluster all;
    all.bind("k");
    all.run();
    const auto backup = all.backup();
    all.unbind("k");
    for (std::size_t node = 0; node < modelled_cluster::size; ++node)
      all.step(node); // once: no node has heard of the later markers
    all.restore(backup);
    for (int turn = 0; turn < 60; ++turn) {
      const auto node = random() % modelled_cluster::size;
      all.step(node);
      REQUIRE_FALSE((all.at(node).status().is_in_step && all.is_bound("k")));
    }
    all.run();
    for (std::size_t node = 0; node < modelled_cluster::size; ++node)
      REQUIRE(all.at(node).status().is_in_step);
  }
}

TEST_CASE("bindings move to an exchange that was declared anew before its record was back") {
  modelled_cluster all;
  all.bind("k");
  all.run();
  all.restore({});
  all.add_exchange(entity_id{101});
  all.run();
  CHECK((all.is_bound("k", entity_id{101}) && !all.is_bound("k")));
}

TEST_CASE("a record comes back from the disk byte for byte") {
  modelled_cluster all;
  const std::string key = "\"a\\b\"\n;\xFF";
  all.bind(key);
  all.run();
  const auto before = all.backup().at(key_of({events_id, jobs_id, key})).text;
  for (std::size_t node = 0; node < modelled_cluster::size; ++node)
    all.start(node);
  all.restore({});
  all.run();
  CHECK(all.backup().at(key_of({events_id, jobs_id, key})).text == before);
}

TEST_CASE("records that are removed one by one, with the markers, are a loss and no deletion") {
  modelled_cluster all;
  all.bind("k");
  all.run();
  for (const auto& [key, each] : coordinator_records{all.backup()})
    all.put(key, {});
  all.run();
  CHECK((all.is_bound("k") && all.backup().contains(exchange_key("/", "events"))));
}

TEST_CASE("after any history and any backup the bindings are those that clients have left") {
  for (unsigned seed = 0; seed < 300; ++seed) {
    INFO("seed " << seed);
    std::mt19937 random{seed};
    modelled_cluster all;
    std::array<bool, 3> bound{};
    std::vector<coordinator_records> backups{{}};
    const auto absent = random() % modelled_cluster::size;
    for (int turn = 0; turn < 12; ++turn) {
      if (const auto which = random() % bound.size(); (bound.at(which) = !bound.at(which)))
        all.bind(std::to_string(which), random() % 2 == 0);
      else
        all.unbind(std::to_string(which));
      all.run();
      backups.push_back(all.backup());
      if (random() % 4 == 0)
        all.runs(absent) ? all.stop(absent) : all.start(absent);
    }
    for (std::size_t node = 0; node < modelled_cluster::size; ++node)
      if (random() % 2 == 0)
        all.stop(node);
    all.restore(backups.at(random() % 2 == 0 ? 0 : random() % backups.size()));
    for (int turn = 0; turn < 60; ++turn)
      if (const auto node = random() % modelled_cluster::size; all.runs(node))
        all.step(node);
      else if (random() % 4 == 0 || turn > 30)
        all.start(node);
    all.wait(round_timeout);
    for (std::size_t which = 0; which < bound.size(); ++which)
      REQUIRE(all.is_bound(std::to_string(which)) == bound.at(which));
  }
}

TEST_CASE("what a standby has seen deleted is not brought back by one that stopped earlier") {
  modelled_cluster all;
  const binding_record kept{events_id, jobs_id, "kept", {}, entity_id{7}};
  const binding_record deleted{events_id, jobs_id, "deleted", {}, entity_id{8}};
  const auto line = [](const binding_record& of) {
    return std::pair{"coordinator/" + key_of(of), "1\n" + to_text(of)};
  };
  for (std::size_t node = 0; node < modelled_cluster::size; ++node)
    all.wipe(node);
  all.restore({});
  all.put_on_disk(0, metadata::replica::inherited_deletion({8}, all.clock_of(0)));
  const std::size_t first = GENERATE(0u, 1u);
  for (const auto node : {first, 1 - first}) {
    all.start(node);
    all.at(node).records().inherit(node == 0 ? metadata::stored_lines{line(kept)}
                                             : metadata::stored_lines{line(kept), line(deleted)});
    all.wait(round_timeout);
  }
  CHECK((all.is_bound("kept") && !all.is_bound("deleted")));
}

TEST_CASE("only the policies of the newest standby count, also without revisions") {
  const auto policy = [](const char* name, std::uint64_t id) {
    return std::pair{"coordinator/" + policy_key("/", name),
                     "1\n" + to_text(policy_record{.name = name, .id = entity_id{id}})};
  };
  const bool has_policies = GENERATE(true, false);
  const metadata::stored_lines older{policy("kept", 1), policy("changed", 2), policy("deleted", 3)};
  metadata::stored_lines newer;
  if (has_policies)
    newer = {policy("kept", 1), policy("changed", 4), policy("added", 5)};
  modelled_cluster all;
  const auto ids = [&all] {
    std::set<std::uint64_t> found;
    for (const auto& [key, each] : all.coordinator())
      if (key.starts_with("amqp/policies/"))
        found.insert(identity_of(parse_record(each.text)).value);
    return found;
  };
  for (std::size_t node = 0; node < modelled_cluster::size; ++node)
    all.wipe(node);
  all.restore({});
  const std::size_t first = GENERATE(0u, 1u);
  for (const auto node : {first, 1 - first}) {
    all.start(node);
    all.at(node).records().inherit(node == 0 ? older : newer, 1000 + node);
    all.wait(round_timeout);
  }
  auto expected = has_policies ? std::set<std::uint64_t>{1, 4, 5} : std::set<std::uint64_t>{};
  CHECK(ids() == expected);

  all.put(policy_key("/", "new"), to_text(policy_record{.name = "new", .id = entity_id{6}}));
  expected.insert(6);
  all.run();
  all.stop(1);
  all.start(2); // a third standby comes while the newest is down
  all.at(2).records().inherit(older, 999);
  all.wait(3 * round_timeout);
  CHECK(ids() == expected);
  all.start(1);
  all.restore({});
  all.wait(3 * round_timeout);
  CHECK(ids() == expected);
}

TEST_CASE("a node with a new disk does not confirm the settings of an outdated one") {
  modelled_cluster all;
  const auto key = topic_key("orders");
  topic_record topic{.id = topic_id{7}, .partitions = 1, .retention = {.age = milliseconds{1}}};
  all.put(key, to_text(topic));
  all.run();
  const auto backup = all.backup();
  all.stop(2);
  topic.retention.age = {};
  all.put(key, all.at(0).records().stamped(key, to_text(topic), all.clock_of(0)));
  all.run();
  all.wipe(0);
  all.stop(1);
  all.restore(backup);
  all.start(2);
  all.start(0);
  all.wait(long_time);
  CHECK((!all.at(0).status().is_confirmed && !all.at(2).status().is_confirmed));
  all.start(1);
  all.wait(round_timeout);
  CHECK((all.at(0).status().is_confirmed && all.at(2).status().is_confirmed));
  CHECK(parse_topic_record(all.seen_by(2, key))->retention.age == milliseconds{0});
}

TEST_CASE("a node with a new disk is not confirmed by what a broken-off recovery wrote back") {
  const auto wiped = GENERATE(as<std::size_t>{}, 0, 1);
  modelled_cluster all;
  const auto key = topic_key("orders");
  all.put(key, to_text(topic_record{.id = topic_id{7}, .partitions = 1}));
  all.run();
  all.restore({});
  for (int steps = 0; steps < 100 && all.recorded(key).empty(); ++steps)
    all.advance(0);
  REQUIRE(!all.recorded(key).empty());
  for (std::size_t node = 0; node < modelled_cluster::size; ++node)
    all.stop(node);
  all.wipe(wiped);
  all.start(wiped);
  all.wait(long_time);
  CHECK(!all.at(wiped).status().is_confirmed);
  all.start(1 - wiped);
  all.start(2);
  all.wait(round_timeout);
  CHECK(all.at(wiped).status().is_confirmed);
}

TEST_CASE("a node with a new disk hears of its peers before it hears of their topics") {
  modelled_cluster all;
  const auto key = topic_key("orders");
  all.put(key, to_text(topic_record{.id = topic_id{7}, .partitions = 1}));
  all.run();
  all.wipe(0);
  all.stop(1);
  all.stop(2);
  all.restore({});
  all.start(0);
  SECTION("from a node that comes later, and dies in its recovery") {
    all.run();
    all.start(1);
    for (int steps = 0; steps < 100 && all.recorded(key).empty(); ++steps)
      all.advance(1);
    all.stop(1);
  }
  SECTION("from its own former marker, which arrives during its first step") {
    all.advance(0);
    all.put(std::string{metadata::marker_prefix} + "0", "kind=marker;covers=0:1,0:2,;");
    all.step(0);
    all.put(key, all.seen_by(1, key));
  }
  all.wait(long_time);
  REQUIRE(!all.seen_by(0, key).empty());
  CHECK(!all.at(0).status().is_confirmed);
}

TEST_CASE("two nodes with new disks that confirmed each other do not confirm an outdated one") {
  modelled_cluster all;
  all.start(all.add_node());
  all.start(all.add_node());
  const auto key = topic_key("orders");
  topic_record topic{.id = topic_id{7}, .partitions = 1, .retention = {.age = milliseconds{1}}};
  all.put(key, to_text(topic));
  all.run();
  const auto backup = all.backup();
  all.stop(2);
  topic.retention.age = {};
  all.put(key, all.at(0).records().stamped(key, to_text(topic), all.clock_of(0)));
  all.run();
  all.wipe(0);
  all.wipe(1);
  all.stop(3);
  all.stop(4);
  all.restore({});
  all.pass(round_timeout);
  all.start(0);
  all.start(1);
  all.run();
  REQUIRE(all.at(0).status().is_confirmed); // nothing tells them from a new cluster
  const auto check = all.on_decided = [&](std::size_t node) {
    const auto seen = parse_topic_record(all.recorded(key));
    REQUIRE(!(all.at(node).status().is_confirmed && seen && seen->retention != topic.retention));
  };
  if (GENERATE(false, true))
    all.stop(1);
  if (GENERATE(false, true))
    all.restore(backup);
  all.start(2);
  for (int steps = 0; steps < 20; ++steps) {
    all.advance(2);
    all.flush(0);
    check(0);
  }
  if (GENERATE(false, true)) { // a second loss, before the first is repaired
    all.run();
    all.stop(2);
    all.restore({});
    all.wait(3 * round_timeout);
  }
  for (const std::size_t node : {2U, 1U, 3U, 4U}) {
    all.start(node);
    all.wait(3 * round_timeout);
  }
  for (std::size_t node = 0; node < 5; ++node)
    CHECK(all.at(node).status().is_confirmed);
}

TEST_CASE("a node that has only missed the arrival of another still counts as a witness") {
  modelled_cluster all;
  all.stop(2);
  all.start(all.add_node());
  all.run();
  all.stop(3);
  all.restore({});
  all.start(2);
  all.wait(3 * round_timeout);
  CHECK((all.at(0).status().is_confirmed && all.at(2).status().is_confirmed));
}

TEST_CASE("a cluster that release 0.2.0 began has the earliest origin") {
  CHECK(metadata::parse_marker("kind=marker;number=9;").origin.value == 1);
  CHECK(metadata::parse_marker("kind=marker;number=0;").origin.value == 0);
  CHECK(metadata::parse_marker("kind=marker;number=9;origin=7;").origin.value == 7);
}

TEST_CASE("a node with a new disk is confirmed by one confirmed node") {
  modelled_cluster all;
  all.stop(1);
  all.wipe(0);
  all.start(0);
  all.run();
  CHECK((all.at(0).status().is_confirmed && all.at(2).status().is_confirmed));
}

TEST_CASE("a cluster of one node counts as whole once it has a topic, unless another node runs") {
  modelled_cluster all;
  for (std::size_t node = 0; node < modelled_cluster::size; ++node)
    all.wipe(node);
  all.restore({});
  all.start(0);
  all.wait(long_time);
  CHECK(all.at(0).status().may_lack_records);
  all.put(topic_key("orders"), to_text(topic_record{.id = topic_id{7}, .partitions = 1}));
  all.run();
  CHECK((all.at(0).status().is_confirmed && !all.at(0).status().may_lack_records));
  all.start(1);
  CHECK(all.at(0).status().may_lack_records);
}
