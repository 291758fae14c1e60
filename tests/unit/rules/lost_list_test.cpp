// Lists of lost messages: what is written says the same when it is read, and counts nothing twice.
#include "actors/rules/books/lost_list.hpp"

#include <catch2/catch.hpp>

#include <sstream>

namespace waybill {
namespace {

const log_position early{log_index{3}, epoch{1}, {1, 2}}, late{log_index{9}, epoch{4}, {3, 4}};

offset_range range(std::uint64_t first, std::uint64_t end) {
  return {message_offset{first}, message_offset{end}};
}

lost_list read_again(const std::string& text, lost_list::kind what = lost_list::kind::given_up) {
  lost_list list{"orders", 2, what};
  std::istringstream lines{text};
  for (std::string line; std::getline(lines, line);)
    list.read(line);
  return list;
}

} // namespace

TEST_CASE("a list that is read says what it said when it was written", "[lost]") {
  lost_list written{"orders", 2, lost_list::kind::given_up};
  auto text = written.add(early, range(5, 8));
  CHECK(text.starts_with("orders/2/5@1.3."));
  CHECK(written.in_words() == "3 messages, offsets 5 to 7");
  text += written.add_unknown(range(8, 9)) + written.add_unknown(range(20, 22));
  CHECK(written.in_words() == "6 messages, offsets 5 to 21");
  const auto said = written.alarm("depot-1", "/data/lost-receipts/orders-2");
  CHECK(said.subject == "orders#2");
  CHECK(said.raised);
  CHECK_THAT(said.detail, Catch::Contains("6 messages, offsets 5 to 21, which node depot-1 had") &&
                              Catch::Contains("orders-2 lists them (no receipts are left of "
                                              "offsets 8, 20 to 21)"));
  CHECK(read_again(text).alarm("depot-1", "/data/lost-receipts/orders-2").detail == said.detail);
}

TEST_CASE("what is listed twice counts once, and an offset of two epochs twice", "[lost]") {
  lost_list written{"orders", 2, lost_list::kind::given_up};
  const auto text = written.add(early, range(5, 8));
  CHECK(read_again(text + text).in_words() == "3 messages, offsets 5 to 7");
  CHECK(read_again(text + written.add(late, range(7, 8))).in_words() ==
        "4 messages, offsets 5 to 7");
}

TEST_CASE("of what only the record knows, a list says where it begins, and how far it goes",
          "[lost]") {
  lost_list written{"orders", 2, lost_list::kind::forced};
  CHECK(written.empty());
  auto text = written.add_beyond(message_offset{5}, false, log_index{305});
  text += written.add_beyond(message_offset{7}, true, log_index{400});
  CHECK_FALSE(written.empty());
  const auto said = written.alarm("depot-1", "/data/lost-receipts/orders-2.forced");
  CHECK(said.subject == "orders#2, by force");
  CHECK_THAT(said.detail,
             Catch::Contains("from offset 5 on, up to entry 305 at least; all that was "
                             "confirmed from offset 7 on, and earlier ones, up") &&
                 Catch::Contains("remove /data/lost-receipts/orders-2.forced"));
  CHECK(read_again(text, lost_list::kind::forced)
            .alarm("depot-1", "/data/lost-receipts/orders-2.forced")
            .detail == said.detail);
}

TEST_CASE("lines that are no list's say nothing", "[lost]") {
  const auto list = read_again("\n# sent again on Monday\norders/2/5\n# of offsets x\n"
                               "# orders/2: of offsets 7 to 5 no receipts are left here\n");
  CHECK(list.empty());
  CHECK(list.in_words() == "no messages");
}

TEST_CASE("a list's file is told by its name", "[lost]") {
  using enum lost_list::kind;
  for (const auto* topic : {"orders", "a-b", "a-0.missing"})
    for (const auto what : {given_up, missing, forced}) {
      const lost_list list{topic, 12, what};
      const auto found = lost_list::of_file(list.file_name());
      REQUIRE(found);
      CHECK(found->file_name() == list.file_name());
      CHECK(found->what() == what);
    }
  for (const auto* name : {"orders", "orders-", "orders-1.done", "orders-1~", ".orders-1", "-1",
                           "orders-99999999999", "orders-1.missing.old"})
    CHECK_FALSE(lost_list::of_file(name));
}

} // namespace waybill
