// The rules of log shipping, in orders of events that a running cluster rarely shows.
#include "actors/rules/backup/log_serving.hpp"
#include "actors/rules/backup/shipping.hpp"
#include "storage/checkpoint_codec.hpp"
#include "storage/model/entries_codec.hpp"
#include "tests/backup/fuzz/archive_trial.hpp"

#include <catch2/catch.hpp>

#include <set>

using namespace waybill;

namespace {

using outcome_kind = shipping_outcome::kind;

/// A leader that sends one entry at a time, and a sink that counts.
struct scripted_shipping final : shipping_source, shipping_sink {
  std::vector<entry> chain = test::chain_of(10, "body");
  std::set<std::uint64_t> dropped;
  checkpoint state;
  shipped_log log;
  std::size_t reads = 0, valid_states = 0;

  void checkpoint_at(const entry& at, std::vector<offset_range> needed) {
    state.state.at = position_of(at);
    state.state.next_offset = offsets_of(at).end;
    state.needed = std::move(needed);
  }
  outcome_kind ship_to(std::size_t index, bool wants_state = false) {
    const auto& goal = chain[index - 1];
    return ship({{"orders", goal.partition}, position_of(goal), wants_state}, *this, *this, log)
        ->what;
  }

  result<log_slice> read_log(const partition_ref&, const log_position& after) override {
    ++reads;
    for (const auto& each : chain)
      if (each.index > after.index && !dropped.contains(each.index.value))
        return log_slice{encode_entries({&each, 1}), 1, run_of({&each, 1}).to};
    return log_slice{};
  }
  result<state_slice> read_state(const partition_ref&, const state_request& request) override {
    if (state.state.at.index <= request.newer_than)
      return state_slice{};
    const shared_bytes bytes{encode_checkpoint(state)};
    return state_slice{1, bytes.size(), bytes};
  }
  result<void> put_run(partition_id, const log_run&, std::span<const entry>,
                       const shared_bytes&) override {
    return {};
  }
  result<void> begin_state(partition_id, const checkpoint&, const shared_bytes&) override {
    return {};
  }
  result<void> put_letters(partition_id, const shared_bytes&) override { return {}; }
  result<void> finish_state(partition_id, const log_point&) override {
    ++valid_states;
    return {};
  }
};

} // namespace

TEST_CASE("a log without gaps needs no state, and one at its goal is not read again") {
  scripted_shipping scene;
  CHECK(scene.ship_to(10) == outcome_kind::complete);
  CHECK(scene.ship_to(10) == outcome_kind::complete);
  CHECK(scene.reads == 10);
  CHECK(scene.valid_states == 0);
}

TEST_CASE("after a gap, only a state that needs none of its messages completes the log") {
  scripted_shipping scene;
  scene.dropped = {3, 4};
  scene.checkpoint_at(scene.chain[2], {}); // inside the gap
  CHECK(scene.ship_to(6) == outcome_kind::incomplete);
  scene.checkpoint_at(scene.chain[4], {just(message_offset{3})}); // a new leader's older one
  CHECK(scene.ship_to(6) == outcome_kind::incomplete);
  CHECK(scene.valid_states == 0);
  scene.checkpoint_at(scene.chain[7], {just(message_offset{4})});
  CHECK(scene.ship_to(6) == outcome_kind::complete);
  CHECK(scene.log.end().at.index == log_index{8});
  CHECK(scene.log.gaps_up_to(scene.log.state()).messages == 2);
}

TEST_CASE("a state at the end of a gap stays valid when another gap follows it") {
  scripted_shipping scene;
  const auto skip_to = [&scene](std::size_t index) {
    const auto end = run_of({&scene.chain[index - 1], 1}).to;
    scene.log.append({end, end});
  };
  skip_to(4);
  scene.checkpoint_at(scene.chain[3], {});
  scene.log.add_state(log_index{4});
  skip_to(7);
  CHECK_FALSE(scene.log.lacks_for(scene.state));
  CHECK(scene.log.gaps_up_to(log_index{4}).messages == 4);
  CHECK(scene.log.gaps_up_to(log_index{7}).ranges.size() == 1);
}

TEST_CASE("a state from a log that was replaced before its entries were read is not valid") {
  scripted_shipping scene;
  scene.checkpoint_at(test::chain_of(8, "other").back(), {});
  CHECK(scene.ship_to(5, true) == outcome_kind::complete);
  CHECK(scene.valid_states == 0);
}

TEST_CASE("entries of another chain are never appended") {
  scripted_shipping scene;
  CHECK(scene.ship_to(5) == outcome_kind::complete);
  scene.chain = test::chain_of(10, "other");
  CHECK(scene.ship_to(10) == outcome_kind::diverged);
  CHECK(scene.log.end().at.index == log_index{5});
}

TEST_CASE("a leader that is merely behind a backup does not call it diverged") {
  const std::vector<epoch_begin> epochs{{epoch{1}, log_index{1}, {}}, {epoch{2}, log_index{5}, {}}};
  const log_position commit{log_index{6}, epoch{2}, {}};
  const auto answer = [&](std::uint64_t index, epoch written) {
    return answer_without_store(commit, epochs, {log_index{index}, written, {}});
  };
  CHECK(answer(9, epoch{2})->error().code == ec::not_leader);
  CHECK(answer(9, epoch{3})->error().code == ec::not_leader);
  CHECK_FALSE((*answer(9, epoch{1}))->diverged.empty());
  CHECK_FALSE((*answer(5, epoch{1}))->diverged.empty());
  CHECK_FALSE(answer(4, epoch{1}).has_value());
}
