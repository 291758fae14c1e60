// One partition's copy with the actors that it needs, over files in memory.
#pragma once

#include "actors/node/alarm_desk.hpp"
#include "actors/node/storage_writer.hpp"
#include "actors/rules/alarms/alarm_book.hpp"
#include "actors/rules/books/damage.hpp"
#include "tests/support/fault_env.hpp"
#include "tests/unit/actors/named_system.hpp"

#include <catch2/catch.hpp>

#include <atomic>

namespace waybill::test {

inline constexpr std::chrono::seconds patience{20};
inline const partition_id partition{topic_id{5}, 0};

using system_config = named_config; // some have handles of another node's actors

/// An entry without messages, as a log goes on behind that place.
inline entry entry_behind(const log_position& before, epoch written) {
  entry made;
  made.partition = partition;
  made.index = log_index{before.index.value + 1};
  made.written = written;
  made.previous = before.hash;
  made.hash = chain_hash(made);
  return made;
}

/// Reads a disk as it was before anything was replaced.
inline caf::behavior late_reader(const entries& as_it_was) {
  return {[as_it_was](atom::replay, partition_id, log_index from, std::uint64_t) {
    auto found = as_it_was;
    std::erase_if(found, [from](const entry& e) { return e.index < from; });
    return entry_list{std::make_shared<const entries>(std::move(found))};
  }};
}

/// Reads it as it is.
inline caf::behavior reader_of(const store& data) {
  return {[&data](atom::replay, partition_id id, log_index from,
                  std::uint64_t bytes) -> caf::result<entry_list> {
    auto found = data.read(id, from, bytes);
    if (!found)
      return to_error(found.error());
    return std::make_shared<const entries>(*std::move(found));
  }};
}

/// Finds out, whatever it is asked, that the copy is damaged; also as an auditor.
inline caf::behavior reader_of_damage(const failure& damage) {
  return {[damage](atom::audit, partition_id, const caf::strong_actor_ptr&, std::uint64_t) {
            auto books = std::make_shared<audited_partition>();
            books->faults = {"orders/0: " + std::string{unread_fault} + damage.detail};
            return audit_answer{0, {}, {}, std::move(books)};
          },
          [damage](atom::verify, partition_id, message_offset, const log_position&) {
            return verify_result{verify_finding::lost, damage.detail};
          },
          [damage](atom::letters, partition_id, const std::string&, message_offset,
                   std::uint32_t) -> caf::result<letter_list> { return to_error(damage); },
          [damage](atom::redrive, partition_id, const std::string&,
                   const std::vector<message_offset>&,
                   std::uint64_t) -> caf::result<letter_list> { return to_error(damage); }};
}

struct scene {
  explicit scene(const entries& log, const limits& bounds = {}) {
    store_options options;
    options.directory = "/data/node";
    options.env = &env;
    options.disk_free = [this] { return disk_free.load(); };
    auto opened = store::open(options);
    REQUIRE(opened);
    REQUIRE((*opened)->begin_copy(partition, copy_id{7}));
    REQUIRE((*opened)->write({.entries = log, .records = {}, .promises = {}}));
    begin(*std::move(opened), late_reader(log), bounds);
  }
  /// Over a store that the test keeps.
  scene(store& data, const caf::behavior& reader) {
    begin({std::shared_ptr<void>{}, &data}, reader);
  }
  void begin(std::shared_ptr<store> data, const caf::behavior& reader, const limits& bounds = {}) {
    node = std::make_shared<node_context>(bounds, "node-1", process_id{1}, std::move(data));
    system.registry().put(
        role::alarm_desk,
        spawn_alarm_desk(system, {std::make_shared<alarm_book>(supervision_limits{}), {}, {}}));
    system.registry().put(role::storage_writer, spawn_storage_writer(system, node));
    system.registry().put(role::storage_reader, system.spawn([reader] { return reader; }));
  }
  ~scene() {
    for (const auto each : {role::storage_reader, role::storage_writer, role::alarm_desk}) {
      caf::anon_send_exit(caf::actor_cast<caf::actor>(system.registry().get(each)),
                          caf::exit_reason::user_shutdown);
      system.registry().erase(each);
    }
  }

  std::atomic<std::uint64_t> disk_free{std::uint64_t{1} << 40};
  fault_env env;
  system_config config;
  caf::actor_system system{config};
  context_ptr node;
};

} // namespace waybill::test
