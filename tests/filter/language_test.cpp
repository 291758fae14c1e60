// What the filter language does differently from SQLite, and how it refuses.
#include "storage/model/kafka_header.hpp"
#include "tests/filter/verdicts.hpp"

#include <catch2/catch.hpp>

namespace waybill::test {

namespace {

/// The verdict on a message whose only header is `a`.
std::string with_a(std::string_view value, std::string_view filter) {
  return verdict_text(filter, {"", {{"a", value}}, ""});
}

std::string refusal_of(std::string_view filter) {
  const auto parsed = filter_expression::parse(filter);
  if (parsed)
    return "accepted";
  CHECK(parsed.error().code == ec::bad_argument);
  return parsed.error().detail;
}

std::string repeated(std::string_view part, std::size_t times) {
  std::string all;
  while (times-- > 0)
    all += part;
  return all;
}

} // namespace

TEST_CASE("KEY is the key, TAGS is the header tag, and any header can be named in quotes") {
  const message_view message{
      "order-17", {{"tag", "paid"}, {"KEY", "1"}, {"a-\"b", ""}, {"a.b", "1"}, {"a.b", "2"}}, "x"};
  CHECK(verdict_text("KEY LIKE 'order-%' AND TAGS = 'paid'", message) == "matches");
  CHECK(verdict_text(R"("KEY" = 1 AND "TAGS" IS NULL AND "a-""b" = '')", message) == "matches");
  CHECK(verdict_text("a.b = 1 AND a.b <> 2 AND Tag IS NULL", message) == "matches");
  CHECK(verdict_text("KEY > 1", message) == "the key is not a number");
  CHECK(verdict_text("KEY IS NULL", {}) == "matches");
}

TEST_CASE("RocketMQ's further syntax is understood") {
  const message_view message{"", {{"a", "x%_y"}, {"n", "3"}, {"on", "true"}, {"off", "0"}}, ""};
  for (const std::string filter :
       {"a CONTAINS '%_'", "a contains ''", "a NOT CONTAINS 'xy'", "a STARTSWITH 'x%'",
        "a NOT STARTSWITH '_'", "a ENDSWITH '_y'", "a NOT ENDSWITH 'x'", "n = 3L", "n IN (1, 3l)",
        "n BETWEEN -1L AND 3", "on", "NOT off AND (on)", "1=1", "1 < 2.5", "'a' <> 'b'",
        "TRUE != FALSE", "n = 3-- three\n", "/* ' */ n/**/= 3", "on--\nAND n = 3"}) {
    CAPTURE(filter);
    REQUIRE(verdict_text(filter, message) == "matches");
    CHECK(verdict_text("NOT (" + filter + ")", message) == "filtered");
  }
  CHECK(verdict_text("missing NOT CONTAINS 'x' OR missing OR NOT missing", message) == "filtered");
  CHECK(verdict_text("a", message) == "the header `a` is neither true nor false");
  for (const auto* const older : {"contains = 1 AND ENDSWITH IS NULL", "a = '-- /*'", "KEYS = 'k'"})
    CHECK(bool{filter_expression::parse(older)});
}

TEST_CASE("KEYS is the key and a null header is NULL, but an older filter loses no message") {
  std::string fields;
  kafka::write_header({.null_headers = {0}}, fields);
  const message_view record{"k", {{kafka::header_name, fields}, {"z", ""}, {"empty", ""}}, ""};
  CHECK(verdict_text("KEYS = 'k' AND z IS NULL AND empty = ''", record) == "matches");
  CHECK(verdict_text("KEYS = 'own'", {"k", {{"KEYS", "own"}}, ""}) == "matches");
  const auto leniently = [&record](std::string_view filter) {
    return filter_expression::parse(filter)->evaluate_leniently(record).outcome;
  };
  for (const auto* const filter : {"KEYS IS NULL", "z IS NOT NULL", "z = ''", "z <> 'x'"}) {
    CHECK(verdict_text(filter, record) == "filtered");
    CHECK(leniently(filter) == filter_outcome::matches);
  }
  CHECK(verdict_text("z > 0", record) == "filtered");
  CHECK(leniently("z > 0") == filter_outcome::invalid);
  CHECK(leniently("KEYS = 'k' AND z IS NULL") == filter_outcome::matches);
  CHECK(leniently("z = 'x'") == filter_outcome::filtered);
}

TEST_CASE("a filter of tags matches each of them as it is written") {
  const auto filter = tag_filter({"paid", "it's", "') OR TRUE OR TAGS IN ('"});
  CHECK(verdict_text(filter, {"", {{"tag", "it's"}}, ""}) == "matches");
  CHECK(verdict_text(filter, {"", {{"tag", "Paid"}}, ""}) == "filtered");
}

TEST_CASE("numbers are compared exactly, in every notation") {
  for (const auto* const same : {"120", "+120", "0120.", "120.000", "1.2e2", ".012E+4", "12000e-2"})
    CHECK(with_a(same, "a = 120") == "matches");
  CHECK(with_a("-0.0", "a = 0e9") == "matches");
  CHECK(with_a("9007199254740993", "a > 9007199254740992") == "matches");
  CHECK(with_a("0.10000000000000000000001", "a > 0.1") == "matches");
  CHECK(with_a("-1e999999999", "a < -9e999999998") == "matches");
  CHECK(with_a("1e-999999999", "a > 0") == "matches");
  CHECK(with_a(repeated("9", 512), "a < 1e512") == "matches");
  CHECK(with_a("1.0", "a = '1'") == "filtered");
}

TEST_CASE("a header of the wrong type is invalid, and the reason does not show its value") {
  for (const std::string wrong : {"", " 1", "1 ", "-", ".", "1e", "e1", "1.2.3", "1,5", "0x10",
                                  "nan", "inf", "--1", "1e1000000000"})
    CHECK(with_a(wrong, "a <> 1") == "the header `a` is not a number");
  CHECK(with_a(repeated("9", 513), "a > 1") == "the header `a` is not a number");
  CHECK(with_a("\xff\né", "NOT a > 1") == "the header `a` is not a number");
  CHECK(with_a("yes", "a = TRUE") == "the header `a` is neither true nor false");
  CHECK(with_a("True", "a = TRUE AND a <> FALSE") == "matches");
  CHECK(with_a("FALSE", "a = false") == "matches");
}

TEST_CASE("a header of the wrong type counts only if the verdict depends on it") {
  const message_view message{"", {{"kind", "note"}, {"size", "big"}, {"amount", "much"}}, ""};
  CHECK(verdict_text("amount > 1 AND kind = 'order'", message) == "filtered");
  CHECK(verdict_text("amount > 1 AND missing = 1", message) == "filtered");
  CHECK(verdict_text("amount > 1 OR kind = 'note'", message) == "matches");
  CHECK(verdict_text("size > 1 AND kind = 'order' OR amount > 1", message) ==
        "the header `amount` is not a number");
}

TEST_CASE("a wrong filter is refused with its column") {
  using row = std::tuple<std::string_view, int, std::string>;
  for (const auto& [filter, column, advice] : {
           row{"", 1, "expected a condition"},
           {"region = 'eu' AND amount >", 27, "but the filter ends"},
           {"a = 'éé' b", 10, "expected AND, OR or the end of the filter, but found `b`"},
           {"(a = 1", 7, "`)`"},
           {"a = 1)", 6, "found `)`"},
           {"TAGS", 5, "expected a comparison"},
           {"a = 1 /* x", 7, "never closed"},
           {"-- a = 1", 9, "expected a condition"},
           {"a = 1.5L", 5, "not a number"},
           {"a CONTAINS 1", 12, "single quotes"},
           {"'a' < 'b'", 7, "only numbers"},
           {"a = 'it''s", 5, "never closed"},
           {"a = eu", 5, "single quotes"},
           {"a = \"eu\"", 5, "single quotes"},
           {"\"\" = 1", 1, "cannot be empty"},
           {"1 = '1'", 5, "the name of a header"},
           {"a == 1", 3, "write `=`"},
           {"a = 1 || a = 2", 7, "write `OR`"},
           {"a = 1;", 6, "`;` is allowed only in"},
           {"a = NULL", 5, "IS NULL"},
           {"a IS 1", 6, "NULL or NOT NULL"},
           {"a > '1'", 5, "only numbers"},
           {"a > 10kg", 5, "`10kg` is not a number"},
           {"a BETWEEN 1 OR 2", 13, "the AND of BETWEEN"},
           {"a NOT = 1", 7, "BETWEEN, IN, LIKE, CONTAINS"},
           {"a IN ()", 7, "expected a string"},
           {"a IN (1, '2')", 10, "another number"},
           {"a LIKE 'x'", 8, "exactly one `%`"},
           {"a LIKE '%x%'", 8, "exactly one `%`"},
           {"a LIKE 'x!%' ESCAPE '!'", 8, "exactly one `%`"},
           {"a LIKE 'x%' ESCAPE '!!'", 20, "one ASCII character"},
           {"content-type = 'x'", 1, "double quotes"},
           {"key = 'x'", 1, "write KEY for the key, or \"key\""},
           {"NOT tags = 'x'", 5, "write TAGS"},
           {"a = '\xff'", 6, "UTF-8"},
           {"a = '\x1b'", 6, "control character"},
       }) {
    CAPTURE(filter);
    const auto detail = refusal_of(filter);
    CAPTURE(detail);
    CHECK(detail.starts_with("the filter is wrong at column " + std::to_string(column) + ": "));
    CHECK(detail.find(advice) != std::string::npos);
  }
}

TEST_CASE("a filter is accepted at each limit, and refused beyond it") {
  const auto long_text = "a = '" + repeated("x", 4'090) + "'";
  CHECK(refusal_of(long_text) == "accepted");
  CHECK(refusal_of(long_text + " ") ==
        "the filter is wrong at column 4097: it is longer than 4096 bytes");
  const auto deep = repeated("NOT (", 16) + "a = 1" + repeated(")", 16);
  CHECK(with_a("1", deep + " AND " + deep) == "matches");
  CHECK(refusal_of("(" + deep + ")") ==
        "the filter is wrong at column 81: parentheses and NOT are nested more than 32 deep");
  const auto list = "a IN (" + repeated("1,", 255) + "2)";
  CHECK(with_a("2", list) == "matches");
  CHECK(refusal_of(list + " OR b = 1") ==
        "the filter is wrong at column 527: it has more than 256 constants");
}

TEST_CASE("a copy of a filter outlives the original and its text") {
  std::optional<filter_expression> copy;
  {
    std::string text = "a = 12";
    const auto parsed = filter_expression::parse(text);
    copy = *parsed;
    text.assign("a = 34");
  }
  CHECK(copy->evaluate({"", {{"a", "12"}}, ""}).outcome == filter_outcome::matches);
}

} // namespace waybill::test
