// What becomes of a question whose answer was to be handed on.
#include "actors/pass_on.hpp"
#include "tests/unit/actors/local_system.hpp"

#include <catch2/catch.hpp>

using namespace waybill;

namespace {

constexpr std::chrono::seconds answer_timeout{20};

} // namespace

TEST_CASE("who asked an actor that ends before it has an answer to hand on may ask again") {
  test::local_config config;
  caf::actor_system system{config};
  caf::scoped_actor asker{system};
  // Keeps the question: its answer never comes.
  const auto silent = system.spawn([](caf::event_based_actor* self) -> caf::behavior {
    auto kept = std::make_shared<std::vector<caf::typed_response_promise<done>>>();
    return {[self, kept](atom::list) -> caf::result<done> {
      kept->push_back(self->make_response_promise<done>());
      return kept->back();
    }};
  });
  const auto between = system.spawn([silent](caf::event_based_actor* self) -> caf::behavior {
    return {[self, silent](atom::list) {
              return pass_on(self->make_response_promise<done>(),
                             self->request(silent, answer_timeout * 2, atom::list_v));
            },
            [self](atom::stop) { self->quit(); }};
  });
  failure told{ec::none, {}};
  auto answer = asker->request(between, answer_timeout, atom::list_v);
  caf::anon_send(between, atom::stop_v);
  answer.receive([](done) {}, [&told](const caf::error& why) { told = to_failure(why); });
  CHECK(told.code == ec::not_leader);
  caf::anon_send_exit(silent, caf::exit_reason::kill);
}
