// Nodes with their replicas of the AMQP records, and a coordinator that loses its data.
#include "actors/rules/amqp/topology_sync.hpp"

#include <catch2/catch.hpp>

#include <random>

using namespace waybill;
using namespace waybill::amqp;

namespace {

constexpr entity_id events_id{100}, jobs_id{200};
constexpr milliseconds round_timeout{12'000}, long_time = std::chrono::hours{24};

/// Every node hears of a write at once.
class modelled_cluster {
public:
  static constexpr std::size_t size = 3;

  modelled_cluster() {
    for (std::size_t node = 0; node < size; ++node)
      start(node);
    add_exchange(events_id);
    put(queue_key("/", "jobs"),
        to_text(queue_record{.name = "jobs", .id = jobs_id, .stage = queue_stage::ready}));
    run();
  }

  void start(std::size_t node) {
    nodes_.at(node).emplace(std::to_string(node),
                            stored_lines{disks_.at(node).begin(), disks_.at(node).end()},
                            round_timeout);
    list_for(*nodes_.at(node));
  }
  void wipe(std::size_t node) {
    stop(node);
    disks_.at(node).clear();
  }
  void stop(std::size_t node) { nodes_.at(node).reset(); }
  [[nodiscard]] bool runs(std::size_t node) const { return nodes_.at(node).has_value(); }
  [[nodiscard]] topology_sync& at(std::size_t node) { return nodes_.at(node).value(); }

  [[nodiscard]] const coordinator_records& backup() const { return records_; }
  void restore(coordinator_records from) {
    records_ = std::move(from);
    for (auto& each : nodes_)
      if (each)
        list_for(*each);
  }

  void put(const std::string& key, const std::string& text) {
    const auto now = records_[key] = {text.empty() ? 0 : records_[key].version + 1, text};
    if (text.empty())
      records_.erase(key);
    for (auto& each : nodes_)
      if (each)
        each->take(key, now);
  }
  void add_exchange(entity_id id) {
    put(exchange_key("/", "events"), to_text(exchange_record{"events", id, "direct"}));
  }
  /// @param has_id false: as the previous release binds
  void bind(const std::string& key, bool has_id = true) {
    now_.wall += milliseconds{1};
    const binding_record made{
        events_id, jobs_id, key, {}, has_id ? binding_id(now_.wall, {}) : entity_id{}};
    put(key_of(made), to_text(made));
  }
  void unbind(const std::string& key) { put(key_of({events_id, jobs_id, key}), {}); }
  [[nodiscard]] bool is_bound(const std::string& key, entity_id source = events_id) const {
    return records_.contains(key_of({source, jobs_id, key}));
  }

  void step(std::size_t node) {
    auto& sync = at(node);
    now_ = {now_.steady + milliseconds{1}, now_.wall + milliseconds{1}};
    sync.begin_step();
    for (const auto& each : sync.decide(now_)) {
      const auto there = records_.find(each.key);
      if (each.over != (there == records_.end() ? 0 : there->second.version))
        return;
      put(each.key, each.text);
    }
    sync.end_step();
    for (const auto& [key, line] : sync.replica().take_unstored(SIZE_MAX))
      if (line.empty())
        disks_.at(node).erase(key);
      else
        disks_.at(node)[key] = line;
  }
  void run() {
    for (std::size_t turn = 0; turn < 8 * size; ++turn)
      if (runs(turn % size))
        step(turn % size);
  }
  void wait(milliseconds duration) {
    run();
    now_ = {now_.steady + duration, now_.wall + duration};
    run();
  }

private:
  void list_for(topology_sync& node) const {
    node.begin_listing();
    for (const auto& [key, each] : records_)
      node.take(key, each);
  }

  coordinator_records records_;
  std::array<std::optional<topology_sync>, size> nodes_;
  std::array<std::map<std::string, std::string>, size> disks_;
  sync_time now_{{}, wall_time{std::chrono::days{20'000}}};
};

} // namespace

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
  CHECK((all.at(2).is_recovering() && all.at(2).take_trusted().empty()));
  CHECK(all.at(2).awaited() == std::vector<std::string>{"0", "1"});
  all.start(0);
  all.run();
  CHECK((all.is_bound("k") && all.at(2).is_in_step() && !all.at(2).is_recovering()));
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
  all.at(1).replica().inherit({{"coordinator/" + key_of(binding), "7\n" + to_text(binding)}});
  all.run();
  CHECK(all.is_bound("k") == is_new_cluster);
  CHECK((all.at(0).is_in_step() && all.at(1).is_in_step()));
}

TEST_CASE("a node whose replica is older than the backup knows that it has heard of nobody") {
  modelled_cluster all;
  for (std::size_t node = 0; node < modelled_cluster::size; ++node)
    all.stop(node);
  all.start(2);
  all.run();
  CHECK(all.at(2).is_alone());
  all.wait(long_time); // no time tells it what the others know
  CHECK(all.at(2).is_alone());
  all.start(0);
  all.run();
  CHECK_FALSE(all.at(2).is_alone());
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
  CHECK((all.at(2).is_in_step() && !all.is_bound("k")));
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
      REQUIRE_FALSE((all.at(node).is_in_step() && all.is_bound("k")));
    }
    all.run();
    for (std::size_t node = 0; node < modelled_cluster::size; ++node)
      REQUIRE(all.at(node).is_in_step());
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
