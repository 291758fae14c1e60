// The messages of files as people have them.
#include "apps/waybill/publish/message_reader.hpp"
#include "tests/unit/apps/support.hpp"

#include <fcntl.h>
#include <vector>

using namespace waybill::cli;
using namespace waybill::cli::testing;
using namespace std::chrono_literals;
using namespace std::string_literals;
using kind = line_reader::kind;

namespace {

/// All that a reader gives of a file, until its end or a failure, which is the last item then.
struct reading {
  std::vector<message_reader::item> items;
  std::string header, told;
  std::uint64_t empty_records = 0;

  [[nodiscard]] std::vector<std::string> bodies() const {
    std::vector<std::string> all;
    for (const auto& each : items)
      all.push_back(each.bytes);
    return all;
  }
  [[nodiscard]] std::vector<std::string> keys() const {
    std::vector<std::string> all;
    for (const auto& each : items)
      all.push_back(each.key.value_or("none"));
    return all;
  }
};

reading read(const std::string& bytes, message_reader::options o = {}) {
  const scratch place;
  put_content(place.file("input"), bytes);
  o.lines.fd = ::open(place.file("input").c_str(), O_RDONLY | O_CLOEXEC);
  REQUIRE(o.lines.fd >= 0);
  message_reader reader{o};
  reading all;
  while (true) {
    auto item = reader.next(10s);
    const auto what = item.what;
    if (what != kind::end)
      all.items.push_back(std::move(item));
    if (what != kind::line)
      break;
  }
  ::close(o.lines.fd);
  all.header = reader.header();
  all.told = all.items.empty() ? "" : reader.told(all.items.front());
  all.empty_records = reader.empty_records();
  return all;
}

/// The sentence that ends the reading.
std::string failure_of(const std::string& bytes, const message_reader::options& o) {
  const auto all = read(bytes, o);
  REQUIRE_FALSE(all.items.empty());
  CHECK(all.items.back().what == kind::failed);
  return all.items.back().bytes;
}

message_reader::options csv(column key) { return {.form = input_form::csv, .key = std::move(key)}; }

using texts = std::vector<std::string>;

} // namespace

TEST_CASE("what programs put around the lines of a text belongs to no message",
          "[message_reader]") {
  const auto all = read("\xef\xbb\xbfone\r\ntwo\n\r\n\xef\xbb\xbfthree\r\nfo\rur\r\n");
  CHECK(all.bodies() == texts{"one", "two", "", "three", "fo\rur"});
  CHECK(all.items[0].as_it_stood() == "\xef\xbb\xbfone\r");
  CHECK(all.items[1].as_it_stood() == "two");
  CHECK(all.told == "The input has a byte-order mark and Windows line endings (CR LF), which are "
                    "removed from the messages; --raw sends lines unchanged.");
  CHECK(read("one\n").told.empty());
}

TEST_CASE("UTF-16 is read as what it is", "[message_reader]") {
  const auto all = read("\xff\xfeo\0n\0e\0\r\0\n\0t\0w\0o\0\r\0\n\0"s);
  CHECK(all.bodies() == texts{"one", "two"});
  CHECK(all.told.find("UTF-16") != std::string::npos);
  const auto unmarked = read("o\0n\0e\0\r\0\n\0"s);
  REQUIRE(unmarked.items.size() == 1);
  CHECK(unmarked.items[0].what == kind::no_text);
}

TEST_CASE("asked for raw, lines are given as they are", "[message_reader]") {
  const auto bytes = "\xff\xfeo\0\r\n\xef\xbb\xbfx\r\n"s;
  const auto all = read(bytes, {.form = input_form::as_it_is});
  CHECK(all.bodies() == texts{"\xff\xfeo\0\r"s, "\xef\xbb\xbfx\r"});
}

TEST_CASE("a text whose lines end in carriage returns alone is refused by name",
          "[message_reader]") {
  CHECK(failure_of("one\rtwo\rthree\r", {}).find("old Macs") != std::string::npos);
  CHECK(read("one\r").bodies() == texts{"one"});
}

TEST_CASE("a record is a message, its key a column by number or name", "[message_reader]") {
  const auto file = "id,customer,note\n1,\"shop-7\",\"two\nboxes\"\n2,shop-7,\"one, blue\"\n"
                    "3,\"Meyer, Karl\",x\n"s;
  const auto named = read(file, csv("customer"));
  CHECK(named.bodies() ==
        texts{"1,\"shop-7\",\"two\nboxes\"", "2,shop-7,\"one, blue\"", "3,\"Meyer, Karl\",x"});
  CHECK(named.keys() == texts{"shop-7", "shop-7", "Meyer, Karl"});
  CHECK(named.header == "id,customer,note\n");
  const auto numbered = read(file, csv(2u));
  CHECK(numbered.bodies().front() == "id,customer,note");
  CHECK(numbered.keys().front() == "customer");
  CHECK(numbered.header.empty());
  auto with_header = csv(2u);
  with_header.has_header_line = true;
  CHECK(read(file, with_header).keys() == named.keys());
}

TEST_CASE("a spreadsheet's file is read however it was saved", "[message_reader]") {
  const texts keys{"shop-7", "shop-8"};
  for (const auto& bytes :
       {"\xef\xbb\xbfshop;price\r\nshop-7;1,5\r\nshop-8;2\r\n"s,
        "sep=;\r\nshop;price\r\nshop-7;1,5\r\nshop-8;2"s, "price\tshop\n1,5\tshop-7\n2\tshop-8\n"s,
        "\nshop,price\nshop-7,\"1,5\"\n,\n\n shop-8 ,2\n"s,
        "\"shop\",\"pr\r\nice\"\r\n\"shop-7\",1\r\n\"shop-8\",2\r\n"s,
        "\xff\xfes\0h\0o\0p\0\n\0s\0h\0o\0p\0-\0\x37\0\n\0s\0h\0o\0p\0-\0\x38\0\n\0"s}) {
    CAPTURE(bytes);
    CHECK(read(bytes, csv("shop")).keys() == keys);
  }
  CHECK(read("shop\na\n\n,\nb\n", csv("shop")).empty_records == 2);
}

TEST_CASE("a quoted line break stays as it was", "[message_reader]") {
  CHECK(read("1,\"a\r\nb\"\r\n2,\"a\nb\"\r\n", csv(1u)).bodies() ==
        texts{"1,\"a\r\nb\"", "2,\"a\nb\""});
}

TEST_CASE("what is no record ends the reading, with its line", "[message_reader]") {
  CHECK(failure_of("a,b\n1,\"x\" y\n", csv(1u)).starts_with("in the record of line 2, "));
  CHECK(failure_of("a,b\n1,\"x\n2,y\n", csv(1u)).find("line 2 is never closed") !=
        std::string::npos);
  CHECK(failure_of("a,b\n1,2\n", csv("shop")) ==
        "the first line has no column `shop`; its columns are `a`, `b`");
  CHECK(failure_of("a,a\n1,2\n", csv("a")).find("two columns") != std::string::npos);
  CHECK(failure_of("a;b,c\n", csv(1u)).find("--separator") != std::string::npos);
  CHECK(failure_of("PK\x03\x04\x14\0\x06\0"s, csv(1u)).find("not a CSV file") != std::string::npos);
  CHECK(failure_of("shop\nM\xfcller\n", csv("shop")).find("line 2, `M\\xfcller`, is not UTF-8") !=
        std::string::npos);
}

TEST_CASE("a record that ends in two carriage returns has neither in its key", "[message_reader]") {
  const auto all = read("17,north\r\r\n18,\"so\r\r\nuth\"\r\r\n", csv(2u));
  CHECK(all.keys() == texts{"north", "so\nuth"});
  CHECK(all.bodies() == texts{"17,north", "18,\"so\r\r\nuth\""});
  CHECK(read("one\r\r\n").items.front().as_it_stood() == "one\r\r");
}

TEST_CASE("a title does not decide the separator", "[message_reader]") {
  CHECK(failure_of("Orders\n17;boxes\n", csv(1u)).find("line 2 may have several") !=
        std::string::npos);
  CHECK(read("Orders\n17,boxes\n18\n", csv(1u)).keys() == texts{"Orders", "17", "18"});
  auto with_header = csv(2u);
  with_header.has_header_line = true;
  CHECK(failure_of("Orders\nid,shop\n", with_header).find("may be a title") != std::string::npos);
}

TEST_CASE("half a record of a growing file waits", "[message_reader]") {
  auto growing = csv("a");
  growing.is_growing = true;
  for (const auto* const rest : {"2,y", "2,\"y\n", "2,\"y\nz"}) {
    const auto all = read("a,b\n1,x\n"s + rest, growing);
    REQUIRE(all.items.size() == 2);
    CHECK(all.items[0].newline);
    CHECK_FALSE(all.items[1].newline);
    CHECK(all.items[1].bytes.size() == std::string{rest}.size());
  }
}
