// Failures between actors: what CAF says when an actor is not there, as clients hear it.
#include "actors/context.hpp"
#include "tests/unit/actors/local_system.hpp"

#include <catch2/catch.hpp>

using namespace waybill;

namespace {

/// What a question to `whom` ends in.
failure ask(caf::actor_system& system, const caf::actor& whom) {
  failure told{ec::none, {}};
  caf::scoped_actor asker{system};
  asker->request(whom, std::chrono::seconds{20}, atom::list_v)
      .receive([](done) {}, [&told](const caf::error& why) { told = to_failure(why); });
  return told;
}

} // namespace

TEST_CASE("a failure comes back from CAF's error as it was") {
  const auto back = to_failure(to_error({ec::disk_full, "no room"}));
  CHECK(back.code == ec::disk_full);
  CHECK(back.detail == "no room");
}

TEST_CASE("an effect and a remedy that are not the defaults come back from CAF's error") {
  const auto back = to_failure(
      to_error({ec::disk_full, "no room", request_effect::unknown, failure_remedy::wait}));
  CHECK(back.detail == "no room");
  CHECK(back.effect == request_effect::unknown);
  CHECK(back.remedy == failure_remedy::wait);
}

TEST_CASE("a failure's sentence does not override its effect") {
  const auto why = perhaps_applied({ec::not_leader, "this leader of orders/0 is stepping down"});
  CHECK(to_failure(to_error(why)).effect == request_effect::unknown);
}

TEST_CASE("each element of a message with one of our types can be read, copied and changed") {
  static_assert(caf::detail::waybill_element<std::vector<message_offset>>);
  static_assert(!caf::detail::waybill_element<std::string>);
  const auto first = caf::make_message(std::string{"orders"}, failure{ec::disk_full, "no room"});
  auto second = first;
  second.get_mutable_as<failure>(1).detail = "changed";
  CHECK((first.match_elements<std::string, failure>()));
  CHECK(first.get_as<failure>(1).detail == "no room");
  CHECK(second.get_as<failure>(1).detail == "changed");
  CHECK(first.content().stringify(0) == "\"orders\"");
  CHECK(first.content().copy(1)->get_as<failure>().code == ec::disk_full);
}

TEST_CASE("who asks an actor that ends, or is not there, may ask again") {
  test::local_config config;
  caf::actor_system system{config};
  const auto ended = system.spawn([](caf::event_based_actor* self) -> caf::behavior {
    return {[self](atom::stop) { self->quit(); }, [](atom::list) { return done{}; }};
  });
  SECTION("because it ends before it comes to the question") {
    caf::anon_send(ended, atom::stop_v);
    CHECK(retry_can_help(ask(system, ended).code));
  }
  SECTION("because it has ended before") {
    caf::anon_send_exit(ended, caf::exit_reason::kill);
    CHECK(retry_can_help(ask(system, ended).code));
  }
  SECTION("because nobody has the role") { CHECK(retry_can_help(ask(system, caf::actor{}).code)); }
}

TEST_CASE("a time-out may be repeated, any other fault of CAF may not") {
  CHECK(retry_can_help(to_failure(caf::make_error(caf::sec::request_timeout)).code));
  CHECK(to_failure(caf::make_error(caf::sec::unexpected_message)).code == ec::internal);
  CHECK(to_failure(caf::make_error(caf::sec::unknown_type)).code == ec::version_unsupported);
}
