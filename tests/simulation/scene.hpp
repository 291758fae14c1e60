// What everybody in a history may use: time and chance, the network, the coordinator and its
// record, the machines, and the witness who holds all of it against the promises.
#pragma once

#include "actors/rules/replication/replication.hpp"
#include "config/limits.hpp"
#include "host.hpp"
#include "plan.hpp"
#include "witness.hpp"
#include "world.hpp"

#include <array>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>

namespace waybill::simulation {

/// The coordinator's record of the partition.
struct facts {
  std::uint64_t life = 0; ///< of the coordinator: versions begin again when it comes from a backup
  std::uint64_t version = 0;
  epoch current;
  replica_name leader;
  process_id process;
  std::vector<replica_name> in_sync;
  std::vector<std::uint64_t> replicas; ///< nodes, the preferred leader first
  log_position committed;
  epoch forced;
  std::array<process_id, nodes_max + 1> processes{}; ///< of the members, by node
  [[nodiscard]] bool has(std::uint64_t node) const;  ///< shall have a replica, or is a member still
};

/// Who sends and receives: nodes are numbered from 1, producers from 101, consumers from 201.
using place = std::uint64_t;

constexpr place coordinator = 0;

/// What may become of a message on its way.
enum class wire : std::uint8_t {
  plain,  ///< lost, late, twice, overtaken
  single, ///< likewise, but never twice
  once    ///< as on one connection: in order, or lost
};

/// What happened in all histories: a search that never gets there proves nothing.
struct sightings {
  std::map<std::string, std::uint64_t, std::less<>> counts;
  void saw(std::string_view what, std::uint64_t times = 1);
};

struct scene {
  /// @param transfers_from the scene whose dead letters come to this one; null: this is the first
  scene(const plan& p, world& shared, sightings& s, scene* transfers_from = nullptr);

  world& time;
  scene* const source;
  scene* target = nullptr; ///< of transfers; null: the history has none
  plan how;
  sightings& seen;
  limits bounds;
  const partition_id partition{topic_id{source ? 8u : 7u}, 0};
  const std::string topic = source ? "later" : "orders";
  std::string recorded_name = topic; ///< another one while the topic is in the trash
  bool was_deleted = false;          ///< also if it is restored by now
  bool is_calm = false;              ///< nothing goes wrong any more
  bool is_quiet = false;             ///< and nobody sends anything new
  bool is_ebbing = false;     ///< producers send only when told, so that the partition runs empty
  bool was_disk_full = false; ///< on any node: a leader may have postponed burials since
  witness eyes;
  std::deque<host> hosts;       ///< node 1 first
  std::uint64_t names = 0;      ///< given to copies, processes and consumers
  retention_settings retention; ///< the topic's

  [[nodiscard]] host& node(std::uint64_t number) { return hosts.at(number - 1); }
  [[nodiscard]] bool makes(mistake what) const { return how.planted == what; }
  [[nodiscard]] bool is_in_trash() const { return recorded_name != topic; }
  /// No message dies then: dead letters fill a disk until a person purges them.
  [[nodiscard]] bool has_small_disks() const { return how.small_disk_bytes > 0; }
  static constexpr std::uint32_t attempts_on_small_disks = 200;

  // ---- The network
  void send(place from, place to, std::function<void()> arrives, wire by = wire::plain);
  [[nodiscard]] bool is_cut(place from, place to) const;
  [[nodiscard]] bool can_talk(place one, place other) const {
    return !is_cut(one, other) && !is_cut(other, one);
  }
  std::set<std::pair<place, place>> cuts; ///< from, to
  milliseconds travel();

  // ---- The coordinator
  /// Reads the record, after a compare-and-set if there is something to write: over the version
  /// before `write->version`. `then` is called once, with nothing if no answer came in time.
  void ask_coordinator(host& from, std::optional<facts> write,
                       std::function<void(const facts*)> then);
  [[nodiscard]] bool is_coordinator_near(const host& at) const;
  facts record;
  milliseconds coordinator_back{};        ///< away until then
  std::map<std::uint64_t, facts> written; ///< on their way: they may still arrive
  /// The coordinator comes back from a backup, in which this was the record.
  void put_back(const facts& old);
  /// Members by such a record, although they had left the set: until they have caught up.
  std::set<copy_id> members_again;

private:
  void write_record(const facts& next);
  void spare_one(host& from, const facts& next);
  std::map<std::pair<place, place>, milliseconds> arrivals_; ///< the last of `wire::once`
  std::uint64_t writes_ = 0;
};

} // namespace waybill::simulation
