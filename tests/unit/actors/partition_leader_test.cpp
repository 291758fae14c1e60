// A partition's leader with the actors that it needs, over files in memory; the test is its
// supervisor, a producer's session and the other replica.
#include "actors/partition/partition_leader.hpp"

#include "actors/links/far_actors.hpp"
#include "actors/rules/replication/partition_record.hpp"
#include "actors/rules/replication/replicated_state.hpp"
#include "replica_scene.hpp"
#include "storage/model/entries_codec.hpp"
#include "tests/unit/storage/raw_database.hpp"
#include "tests/unit/storage/store_fixture.hpp"

#include <future>

using namespace waybill;
using namespace waybill::test;

namespace {

const member_record here{"node-1", copy_id{7}, process_id{1}};
const member_record there{"node-2", copy_id{8}, process_id{2}};

/// Has everything on its disk but what producers send.
struct slow_replica_state {
  partition_leader_actor leader;
  log_position last; ///< of its disk
};
caf::behavior slow_replica(caf::stateful_actor<slow_replica_state>* self) {
  return {
      [self](atom::follow, const follow_request& what) {
        self->state.leader = caf::actor_cast<partition_leader_actor>(what.leader);
        return following{
            name_of(there), caf::actor_cast<caf::strong_actor_ptr>(self), self->state.last, {}};
      },
      [self](atom::replicate, const replication& what) {
        auto& last = self->state.last;
        last = what.previous;
        const auto came = decode_entries(what.entries.view(), what.count);
        for (const auto& e : *came) {
          if (e.kind == entry_kind::messages)
            return;
          last = position_of(e);
        }
        self->send(self->state.leader, atom::stored_v,
                   replica_answer{replica_answer::kind::stored,
                                  name_of(there),
                                  what.leading,
                                  what.stream,
                                  last,
                                  {},
                                  what.leading});
      },
  };
}

/// Ends an actor with its scope: its system waits for it, also when a test fails.
struct scope_of {
  caf::actor whose;
  ~scope_of() { caf::anon_send_exit(whose, caf::exit_reason::user_shutdown); }
};

/// In epoch 1, with the other replica in sync.
partition_leader_args leading_with(const scene& s, const caf::actor& replica) {
  partition_leader_args args;
  args.node = s.node;
  args.partition = partition;
  args.topic = "orders";
  args.leading = epoch{1};
  args.self = name_of(here);
  args.record = {epoch{1}, here, {here, there}, {here.node, there.node}, {}};
  args.version = 1;
  args.min_in_sync = 2;
  args.peers = {
      {there.node, there.process, peer_news::state::up, caf::actor_cast<peer_actor>(replica)}};
  return args;
}

} // namespace

TEST_CASE("a batch of a `local` topic that comes again has its receipt, whatever replicas lack") {
  scene s{{}};
  caf::scoped_actor asker{s.system};
  const auto replica = s.system.spawn(slow_replica);
  const scope_of replica_lives{replica};
  auto args = leading_with(s, replica);
  args.parent = caf::actor_cast<partition_supervisor_actor>(asker);
  args.confirms = durability::local;
  const auto leader = spawn_partition_leader(s.system, args);
  const scope_of leader_lives{caf::actor_cast<caf::actor>(leader)};
  const auto too_late = caf::after(patience) >> [] { FAIL("there was no answer"); };
  asker->receive([](atom::stored, partition_id, epoch led) { CHECK(led == epoch{1}); }, too_late);

  publish_request batch{1, "till", {}, batch_number{1}, {}, hash128{1, 1}, 1, 0, {}};
  asker
      ->request(leader, patience, atom::open_v, batch.producer, std::uint64_t{1}, true,
                naming::chosen, std::string{})
      .receive([&](const opened_here& how) { batch.opened = how.opened; },
               [](const caf::error& e) { FAIL(to_failure(e).detail); });
  publish_outcome first, again;
  for (auto* const outcome : {&first, &again}) {
    asker->send(leader, atom::publish_v, caf::actor_cast<publisher_actor>(asker), batch);
    asker->receive([&](atom::published, const publish_outcomes& some) { *outcome = some.front(); },
                   too_late);
    CHECK(outcome->why.code == ec::none);
  }
  CHECK_FALSE(first.repeated);
  CHECK(again.repeated);
  CHECK(again.entry == first.entry);

  // Kafka's batches wait for their commit even here, so a later batch is answered first.
  const publish_request of_kafka{2, "waybill-kafka", {}, {}, {}, {}, 1};
  const publish_request later{3, "waybill-http-request", {}, {}, {}, {}, 1};
  for (const auto& each : {of_kafka, later})
    asker->send(leader, atom::publish_v, caf::actor_cast<publisher_actor>(asker), each);
  asker->receive(
      [](atom::published, const publish_outcomes& some) { CHECK(some[0].question == 3); },
      too_late);
  asker->request(leader, patience, atom::describe_v)
      .receive([&](const partition_view& view) { CHECK(view.commit.index < first.entry.index); },
               [](const caf::error& e) { FAIL(to_failure(e).detail); });
}

TEST_CASE("a replica whose books are not its leader's is told of, until they are again") {
  scene s{{}};
  caf::scoped_actor asker{s.system};
  const auto replica = s.system.spawn(slow_replica);
  const scope_of replica_lives{replica};
  auto args = leading_with(s, replica);
  args.parent = caf::actor_cast<partition_supervisor_actor>(asker);
  const auto leader = spawn_partition_leader(s.system, args);
  const scope_of leader_lives{caf::actor_cast<caf::actor>(leader)};
  asker->receive([](atom::stored, partition_id, epoch) {},
                 caf::after(patience) >> [] { FAIL("there was no answer"); });

  // All replicas mark the books before the first entry.
  entry first;
  first.index = log_index{1};
  first.stamped = wall_time{std::chrono::hours{1}};
  const auto right = *replicated_state{limits{}, {}, {}}.apply(first, {}, {}).mark;
  auto wrong = right;
  wrong.parts.front().digest += 1;
  const auto raised_after = [&](const books_mark& told) {
    asker->send(leader, atom::mark_v, replica_mark{name_of(there), args.leading, told});
    const auto failed = [](const caf::error& e) { FAIL(to_failure(e).detail); };
    asker->request(leader, patience, atom::describe_v)
        .receive([](const partition_view&) {}, failed); // it has looked at the mark
    std::vector<alarm_report> standing;
    asker->request(find_role<alarm_desk_actor>(s.system, role::alarm_desk), patience, atom::list_v)
        .receive([&](const std::vector<alarm_report>& all) { standing = all; }, failed);
    std::erase_if(standing, [](const auto& each) { return each.name != "books-differ"; });
    return standing;
  };
  CHECK(raised_after(right).empty());
  const auto told = raised_after(wrong);
  REQUIRE(told.size() == 1);
  CHECK(told.front().subject == "orders#0, node node-2");
  CHECK_THAT(told.front().detail, Catch::Contains("the messages confirmed"));
  CHECK(raised_after(right).empty());
}

TEST_CASE("an audit compares a replica's books by their newest mark, or says that it did not") {
  scene s{{}};
  caf::scoped_actor asker{s.system};
  const auto books = std::make_shared<audited_partition>();
  const auto replica =
      s.system.spawn([books](caf::stateful_actor<slow_replica_state>* self) -> caf::behavior {
        const caf::message_handler audited{[books](atom::audit, std::uint64_t) {
          return audit_answer{0, {}, {}, std::make_shared<const audited_partition>(*books)};
        }};
        return audited.or_else(slow_replica(self));
      });
  const scope_of replica_lives{replica};
  auto args = leading_with(s, replica);
  args.parent = caf::actor_cast<partition_supervisor_actor>(asker);
  const auto leader = spawn_partition_leader(s.system, args);
  const scope_of leader_lives{caf::actor_cast<caf::actor>(leader)};
  asker->receive([](atom::stored, partition_id, epoch) {},
                 caf::after(patience) >> [] { FAIL("there was no answer"); });

  const auto audit = [&](const books_mark& newest) {
    *books = {};
    books->balances = true;
    books->mark = newest; // the books themselves are of entry 0, and the leader has gone on
    audited_partition said;
    asker->request(leader, patience, atom::audit_v, there.node, std::uint64_t{0})
        .receive([&](const audit_answer& answer) { said = *answer.books; },
                 [](const caf::error& e) { FAIL(to_failure(e).detail); });
    return said;
  };
  entry first;
  first.index = log_index{1};
  first.stamped = wall_time{std::chrono::hours{1}};
  auto mark = *replicated_state{limits{}, {}, {}}.apply(first, {}, {}).mark;
  const auto same = audit(mark);
  CHECK(same.balances);
  CHECK(same.not_compared.empty());
  mark.parts.front().digest += 1;
  CHECK_FALSE(audit(mark).balances);
  const auto none = audit({});
  CHECK(none.balances);
  CHECK_FALSE(none.not_compared.empty());
}

TEST_CASE("a member that never shows up leaves the set, though nothing else happens") {
  scene s{{}};
  s.node->cluster = {.is_clustered = true, .replica_lag = milliseconds{100}};
  const member_record absent{"node-3", copy_id{9}, process_id{3}};
  caf::scoped_actor asker{s.system};
  s.system.registry().put(role::coordinator, asker);
  const auto replica = s.system.spawn(slow_replica);
  const scope_of replica_lives{replica};
  auto args = leading_with(s, replica);
  args.parent = caf::actor_cast<partition_supervisor_actor>(asker);
  args.record.in_sync.push_back(absent);
  args.record.replicas.push_back(absent.node);
  const auto leader = spawn_partition_leader(s.system, args);
  const scope_of leader_lives{caf::actor_cast<caf::actor>(leader)};
  asker->receive(
      [](atom::put, const std::string&, std::uint64_t version, const std::string& text) {
        const auto proposed = parse_partition_record(text);
        REQUIRE(proposed);
        CHECK(proposed->in_sync == std::vector{here, there});
        return versioned_record{version + 1, text};
      },
      caf::after(patience) >> [] { FAIL("it stays, and nothing can be confirmed"); });
  s.system.registry().erase(role::coordinator);
}

/// How it describes itself once that `is_so`.
template <class IsSo>
partition_view view_when(caf::scoped_actor& asker, const partition_leader_actor& leader,
                         IsSo is_so) {
  partition_view now;
  const auto too_late = std::chrono::steady_clock::now() + patience;
  do {
    REQUIRE(std::chrono::steady_clock::now() < too_late);
    asker->request(leader, patience, atom::describe_v)
        .receive([&](const partition_view& view) { now = view; },
                 [](const caf::error& e) { FAIL(to_failure(e).detail); });
  } while (!is_so(now));
  return now;
}

std::vector<alarm_report> standing_alarms(scene& s, caf::scoped_actor& asker) {
  std::vector<alarm_report> standing;
  asker->request(find_role<alarm_desk_actor>(s.system, role::alarm_desk), patience, atom::list_v)
      .receive([&](const std::vector<alarm_report>& all) { standing = all; },
               [](const caf::error& e) { FAIL(to_failure(e).detail); });
  return standing;
}

TEST_CASE("a leader whose last other member is gone says that it waits for it, until it is back") {
  scene s{{}};
  s.node->cluster = {.is_clustered = true, .replica_lag = milliseconds{100}};
  caf::scoped_actor asker{s.system};
  const auto replica = s.system.spawn(slow_replica);
  const scope_of replica_lives{replica};
  auto args = leading_with(s, replica);
  args.parent = caf::actor_cast<partition_supervisor_actor>(asker);
  const auto leader = spawn_partition_leader(s.system, args);
  const scope_of leader_lives{caf::actor_cast<caf::actor>(leader)};
  asker->receive([](atom::stored, partition_id, epoch) {},
                 caf::after(patience) >> [] { FAIL("there was no answer"); });
  CHECK(view_when(asker, leader, [](const auto&) { return true; }).detail.empty());

  asker->send(leader, atom::peer_v,
              peer_news{there.node, there.process, peer_news::state::gone, {}});
  const auto waits = view_when(asker, leader, [](const auto& v) { return !v.detail.empty(); });
  CHECK(waits.state == "leading");
  CHECK_THAT(waits.detail, Catch::StartsWith("orders/0 has confirmed nothing since ") &&
                               Catch::Contains("it waits for node node-2"));
  const auto told = standing_alarms(s, asker);
  REQUIRE(told.size() == 1); // two of two replicas are in the set: no other alarm stands
  CHECK(told.front().name == "partition-waits");
  CHECK(told.front().level == alarm_level::critical);

  asker->send(leader, atom::peer_v, args.peers.front());
  view_when(asker, leader, [](const auto& v) { return v.detail.empty(); });
  CHECK(standing_alarms(s, asker).empty());
}

TEST_CASE("a leader that cannot begin without another member tells its supervisor which one") {
  scene s{{}};
  s.node->cluster = {.is_clustered = true, .replica_lag = milliseconds{100}};
  caf::scoped_actor asker{s.system};
  auto args = leading_with(s, {});
  args.peers.clear();
  args.parent = caf::actor_cast<partition_supervisor_actor>(asker);
  const auto leader = spawn_partition_leader(s.system, args);
  const scope_of leader_lives{caf::actor_cast<caf::actor>(leader)};
  asker->receive(
      [](atom::announce, partition_id id, const std::string& why) {
        CHECK(id == partition);
        CHECK_THAT(why, Catch::Contains("it waits for node node-2"));
      },
      caf::after(patience) >> [] { FAIL("nobody is told"); });
}

TEST_CASE("a partition with fewer replicas than were asked for is told of, until so few are") {
  scene s{{}};
  s.node->cluster = {.is_clustered = true, .replica_lag = milliseconds{100}};
  caf::scoped_actor asker{s.system};
  const auto replica = s.system.spawn(slow_replica);
  const scope_of replica_lives{replica};
  auto args = leading_with(s, replica);
  args.replicas = 3;
  args.parent = caf::actor_cast<partition_supervisor_actor>(asker);
  const auto leader = spawn_partition_leader(s.system, args);
  const scope_of leader_lives{caf::actor_cast<caf::actor>(leader)};
  const auto wait_for = [&](std::size_t count) {
    std::vector<alarm_report> told;
    const auto too_late = std::chrono::steady_clock::now() + patience;
    while ((told = standing_alarms(s, asker)).size() != count)
      REQUIRE(std::chrono::steady_clock::now() < too_late);
    return told;
  };
  const auto told = wait_for(2);
  const auto small = std::ranges::find(told, "under-replicated", &alarm_report::name);
  REQUIRE(small != told.end());
  CHECK(small->detail ==
        "only 2 of 3 replicas of orders/0 are in sync, and only 2 nodes are assigned one");
  CHECK(std::ranges::count(told, "set-at-minimum", &alarm_report::name) == 1);
  asker->send(leader, atom::retain_v, retention_settings{}, std::uint32_t{2});
  wait_for(0);
}

TEST_CASE("a leader that lacks what a member knows as committed gives its copy up") {
  scene s{{}};
  caf::scoped_actor asker{s.system};
  const auto replica = s.system.spawn([](caf::event_based_actor* self) -> caf::behavior {
    return {[self](atom::follow, const follow_request&) {
      const log_position known{log_index{100}, epoch{1}, hash128{1, 1}};
      return following{name_of(there), caf::actor_cast<caf::strong_actor_ptr>(self), known, known};
    }};
  });
  const scope_of replica_lives{replica};
  auto args = leading_with(s, replica);
  args.parent = caf::actor_cast<partition_supervisor_actor>(asker);
  args.leading = args.record.current = epoch{2};
  const auto leader = spawn_partition_leader(s.system, args);
  const scope_of leader_lives{caf::actor_cast<caf::actor>(leader)};
  asker->monitor(leader);
  asker->receive(
      [](const caf::down_msg& down) { CHECK(to_failure(down.reason).code == ec::damaged); },
      caf::after(patience) >> [] { FAIL("it leads on"); });
}

TEST_CASE("a replica that was slow to store the last entry hears that it is committed") {
  store_fixture own;
  own.open();
  own.begin(partition.topic.value);
  scene s{*own, reader_of(*own)};
  caf::scoped_actor asker{s.system};
  // Its answer comes when the others have long been told.
  const auto replica = s.system.spawn([to = caf::actor_cast<caf::actor>(asker)](
                                          caf::event_based_actor* self) -> caf::behavior {
    const auto leader = std::make_shared<partition_leader_actor>();
    return {
        [self, leader](atom::follow, const follow_request& what) {
          *leader = caf::actor_cast<partition_leader_actor>(what.leader);
          return following{name_of(there), caf::actor_cast<caf::strong_actor_ptr>(self), {}, {}};
        },
        [self, leader, to](atom::replicate, const replication& what) {
          const auto came = decode_entries(what.entries.view(), what.count);
          const auto last = came->empty() ? what.previous : position_of(came->back());
          self->delayed_send(*leader, milliseconds{200}, atom::stored_v,
                             replica_answer{replica_answer::kind::stored,
                                            name_of(there),
                                            what.leading,
                                            what.stream,
                                            last,
                                            {},
                                            what.leading});
          self->send(to, atom::tick_v, what.committed);
        }};
  });
  const scope_of replica_lives{replica};
  auto args = leading_with(s, replica);
  args.parent = caf::actor_cast<partition_supervisor_actor>(asker);
  args.record.in_sync = {here};
  args.min_in_sync = 1;
  const auto leader = spawn_partition_leader(s.system, args);
  const scope_of leader_lives{caf::actor_cast<caf::actor>(leader)};
  bool is_told = false;
  while (!is_told)
    asker->receive([](atom::stored, partition_id, epoch) {},
                   [&](atom::tick, log_index committed) { is_told = committed == log_index{1}; },
                   caf::after(patience) >> [] { FAIL("it never hears"); });
}

TEST_CASE("a leader that cannot read what a replica lacks gives its copy up") {
  enum class lacking { is_read, comes_with_checkpoint, is_its_end }; // the damaged entry
  const auto way = GENERATE(lacking::is_read, lacking::comes_with_checkpoint, lacking::is_its_end);
  store_fixture hurt;
  hurt.options.generation_entries = 10;
  hurt.open();
  auto log = hurt.begin(partition.topic.value);
  for (const auto& e : log.next_many(12))
    hurt.write({e});
  hurt.checkpoint_at_end(log, {{message_offset{0}, log.next_offset()}});
  hurt.close();
  auto forged = log.at(2);
  forged.body = shared_bytes{std::string(forged.body.size(), 'x')};
  forged.hash = chain_hash(forged);
  const auto segment = hurt.segments(1).front();
  const auto at = hurt.env.contents(segment).find(encoded(log.at(2)));
  REQUIRE(at != std::string::npos);
  hurt.env.overwrite(segment, at, encoded(forged));
  hurt.open();

  scene s{*hurt, way == lacking::comes_with_checkpoint ? late_reader({}) : reader_of(*hurt)};
  caf::scoped_actor asker{s.system};
  const auto end = way == lacking::is_its_end ? position_of(log.at(2)) : log_position{};
  const auto replica = s.system.spawn([end](caf::event_based_actor* self) -> caf::behavior {
    return {
        [self, end](atom::follow, const follow_request&) {
          return following{name_of(there), caf::actor_cast<caf::strong_actor_ptr>(self), end, end};
        },
        [](atom::replicate, const replication&) {},
        [](atom::install, const install_piece&) { return done{}; }};
  });
  const scope_of replica_lives{replica};
  auto args = leading_with(s, replica);
  args.parent = caf::actor_cast<partition_supervisor_actor>(asker);
  args.leading = args.record.current = epoch{2};
  const auto leader = spawn_partition_leader(s.system, args);
  const scope_of leader_lives{caf::actor_cast<caf::actor>(leader)};
  asker->monitor(leader);
  asker->receive(
      [](const caf::down_msg& down) {
        const auto why = to_failure(down.reason);
        CHECK(why.code == ec::damaged);
        CHECK_THAT(why.detail, Catch::Contains("entry 2 of partition"));
      },
      caf::after(patience) >> [] { FAIL("it leads on"); });
}

TEST_CASE("who asks a leader whose copy cannot be read is answered, and then another one leads") {
  enum class asked_for { books, receipt, letters };
  const auto what = GENERATE(asked_for::books, asked_for::receipt, asked_for::letters);
  const failure damage{ec::damaged, "entry 2 cannot be read"};
  store_fixture own;
  own.open();
  own.begin(partition.topic.value);
  scene s{*own, reader_of_damage(damage)};
  s.system.registry().put(role::auditor, s.system.registry().get(role::storage_reader));
  caf::scoped_actor asker{s.system};
  const auto replica = s.system.spawn(slow_replica);
  const scope_of replica_lives{replica};
  auto args = leading_with(s, replica);
  args.parent = caf::actor_cast<partition_supervisor_actor>(asker);
  const auto leader = spawn_partition_leader(s.system, args);
  const scope_of leader_lives{caf::actor_cast<caf::actor>(leader)};
  asker->monitor(leader);
  asker->receive([](atom::stored, partition_id, epoch) {},
                 caf::after(patience) >> [] { FAIL("it does not lead"); });

  const auto failed = [](const caf::error& e) { FAIL(to_failure(e).detail); };
  if (what == asked_for::books)
    asker->request(leader, patience, atom::audit_v, std::string{}, std::uint64_t{0})
        .receive([](const audit_answer& told) { CHECK(told.books->faults.size() == 1); }, failed);
  if (what == asked_for::receipt)
    asker->request(leader, patience, atom::verify_v, message_offset{}, log_position{})
        .receive([](const verify_result& told) { CHECK(told.found == verify_finding::lost); },
                 failed);
  if (what == asked_for::letters)
    asker
        ->request(leader, patience, atom::letters_v, std::string{"billing"}, message_offset{},
                  std::uint32_t{1})
        .receive([](const letter_list&) { FAIL("there are some"); },
                 [](const caf::error& e) { CHECK(to_failure(e).code == ec::damaged); });
  asker->receive(
      [&](const caf::down_msg& down) {
        CHECK(to_failure(down.reason).code == ec::damaged);
        CHECK(to_failure(down.reason).detail == damage.detail);
      },
      caf::after(patience) >> [] { FAIL("it leads on"); });
  s.system.registry().erase(role::auditor);
}

TEST_CASE("a transfer whose dead letters cannot be read goes on with another leader") {
  const failure damage{ec::damaged, "a dead letter cannot be read"};
  store_fixture own;
  own.open();
  own.begin(partition.topic.value);
  scene s{*own, reader_of_damage(damage)};
  caf::scoped_actor asker{s.system};
  const auto replica = s.system.spawn(slow_replica);
  const scope_of replica_lives{replica};
  auto args = leading_with(s, replica);
  args.parent = caf::actor_cast<partition_supervisor_actor>(asker);
  partition_snapshot applied; // a leader before this one has begun it
  group_snapshot billing;
  billing.group = "billing";
  billing.dead_letters[message_offset{3}];
  billing.transfers[log_index{1}].dead_letters = {message_offset{3}};
  applied.groups.push_back(billing);
  args.applied = std::make_shared<const partition_snapshot>(applied);
  const auto leader = spawn_partition_leader(s.system, args);
  const scope_of leader_lives{caf::actor_cast<caf::actor>(leader)};
  asker->monitor(leader);
  asker->receive(
      [&](const caf::down_msg& down) {
        CHECK(to_failure(down.reason).code == ec::damaged);
        CHECK_THAT(to_failure(down.reason).detail, Catch::Contains(damage.detail));
      },
      caf::after(patience) >> [] { FAIL("nobody else is asked"); });
}

TEST_CASE("a leader that is alone in its set leads on, whatever it cannot read for a replica") {
  store_fixture own;
  own.open();
  auto log = own.begin(partition.topic.value);
  own.write({log.next()});
  std::atomic<int> reads{0};
  scene s{*own, {[&](atom::replay, partition_id, log_index, std::uint64_t) {
            ++reads;
            return caf::result<entry_list>{to_error({ec::damaged, "it is not what was written"})};
          }}};
  caf::scoped_actor asker{s.system};
  const auto replica = s.system.spawn(slow_replica);
  const scope_of replica_lives{replica};
  auto args = leading_with(s, replica);
  args.parent = caf::actor_cast<partition_supervisor_actor>(asker);
  args.leading = args.record.current = epoch{2};
  args.record.in_sync = {here};
  args.min_in_sync = 1;
  partition_snapshot applied; // so it has nothing to read for itself
  applied.at = log.last();
  applied.next_offset = log.next_offset();
  args.applied = std::make_shared<const partition_snapshot>(applied);
  const auto leader = spawn_partition_leader(s.system, args);
  const scope_of leader_lives{caf::actor_cast<caf::actor>(leader)};
  const auto too_late = std::chrono::steady_clock::now() + patience;
  while (reads < 3) {
    REQUIRE(std::chrono::steady_clock::now() < too_late);
    asker->request(leader, patience, atom::describe_v)
        .receive([](const partition_view&) {},
                 [](const caf::error& e) { FAIL(to_failure(e).detail); });
  }
}

/// Answers at once, and tells the test whenever it is asked to follow, and of each message.
static caf::behavior quick_replica(caf::stateful_actor<slow_replica_state>* self,
                                   const caf::actor& test) {
  return {[self, test](atom::follow, const follow_request& what) {
            self->state.leader = caf::actor_cast<partition_leader_actor>(what.leader);
            self->send(test, atom::follow_v);
            return following{name_of(there), caf::actor_cast<caf::strong_actor_ptr>(self), {}, {}};
          },
          [self, test](atom::replicate, const replication& what) {
            const auto came = decode_entries(what.entries.view(), what.count);
            const auto last = came->empty() ? what.previous : position_of(came->back());
            self->send(self->state.leader, atom::stored_v,
                       replica_answer{replica_answer::kind::stored,
                                      name_of(there),
                                      what.leading,
                                      what.stream,
                                      last,
                                      {},
                                      what.leading});
            self->send(test, atom::tick_v);
          }};
}

TEST_CASE(
    "a leader without a coordinator goes on while its followers live, though nobody publishes") {
  scene s{{}};
  s.node->cluster = {.is_clustered = true, .session_timeout = milliseconds{1'000}};
  s.node->coordinator_up = false;
  caf::scoped_actor asker{s.system};
  const auto replica = s.system.spawn(quick_replica, caf::actor{asker});
  const scope_of replica_lives{replica};
  auto args = leading_with(s, replica);
  args.parent = caf::actor_cast<partition_supervisor_actor>(asker);
  const auto leader = spawn_partition_leader(s.system, args);
  const scope_of leader_lives{caf::actor_cast<caf::actor>(leader)};
  asker->monitor(leader);
  // The first few come as it begins, the others a quarter of the time-out apart at the least.
  for (int signs = 0; signs < 10;)
    asker->receive([](atom::stored, partition_id, epoch) {}, [](atom::follow) {},
                   [&](atom::tick) { ++signs; },
                   [](const caf::down_msg& down) { FAIL(to_failure(down.reason).detail); },
                   caf::after(patience) >> [] { FAIL("it asks for no sign of life"); });
}

TEST_CASE(
    "a leader writes a lost record back when its members have said that they follow it still") {
  scene s{{}};
  s.node->cluster = {.is_clustered = true};
  caf::scoped_actor asker{s.system};
  s.system.registry().put(role::coordinator, asker);
  const auto replica = s.system.spawn(quick_replica, caf::actor{asker});
  const scope_of replica_lives{replica};
  auto args = leading_with(s, replica);
  args.parent = caf::actor_cast<partition_supervisor_actor>(asker);
  args.min_in_sync = 1; // one of them alone could have confirmed something elsewhere
  const auto leader = spawn_partition_leader(s.system, args);
  const scope_of leader_lives{caf::actor_cast<caf::actor>(leader)};
  asker->monitor(leader);
  int calls = 0;
  bool has_ended = false, is_written = false;
  while (!has_ended)
    asker->receive(
        [&](atom::stored, partition_id, epoch) { asker->send(leader, atom::session_v); },
        [&](atom::follow) { ++calls; }, [](atom::tick) {},
        [](atom::get, const std::string&) { return versioned_record{}; },
        [&](atom::put, const std::string&, std::uint64_t version, const std::string& text) {
          CHECK(calls == 2);
          CHECK(version == 0);
          const auto written = parse_partition_record(text);
          REQUIRE(written);
          CHECK(written->current > epoch{1});
          CHECK(written->in_sync == std::vector{here, there});
          is_written = true;
          return versioned_record{1, text};
        },
        [&](const caf::down_msg& down) { // and another epoch begins
          CHECK(to_failure(down.reason).code == ec::not_leader);
          has_ended = true;
        },
        caf::after(patience) >> [] { FAIL("it is not written back"); });
  CHECK(is_written);
  s.system.registry().erase(role::coordinator);
}

TEST_CASE("a purge waits for a first group that is being made, whose consumers get messages") {
  scene s{{}};
  caf::scoped_actor asker{s.system};
  auto args = leading_with(s, {});
  args.peers.clear();
  args.record.in_sync = {here};
  args.record.replicas = {here.node};
  args.min_in_sync = 1;
  args.parent = caf::actor_cast<partition_supervisor_actor>(asker);
  const auto leader = spawn_partition_leader(s.system, args);
  const scope_of leader_lives{caf::actor_cast<caf::actor>(leader)};
  asker->receive([](atom::stored, partition_id, epoch) {},
                 caf::after(patience) >> [] { FAIL("it does not lead"); });

  const auto slow = std::make_shared<gate>();
  s.env.add(
      {.on = operation::sync, .what = effect::call, .times = 1, .hook = [slow](const std::string&) {
         slow->pass();
       }});
  const auto failed = [](const caf::error& e) { FAIL(to_failure(e).detail); };
  auto made =
      asker->request(leader, patience, atom::group_v, std::string{"billing"}, policy_update{});
  slow->await_arrival();
  auto purged = asker->request(leader, patience, atom::purge_v, purge_wish{});
  asker->request(leader, patience, atom::describe_v)
      .receive([](const partition_view&) {}, failed); // it has looked at the purge
  slow->open();
  made.receive([](done) {}, failed);
  purged.receive(
      [](const purge_result& told) {
        REQUIRE(told.groups.size() == 1);
        CHECK(told.groups.front().group == "billing");
      },
      failed);
}

TEST_CASE("a member gets what commits wait for, however much waits on the line to its node") {
  std::atomic<bool> is_read{false};
  std::promise<void> read;
  named_config elsewhere;
  caf::actor_system other{elsewhere};
  store_fixture own;
  own.open();
  auto log = own.begin(partition.topic.value);
  own.write({log.next()});
  scene s{*own, {[&](atom::replay, partition_id, log_index, std::uint64_t) {
            if (!is_read.exchange(true))
              read.set_value();
            return caf::result<entry_list>{to_error({ec::timed_out, "the disk is slow"})};
          }}};
  const auto line = far_actors::make(s.system, far_actors::name_of(other),
                                     {.message_bytes_max = 1u << 20,
                                      .send = [](link_lane, link_message) {},
                                      .refused = [](const std::string&) {},
                                      .waiting = [] { return std::uint64_t{400}; },
                                      .waiting_bytes_max = 400});
  REQUIRE(line);
  const auto follower = line->find(17);
  REQUIRE_FALSE(room_on_line(follower, 1));
  caf::scoped_actor asker{s.system};
  const auto replica = s.system.spawn([follower](caf::event_based_actor*) -> caf::behavior {
    return {[follower](atom::follow, const follow_request&) {
      return following{name_of(there), follower, {}, {}};
    }};
  });
  const scope_of replica_lives{replica};
  auto args = leading_with(s, replica);
  args.parent = caf::actor_cast<partition_supervisor_actor>(asker);
  args.leading = args.record.current = epoch{2};
  partition_snapshot applied; // so it has nothing to read for itself
  applied.at = log.last();
  applied.next_offset = log.next_offset();
  args.applied = std::make_shared<const partition_snapshot>(applied);
  const auto leader = spawn_partition_leader(s.system, args);
  const scope_of leader_lives{caf::actor_cast<caf::actor>(leader)};
  CHECK(read.get_future().wait_for(patience) == std::future_status::ready);
  line->end();
}
