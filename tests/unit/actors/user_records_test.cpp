// Which stored tokens are those of logins, also in the records of release 0.3.0.
#include "actors/access/user_records.hpp"

#include <catch2/catch.hpp>

namespace waybill::user_records_tests {

using namespace std::chrono_literals;

user read_anna(const std::string& text) {
  user_table users;
  REQUIRE(read_record(std::string{user_prefix} + "anna", text, users));
  return *users.find("anna");
}

bool is_login_in_old_record(const std::string& name, std::chrono::milliseconds duration) {
  return read_anna(R"({"serial": 2, "tokens": [{"id": "a", "sha256": "00", "made": 0, "name": ")" +
                   name + R"(", "ends": )" + std::to_string(duration.count()) + "}]}")
      .tokens.at(0)
      .is_login;
}

TEST_CASE("a token that release 0.3.0 has stored is a login by its exact name and duration") {
  CHECK(is_login_in_old_record("console-Ab3dE9", 12h));
  CHECK(is_login_in_old_record("login-Ab3dE9", 12h));
  CHECK_FALSE(is_login_in_old_record("console-kiosk", 12h));
  CHECK_FALSE(is_login_in_old_record("login-backup", 0h));
  CHECK_FALSE(is_login_in_old_record("login-backup", 24h));
}

TEST_CASE("a record says whether a token is a login, whatever its name") {
  const user anna{
      .name = "anna",
      .serial = 2,
      .tokens = {{.id = "a", .name = "day", .hash = "00", .is_login = true},
                 {.id = "b", .name = "login-backup", .hash = "00", .ends = wall_time{12h}}}};
  CHECK(read_anna(to_text(anna)) == anna);
}

} // namespace waybill::user_records_tests
