// The outbox when something fails: processes, the power, the broker, or a database's past.
#include "tests/ends/forgetful_disk.hpp"
#include "tests/ends/outbox_support.hpp"

#include <catch2/catch.hpp>

#include <csignal>
#include <filesystem>
#include <span>

namespace waybill::outbox_test {
namespace {

const texts relay_steps{"read", "noting",    "noted",    "loaded",
                        "sent", "confirmed", "deleting", "deleted"};

/// Runs a relay in another process, which dies at that step.
bool relay_is_killed_at(shop& s, const std::string& step) {
  const bool was_killed = ends_test::is_killed_in([&] {
    auto depot = connect();
    const auto die = [&](const std::string& now) {
      if (now == step)
        std::raise(SIGKILL);
    };
    outbox{depot, watched(s.db, die), s.options()}.flush(patience);
  });
  s.end_lease();
  return was_killed;
}

std::vector<std::int64_t> held_ids(const shop& s) {
  std::vector<std::int64_t> ids;
  for (const auto& row : list_outbox(*s.db(), {.only_held = true}))
    ids.push_back(row.id);
  return ids;
}

} // namespace

TEST_CASE(
    "whenever sender or relay is killed, an order's message arrives once or neither is there") {
  shop s{GENERATE(from_range(both))};
  const auto die = [] { std::raise(SIGKILL); };
  REQUIRE(ends_test::is_killed_in([&] { s.order(*s.db(), "never committed", die); }));
  REQUIRE(ends_test::is_killed_in([&] {
    const auto db = s.db();
    s.order(*db, "committed");
    die();
  }));
  s.drain();
  CHECK(s.arrived() == texts{"committed"});
  for (const auto& step : relay_steps) {
    CAPTURE(step);
    s.order(*s.db(), step);
    REQUIRE(relay_is_killed_at(s, step));
    const auto state = s.drain();
    CHECK(state.waiting + state.held == 0);
    if (step != "sent") // then it may or may not have arrived
      CHECK(state.batches_again == (step == "noted" || step == "loaded" ? 1 : 0));
    CHECK(s.arrived() == s.orders());
  }
  CHECK(s.orders().size() == 1 + relay_steps.size());
  CHECK(s.alarms().empty());
}

TEST_CASE("after a power cut no message tells of an order that SQLite had not synced") {
  ends_test::forgetful_disk disk;
  shop s{"sqlite"};
  auto depot = connect();
  for (const auto& step : relay_steps) {
    CAPTURE(step);
    {
      const auto db = s.db();
      db->run_script("PRAGMA synchronous = NORMAL");
      const auto cut = [&](const std::string& now) {
        if (now == step)
          disk.switch_off();
      };
      auto options = s.options();
      options.lease = 1h; // each renewal syncs the order as well
      outbox till{depot, watched(s.db, cut), options};
      REQUIRE(comes_true([&] { return till.state().is_relaying; }));
      s.order(*db, step);
      REQUIRE(comes_true([&] { return disk.is_off(); }));
      // The process outlives the disk, and must neither send nor try the sync again.
      if (step != "deleted") {
        CHECK_THROWS_AS(till.flush(patience), sql_error);
        CHECK_THROWS_AS(till.send(s.topic, {}), sql_error);
      }
    }
    disk.restart(s.name);
    s.end_lease();
    CHECK(s.drain().held == 0);
    CHECK(s.arrived() == s.orders());
  }
  CHECK(s.orders() == texts{relay_steps.begin() + 2, relay_steps.end()});
}

TEST_CASE("after a crash no message tells of an order that PostgreSQL had not written") {
  shop s{"postgresql"};
  auto depot = connect();
  for (const std::string step : {"noting", "loaded", "deleting"}) {
    CAPTURE(step);
    gate stop{step};
    auto options = s.options();
    options.lease = 1h;
    outbox till{depot, stop.before(s.db), options};
    REQUIRE(comes_true([&] { return till.state().is_relaying; }));
    s.order(*s.db(), step);
    REQUIRE(stop.is_reached());
    the_server().crash();
    the_server().start();
    stop.open();
    CHECK(till.flush(patience).waiting == 0);
    CHECK(s.arrived() == s.orders());
  }
  CHECK_THAT(s.orders(), Catch::Contains(texts{"loaded", "deleting"}));
}

TEST_CASE("a send finds a new connection when the old one was lost meanwhile") {
  shop s{"postgresql"};
  outbox till{s.db};
  till.send(s.topic, {.body = "0"});
  s.db()->run("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = $1 AND "
              "backend_type = 'client backend' AND pid <> pg_backend_pid()",
              {s.name});
  REQUIRE(comes_true([&] {
    return ends_test::number_in(
               s.db, "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database()") ==
           1;
  }));
  till.send(s.topic, {.body = "1"});
  CHECK(till.state().waiting == 2);
}

TEST_CASE("while the broker is away sends return and one alarm stands; then all arrive in order") {
  shop s{GENERATE(from_range(both))};
  auto depot = connect();
  auto options = s.options();
  options.late_after = 300ms;
  options.lease = 300ms;
  outbox till{depot, s.db, options};
  const auto renews_lease = [&] {
    const auto lease = [&] {
      return ends_test::number_in(s.db, "SELECT leased_until FROM waybill_relay");
    };
    return comes_true([&, before = lease()] { return lease() > before; });
  };
  const auto all = numbers(300);
  const auto send = [&](const auto& bodies) {
    for (const auto& body : bodies)
      till.send(s.topic, {.key = "key", .body = body});
  };
  send(std::span{all}.first(51));
  the_node().kill();
  // On a slow machine, earlier rows may have been late too. So the alarms count from when a row
  // that cannot be sent is late, and the relay has ended the step that it was in.
  send(std::span{all}.subspan(51, 1));
  const auto late_at = list_outbox(*s.db()).back().created + options.late_after;
  CHECK(comes_true([&] { return std::chrono::system_clock::now() > late_at; }));
  CHECK((renews_lease() && renews_lease()));
  const auto ends_before = std::ranges::count(s.alarms(), "-outbox-late");
  send(std::span{all}.subspan(52));
  CHECK(renews_lease());
  CHECK(comes_true(
      [&] { return ends_test::number_in(s.db, "SELECT waiting FROM waybill_relay") >= 249; }));
  const auto while_away = s.alarms();
  the_node().start();
  CHECK(std::ranges::count(while_away, "-outbox-late") == ends_before);
  CHECK(std::ssize(while_away) == 2 * ends_before + 1);
  CHECK(till.flush(patience).sent == 300);
  texts heard;
  CHECK(comes_true([&] { return (heard = s.alarms()).size() % 2 == 0; }));
  for (std::size_t i = 0; i < heard.size(); ++i)
    CHECK(heard[i] == (i % 2 == 0 ? "+outbox-late" : "-outbox-late"));
  CHECK(s.arrived() == all);
}

TEST_CASE("a relay that wakes after its lease writes and sends nothing more") {
  // In SQLite, whoever hangs within a transaction stops every writer.
  const auto [kind, step] = GENERATE(table<std::string, std::string>({{"sqlite", "read"},
                                                                      {"sqlite", "loaded"},
                                                                      {"postgresql", "noting"},
                                                                      {"postgresql", "loaded"}}));
  CAPTURE(kind, step);
  shop s{kind};
  auto depot = connect();
  auto options = s.options();
  options.lease = 100ms;
  gate stop{step};
  outbox sleeper{depot, stop.before(s.db), options};
  s.order(*s.db(), "0");
  REQUIRE(stop.is_reached());
  std::optional<outbox> other{std::in_place, depot, s.db, s.options()};
  CHECK(other->flush(patience).sent == 1);
  const auto term = ends_test::number_in(s.db, "SELECT term FROM waybill_relay");
  stop.open();
  CHECK(comes_true([&] { return !sleeper.state().is_relaying; }));
  s.order(*s.db(), "1");
  CHECK(other->flush(patience).sent == 2);
  CHECK(sleeper.state().sent == 0);
  CHECK(ends_test::number_in(s.db, "SELECT term FROM waybill_relay") == term);
  other.reset();
  s.order(*s.db(), "2");
  CHECK(sleeper.flush(patience).sent == 1);
  CHECK(s.arrived() == numbers(3));
}

TEST_CASE("when the broker forgets the name or the topic, exactly the open batch's rows are held") {
  shop s{GENERATE(from_range(both))};
  const bool is_topic_made_again = GENERATE(false, true);
  const auto send = [&](const std::string& key, const std::string& body) {
    return outbox{s.db}.send(s.topic, {.key = key, .body = body});
  };
  const std::vector in_doubt{send("a", "0"), send("b", "1")};
  REQUIRE(relay_is_killed_at(s, "confirmed"));
  send("a", "behind a");
  send("c", "free");
  if (auto depot = connect(); is_topic_made_again) {
    depot.delete_topic(s.topic);
    depot.create_topic(s.topic, 1);
  } else {
    depot.release_producer(s.topic, depot.trace(s.topic, 0, message_offset{0}).producer);
  }
  for (const auto* step : {"leased", "holding", "held"})
    REQUIRE(relay_is_killed_at(s, step));
  auto depot = connect();
  outbox till{depot, s.db, s.options()};
  REQUIRE(comes_true([&] { return till.state().sent == 1; }));
  CHECK(held_ids(s) == in_doubt);
  CHECK(till.state().waiting == 1);
  if (is_topic_made_again)
    resend_outbox_rows(*s.db(), in_doubt);
  else
    drop_outbox_rows(*s.db(), in_doubt);
  till.flush(patience);
  CHECK(s.arrived() == (is_topic_made_again ? texts{"free", "0", "1", "behind a"}
                                            : texts{"0", "1", "free", "behind a"}));
}

TEST_CASE("a database that was put back sends nothing until a person says so") {
  shop s{GENERATE(from_range(both))};
  s.order(*s.db(), "in the backup");
  s.copy();
  s.drain();
  s.put_copy_back();
  const wall_time put_back{
      milliseconds{ends_test::number_in(s.db, "SELECT now FROM waybill_clock")}};
  s.order(*s.db(), "new");
  auto depot = connect();
  outbox till{depot, s.db, s.options()};
  REQUIRE(s.hears("+outbox-restored"));
  CHECK_THAT(status_of_outbox(*s.db()).restored, Catch::Contains(s.topic));
  CHECK(till.flush(50ms).waiting == 2);
  CHECK(s.arrived() == texts{"in the backup"});
  CHECK(outbox_was_restored(*s.db(), put_back) == 1);
  drop_outbox_rows(*s.db(), held_ids(s));
  s.order(*s.db(), "newer");
  till.flush(patience);
  CHECK(s.hears("-outbox-restored"));
  CHECK(s.arrived() == texts{"in the backup", "new", "newer"});
}

TEST_CASE("a copy of the database sends nothing, unless it has moved on purpose") {
  shop s{GENERATE(from_range(both))};
  const bool original_goes_on = GENERATE(false, true);
  s.order(*s.db(), "0");
  const auto copy = s.copy();
  auto depot = connect();
  outbox staging{depot, copy, s.options()};
  REQUIRE(s.hears("+outbox-copied"));
  CHECK(!staging.flush(50ms).is_relaying);
  CHECK(s.arrived().empty());
  CHECK(!outbox_has_moved(*s.db()));
  if (original_goes_on)
    s.drain();
  CHECK(outbox_has_moved(*copy()));
  CHECK(s.hears("-outbox-copied"));
  CHECK((original_goes_on ? s.hears("+outbox-restored") : staging.flush(patience).sent == 1));
  CHECK(s.arrived() == numbers(1));
}

TEST_CASE("a batch of a copy with the same home is not taken for the original's", "[copies]") {
  shop s{GENERATE(from_range(both))};
  s.order(*s.db(), "before");
  s.drain();
  const auto copy = s.copy();
  REQUIRE(outbox_has_moved(*copy())); // as a snapshot of the disk is, without a word
  s.order(*s.db(), "original");
  REQUIRE(relay_is_killed_at(s, "noted"));
  s.order(*copy(), "copy");
  auto depot = connect();
  CHECK(outbox{depot, copy, s.options()}.flush(patience).sent == 1);
  outbox till{depot, s.db, s.options()};
  REQUIRE(comes_true([&] { return !till.state().alarms.empty() || till.state().waiting == 0; }));
  CHECK(till.state().waiting == 1);
  CHECK(s.hears("+outbox-restored")); // the callback runs after the state shows the alarm
  CHECK(s.alarms() == texts{"+outbox-restored"});
  CHECK(s.arrived() == texts{"before", "copy"});
}

TEST_CASE("a file that is replaced under a relay is opened anew", "[copies]") {
  shop s{"sqlite"}, other{"sqlite", 0};
  outbox{other.db}.send(s.topic, {.body = "in the new file"});
  auto depot = connect();
  auto options = s.options();
  options.lease = 300ms;
  const outbox till{depot, s.db, options};
  REQUIRE(comes_true([&] { return till.state().is_relaying; }));
  for (const auto* const end : {"-wal", "-shm"})
    std::filesystem::remove(s.name + end);
  std::filesystem::rename(other.name, s.name);
  CHECK(s.hears("+outbox-copied"));
}

TEST_CASE("a broker that has lost confirmed batches raises an alarm that only a person ends") {
  namespace files = std::filesystem;
  shop s{"sqlite"};
  const ends_test::folder backup;
  const auto send = [&](const std::string& text) {
    s.order(*s.db(), text);
    return s.drain().sent;
  };
  send("kept");
  the_node().stop();
  files::copy(the_node().data_directory(), backup / "data", files::copy_options::recursive);
  the_node().start();
  send("lost");
  the_node().kill();
  files::remove_all(the_node().data_directory());
  files::rename(backup / "data", the_node().data_directory());
  the_node().start();
  CHECK(send("after") == 1);
  CHECK(s.arrived() == texts{"kept", "after"});
  auto depot = connect();
  const outbox till{depot, s.db, s.options()};
  REQUIRE(comes_true([&] { return !till.state().alarms.empty(); }));
  CHECK_THAT(saw_outbox_unproved(*s.db()), Catch::Contains("has lost batches"));
  CHECK(s.hears("-outbox-unproved"));
}

} // namespace waybill::outbox_test
