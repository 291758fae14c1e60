// Records of CSV, as spreadsheets and databases write them.
#include "apps/waybill/publish/csv.hpp"

#include <catch2/catch.hpp>

using namespace waybill::cli;

namespace {

using fields = std::vector<std::string>;

fields fields_of(std::string_view line, const char* separators = ",") {
  csv_record record{separators};
  const auto whole = record.add(line);
  CAPTURE(line);
  REQUIRE(whole);
  REQUIRE(*whole);
  return {record.fields().begin(), record.fields().end()};
}

std::string guess(std::string_view record, std::string_view column = "") {
  const auto found = guess_separator(record, column);
  return found ? std::string{*found} : found.error().detail;
}

} // namespace

TEST_CASE("quotes hold separators and doubled quotes, and are no part of a field", "[csv]") {
  CHECK(fields_of("1,shop-7,two boxes") == fields{"1", "shop-7", "two boxes"});
  CHECK(fields_of(R"(3,"Meyer, Karl",x)") == fields{"3", "Meyer, Karl", "x"});
  CHECK(fields_of(R"("shop-7","say ""hello""",)") == fields{"shop-7", "say \"hello\"", ""});
  CHECK(fields_of(R"("""a""")") == fields{"\"a\""});
  CHECK(fields_of("") == fields{""});
  CHECK(fields_of(",,") == fields{"", "", ""});
  CHECK(fields_of("a;b,c;\"d;e\"", ";") == fields{"a", "b,c", "d;e"});
  CHECK(fields_of("5\" pipe,7") == fields{"5\" pipe", "7"});
}

TEST_CASE("white space around a field is no part of it, and within quotes it is", "[csv]") {
  CHECK(fields_of(" a , \"b\" ,\tc\t,\" d \"") == fields{"a", "b", "c", " d "});
  CHECK(fields_of("a\t b \t\tc", "\t") == fields{"a", "b", "", "c"});
  CHECK(fields_of("shop-7\xc2\xa0,1") == fields{"shop-7", "1"});
}

TEST_CASE("a quoted line break belongs to its field", "[csv]") {
  csv_record record{","};
  CHECK_FALSE(*record.add(R"(1,"two)"));
  CHECK(record.is_open());
  CHECK_FALSE(*record.add(""));
  CHECK(*record.add(R"(boxes",x)"));
  CHECK_FALSE(record.is_open());
  CHECK(fields{record.fields().begin(), record.fields().end()} == fields{"1", "two\n\nboxes", "x"});
  record.clear();
  CHECK(*record.add("2"));
  CHECK(record.fields().size() == 1);
}

TEST_CASE("what stands behind a closing quote is a mistake with its place", "[csv]") {
  csv_record record{","};
  const auto read = record.add(R"(1,"say \"hello\"",x)");
  REQUIRE_FALSE(read);
  CHECK(read.error().detail.find("closing quote of field 2 is followed by `hello") !=
        std::string::npos);
}

TEST_CASE("the separator is the only one that splits the record, or shows the column", "[csv]") {
  CHECK(guess("id,customer,note") == ",");
  CHECK(guess("id;price, net;shop").find("--separator") != std::string::npos);
  CHECK(guess("17;boxes, lamps, crates").find("--separator") != std::string::npos);
  CHECK(guess("id;price, net;Shop", "shop") == ";");
  CHECK(guess("id\tcustomer") == "\t");
  CHECK(guess("a|b|c") == "|");
  CHECK(guess(R"("a;b;c;d",e)") == ",");
  CHECK(guess("\"a\nb\";c") == ";");
  CHECK(guess("shop") == ",");
  CHECK(guess("shop-7;2,5").find("--separator") != std::string::npos);
  CHECK(guess("id, no;shop", "shop") == ";");
  CHECK(guess("a,b,c;shop", "shop") == ";");
}
