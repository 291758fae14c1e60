// Users, their changes, and who a login is.
#include "actors/rules/access/logins.hpp"

#include <catch2/catch.hpp>

using namespace waybill;
using namespace std::chrono_literals;

namespace {

struct register_of_users {
  user_table table;
  wall_time now{1'000'000h};
  openness how = openness::closed;

  ec apply(const user_change& change) {
    const auto next = changed(table, find_user(table, how, change.name), change, now);
    if (next)
      table.put(*next);
    return next ? ec::none : next.error().code;
  }
  void add(user_change change) {
    change.what = user_change::kind::add;
    REQUIRE(apply(change) == ec::none);
  }
  [[nodiscard]] login_verdict judge(const login_claim& claim) const {
    return judge_login(table, how, claim, now);
  }
  /// Whom it is taken for; or `password`, or `refused`.
  [[nodiscard]] std::string who(const login_claim& claim) const {
    const auto verdict = judge(claim);
    const auto* known = std::get_if<identity>(&verdict);
    return known                                             ? known->user
           : std::holds_alternative<check_password>(verdict) ? "password"
                                                             : "refused";
  }
  [[nodiscard]] bool holds(const identity& as) const {
    return standing_of(table, how, as, now) != nullptr;
  }
};

const visitor_origin far{.address = "10.1.2.3"};
const visitor_origin beside{.address = "127.0.0.1", .is_here = true, .system_user = "bert"};
const visitor_origin own{.address = "127.0.0.1", .is_here = true, .is_owner = true};
constexpr auto by_password = login_claim::kind::password;

login_claim with_token(visitor_origin from = far, std::string hash = "hash") {
  return {"", login_claim::kind::token, "id", std::move(hash), std::move(from)};
}

} // namespace

TEST_CASE("a new node takes its own system user, whatever name a program gives, and nobody else") {
  register_of_users r;
  CHECK(r.who({.from = own}) == "(owner)");
  CHECK(r.who({.user = "any", .shows = by_password, .from = own}) == "(owner)");
  CHECK(r.who({.from = far}) == "refused");
  CHECK(r.who({.user = "any", .shows = by_password, .from = far}) == "password");
  CHECK_THAT(std::get<login_refused>(r.judge({.from = beside})).told.detail,
             Catch::Contains("waybill user add bert --local"));
  r.add({.name = "bert"});
  CHECK(r.who({.from = beside}) == "refused");
  CHECK(r.who({.user = "any", .shows = by_password, .from = own}) ==
        "password"); // it has users now
  REQUIRE(r.apply({.name = "bert", .is_local = true}) == ec::none);
  CHECK(r.who({.from = beside}) == "bert");
  CHECK(r.who({.user = "bert", .from = far}) == "refused");
}

TEST_CASE("anonymous of old data holds on this machine, and elsewhere only on an insecure node") {
  register_of_users r;
  r.how = openness::insecure;
  CHECK(r.who({.from = far}) == "anonymous");
  r.add({.name = "shop"});
  CHECK(r.who({.user = "any", .shows = by_password, .from = far}) == "anonymous");
  CHECK(r.who(with_token()) == "refused");
  const auto before = std::get<identity>(r.judge({.from = far}));
  r.table.put(inherited_anonymous());
  r.how = openness::closed;
  CHECK(r.who({.from = beside}) == "anonymous");
  CHECK(r.who({.from = far}) == "refused");
  r.how = openness::insecure;
  CHECK(r.holds(before));
  REQUIRE(r.apply({.what = user_change::kind::remove, .name = "anonymous"}) == ec::none);
  CHECK(r.who({.from = beside}) == "refused");
  CHECK_FALSE(r.holds(before));
  r.how = openness::closed;
  r.add({.name = "anonymous"});
  CHECK(r.who({.from = far}) == "anonymous");
}

TEST_CASE("a token holds as it was given, in its networks, until it ends or is revoked") {
  register_of_users r;
  r.add({.name = "shop",
         .token =
             user_token{"id", "ci", "hash", r.now, r.now + 1h, {}, {"10.0.0.0/8", "fd00::/64"}}});
  const auto in = std::get<identity>(r.judge(with_token()));
  CHECK(r.who(with_token({.address = "fd00::7"})) == "shop");
  CHECK(r.who(with_token({.address = "11.0.0.1"})) == "refused");
  CHECK(r.who(with_token(far, "hasi")) == "refused");
  auto as_another = with_token();
  as_another.user = "anna";
  CHECK(r.who(as_another) == "refused");
  CHECK(r.holds(in));
  SECTION("it ends") { r.now += 1h; }
  SECTION("it is revoked") { REQUIRE(r.apply({.name = "shop", .revoked = "ci"}) == ec::none); }
  SECTION("its user is removed, and made again") {
    REQUIRE(r.apply({.what = user_change::kind::remove, .name = "shop"}) == ec::none);
    r.add({.name = "shop"});
  }
  CHECK(std::get<login_refused>(r.judge(with_token())).told.detail == "user or secret is wrong");
  CHECK_FALSE(r.holds(in));
}

TEST_CASE("a certificate is the user that has one of its names exactly") {
  register_of_users r;
  r.add({.name = "shop", .certified = {"shop.example.org"}});
  r.add({.name = "anna"});
  const auto shows = [&](std::string name, std::string user = {}) {
    return login_claim{
        .user = std::move(user),
        .from = {.certificate = {"other", std::move(name)}, .certificate_ends = r.now + 1h}};
  };
  const auto in = std::get<identity>(r.judge(shows("shop.example.org")));
  CHECK(r.who(shows("*.example.org")) == "refused");
  CHECK(r.who(shows("shop.example.org", "anna")) == "refused");
  CHECK(r.apply({.name = "anna", .certified = {"shop.example.org"}}) == ec::bad_argument);
  CHECK(r.holds(in));
  r.now += 1h;
  CHECK_FALSE(r.holds(in));
}

TEST_CASE("a new password ends connections only where that is asked for") {
  register_of_users r;
  r.add({.name = "anna", .password = "one"});
  const auto in = std::get<check_password>(r.judge({.user = "anna", .shows = by_password})).then;
  REQUIRE(r.apply({.name = "anna", .password = "two"}) == ec::none);
  CHECK(r.holds(in));
  REQUIRE(r.apply({.name = "anna", .ends_connections = true}) == ec::none);
  CHECK_FALSE(r.holds(in));
}

TEST_CASE("the token of a login ends with its password, and any other token stays") {
  register_of_users r;
  r.add({.name = "anna", .password = "one", .token = user_token{"own", "login-backup", "hash"}});
  REQUIRE(r.apply({.name = "anna",
                   .token = user_token{
                       .id = "id", .name = "day", .hash = "hash", .is_login = true}}) == ec::none);
  const auto in = std::get<identity>(r.judge(with_token()));
  REQUIRE(r.apply({.name = "anna", .granted = {grant{}}}) == ec::none);
  CHECK(r.holds(in));
  user_change change{.name = "anna"};
  SECTION("it is changed") { change.password = "two"; }
  SECTION("it is removed") { change.password = ""; }
  SECTION("the connections are ended") { change.ends_connections = true; }
  REQUIRE(r.apply(change) == ec::none);
  CHECK_FALSE(r.holds(in));
  CHECK(r.who(with_token()) == "refused");
  CHECK(r.table.find("anna")->revoked == std::vector<std::string>{"id"});
  CHECK(r.table.with_token("own") != nullptr);
}

TEST_CASE("a login with a former password gets no token, and cannot set the password again") {
  register_of_users r;
  r.add({.name = "anna", .password = "one"});
  const auto in = std::get<check_password>(r.judge({.user = "anna", .shows = by_password})).then;
  REQUIRE(r.apply({.name = "anna", .password = "two", .by_password = in.proof}) == ec::none);
  CHECK(r.apply(
            {.name = "anna", .token = user_token{"id", "day", "hash"}, .by_password = in.proof}) ==
        ec::not_allowed);
  CHECK(r.apply({.name = "anna", .password = "three", .by_password = in.proof}) == ec::not_allowed);
}

TEST_CASE("the last administrator stays, and a change that is wrong in part changes nothing") {
  register_of_users r;
  r.add({.name = "anna", .granted = {grant{}}});
  CHECK(r.apply({.what = user_change::kind::remove, .name = "anna"}) == ec::not_allowed);
  CHECK(r.apply({.name = "anna", .withdrawn = {grant{}}}) == ec::not_allowed);
  CHECK(r.apply({.name = "anna", .is_local = true, .revoked = "none"}) == ec::not_found);
  CHECK(r.apply({.what = user_change::kind::add, .name = "anna"}) == ec::bad_argument);
  CHECK(r.apply(
            {.name = "anna",
             .token = user_token{.id = "id", .name = "ci", .hash = "", .from = {"10.0.0.0/33"}}}) ==
        ec::bad_argument);
  r.add({.name = "bert", .granted = {grant{}}});
  const auto serial = r.table.find("anna")->serial;
  r.now -= 24h; // another node's clock
  CHECK(r.apply({.what = user_change::kind::remove, .name = "anna"}) == ec::none);
  CHECK(r.table.record_of("anna")->serial > serial);
}
