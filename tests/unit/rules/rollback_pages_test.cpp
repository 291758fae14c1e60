// A partition whose rollbacks move to pages behaves like one that keeps them all in memory.
#include "actors/rules/delivery/groups_state.hpp"
#include "actors/rules/delivery/offset_ranges.hpp"
#include "actors/rules/delivery/transaction_table.hpp"
#include "actors/rules/delivery/trash_list.hpp"

#include <catch2/catch.hpp>

#include <random>

namespace waybill {
namespace {

struct paged_twins {
  groups_state paged{{}, {}}, whole{{}, {}};
  std::map<message_offset, offset_ranges> stored;
  message_offset next;
  offset_set freed; ///< by some checkpoint of `paged`
  std::uint64_t loads = 0;

  template <class Record>
  void apply(const Record& record) {
    paged.apply(record, nullptr);
    whole.apply(record, nullptr);
  }
  /// Even offsets are committed, and odd ones rolled back.
  void add_pair() {
    const auto first = std::exchange(next, message_offset{next.value + 2});
    for (auto* const each : {&paged, &whole}) {
      each->apply_messages({first, next}, std::nullopt);
      each->apply_prepared(after(first), {{"shop", "1"}}, {});
    }
    apply(decision_record{.rolled_back = {just(after(first))}});
  }
  bool change(page_action action, message_offset end) {
    const auto done = paged.apply({.pages = {{action, end, stored[end]}}}, entry{}, nullptr).pages;
    if (!done.empty() && action == page_action::store)
      stored[end] = done.front().rolled_back;
    return !done.empty();
  }
  void change_all(page_action action, offset_range range) {
    for (const auto& page : paged.transactions().pages_in(range))
      loads += change(action, page.span.end) && action == page_action::load ? 1 : 0;
  }
  [[nodiscard]] partition_snapshot snapshot_of(const groups_state& state) const {
    partition_snapshot made;
    made.next_offset = next;
    made.dropped_below = state.reopenable_from();
    state.snapshot(made);
    return made;
  }

  /// It loads what a leader would.
  void step(std::mt19937_64& random) {
    const message_offset at{random() % (next.value + 1)};
    group_record record{group_action::create, random() % 4 == 0 ? "stock" : "billing", {}, at};
    const auto discard = [](discard_cause cause) {
      return discard_terms{.cause = cause, .until = wall_time{milliseconds{1}}};
    };
    switch (random() % 16) {
    case 0:
      record.discard = discard(discard_cause::start_at_end);
      change_all(page_action::load, {at, next});
      return apply(record);
    case 1:
      record.action = group_action::seek;
      change_all(page_action::load, {at, next});
      return apply(record);
    case 2:
      record.action = group_action::remove;
      record.discard = discard(discard_cause::group_deleted);
      return apply(record);
    case 3:
      return apply(delivery_record{{{record.group, {{{}, at}}, {}, {}, {}}}});
    case 4: {
      const message_offset dropped{at.value / 4};
      const auto kept = random() % 2 == 0 ? std::optional{dropped} : std::nullopt;
      change_all(page_action::load, {paged.reopenable_from(), dropped});
      return apply(retention_record{dropped, kept, discard(discard_cause::retention), true});
    }
    case 5:
      paged = groups_state{{}, snapshot_of(paged)};
      return;
    case 6:
    case 7:
    case 8:
      change(page_action::store, at);
      return change_all(page_action::unload, {{}, next});
    default:
      return add_pair();
    }
  }

  void compare() {
    REQUIRE(snapshot_of(paged).groups == snapshot_of(whole).groups);
    REQUIRE(paged.trash().messages() == whole.trash().messages());
    const auto rolled_back = whole.transactions().rolled_back().ranges();
    REQUIRE(without(paged.needed(), rolled_back) == without(whole.needed(), rolled_back));
    REQUIRE(paged.transactions().remembered_ranges() == rolled_back.size());
    offset_set kept{paged.needed()};
    kept.unite(offset_set{paged.pinned_rollbacks()});
    kept.unite(offset_set{paged.trash().messages()});
    REQUIRE(offset_set::intersection(kept, freed).empty());
    freed = offset_set{kept.outside({{}, next})};
  }
};

} // namespace

TEST_CASE("pages of rollbacks change nothing for groups, and need no freed message", "[rules]") {
  std::uint64_t loads = 0;
  for (std::uint64_t seed = Catch::rngSeed(); seed < Catch::rngSeed() + 500ULL; ++seed) {
    std::mt19937_64 random{seed};
    paged_twins twins;
    for (int step = 0; step < 100; ++step) {
      CAPTURE(seed, step);
      twins.step(random);
      twins.compare();
    }
    loads += twins.loads;
  }
  CHECK(loads > 500);
}

TEST_CASE_METHOD(paged_twins, "no group gets the messages of an unloaded page", "[rules]") {
  apply(retention_record{{}, message_offset{}});
  add_pair();
  add_pair();
  const message_offset end{3};
  REQUIRE(change(page_action::store, end));
  REQUIRE(change(page_action::unload, end));
  CHECK(paged.transactions().state_of({1}) == transaction_state::unknown);
  apply(group_record{group_action::create, "billing", {}, {}});
  apply(group_record{group_action::seek, "billing", {}, {}});
  CHECK(paged.unread_below("billing", next) == 0);
  REQUIRE(change(page_action::load, end));
  apply(group_record{group_action::seek, "billing", {}, {}});
  CHECK(paged.unread_below("billing", next) == 2);
  CHECK_FALSE(change(page_action::unload, end));
}

TEST_CASE_METHOD(paged_twins, "a page is forgotten once retention has dropped it", "[rules]") {
  while (next.value < 2 * (transaction_table::rollbacks_remembered + 2))
    add_pair();
  for (const message_offset end : {message_offset{3}, message_offset{5}}) {
    REQUIRE(change(page_action::store, end));
    REQUIRE(change(page_action::unload, end));
  }
  apply(retention_record{{3}, {}});
  CHECK(paged.transactions().known_from() == message_offset{3});
  CHECK(paged.transactions().pages().size() == 1);
  CHECK(paged.transactions().unpaged_ranges() == transaction_table::rollbacks_remembered);
}

} // namespace waybill
