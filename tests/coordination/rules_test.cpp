// The rules for ZooKeeper without ZooKeeper: a compare-and-set whose answers are lost, and the
// mirror of records that are watched.
#include "actors/coordination/cluster_records.hpp"
#include "actors/coordination/record_mirror.hpp"
#include "actors/coordination/record_write.hpp"

#include <catch2/catch.hpp>

#include <deque>
#include <random>
#include <variant>

using namespace waybill;

namespace {

using step = record_write::step;
using code = zookeeper_code;

zookeeper_node node(std::uint64_t version, std::int64_t created, std::string value = "x") {
  return {std::move(value), version, created, created + static_cast<std::int64_t>(version), 0};
}

/// As much of ZooKeeper as a mirror sees: nodes, watches, and answers and events in one order.
struct model {
  std::map<std::string, zookeeper_node> nodes{{"", {}}};
  std::set<std::string> value_watches, name_watches;
  struct answered {
    record_mirror::read what;
    zookeeper_answer told;
  };
  std::deque<std::variant<answered, std::string>> line; ///< to the client
  std::int64_t writes = 0;

  static std::string above(const std::string& key) {
    const auto end = key.rfind('/');
    return end == std::string::npos ? std::string{} : key.substr(0, end);
  }
  void fire(std::set<std::string>& watches, const std::string& key) {
    if (watches.erase(key) != 0)
      line.emplace_back(key);
  }
  void make(const std::string& key, const std::string& value) {
    if (!key.empty() && !nodes.contains(above(key)))
      make(above(key), {});
    ++writes;
    nodes[key] = {value, 1, writes, writes, 0};
    fire(value_watches, key);
    fire(name_watches, above(key));
  }
  void change(const std::string& key, const std::string& value) {
    auto& it = nodes.at(key);
    it.value = value;
    ++it.version;
    it.changed = ++writes;
    fire(value_watches, key);
  }
  void remove(const std::string& key) {
    ++writes;
    nodes.erase(key);
    const bool both = value_watches.contains(key);
    fire(value_watches, key);
    if (both)
      name_watches.erase(key); // one event for both
    else
      fire(name_watches, key);
    fire(name_watches, above(key));
  }
  std::vector<std::string> names(const std::string& key) const {
    std::vector<std::string> found;
    for (const auto& [each, what] : nodes)
      if (!each.empty() && above(each) == key)
        found.push_back(each.substr(key.empty() ? 0 : key.size() + 1));
    return found;
  }
  void serve(const record_mirror::read& what) {
    using of = record_mirror::read::of;
    const auto found = nodes.find(what.key);
    zookeeper_answer told{found == nodes.end() ? code::absent : code::done};
    if (found != nodes.end() && what.what == of::names)
      told.names = names(what.key);
    else if (found != nodes.end())
      told.node = found->second;
    if (what.what == of::names && told.code == code::done)
      name_watches.insert(what.key);
    else if (what.what == of::presence || told.code == code::done)
      value_watches.insert(what.key);
    line.emplace_back(answered{what, std::move(told)});
  }
  /// Answers get lost; what was watched is told later.
  void cut(record_mirror& mirror) {
    for (auto& each : std::exchange(line, {}))
      if (const auto* const lost = std::get_if<answered>(&each))
        mirror.on_lost(lost->what);
      else
        line.push_back(std::move(each));
  }
  void expire(record_mirror& mirror) {
    line.clear();
    value_watches.clear();
    name_watches.clear();
    mirror.on_new_session();
  }
  void deliver(record_mirror& mirror) {
    using of = record_mirror::read::of;
    const auto next = std::move(line.front());
    line.pop_front();
    if (const auto* const fired = std::get_if<std::string>(&next))
      return mirror.on_fired(*fired);
    const auto& [what, told] = std::get<answered>(next);
    if (what.what == of::value)
      mirror.on_value(what.key, told);
    else if (what.what == of::names)
      mirror.on_names(what.key, told);
    else
      mirror.on_presence(what.key, told);
  }
};

} // namespace

TEST_CASE(
    "a write whose answer was lost is settled by another version, and repeated over the same") {
  record_write w{3, "new"};
  REQUIRE(w.begin() == step::write);
  w.writing();
  REQUIRE(w.begin() == step::read);
  SECTION("it had arrived, or another one") {
    CHECK(w.on_read(node(4, 1, "new")) == step::answer);
    CHECK(w.record()->version == 4);
  }
  SECTION("it may still arrive") {
    CHECK(w.on_read(node(3, 1)) == step::write);
    w.writing();
    CHECK(w.on_written({code::other_version}) == step::read); // it did
    CHECK(w.on_read(node(4, 1, "new")) == step::answer);
  }
  SECTION("the record has gone") {
    CHECK(w.on_read(std::nullopt) == step::answer);
    CHECK(!w.record());
  }
}

TEST_CASE("a removal whose answer was lost does not take the record that came after") {
  record_write w{1, ""};
  REQUIRE(w.begin() == step::read);
  REQUIRE(w.on_read(node(1, 10)) == step::write);
  w.writing();
  REQUIRE(w.begin() == step::read);
  CHECK(w.on_read(node(1, 20)) == step::answer);
  CHECK(w.record()->created == 20);
}

TEST_CASE("an epoch comes once, also when the record was put back from a backup") {
  const wall_time now{milliseconds{1'800'000'000'000}};
  CHECK(epoch_after(epoch{7}, now) == epoch{1'800'000'000'000});
  CHECK(epoch_after(epoch{1'800'000'000'000}, now) == epoch{1'800'000'000'001});
  CHECK(epoch_after(epoch{1'900'000'000'000}, now) ==
        epoch{1'900'000'000'001}); // a clock went back
  CHECK(epoch_after(epoch{7}, wall_time{}) == epoch{8});
}

TEST_CASE("a mirror misses no change, whatever is lost") {
  const auto seed = Catch::rngSeed();
  INFO("seed " << seed);
  std::mt19937 random{seed};
  const auto pick = [&](unsigned below) { return static_cast<unsigned>(random() % below); };
  for (int history = 0; history < 2'000; ++history) {
    model server;
    record_mirror mirror{"a/"};
    std::map<std::string, std::int64_t> follower; // as it is told
    const auto hear = [&] {
      for (const auto& key : mirror.take_changes())
        if (const auto found = mirror.records().find(key); found != mirror.records().end())
          follower[key] = found->second.changed;
        else
          follower.erase(key);
    };
    const auto settle = [&] {
      while (!mirror.is_complete() || !server.line.empty()) {
        for (const auto& each : mirror.take_reads(100))
          server.serve(each);
        if (!server.line.empty())
          server.deliver(mirror);
      }
    };
    for (int action = 0; action < 60; ++action) {
      const auto key = "a/" + std::to_string(pick(2)) + "/" + std::to_string(pick(3));
      switch (pick(9)) {
      case 0:
      case 1:
        if (!server.nodes.contains(key))
          server.make(key, "made");
        break;
      case 2:
        if (server.nodes.contains(key))
          server.change(key, "changed");
        break;
      case 3:
        if (server.nodes.contains(key)) {
          server.remove(key);
          for (auto up = model::above(key); !up.empty() && server.names(up).empty();
               up = model::above(up))
            server.remove(up);
        }
        break;
      case 4:
        if (pick(4) == 0)
          server.cut(mirror);
        break;
      case 5:
        if (pick(8) == 0)
          server.expire(mirror);
        break;
      case 6:
        for (const auto& each : mirror.take_reads(1 + pick(3)))
          server.serve(each);
        break;
      case 7:
        if (!server.line.empty())
          server.deliver(mirror);
        break;
      default:
        hear();
      }
    }
    settle();
    hear();
    std::map<std::string, std::int64_t> there;
    for (const auto& [key, what] : server.nodes)
      if (!what.value.empty())
        there[key] = what.changed;
    REQUIRE(follower == there);
  }
}
