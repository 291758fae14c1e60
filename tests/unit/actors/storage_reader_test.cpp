// What a storage reader says of receipts whose places were dropped, and how it audits, over a store
// in memory.
#include "actors/node/storage_reader.hpp"

#include "actors/rules/replication/replicated_state.hpp"
#include "replica_scene.hpp"

using namespace waybill;
using namespace waybill::test;

namespace {

/// A log of one message an entry, as its leaders wrote it, and what it amounts to.
struct written_log {
  entry next(epoch by) {
    entry e;
    e.partition = partition;
    e.index = log_index{state.at().index.value + 1};
    e.written = by;
    e.previous = state.at().hash;
    e.first_offset = state.next_offset();
    if (by == state.at().written) {
      e.kind = entry_kind::messages;
      e.message_count = 1;
      e.body =
          encode_publish_body({"till", producer_epoch{1}, batch_number{e.index.value}, {}, {}});
    }
    e.hash = chain_hash(e);
    state.apply(e, {{}, hash_of(e.body.view()), 0}, {});
    return e;
  }

  replicated_state state{limits{}, {}, {}};
};

std::shared_ptr<store> open_store(fault_env& env) {
  store_options options;
  options.directory = "/data/node";
  options.env = &env;
  options.generation_entries = 4;
  auto opened = store::open(options);
  REQUIRE(opened);
  return *std::move(opened);
}

/// All of the log is settled, and gone.
void drop_all(store& data, replicated_state& state) {
  const std::vector<std::pair<partition_id, checkpoint>> all{{partition, {state.snapshot(), {}}}};
  REQUIRE(data.write_checkpoints(all));
  for (auto more = data.tidy(); more && *more;)
    more = data.tidy();
}

} // namespace

TEST_CASE("a message that was lost at a change of leader is not proved once its place is dropped") {
  fault_env env;
  const auto data = open_store(env);
  REQUIRE(data->begin_copy(partition, copy_id{7}));
  written_log log;
  entries all;
  for (const auto by : {1, 1, 1, 2, 2, 2, 2, 2, 2})
    all.push_back(log.next(epoch(by)));
  for (const auto& e : all)
    REQUIRE(data->write({.entries = {e}, .records = {}, .promises = {}}));
  drop_all(*data, log.state);
  REQUIRE(data->dropped(partition)->messages >= 5);

  system_config config;
  caf::actor_system system{config};
  const auto node = std::make_shared<node_context>(limits{}, "node-1", process_id{1}, data);
  const auto reader = spawn_storage_reader(system, node);
  caf::scoped_actor asker{system};
  const auto verify = [&](message_offset offset, const log_position& at) {
    verify_result said;
    asker->request(reader, patience, atom::verify_v, partition, offset, at)
        .receive([&](const verify_result& result) { said = result; },
                 [](const caf::error& e) { FAIL(to_failure(e).detail); });
    return said;
  };
  for (const auto i : {1, 2, 4, 5})
    CHECK(verify(all[i].first_offset, position_of(all[i])).found == verify_finding::dropped);

  // Epoch 1 had written two more; its successor did not have them, and wrote others there.
  const log_position lost{log_index{5}, epoch{1}, hash128{1, 2}};
  const auto said = verify(all[4].first_offset, lost);
  CHECK(said.found == verify_finding::different);
  CHECK_THAT(said.detail, Catch::Contains("epoch 2") && Catch::Contains("epoch 1"));
  caf::anon_send_exit(reader, caf::exit_reason::user_shutdown);
}

namespace {

/// Whose copy is audited: says where it stands when it is told to.
struct held_copy {
  std::vector<caf::typed_response_promise<basis_ptr>> waiting;
  bool is_held = true;
};

caf::behavior copy_with_groups(caf::stateful_actor<held_copy>* self, std::size_t groups,
                               log_index last) {
  const auto basis = std::make_shared<audit_basis>();
  basis->state.at.index = last;
  basis->partition = partition;
  basis->topic = "orders";
  for (std::size_t i = 0; i < groups; ++i)
    basis->state.groups.emplace_back().group = "group-" + std::to_string(i);
  return {[self, basis](atom::basis) -> caf::result<basis_ptr> {
            if (!self->state.is_held)
              return basis_ptr{basis};
            return self->state.waiting.emplace_back(self->make_response_promise<basis_ptr>());
          },
          [self, basis](atom::tick) {
            self->state.is_held = false;
            for (auto& each : self->state.waiting)
              each.deliver(basis_ptr{basis});
          }};
}

struct audited_scene : scene {
  explicit audited_scene(std::size_t groups)
      : scene{{}}, copy{system.spawn(copy_with_groups, groups, log_index{})},
        auditor{spawn_storage_reader(system, node)}, asker{system} {}
  audited_scene(store& data, log_index last)
      : scene{data, late_reader({})}, copy{system.spawn(copy_with_groups, 1, last)},
        auditor{spawn_storage_reader(system, node)}, asker{system} {}
  ~audited_scene() {
    caf::anon_send_exit(copy, caf::exit_reason::user_shutdown);
    caf::anon_send_exit(auditor, caf::exit_reason::user_shutdown);
  }
  audited_scene(const audited_scene&) = delete;
  audited_scene& operator=(const audited_scene&) = delete;

  result<audit_answer> ask(std::uint64_t number, partition_id of = partition) {
    result<audit_answer> said{failure{}};
    asker
        ->request(auditor, patience, atom::audit_v, of,
                  caf::actor_cast<caf::strong_actor_ptr>(copy), number)
        .receive([&](const audit_answer& answer) { said = answer; },
                 [&](const caf::error& e) { said = to_failure(e); });
    return said;
  }

  caf::actor copy;
  storage_reader_actor auditor;
  caf::scoped_actor asker;
};

} // namespace

TEST_CASE("who waits for a long audit hears how far it is, and asks on by its number") {
  audited_scene s{3};
  const auto first = s.ask(0);
  REQUIRE(first);
  CHECK_FALSE(first->books);
  REQUIRE(first->number != 0);
  CHECK(s.ask(first->number, {partition.topic, 1}).error().code == ec::not_leader);
  s.asker->send(s.copy, atom::tick_v);
  auto next = s.ask(first->number);
  while (next && !next->books)
    next = s.ask(next->number);
  REQUIRE(next);
  CHECK(next->books->groups.size() == 3);
  CHECK(s.ask(first->number).error().code == ec::not_leader); // it has ended
  CHECK(s.ask(0)->books);
}

TEST_CASE("a long audit also runs on a disk that is nearly full, since its pin can be revoked") {
  audited_scene s{1'000}; // each group is a piece of its own
  s.asker->send(s.copy, atom::tick_v);
  s.disk_free = s.node->bounds.storage.disk_free_min * 2 - 2;
  CHECK(s.ask(0));
}

TEST_CASE("what the process lacks for reading is no fault of the books, and what is damaged is") {
  fault_env env;
  auto data = open_store(env);
  written_log log;
  REQUIRE(data->begin_copy(partition, copy_id{7}));
  for (int i = 0; i < 6; ++i)
    REQUIRE(data->write({.entries = {log.next(epoch{1})}, .records = {}, .promises = {}}));
  data.reset();
  data = open_store(env); // nothing is in memory now
  audited_scene s{*data, log_index{6}};
  s.asker->send(s.copy, atom::tick_v);
  const auto audit_when_reading_says = [&](const std::string& why) {
    env.clear_faults();
    env.add({.where = {.pattern = "*/entries/*"}, .on = operation::read, .message = why});
    auto said = s.ask(0);
    while (said && !said->books)
      said = s.ask(said->number);
    return said;
  };
  const auto lacking = audit_when_reading_says("Too many open files");
  REQUIRE_FALSE(lacking);
  CHECK(lacking.error().code == ec::overloaded);
  const auto damaged = audit_when_reading_says("Input/output error");
  REQUIRE(damaged);
  REQUIRE(damaged->books);
  CHECK(damage_in(*damaged->books));
}
