// A node's summary, its series and trends, and its dead letters counted by reason.
#include "actors/figures/client_lists.hpp"
#include "actors/figures/figures_board.hpp"
#include "actors/figures/letter_count.hpp"
#include "actors/figures/node_history.hpp"
#include "actors/figures/node_trends.hpp"
#include "actors/figures/own_summary.hpp"
#include "actors/figures/series.hpp"
#include "actors/rules/delivery/reason_shape.hpp"

#include <catch2/catch.hpp>

using namespace waybill;
using namespace std::chrono_literals;

namespace {

constexpr topic_id summed_topic{7};
constexpr time_slot a_slot = 180'000'000; ///< a coarse step begins with it

/// A leader that has confirmed so many messages, and whose group has acknowledged half of them.
partition_figures told_at(milliseconds when, std::uint64_t messages) {
  partition_view view;
  view.leading = epoch{1};
  view.next = message_offset{messages};
  view.held = messages;
  view.groups.emplace_back().group = "billing";
  partition_figures made;
  made.view = std::make_shared<const partition_view>(std::move(view));
  made.told = when;
  made.counted.messages = messages;
  made.groups.emplace_back("billing", group_figures{.counted = {.acknowledged = messages / 2}});
  return made;
}

report_ptr report_with(const std::string& group, std::uint64_t ready, double in = 0) {
  partition_report made{{summed_topic, 0}, {}, in};
  made.view.groups.emplace_back().group = group;
  made.view.groups.back().ready = ready;
  return std::make_shared<const partition_report>(std::move(made));
}

group_part series_in(const series_store& store, const std::string& group,
                     group_wish::kind what = group_wish::kind::fine_series) {
  return store.part_for({what, summed_topic, group});
}

std::vector<std::uint64_t> ready_in(const std::vector<series_point>& points) {
  std::vector<std::uint64_t> all;
  all.reserve(points.size());
  for (const auto& each : points)
    all.push_back(each.ready);
  return all;
}

/// A group, its stored dead letters, and their count.
struct graveyard {
  void bury(std::uint64_t offset, const std::string& reason) {
    auto& letter = letters[offset];
    letter.offset = message_offset{offset};
    letter.reason = reason;
    letter.died = wall_time{milliseconds{1'000 + offset}};
    group.counts.dead += {1, offset};
    ++group.dead_held;
  }
  /// Walks, if a walk is due. @returns the dead letters that were read
  std::size_t walk() {
    now.steady += letter_count::pause_min;
    std::size_t read = 0;
    for (count.begin(group, now); count.is_walking();) {
      const auto next = letters.lower_bound(count.next().value);
      const bool has_more = next != letters.end();
      count.take(has_more ? std::span{&next->second, 1} : std::span<dead_letter>{}, now);
      read += has_more ? 1 : 0;
    }
    return read;
  }
  [[nodiscard]] std::map<std::string, std::uint64_t> shapes() const {
    std::map<std::string, std::uint64_t> all;
    for (const auto& each : count.counted()->rows())
      all[each.shape.value_or("others")] = each.letters;
    return all;
  }

  group_view group;
  std::map<std::uint64_t, dead_letter> letters;
  letter_count count;
  moment now;
};
using shape_counts = std::map<std::string, std::uint64_t>;

} // namespace

TEST_CASE("numbers and ids are one in the shape of a reason") {
  CHECK(reason_shape("mailbox 4711 of a@b.org is full.") == "mailbox ‹id› of ‹id› is full.");
  CHECK(reason_shape("timeout calling 10.0.0.7:443: try-again") ==
        "timeout calling ‹id›: try-again");
  CHECK(reason_shape("order 8e03978e-40d5-beef (größe=3.5)") == "order ‹id› (größe=‹id›)");
  CHECK(reason_shape("<b>\x1b</b>") == "<b>\x1b</b>");
  CHECK(reason_shape("").empty());
  const std::string almost(shape_bytes_max - 1, ' ');
  CHECK(reason_shape(almost + "x") == almost + "x");
  CHECK(reason_shape(almost + "ö") == almost + "…");
}

TEST_CASE("an asker gets only the reports that have changed, and a stranger gets all") {
  const auto board = std::make_shared<figures_board>();
  const leader_place busy{board, {summed_topic, 0}, "orders"};
  const leader_place quiet{board, {summed_topic, 1}, "orders"};
  const leader_place silent{board, {summed_topic, 2}, "orders"};
  busy.put(told_at(0s, 0));
  quiet.put(told_at(0s, 0));
  own_summary own{5, 0s};
  own.sample(board->view(), 0s);

  const auto first = own.changes_after({.rows_max = 1});
  REQUIRE(first.partitions.size() == 1);
  CHECK(first.has_more);
  const auto rest = own.changes_after({5, first.version, 0, 1});
  REQUIRE(rest.partitions.size() == 1);
  CHECK(rest.partitions[0]->partition != first.partitions[0]->partition);
  CHECK(!rest.has_more);

  busy.put(told_at(1s, 10));
  quiet.put(told_at(1s, 0));
  own.sample(board->view(), 1s);
  const auto news = own.changes_after({5, rest.version});
  REQUIRE(news.partitions.size() == 1);
  CHECK(news.partitions[0]->view.next == message_offset{10});
  CHECK(own.changes_after({5, news.version}).partitions.empty());
  CHECK(own.changes_after({6, news.version}).partitions.size() == 2);
}

TEST_CASE("a steady flow has a steady rate, which ends with the flow and with the leadership") {
  const auto board = std::make_shared<figures_board>();
  std::optional<leader_place> place{std::in_place, board, partition_id{summed_topic, 0}, "orders"};
  own_summary own{5, 0s};
  for (std::uint64_t second = 1; second <= 30; ++second) {
    const std::chrono::seconds now{second};
    place->put(told_at(now, 100 * second));
    const auto taken = now + milliseconds{second * 370 % 1'000};
    if (second % 5 == 0)
      own.sample(board->view(), taken);
    else
      own.look(board->view(), taken, {0, [](partition_id) { return log_extent{}; }});
    CHECK(own.all().at(0)->in == Approx(100));
    CHECK(own.all().at(0)->rates_of("billing").out == Approx(50));
  }
  own.sample(board->view(), 35s);
  own.sample(board->view(), 40s);
  CHECK(own.all().at(0)->in == 0);
  CHECK(own.all().at(0)->rates.empty());
  place.reset();
  own.sample(board->view(), 41s);
  CHECK(own.all().empty());
}

TEST_CASE("the store is read when it may have dropped something, and not for every look") {
  const auto board = std::make_shared<figures_board>();
  const leader_place place{board, {summed_topic, 0}, "orders"};
  place.put(told_at(0s, 10));
  int reads = 0;
  std::uint64_t dropped = 0;
  own_summary::log_source logs{0, [&](partition_id) {
                                 ++reads;
                                 return log_extent{message_offset{dropped}, dropped};
                               }};
  own_summary own{5, 0s};
  own.look(board->view(), 0s, logs);
  own.look(board->view(), 1s, logs);
  CHECK(reads == 1);
  CHECK(own.all().at(0)->view.held == 10);
  dropped = 4;
  ++logs.drops;
  own.look(board->view(), 2s, logs);
  CHECK(own.all().at(0)->view.held == 6);
  CHECK(own.all().at(0)->view.first == message_offset{4});
}

TEST_CASE("the stored messages and their size follow a pass of compaction") {
  const auto board = std::make_shared<figures_board>();
  const leader_place place{board, {summed_topic, 0}, "prices"};
  auto figures = told_at(0s, 100);
  figures.unmarked = {100, 100'000};
  place.put(figures);
  log_extent stored{message_offset{}, 0};
  const own_summary::log_source logs{0, [&](partition_id) { return stored; }};
  own_summary own{5, 0s};
  own.look(board->view(), 0s, logs);
  CHECK(own.all().at(0)->held_bytes == 100'000);
  auto compacted = *figures.view;
  compacted.compaction = {
      .horizon = message_offset{90}, .carried = 20, .bytes = 700, .removed = 70};
  figures.view = std::make_shared<const partition_view>(compacted);
  place.put(figures);
  stored = {message_offset{}, 90, 20};
  own.sample(board->view(), 1s); // which does not read the store
  own.look(board->view(), 2s, logs);
  CHECK(own.all().at(0)->view.held == 30);
  CHECK(own.all().at(0)->held_bytes == 10'700);
}

TEST_CASE("the series of two leaders are put together, and a time without a leader is left out") {
  series_store first{1 << 20}, second{1 << 20};
  for (time_slot i = 0; i < 5; ++i) {
    const std::vector led{report_with("billing", 10 + i)}, none = std::vector<report_ptr>{};
    first.record(a_slot + i, i < 2 ? led : none);
    second.record(a_slot + i, i > 2 ? led : none);
  }
  const std::array parts{series_in(first, "billing"), series_in(second, "billing")};
  const auto sum = series_sum(parts, fine_scale, a_slot + 4);
  CHECK(ready_in(sum) == std::vector<std::uint64_t>{10, 11, 13, 14});
  CHECK(std::ranges::all_of(sum, [](const auto& each) { return each.partitions == 1; }));
}

TEST_CASE("a burst stays in its slot, however often people look") {
  series_store store{1 << 20};
  node_trends trends;
  for (const double in : {100, 0}) {
    const std::vector led{report_with("billing", 3, in)};
    store.record(a_slot, led);
    trends.record_rates(a_slot, led);
  }
  store.refresh(a_slot, std::vector{report_with("billing", 4)});
  const auto points = series_in(store, "billing").points;
  CHECK(ready_in(points) == std::vector<std::uint64_t>{4});
  CHECK(points.at(0).in == 50);
  CHECK(trends.flow().at(0).in == 50);
}

TEST_CASE("a node that stood still claims nothing for that time") {
  series_store store{1 << 20};
  const std::vector led{report_with("billing", 3)};
  store.record(a_slot, led);
  store.record(a_slot + 100, led);
  CHECK(series_sum(std::array{series_in(store, "billing")}, fine_scale, a_slot + 100).size() == 2);
  const std::array coarse{series_in(store, "billing", group_wish::kind::coarse_series)};
  CHECK(series_sum(coarse, coarse_scale, a_slot + 100).size() == 2);
}

TEST_CASE("a series reaches an hour and two days back, and is gone after its group") {
  series_store store{1 << 20};
  auto now = a_slot;
  for (; now < a_slot + coarse_scale.reach + 300; ++now)
    store.record(now, std::vector{report_with("billing", now, now % 2 == 0 ? 20 : 0)});
  CHECK(series_sum(std::array{series_in(store, "billing")}, fine_scale, now - 1).size() == 360);
  const std::array parts{series_in(store, "billing", group_wish::kind::coarse_series)};
  const auto days = series_sum(parts, coarse_scale, now - 1);
  REQUIRE(days.size() == 576);
  CHECK(days.front().in == Approx(10));
  CHECK(days.back().ready == now - 1);
  CHECK(store.bytes() < 43'000);
  for (const auto end = now + coarse_scale.reach + 60; now < end; ++now)
    store.record(now, {});
  CHECK(store.bytes() == 0);
}

TEST_CASE("at their limit the series of the quietest groups go, and that is said") {
  series_store store{5'000};
  for (time_slot i = 0; i < 50; ++i) {
    std::vector led{report_with("busy", i, 100)};
    for (int quiet = 10; quiet < 40; ++quiet)
      led.push_back(report_with("quiet-" + std::to_string(quiet), 1));
    store.record(a_slot + i, led);
    REQUIRE(store.bytes() <= 5'000);
  }
  CHECK(series_in(store, "busy").points.size() == 50);
  CHECK(!series_in(store, "quiet-10").is_kept);
  CHECK(series_in(store, "quiet-39").points.size() == 1);
}

TEST_CASE("a topic's series counts what is published once, and the lag of every group") {
  auto report = *report_with("billing", 3, 20);
  report.view.groups.push_back(report_with("archive", 4)->view.groups.front());
  series_store store{1 << 20, group_wish::subject::topic};
  store.record(a_slot, std::vector{std::make_shared<const partition_report>(report)});
  const auto point = series_in(store, "").points.at(0);
  CHECK(point.partitions == 1);
  CHECK(point.ready == 7);
  CHECK(point.in == Approx(20));
}

TEST_CASE("a node's history reaches an hour and two days back, with the mean of each step") {
  node_history history;
  for (auto now = a_slot; now < a_slot + coarse_scale.reach + 300; ++now)
    history.record({now, now % 2 == 0 ? 20.0 : 0.0}, std::vector{report_with("billing", 5)},
                   {now, 0.5F, 2}, 100);
  CHECK(history.points(group_wish::kind::fine_series).size() == 360);
  const auto& days = history.points(group_wish::kind::coarse_series);
  REQUIRE(days.size() == 576);
  CHECK(days.front().in == Approx(10));
  CHECK(days.front().ready == 5);
  CHECK(days.front().usage.cpu_cores == Approx(0.5));
  CHECK(days.front().usage.memory_bytes == days.front().slot + coarse_scale.step - 1);
}

TEST_CASE("the size of the stored messages follows the sizes of the newest ones") {
  partition_figures figures;
  CHECK(figures.bytes_of_newest(0) == 0);
  figures.unmarked = {100, 1'000};
  figures.marked = {10, 5'000};
  CHECK(figures.bytes_of_newest(110) == 6'000);
  CHECK(figures.bytes_of_newest(60) == 5'500);
  CHECK(figures.bytes_of_newest(2) == 1'000);
}

TEST_CASE("a node lists a limited number of consumers, and a filter finds the others") {
  std::vector<consumer_info> subscriptions;
  subscriptions.reserve(client_rows_max + 1);
  for (std::size_t i = 0; i <= client_rows_max; ++i)
    subscriptions.push_back({"orders", "billing", "worker-" + std::to_string(i), 10, 1});
  group_wish request;
  const auto all = consumers_for(request, subscriptions, board_view{});
  CHECK(all.consumers.size() == client_rows_max);
  CHECK(all.is_truncated);
  request.pattern = "*-999";
  const auto found = consumers_for(request, subscriptions, board_view{});
  CHECK(found.consumers.size() == 1);
  CHECK(!found.is_truncated);
}

TEST_CASE("a disk is full when the line through its samples says so") {
  node_trends filling, emptying;
  for (std::uint64_t step = 0; step < 3; ++step) {
    CHECK(!filling.lasting(1'200));
    filling.record_disk(step * 5min, 10'000 - 100 * step);
    emptying.record_disk(step * 5min, 10'000 + 100 * step);
  }
  CHECK(filling.lasting(1'200) == milliseconds{1h});
  CHECK(!emptying.lasting(1'200));
}

TEST_CASE("the flow has the confirms of each slot, and their 99th percentile") {
  node_trends trends;
  quick_histogram confirms;
  confirms.add(900us, 99);
  confirms.add(1s);
  trends.record_confirms(a_slot, confirms);
  confirms.add(3ms);
  trends.record_confirms(a_slot + 1, confirms);
  trends.record_confirms(a_slot + 2, confirms);
  REQUIRE(trends.flow().size() == 3);
  CHECK(confirm_p99(trends.flow()[0]) == microseconds{1ms});
  CHECK(confirm_p99(trends.flow()[1]) == microseconds{4ms});
  CHECK(!confirm_p99(trends.flow()[2]));
  trends.record_confirms(a_slot + 2 + node_trends::flow_slots, confirms);
  CHECK(trends.flow().size() == 1);
}

TEST_CASE("new dead letters are counted from the former floor on, and all after one has gone") {
  graveyard yard;
  for (const std::uint64_t offset : {0, 1, 2, 6})
    yard.bury(offset, "mailbox " + std::to_string(offset) + " is full");
  yard.group.floor = message_offset{3};
  CHECK(yard.walk() == 4);
  CHECK(yard.walk() == 0);
  const auto row = yard.count.counted()->rows().at(0);
  CHECK(row.example == "mailbox 0 is full");
  CHECK(row.last - row.first == 6ms);

  yard.bury(4, "timeout");
  CHECK(!yard.count.is_current(yard.group));
  CHECK(yard.walk() == 2);
  CHECK(yard.shapes() == shape_counts{{"mailbox ‹id› is full", 4}, {"timeout", 1}});

  yard.letters.erase(1);
  --yard.group.dead_held;
  yard.bury(5, "timeout");
  CHECK(yard.walk() == 5);
  CHECK(yard.shapes() == shape_counts{{"mailbox ‹id› is full", 3}, {"timeout", 2}});
  CHECK(yard.count.is_current(yard.group));
}

TEST_CASE("a count that does not add up is made anew, and shapes beyond the limit are one row") {
  graveyard yard;
  yard.bury(0, "a");
  yard.group.floor = message_offset{500};
  CHECK(yard.walk() == 1);
  for (std::uint64_t offset = 1; offset < 110; ++offset) // as if the group had been made anew
    yard.bury(offset, std::string(offset + 1, 'a'));
  CHECK(yard.walk() == 0);
  CHECK(yard.walk() == 110);
  CHECK(yard.shapes().size() == letter_count::shapes_max + 1);
  CHECK(yard.shapes().at("others") == 10);
}
