// A failure's effect and remedy: their defaults, those of peers, and the backoff.
#include "storage/model/backoff.hpp"
#include "storage/model/peer_failure.hpp"

#include <catch2/catch.hpp>

using namespace waybill;
using namespace std::chrono_literals;

TEST_CASE("a failure has the defaults of its code unless its origin knows better", "[nouns]") {
  const failure full{ec::queue_full, "full"};
  CHECK(full.effect == request_effect::not_applied);
  CHECK(full.remedy == failure_remedy::wait);
  CHECK(perhaps_applied(full).effect == request_effect::unknown);
  CHECK(perhaps_applied(full).remedy == failure_remedy::wait);
  const failure deposed{ec::not_leader, "deposed"};
  CHECK(deposed.effect == request_effect::unknown);
  CHECK(not_applied(deposed).effect == request_effect::not_applied);
  CHECK(not_applied(deposed).remedy == failure_remedy::find_leader);
}

TEST_CASE("no code that a silent or failed node can cause says that nothing was done", "[nouns]") {
  for (const auto code : {ec::timed_out, ec::unreachable, ec::not_leader, ec::stopping,
                          ec::storage_failed, ec::too_old_to_know, ec::internal, ec{200}}) {
    CAPTURE(code);
    CHECK(failure{code, {}}.effect == request_effect::unknown);
  }
}

TEST_CASE("a failure still binds to two names", "[nouns]") {
  failure why{ec::damaged, "where"};
  auto& [code, detail] = why;
  detail += " and why";
  CHECK(code == ec::damaged);
  CHECK(why.detail == "where and why");
}

TEST_CASE("a peer's fields outrank its sentence, and unknown ones promise nothing", "[nouns]") {
  const auto stated = from_peer(ec::stopping, "the node of orders/0 is stopping",
                                {static_cast<std::uint32_t>(request_effect::unknown),
                                 static_cast<std::uint32_t>(failure_remedy::reconnect)});
  CHECK(stated.effect == request_effect::unknown);
  CHECK(stated.remedy == failure_remedy::reconnect);
  const auto newer = from_peer(ec::disk_full, "no room", {77, 77});
  CHECK(newer.effect == request_effect::unknown);
  CHECK(newer.remedy == failure_remedy::retry);
}

TEST_CASE("a client cannot conclude from the code that a batch in doubt was refused", "[nouns]") {
  const failure closed{ec::unknown_producer, "closed"};
  CHECK(with_truthful_code(closed).code == ec::unknown_producer);
  CHECK_FALSE(is_surely_not_taken(with_truthful_code(perhaps_applied(closed)).code));
}

TEST_CASE("a backoff doubles its delay between its bounds", "[nouns]") {
  constexpr backoff delays{50ms, 300ms};
  CHECK(delays.after(0ms) == 50ms);
  CHECK(delays.after(50ms) == 100ms);
  CHECK(delays.after(200ms) == 300ms);
  CHECK(delays.after(300ms) == 300ms);
}
