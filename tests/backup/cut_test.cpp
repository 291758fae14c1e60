// Cuts and restores to a time keep a transaction whole, whatever the leaders' clocks say.
#include "actors/rules/backup/named_ends.hpp"
#include "storage/model/entries_codec.hpp"
#include "storage/model/records_codec.hpp"
#include "storage/model/transaction_entries.hpp"

#include <catch2/catch.hpp>

namespace waybill {
namespace {

constexpr partition_id home{{1}, 0}, input{{2}, 0}, output{{3}, 0}, deleted{{4}, 0};

/// One transaction, in a cluster and in an archive with a file for each entry. The clock of the
/// input is behind, so by the stamps its ack comes before the output.
struct skewed_logs : shipping_source, base_source {
  std::vector<entry> all; ///< in real time
  std::map<partition_id, log_position> ends;
  base_index contents{.cut_files = {3, 9}};
  std::uint64_t dropped_file = 0, first_file_read = UINT64_MAX;

  skewed_logs() {
    for (const auto id : {home, input, output})
      add_step(id, 1, {});
    add_step(home, 500, {}); // stands for the anchor
    const auto producer = to_string(transaction_id{ends[home], home});
    add(output, 900, entry_kind::prepared,
        encode_publish_body({producer, {home.topic.value}, {}, {}, batch_of_bodies({"parcel"})}));
    add_step(input, 10, {{home, {2}}});
    add_step(home, 501, {{input, {2}}, {output, {2}}, {deleted, {7}}});
    add_step(input, 11, {{home, {3}}});
    add_step(output, 901, {{home, {3}}});
  }
  void add(partition_id to, int stamp, entry_kind kind, shared_bytes body) {
    auto& last = ends[to];
    entry next{to,
               {last.index.value + 1},
               epoch{1},
               kind,
               {},
               kind == entry_kind::prepared ? 1U : 0U,
               wall_time{milliseconds{stamp}},
               last.hash,
               {},
               std::move(body)};
    next.hash = chain_hash(next);
    last = position_of(all.emplace_back(std::move(next)));
  }
  void add_step(partition_id to, int stamp, std::vector<named_entry> names) {
    add(to, stamp, entry_kind::decision,
        shared_bytes{encode(decision_record{.steps = {{.after = std::move(names)}}})});
  }
  [[nodiscard]] commit_listing listing_after(std::size_t count) const {
    commit_listing found;
    for (const auto& e : std::span{all}.first(count))
      found[e.partition] = {std::string{e.partition == home ? transactions_topic : "orders"},
                            position_of(e)};
    return found;
  }
  named_ends restored_until(int stamp) {
    return *find_named_ends(*this, std::array{home, input, output}, wall_time{milliseconds{stamp}});
  }

  result<log_slice> read_log(const partition_ref& of, const log_position& after) override {
    for (const auto& e : all)
      if (e.partition == of.id && e.index > after.index)
        return log_slice{encode_entries({&e, 1}), 1, run_of({&e, 1}).to};
    return log_slice{};
  }
  result<state_slice> read_state(const partition_ref&, const state_request&) override {
    return state_slice{};
  }
  [[nodiscard]] const base_index& index() const override { return contents; }
  result<void> for_each_section(const section_visitor& visit) override {
    for (std::uint64_t file = 1; file <= all.size(); ++file)
      if (const auto& e = all[file - 1]; file != dropped_file)
        REQUIRE(visit({section_kind::entries, e.partition, run_of({&e, 1})}, {file}));
    return {};
  }
  result<std::vector<entry>> read_entries(const archive_section&,
                                          const section_ref& where) override {
    first_file_read = std::min(first_file_read, where.file);
    return std::vector{all[where.file - 1]};
  }
  result<checkpoint> read_checkpoint(const archived_state&) override { return checkpoint{}; }
  result<std::vector<letter_change>> read_letters(const section_ref&) override {
    return std::vector<letter_change>{};
  }
};

} // namespace

TEST_CASE_METHOD(skewed_logs, "a part's batch names its anchor, and ends a log after a cut",
                 "[backup]") {
  CHECK(entries_named_by(all[4]) == std::vector<named_entry>{{home, {2}}});
  CHECK(may_settle(all[4]));
  CHECK_FALSE(may_settle(all[3]));
}

TEST_CASE_METHOD(skewed_logs, "a cut with a transaction's ack has its decision and its output",
                 "[backup]") {
  auto first = listing_after(3), second = listing_after(4), third = listing_after(9);
  SECTION("the third listing has them") {}
  SECTION("they were committed during the third listing") {
    third[home] = second[home];
    third[output] = second[output];
  }
  SECTION("the input is new") {
    first.erase(input);
    second.erase(input);
  }
  const auto cut = find_cut(first, second, third, *this);
  REQUIRE(cut);
  CHECK(*cut == listing_after(8));
}

TEST_CASE_METHOD(skewed_logs, "a restore to a time goes on to what its entries name", "[backup]") {
  CHECK(restored_until(1'000).is_complete);
  CHECK(first_file_read == UINT64_MAX);
  CHECK(restored_until(10).ends == last_entries{{home, {2}}, {input, {}}, {output, {}}});
  CHECK(restored_until(11).ends == last_entries{{home, {3}}, {input, {2}}, {output, {2}}});
  CHECK(restored_until(11).is_complete);
  CHECK(first_file_read == 4);
  dropped_file = GENERATE(5U, 7U);
  CHECK_FALSE(restored_until(11).is_complete);
}

} // namespace waybill
