// A replica's follower with the actors that it needs, over files in memory; the test is its leader.
#include "actors/partition/replica_follower.hpp"

#include "replica_scene.hpp"
#include "storage/checkpoint_codec.hpp"
#include "storage/model/entries_codec.hpp"
#include "tests/unit/storage/store_fixture.hpp"

#include <leveldb/env.h>

using namespace waybill;
using namespace waybill::test;

TEST_CASE("what a follower applies is its leader's log, not what the disk had in its place") {
  entries log;
  log_position last;
  for (const auto written : {1, 1, 1})
    last = position_of(log.emplace_back(entry_behind(last, epoch(written))));
  scene s{log};
  caf::scoped_actor leader{s.system};
  const auto follower =
      spawn_replica_follower(s.system, {s.node, partition, "orders", replica_name{1, copy_id{7}}});
  leader
      ->request(follower, patience, atom::follow_v,
                follow_request{partition, epoch{2}, "node-2",
                               caf::actor_cast<caf::strong_actor_ptr>(leader)})
      .receive([&](const following& how) { CHECK(how.last == last); },
               [](const caf::error& e) { FAIL(to_failure(e).detail); });

  const auto before = position_of(log[1]);
  const entries replacing{entry_behind(before, epoch{2})};
  const auto now = position_of(replacing.front());
  leader->send(follower, atom::replicate_v,
               replication{epoch{2}, 1, before, now.index, 1, encode_entries(replacing)});
  log_position applied;
  const auto until = std::chrono::steady_clock::now() + patience;
  while (applied.index < now.index && std::chrono::steady_clock::now() < until) {
    leader->receive([&](atom::stored, const replica_answer& answer) {
      CHECK(answer.what == replica_answer::kind::stored);
      applied = answer.committed;
    });
    leader->send(follower, atom::replicate_v, replication{epoch{2}, 1, now, now.index, 0, {}});
  }
  CHECK(applied == now);
  leader->send_exit(follower, caf::exit_reason::user_shutdown);
  leader->wait_for(follower);
}

namespace {

/// Has a follower's copy replace a tail that nobody is known to have committed.
/// @returns the receipts that it listed, a line each
std::string lost_when_replaced(epoch forced) {
  entries log{entry_behind({}, epoch{1}), {}};
  log[1] = entry_behind(position_of(log[0]), epoch{1});
  log[1].kind = entry_kind::messages;
  log[1].message_count = 3;
  log[1].hash = chain_hash(log[1]);
  scene s{log};
  caf::scoped_actor leader{s.system};
  const auto follower =
      spawn_replica_follower(s.system, {s.node, partition, "orders", replica_name{1, copy_id{7}}});
  follow_request ask{partition, epoch{2}, "node-2", caf::actor_cast<caf::strong_actor_ptr>(leader)};
  ask.forced = forced;
  leader->request(follower, patience, atom::follow_v, ask)
      .receive([](const following&) {}, [](const caf::error& e) { FAIL(to_failure(e).detail); });
  const auto before = position_of(log[0]);
  const entries replacing{entry_behind(before, epoch{2})};
  leader->send(follower, atom::replicate_v,
               replication{epoch{2}, 1, before, {}, 1, encode_entries(replacing)});
  leader->receive(
      [&](atom::stored, const replica_answer& answer) {
        CHECK(answer.at == position_of(replacing.front()));
      },
      caf::after(patience) >> [] { FAIL("it did not answer"); });
  leader->send_exit(follower, caf::exit_reason::user_shutdown);
  leader->wait_for(follower);
  std::string lines;
  if (s.env.FileExists("/data/node/lost-receipts/orders-0"))
    CHECK(leveldb::ReadFileToString(&s.env, "/data/node/lost-receipts/orders-0", &lines).ok());
  return lines;
}

} // namespace

TEST_CASE("what a leader by force lacks is listed, though nobody knew it to be committed") {
  const auto lines = lost_when_replaced(epoch{2});
  CHECK(std::ranges::count(lines, '\n') == 3);
  CHECK(lines.starts_with("orders/0/0@1.2."));
  CHECK(lost_when_replaced(epoch{}).empty()); // an election gives up only what was not confirmed
}

TEST_CASE(
    "a replica that has a checkpoint's entry keeps its log and its name, however late it comes") {
  entries log;
  log_position last;
  for (int i = 0; i < 3; ++i)
    last = position_of(log.emplace_back(entry_behind(last, epoch{1})));
  scene s{log};
  caf::scoped_actor leader{s.system};
  const auto follower =
      spawn_replica_follower(s.system, {s.node, partition, "orders", replica_name{1, copy_id{7}}});
  const follow_request ask{partition, epoch{2}, "node-2",
                           caf::actor_cast<caf::strong_actor_ptr>(leader)};
  leader->request(follower, patience, atom::follow_v, ask)
      .receive([&](const following& how) { CHECK(how.committed == log_position{}); },
               [](const caf::error& e) { FAIL(to_failure(e).detail); });

  checkpoint late;
  late.state.at = position_of(log[1]);
  const install_piece begin{install_piece::kind::begin, epoch{2}, 0,
                            shared_bytes{encode_checkpoint(late)},
                            shared_bytes{encode_dropped({})}};
  leader->request(follower, patience, atom::install_v, begin)
      .receive([](done) { FAIL("it gave its copy up"); },
               [](const caf::error& e) { CHECK(to_failure(e).code == ec::not_allowed); });
  const auto here = s.node->data->current(partition);
  REQUIRE(here);
  CHECK(here->copy == copy_id{7});
  CHECK(here->last == last);

  // And the leader learns where the logs match.
  log_position known;
  const auto until = std::chrono::steady_clock::now() + patience;
  while (known != late.state.at && std::chrono::steady_clock::now() < until)
    leader->request(follower, patience, atom::follow_v, ask)
        .receive([&](const following& how) { known = how.committed; },
                 [](const caf::error& e) { FAIL(to_failure(e).detail); });
  CHECK(known == late.state.at);
  leader->send_exit(follower, caf::exit_reason::user_shutdown);
  leader->wait_for(follower);
}

TEST_CASE("a checkpoint that comes in parts is taken as a whole, and not with a part missing") {
  entries log;
  for (int i = 0; i < 3; ++i)
    log.push_back(entry_behind(log.empty() ? log_position{} : position_of(log.back()), epoch{1}));
  scene s{log};
  caf::scoped_actor leader{s.system};
  const auto follower =
      spawn_replica_follower(s.system, {s.node, partition, "orders", replica_name{1, copy_id{7}}});
  leader
      ->request(follower, patience, atom::follow_v,
                follow_request{partition, epoch{2}, "node-2",
                               caf::actor_cast<caf::strong_actor_ptr>(leader)})
      .receive([](const following&) {}, [](const caf::error& e) { FAIL(to_failure(e).detail); });

  checkpoint known; // the follower has its entry: what it says to it shows that it has read it
  known.state.at = position_of(log[1]);
  const shared_bytes whole{encode_checkpoint(known)};
  const auto third = whole.size() / 3;
  const auto send = [&](std::uint32_t number) {
    const auto part = whole.view().substr(number * third, number == 2 ? whole.size() : third);
    auto code = ec::none;
    leader
        ->request(follower, patience, atom::install_v,
                  install_piece{install_piece::kind::begin, epoch{2}, 2 - number, whole.slice(part),
                                shared_bytes{number == 0 ? encode_dropped({}) : std::string{}}})
        .receive([](done) {}, [&](const caf::error& e) { code = to_failure(e).code; });
    return code;
  };
  CHECK(send(0) == ec::none);
  CHECK(send(2) == ec::out_of_order);
  CHECK(send(0) == ec::none); // from its beginning
  CHECK(send(1) == ec::none);
  CHECK(send(2) == ec::not_allowed);
  leader->send_exit(follower, caf::exit_reason::user_shutdown);
  leader->wait_for(follower);
}

TEST_CASE("a follower that cannot look into its log drops nothing of it, and ends") {
  entries log;
  for (int i = 0; i < 3; ++i)
    log.push_back(entry_behind(log.empty() ? log_position{} : position_of(log.back()), epoch{1}));
  scene s{log};
  caf::scoped_actor leader{s.system};
  const auto follower =
      spawn_replica_follower(s.system, {s.node, partition, "orders", replica_name{1, copy_id{7}}});
  leader
      ->request(follower, patience, atom::follow_v,
                follow_request{partition, epoch{2}, "node-2",
                               caf::actor_cast<caf::strong_actor_ptr>(leader)})
      .receive([](const following&) {}, [](const caf::error& e) { FAIL(to_failure(e).detail); });
  REQUIRE(s.node->data->end_copy(partition)); // the writer has nothing to do now
  leader->monitor(follower);
  leader->send(follower, atom::replicate_v,
               replication{epoch{2}, 1, {}, {}, 3, encode_entries(log)});
  leader->receive(
      [](const caf::down_msg& down) {
        CHECK(to_failure(down.reason).code == ec::unknown_partition);
      },
      [](atom::stored, const replica_answer&) { FAIL("it has answered"); },
      caf::after(patience) >> [] { FAIL("it goes on"); });
}

TEST_CASE("a follower whose copy cannot be read tells who asked, and ends") {
  const bool is_audit = GENERATE(false, true);
  const failure damage{ec::damaged, "entry 2 cannot be read"};
  store_fixture own;
  own.open();
  own.begin(partition.topic.value);
  scene s{*own, reader_of_damage(damage)};
  s.system.registry().put(role::auditor, s.system.registry().get(role::storage_reader));
  caf::scoped_actor leader{s.system};
  const auto follower =
      spawn_replica_follower(s.system, {s.node, partition, "orders", replica_name{1, copy_id{7}}});
  leader->monitor(follower);
  const auto failed = [](const caf::error& e) { FAIL(to_failure(e).detail); };
  if (is_audit)
    leader->request(follower, patience, atom::audit_v, std::uint64_t{0})
        .receive([](const audit_answer& told) { CHECK(told.books->faults.size() == 1); }, failed);
  else
    leader->request(follower, patience, atom::verify_v, message_offset{}, log_position{})
        .receive([](const verify_result& told) { CHECK(told.found == verify_finding::lost); },
                 failed);
  leader->receive(
      [&](const caf::down_msg& down) { CHECK(to_failure(down.reason).detail == damage.detail); },
      caf::after(patience) >> [] { FAIL("it goes on"); });
  s.system.registry().erase(role::auditor);
}

TEST_CASE("a follower tells its leader what its books amount to, where all replicas do") {
  scene s{{}};
  caf::scoped_actor leader{s.system};
  const auto follower =
      spawn_replica_follower(s.system, {s.node, partition, "orders", replica_name{1, copy_id{7}}});
  leader
      ->request(follower, patience, atom::follow_v,
                follow_request{partition, epoch{1}, "node-2",
                               caf::actor_cast<caf::strong_actor_ptr>(leader)})
      .receive([](const following&) {}, [](const caf::error& e) { FAIL(to_failure(e).detail); });

  auto second = entry_behind(position_of(entry_behind({}, epoch{1})), epoch{1});
  second.stamped = wall_time{mark_interval};
  second.hash = chain_hash(second);
  const entries log{entry_behind({}, epoch{1}), second};
  const auto end = position_of(log.back());
  leader->send(follower, atom::replicate_v,
               replication{epoch{1}, 1, {}, end.index, 2, encode_entries(log)});
  leader->receive(
      [&](atom::mark, const replica_mark& told) {
        CHECK(told.who == replica_name{1, copy_id{7}});
        CHECK(told.leading == epoch{1});
        CHECK(told.books.at == position_of(log.front()));
        CHECK(told.books.parts.size() == 1);
      },
      caf::after(patience) >> [] { FAIL("there was no mark"); });
  leader->send_exit(follower, caf::exit_reason::user_shutdown);
  leader->wait_for(follower);
}

TEST_CASE("a follower that is asked says when its disk has all that was committed") {
  scene s{{}};
  caf::scoped_actor leader{s.system}, parent{s.system};
  const auto follower = spawn_replica_follower(
      s.system, {s.node, partition, "orders", replica_name{1, copy_id{7}}, durability::replicated,
                 caf::actor_cast<partition_supervisor_actor>(parent)});
  leader
      ->request(follower, patience, atom::follow_v,
                follow_request{partition, epoch{1}, "node-2",
                               caf::actor_cast<caf::strong_actor_ptr>(leader)})
      .receive([](const following&) {}, [](const caf::error& e) { FAIL(to_failure(e).detail); });

  log_position end;
  std::size_t told = 0;
  const auto send = [&](log_index committed) {
    const entries next{entry_behind(end, epoch{1})};
    leader->send(follower, atom::replicate_v,
                 replication{epoch{1}, 1, end, committed, 1, encode_entries(next)});
    end = position_of(next.front());
    leader->receive([&](atom::stored, const replica_answer& answer) { CHECK(answer.at == end); },
                    caf::after(patience) >> [] { FAIL("there was no answer"); });
  };
  parent->send(follower, atom::stored_v, log_index{2}, std::uint64_t{9});
  send(log_index{2});
  parent->receive([&](atom::stored, partition_id, copy_id, std::uint64_t) { ++told; },
                  caf::after(milliseconds{0}) >> [] {});
  CHECK(told == 0);
  send(log_index{2});
  parent->receive(
      [&](atom::stored, partition_id, copy_id copy, std::uint64_t asked) {
        CHECK(copy == copy_id{7});
        CHECK(asked == 9);
      },
      caf::after(patience) >> [] { FAIL("it does not say so"); });
  leader->send_exit(follower, caf::exit_reason::user_shutdown);
  leader->wait_for(follower);
}
