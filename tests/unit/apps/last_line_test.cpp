// The reason that a command gives for its failure.
#include "apps/waybill/work/last_line.hpp"

#include <catch2/catch.hpp>

using waybill::cli::last_line;

namespace {

std::string last_of(std::initializer_list<std::string_view> pieces) {
  last_line said;
  for (const auto piece : pieces)
    said.add(piece);
  return said.text();
}

} // namespace

TEST_CASE("the last line that says something is the reason, however it comes", "[last_line]") {
  CHECK(last_of({}).empty());
  CHECK(last_of({"connecting\ncard declined\n"}) == "card declined");
  CHECK(last_of({"connecting\ncard declined"}) == "card declined");
  CHECK(last_of({"connecting\nca", "rd decl", "ined\n", "\n  \n"}) == "card declined");
  CHECK(last_of({"card declined\r\n"}) == "card declined");
  CHECK(last_of({"10 %\r60 %\rno answer\r"}) == "no answer");
}

TEST_CASE("a reason has no colours and no control characters", "[last_line]") {
  CHECK(last_of({"\x1b[1;31mcard\x1b[0m\tdeclined\a\n"}) == "card declined");
  CHECK(last_of({"\x1b]0;title\acard declined\x1b"}) == "card declined");
  CHECK(last_of({"card \xff declined"}) == "card \\xff declined");
  CHECK(last_of({"card declined\n\x1b[0m\n"}) == "card declined");
}

TEST_CASE("a reason is no longer than a person reads", "[last_line]") {
  const std::string much(1'000'000, 'x');
  CHECK(last_of({much, much, "\n"}) == much.substr(0, last_line::characters_max) + "…");
}
