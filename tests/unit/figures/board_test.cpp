// Figures as they are left on the board, and the metrics that are made of them.
#include "actors/figures/figures_board.hpp"
#include "actors/figures/metrics_page.hpp"

#include <catch2/catch.hpp>

#include <set>
#include <sstream>

using namespace waybill;
using namespace std::chrono_literals;

namespace {

constexpr partition_id orders(std::uint32_t number) { return {topic_id{1}, number}; }
constexpr partition_id mails(std::uint32_t number) { return {topic_id{2}, number}; }

partition_figures figures(const std::string& topic, std::uint64_t messages,
                          std::uint64_t acknowledged) {
  partition_figures made;
  made.topic = topic;
  made.counted.messages = messages;
  group_figures group;
  group.counted.acknowledged = acknowledged;
  group.ready = 1;
  group.consumers = 2;
  made.groups.emplace_back("billing", group);
  return made;
}

std::string page(const figures_board& board, std::uint64_t topics_max = 1'000,
                 text_form form = text_form::prometheus) {
  metrics_frame frame;
  frame.version = "0.1.0";
  frame.bounds.http.metrics_topics_max = topics_max;
  return metrics_page(board, frame, form);
}

/// The value of the one sample that begins so.
std::string value(const std::string& text, const std::string& sample) {
  const auto at = text.find("\n" + sample + " ");
  if (at == std::string::npos)
    return "none";
  const auto begin = at + sample.size() + 2;
  return text.substr(begin, text.find('\n', begin) - begin);
}

} // namespace

TEST_CASE("a topic's sums are those of its partitions", "[figures]") {
  const auto board = std::make_shared<figures_board>();
  const leader_place first{board, orders(0), "orders"};
  const leader_place second{board, orders(1), "orders"};
  const leader_place other{board, mails(0), "mails"};
  first.put(figures("orders", 10, 4));
  second.put(figures("orders", 5, 3));
  const counted_one offline{board->offline};
  const auto text = page(*board);
  CHECK(value(text, R"(waybill_messages_confirmed_total{topic="orders"})") == "15");
  CHECK(value(text, R"(waybill_messages_confirmed_total{topic="mails"})") == "0");
  const std::string of_group = R"({topic="orders",group="billing")";
  CHECK(value(text, "waybill_messages_acknowledged_total" + of_group + "}") == "7");
  CHECK(value(text, "waybill_group_messages" + of_group + R"(,state="ready"})") == "2");
  CHECK(value(text, "waybill_group_consumers" + of_group + "}") == "2");
  CHECK_THAT(value(text, "# HELP waybill_group_consumers"), Catch::Contains("max, not sum"));
  CHECK(value(text, R"(waybill_partitions{state="leading"})") == "3");
  CHECK(value(text, R"(waybill_partitions{state="following"})") == "0");
  CHECK(value(text, R"(waybill_partitions{state="offline"})") == "1");
}

TEST_CASE("a sum does not fall when a leadership ends", "[figures]") {
  const auto board = std::make_shared<figures_board>();
  const leader_place stays{board, orders(0), "orders"};
  stays.put(figures("orders", 10, 4));
  const auto sum = [&] {
    return value(page(*board), R"(waybill_messages_confirmed_total{topic="orders"})");
  };
  {
    const leader_place ends{board, orders(1), "orders"};
    ends.put(figures("orders", 5, 3));
    CHECK(sum() == "15");
  }
  CHECK(sum() == "15");
  CHECK(value(page(*board),
              R"(waybill_messages_acknowledged_total{topic="orders",group="billing"})") == "7");
  const leader_place again{board, orders(1), "orders"};
  again.put(figures("orders", 1, 0));
  CHECK(sum() == "16");
  board->forget(topic_id{1}); // one of the same name would be another topic
  CHECK(sum() == "11");
}

TEST_CASE("only who leads a partition of a topic tells of it", "[figures]") {
  const auto board = std::make_shared<figures_board>();
  {
    const leader_place ends{board, orders(0), "orders"};
    ends.put(figures("orders", 5, 3));
  }
  CHECK(page(*board).find("orders") == std::string::npos);
}

TEST_CASE("with more topics than may have series, all are told as sums", "[figures]") {
  const auto board = std::make_shared<figures_board>();
  const leader_place one{board, orders(0), "orders"};
  const leader_place two{board, mails(0), "mails"};
  one.put(figures("orders", 10, 4));
  two.put(figures("mails", 5, 3));
  CHECK(value(page(*board, 2), "waybill_metrics_left_out") == "0");
  const auto text = page(*board, 1);
  CHECK(value(text, "waybill_metrics_left_out") == "2");
  CHECK(value(text, "waybill_messages_confirmed_total") == "15");
  CHECK(value(text, "waybill_messages_acknowledged_total") == "7");
  CHECK(value(text, R"(waybill_group_messages{state="ready"})") == "2");
  CHECK(text.find("topic=") == std::string::npos);
}

TEST_CASE("the oldest message of a group is that of its slowest partition", "[figures]") {
  const auto board = std::make_shared<figures_board>();
  const leader_place first{board, orders(0), "orders"}, second{board, orders(1), "orders"},
      third{board, orders(2), "orders"};
  auto late = figures("orders", 1, 0);
  const std::string sample =
      R"(waybill_group_oldest_timestamp_seconds{topic="orders",group="billing"})";
  first.put(late);
  CHECK(value(page(*board), sample) == "none"); // nothing waits
  late.groups[0].second.oldest = wall_time{5s};
  second.put(late);
  late.groups[0].second.oldest = wall_time{3s};
  third.put(late);
  CHECK(value(page(*board), sample) == "3.0");
}

TEST_CASE("alarms are counted as long as they stand", "[figures]") {
  figures_board board;
  const alarm_report first{"limit-near", "a", alarm_level::warning, {}, true};
  const alarm_report second{"limit-near", "b", alarm_level::warning, {}, true};
  const auto count = [&] {
    return value(page(board), R"(waybill_alarms{name="limit-near",level="warning"})");
  };
  board.tell(first);
  board.tell(second);
  board.tell(first); // it has come to more
  CHECK(count() == "2");
  auto over = first;
  over.raised = false;
  board.tell(over);
  board.tell(over);
  CHECK(count() == "1");
  over.subject = "b";
  board.tell(over);
  CHECK(count() == "none");
}

TEST_CASE("each metric stands on the page once, with its help and its type", "[figures]") {
  const auto board = std::make_shared<figures_board>();
  const leader_place one{board, orders(0), "orders"};
  one.put(figures("orders", 10, 4));
  board->confirmed("orders", 0, message_offset{9}, 300us);
  for (const auto form : {text_form::prometheus, text_form::open_metrics}) {
    std::istringstream lines{page(*board, 1'000, form)};
    std::set<std::string> seen;
    std::string current;
    for (std::string line; std::getline(lines, line);) {
      if (line.starts_with("# HELP ")) {
        current = line.substr(7, line.find(' ', 7) - 7);
        INFO(line);
        CHECK(seen.insert(current).second);
        CHECK(line.ends_with('.'));
        CHECK(line.find_first_of("\"\\") == std::string::npos);
      } else if (!line.starts_with('#')) {
        INFO(line);
        CHECK(line.starts_with(current));
      }
    }
    CHECK(seen.size() > 40);
  }
  CHECK(page(*board, 1'000, text_form::open_metrics).find("# {message=\"orders/0/9\"} 0.0003 ") !=
        std::string::npos);
}

TEST_CASE("what is open is counted as long as it is", "[figures]") {
  figures_board board;
  {
    counted_one first{board.producers};
    counted_one second{board.producers};
    counted_one moved{std::move(first)};
    CHECK(board.producers == 2);
  }
  CHECK(board.producers == 0);
}
