// A backup reads the histories' clusters by the product's rules, and every restore from it equals
// what was committed. It has random numbers of its own and sends nothing, so no history changes.
#include "actors/rules/backup/log_serving.hpp"
#include "actors/rules/backup/restoration.hpp"
#include "actors/rules/backup/shipping.hpp"
#include "history.hpp"
#include "storage/checkpoint_codec.hpp"

#include <catch2/catch.hpp>

namespace waybill::simulation {
namespace {

template <class T>
T sound(result<T> outcome) {
  if (!outcome)
    throw broken{outcome.error().detail};
  if constexpr (!std::is_void_v<T>)
    return *std::move(outcome);
}

/// One section in each file.
class memory_base final : public shipping_sink, public base_source {
public:
  explicit memory_base(partition_id id) {
    sound(put({section_kind::topic, {id.topic, 1}, {}, {}, "orders"}, {}));
  }
  shipped_log log;

  result<void> put_run(partition_id id, const log_run& run, std::span<const entry>,
                       const shared_bytes& bytes) override {
    return put({section_kind::entries, id, run}, bytes);
  }
  result<void> begin_state(partition_id id, const checkpoint&, const shared_bytes& bytes) override {
    return put({section_kind::state_begin, id}, bytes);
  }
  result<void> put_letters(partition_id id, const shared_bytes& bytes) override {
    return put({section_kind::letters, id}, bytes);
  }
  result<void> finish_state(partition_id id, const log_point& at) override {
    return put({section_kind::state_end, id, {at, at}}, {});
  }

  [[nodiscard]] const base_index& index() const override { return index_; }
  result<void> for_each_section(const section_visitor& visit) override {
    for (std::uint64_t file = 1; file <= files_.size(); ++file)
      if (auto visited = visit(files_[file - 1].first, {file}); !visited)
        return visited;
    return {};
  }
  result<std::vector<entry>> read_entries(const archive_section& section,
                                          const section_ref& where) override {
    return entries_of(section, bytes_at(where));
  }
  result<checkpoint> read_checkpoint(const archived_state& state) override {
    return decode_checkpoint(bytes_at(state.checkpoint.front()).view());
  }
  result<std::vector<letter_change>> read_letters(const section_ref& where) override {
    return decode_letters(bytes_at(where).view());
  }

private:
  result<void> put(const archive_section& section, const shared_bytes& bytes) {
    files_.emplace_back(section, bytes);
    return index_.add({{"base", files_.size()}, index_.last, {}, {}, {section}});
  }
  [[nodiscard]] const shared_bytes& bytes_at(const section_ref& where) const {
    return files_.at(where.file - 1).second;
  }

  base_index index_;
  std::vector<std::pair<archive_section, shared_bytes>> files_;
};

class simulated_backup final : shipping_source {
public:
  explicit simulated_backup(scene& s) : s_{s}, random_{s.how.seed} { tick(); }

  /// @pre the history has ended well
  void check() {
    demand(read() == shipping_outcome::kind::complete &&
               bases_.back().log.end().at == position_of(s_.eyes.log().last()),
           "the backup does not reach the end of the log");
    for (auto& each : bases_) {
      check_restore(each, std::nullopt);
      const auto log = log_up_to(each.log.end().at);
      for (int i = 0; i < 3 && !log.empty(); ++i)
        check_restore(each, log[random_() % log.size()].stamped);
    }
  }

private:
  void tick() {
    static_cast<void>(read());
    s_.time.after(milliseconds{1 + random_() % (s_.how.seed % 2 ? 30 : 400)}, [this] { tick(); });
  }

  /// Any node that believes that it leads; none: the call fails.
  std::pair<const leader*, const store*> some_leader() {
    if (!s_.is_calm && random_() % 10 == 0)
      return {};
    const auto first = random_();
    for (std::size_t i = 0; i < s_.hosts.size(); ++i) {
      const auto& at = s_.hosts[(first + i) % s_.hosts.size()];
      auto* const here = at.is_awake() ? at.process->leads() : nullptr;
      if (here && here->rules().is_leading())
        return {&here->rules(), at.disk.get()};
    }
    return {};
  }

  shipping_outcome::kind read() {
    const auto& committed = s_.eyes.log().entries();
    for (auto each = committed.rbegin();
         each != committed.rend() && ever_committed_.emplace(each->what.hash, each->what).second;
         ++each) {
    }
    const auto* const asked = some_leader().first;
    if (!asked)
      return shipping_outcome::kind::incomplete;
    if (bases_.empty())
      bases_.emplace_back(s_.partition);
    auto& base = bases_.back();
    const shipping_goal goal{{s_.topic, s_.partition}, asked->state().at(), random_() % 8 == 0};
    const auto outcome = sound(ship(goal, *this, base, base.log)).what;
    if (outcome != shipping_outcome::kind::diverged)
      return outcome;
    demand(s_.record.forced != epoch{}, "the backup diverges although no leader was forced");
    s_.seen.saw("backup diverged");
    bases_.emplace_back(s_.partition);
    return read();
  }

  result<log_slice> read_log(const partition_ref&, const log_position& after) override {
    const auto [asked, disk] = some_leader();
    if (!asked)
      return failure{ec::timed_out, "no answer"};
    const auto& state = asked->state();
    if (auto known = answer_without_store(state.at(), state.epochs(), after))
      return *std::move(known);
    return serve_log(*disk, s_.partition, after,
                     {state.at(), state.next_offset(), state.last_stamp()});
  }

  result<state_slice> read_state(const partition_ref&, const state_request& request) override {
    const auto [asked, disk] = some_leader();
    if (!asked)
      return failure{ec::timed_out, "no answer"};
    if (const auto refusal =
            refusal_of_state(asked->state().at(), asked->state().epochs(), request.after))
      return *refusal;
    return state_snapshots{*disk, 0, 0}.read(s_.partition, request, {});
  }

  [[nodiscard]] std::vector<entry> log_up_to(const log_position& end) const {
    std::vector<entry> log;
    for (auto hash = end.hash; hash != hash128{}; hash = log.back().previous) {
      demand(ever_committed_.contains(hash), "the backup has what was never committed");
      log.push_back(ever_committed_.at(hash));
    }
    std::ranges::reverse(log);
    return log;
  }

  void check_restore(memory_base& base, std::optional<wall_time> until) {
    restoration work{base, until};
    if (!sound(work.plan({&s_.partition, 1})).empty()) {
      demand(!base.log.gaps().empty(), "a restore is refused although nothing is missing");
      return s_.seen.saw("restore into a gap refused");
    }
    model_store restored, model;
    const auto draw_id = [this] { return copy_id{random_()}; };
    sound(restored.begin_copy(s_.partition, draw_id())); // the model takes no promise without one
    replica_builder builder{restored, s_.bounds, draw_id};
    sound(work.write(restored, builder, {}, [](std::size_t) { return result<void>{}; }));
    const auto& state = *builder.state(s_.partition);
    auto log = log_up_to(until || base.log.is_restorable() ? base.log.end().at : state.at());
    std::erase_if(log, [&until](const entry& e) { return until && e.stamped > *until; });
    replicated_state expected{s_.bounds, {}, {}};
    sound(model.begin_copy(s_.partition, draw_id()));
    for (const auto& e : log)
      sound(model.write_dead_letters(expected.apply(e, {}, nullptr).letters));
    auto found = state.snapshot(), wanted = expected.snapshot();
    found.marks = wanted.marks = {}; // each checkpoint thins them out
    demand(found == wanted, "a restore has another state than the log up to there");
    for (const auto& group : wanted.groups)
      demand(sound(restored.dead_letters(s_.partition, group.group, {}, SIZE_MAX, SIZE_MAX)) ==
                 sound(model.dead_letters(s_.partition, group.group, {}, SIZE_MAX, SIZE_MAX)),
             "a restore has other dead letters");
    for (const auto& [group, offsets] : stored_dead_letters(wanted))
      demand(sound(restored.trashed_letters(s_.partition, group, offsets, SIZE_MAX)).size() ==
                 offsets.size(),
             "a restore lacks a dead letter of the trash");
    for (const auto& range : expected.make_checkpoint({}).needed)
      for (auto offset = range.first; offset < range.end; offset = after(offset))
        demand(sound(restored.entry_with(s_.partition, offset)).has_value(),
               "a restore lacks a message that is needed");
    s_.seen.saw(base.log.gaps().empty() ? "restore of a whole log" : "restore across a gap");
  }

  scene& s_;
  std::mt19937_64 random_;
  std::deque<memory_base> bases_;
  std::map<hash128, entry> ever_committed_; ///< also what a forced leader has given up
};

TEST_CASE("a restore equals the committed state, whatever happens to the backup's cluster",
          "[simulation][backup]") {
  sightings seen;
  const std::uint64_t first = std::max(1u, Catch::rngSeed());
  for (auto seed = first; seed < first + 200; ++seed) {
    INFO("seed " << seed);
    history h{draw_plan(seed), world::telling::nothing, seen};
    simulated_backup backup{h.s};
    h.run();
    REQUIRE_NOTHROW(backup.check());
  }
  for (const auto* const each : {"backup diverged", "restore into a gap refused",
                                 "restore of a whole log", "restore across a gap"}) {
    INFO(each);
    CHECK(seen.counts[each] > 0);
  }
}

} // namespace
} // namespace waybill::simulation
