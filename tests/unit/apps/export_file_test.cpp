// A file of exported messages that is continued.
#include "apps/waybill/export/export_file.hpp"

#include "support.hpp"

using namespace waybill;
using namespace waybill::cli;
using namespace waybill::cli::testing;

namespace {

std::string line(const std::string& id) {
  return R"({"id":")" + id + R"(","key":"k","body":"{\"id\":\"other/0/1\"}"})" + "\n";
}

} // namespace

TEST_CASE("an export goes on behind each partition's last whole message") {
  const scratch here;
  const auto path = here.file("orders.jsonl");
  CHECK(continue_export(path, "orders")->messages == 0);
  const auto whole = line("orders/0/3") + line("orders/1/8") + line("orders/0/4");
  for (const std::string torn : {"", "{", R"({"id":"orders/0/5","key":"k)"}) {
    put_content(path, whole + torn);
    const auto found = continue_export(path, "orders");
    REQUIRE(found);
    CHECK(found->messages == 3);
    CHECK(found->places ==
          std::map<std::uint32_t, message_offset>{{0, message_offset{5}}, {1, message_offset{9}}});
    CHECK(content_of(path) == whole);
  }
}

TEST_CASE("a file that is no export of this topic stays as it is") {
  const scratch here;
  const auto path = here.file("orders.jsonl");
  for (const auto& content : {line("orders/0/3") + line("bills/0/4"),
                              line("orders/0/3") + "hello\n", std::string{"two boxes"}}) {
    put_content(path, content);
    const auto found = continue_export(path, "orders");
    REQUIRE_FALSE(found);
    CHECK(found.error().code == ec::bad_argument);
    CHECK(content_of(path) == content);
  }
}
