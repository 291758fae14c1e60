// The life of one message as its partition's log tells it.
#include "actors/rules/books/story.hpp"
#include "storage/model/compression.hpp"
#include "storage/model/records_codec.hpp"
#include "tests/support/keyed_batch.hpp"

#include <catch2/catch.hpp>

using namespace std::chrono_literals;

namespace waybill {
namespace {

using kind = story_step::kind;
using place = standing::place;
using test::batch_of;

constexpr wall_time first_stamp{1'700'000'000'000ms};

/// A log that a test writes, a second from one entry to the next.
class log_scene {
public:
  void add(entry_kind what, std::string body, std::uint32_t messages = 0) {
    entry e;
    e.index = log_index{log_.size() + 1};
    e.written = leading;
    e.kind = what;
    e.first_offset = next_;
    e.message_count = messages;
    e.stamped = now += 1s;
    e.body = shared_bytes{std::move(body)};
    next_.value += messages;
    log_.push_back(std::move(e));
  }
  void publish(unsigned messages = 1, const std::string& batch = batch_of(1, "order-17")) {
    const auto body = encode_publish_body(
        {"till", producer_epoch{1}, batch_number{4}, batch_number{3}, batch, {}});
    add(entry_kind::messages, std::string{body.view()}, messages);
  }
  void prepare() {
    const auto batch = batch_of_prepared({{"order-17", {}, "two boxes"}}, {{"shop", "17"}});
    const auto body = encode_publish_body(
        {"till", producer_epoch{1}, batch_number{4}, batch_number{3}, batch, {}});
    add(entry_kind::prepared, std::string{body.view()}, 1);
  }
  template <class Record>
  void change(entry_kind what, const Record& record) {
    add(what, encode(record));
  }
  void settle(group_changes what) {
    change(entry_kind::delivery, delivery_record{{std::move(what)}});
  }
  void ack(const std::string& group, std::uint64_t offset) {
    settle({group, {just(message_offset{offset})}, {}, {}, {}});
  }
  void fail(const std::string& group, std::uint64_t offset, std::uint32_t attempt,
            const std::string& reason) {
    settle({group,
            {},
            {},
            {{message_offset{offset}, attempt, failed_because::nack, reason, "ann", {}, now + 5s}},
            {}});
  }
  void bury(const std::string& group, std::uint64_t offset, std::uint32_t attempts) {
    dead_letter letter;
    letter.offset = message_offset{offset};
    letter.attempts = attempts;
    letter.consumer = "ann";
    letter.message = "what it was";
    settle({group, {}, {}, {}, {letter}});
  }
  /// A leader has seen it go out, half a second after the entry before.
  void saw(const std::string& group, const std::string& who, std::uint64_t offset,
           std::uint32_t attempt, handed_range::way what = handed_range::way::delivered) {
    change(entry_kind::history,
           history_record{{},
                          {{group, who}},
                          {{what, just(message_offset{offset}), 0, attempt, now + 500ms}},
                          0,
                          {}});
  }
  /// As a reader of the log does.
  [[nodiscard]] message_story tell(std::uint64_t offset, std::vector<standing> groups,
                                   std::size_t first = 0) {
    storyteller teller{{{},
                        "orders",
                        message_offset{offset},
                        log_index{log_.size()},
                        std::move(groups),
                        {},
                        outcome}};
    read = 0;
    for (auto e = log_.begin() + static_cast<std::ptrdiff_t>(first);
         e != log_.end() && !teller.is_over(); ++e, ++read) {
      const auto fine = teller.entry(*e);
      INFO((fine ? "" : fine.error().detail));
      REQUIRE(fine);
    }
    return teller.close();
  }

  epoch leading{1};
  message_outcome outcome = message_outcome::unknown; ///< by the leader's table
  wall_time now = first_stamp;
  std::size_t read = 0; ///< entries, by the last `tell`

private:
  std::vector<entry> log_;
  message_offset next_;
};

std::vector<kind> kinds_of(const message_story& story) {
  std::vector<kind> kinds;
  for (const auto& each : story.steps)
    kinds.push_back(each.what);
  return kinds;
}

} // namespace

TEST_CASE("a prepared message's story has only the decision that won", "[story]") {
  const std::vector own{just(message_offset{0})};
  log_scene log;
  log.prepare();
  log.outcome = message_outcome::undecided;
  const auto open = log.tell(0, {{"billing", place::undecided}});
  CHECK(kinds_of(open) == std::vector{kind::received, kind::prepared});
  CHECK(open.transaction == message_outcome::undecided);
  CHECK(open.transaction_id == "17");

  SECTION("a commit, after which the filter sees it") {
    log.outcome = message_outcome::committed;
    log.change(entry_kind::decision, decision_record{own, {}});
    log.change(entry_kind::decision, decision_record{{}, own});
    log.settle({"billing", {}, {}, {}, {}, own});
    CHECK(kinds_of(log.tell(0, {{"billing", place::settled}})) ==
          std::vector{kind::received, kind::prepared, kind::released, kind::filtered});
  }
  SECTION("a rollback, also if its entry was dropped") {
    log.outcome = message_outcome::rolled_back;
    log.change(entry_kind::decision, decision_record{{}, own});
    log.change(entry_kind::decision, decision_record{own, {}});
    CHECK(kinds_of(log.tell(0, {{"billing", place::settled}})) ==
          std::vector{kind::received, kind::prepared, kind::rolled_back});
    const auto rest = log.tell(0, {{"billing", place::settled}}, 2);
    CHECK(rest.steps.empty());
    CHECK(rest.transaction == message_outcome::rolled_back);
  }
  SECTION("retention") {
    log.outcome = message_outcome::rolled_back;
    retention_record dropped;
    dropped.dropped_below = message_offset{1};
    log.change(entry_kind::retention, dropped);
    const auto story = log.tell(0, {{"billing", place::settled}});
    REQUIRE(kinds_of(story) == std::vector{kind::received, kind::prepared, kind::rolled_back});
    CHECK(story.steps.back().reason == "retention");
  }
}

TEST_CASE("a message that fails, dies, is sent back and acknowledged tells exactly that",
          "[story]") {
  log_scene log;
  log.publish();
  log.saw("billing", "ann", 0, 1);
  log.fail("billing", 0, 1, "card refused");
  log.settle({"billing", {}, {{message_offset{0}, 2}}, {}, {}});
  log.saw("billing", "bob", 0, 2);
  log.bury("billing", 0, 2);
  log.add(
      entry_kind::redrive,
      encode(redrive_record{"billing", {message_offset{0}}, batch_of(1, "order-17", "orders/0/0")}),
      1);
  log.saw("billing", "bob", 1, 1);
  log.ack("billing", 1);

  const auto first = log.tell(0, {{"billing", place::settled}});
  CHECK(kinds_of(first) == std::vector{kind::received, kind::delivered, kind::failed,
                                       kind::delivered, kind::dead, kind::redriven});
  CHECK(first.is_there);
  CHECK(first.producer == "till");
  CHECK(first.number == batch_number{4});
  CHECK(first.key == "order-17");
  CHECK(first.steps[1].who == "ann");
  CHECK(first.steps[2].reason == "card refused");
  CHECK(first.steps[2].until > first.steps[2].at);
  CHECK(first.steps[3].attempt == 2);
  CHECK(first.steps[4].attempt == 2);
  CHECK(first.steps[5].id == "orders/0/1");

  const auto second = log.tell(1, {{"billing", place::settled}, {"audit", place::settled}}, 6);
  CHECK(kinds_of(second) == std::vector{kind::came_back, kind::delivered, kind::acked});
  CHECK(second.came_from == "orders/0/0");
  CHECK(second.steps[0].id == "orders/0/0");
  CHECK(second.steps[2].who == "bob");
  REQUIRE(second.groups.size() == 1); // it was for one alone
  CHECK(second.groups[0].group == "billing");
}

TEST_CASE("a story tells on which disks the message was, and when it was committed", "[story]") {
  log_scene log;
  log.publish(3, batch_of(3, ""));
  const auto reached = [](const std::string& node, milliseconds at) {
    return log_steps{node, log_index{}, {{log_index{1}, first_stamp + 1s + at}}};
  };
  log.change(
      entry_kind::history,
      history_record{{reached("", 3ms), reached("1", 1ms), reached("2", 3ms)}, {}, {}, 0, {}});
  const auto later = log_steps{"3", log_index{1}, {{log_index{2}, log.now}}};
  log.change(entry_kind::history, history_record{{reached("1", 9ms), later}, {}, {}, 0, {}});
  const auto story = log.tell(2, {});
  REQUIRE(kinds_of(story) ==
          std::vector{kind::received, kind::stored, kind::stored, kind::committed});
  CHECK(story.steps[1].who == "1");
  CHECK(story.steps[1].at == first_stamp + 1s + 1ms); // it was there from the first time on
  CHECK(story.steps[2].who == "2");
  CHECK(story.place == 2);
  CHECK(story.messages == 3);
}

TEST_CASE("a log is read until every group has settled the message, and who had it is told",
          "[story]") {
  log_scene log;
  log.publish();
  log.ack("billing", 0);
  log.ack("audit", 0);
  log.saw("billing", "ann", 0, 1);
  for (int i = 0; i < 100; ++i)
    log.publish();
  (void)log.tell(0, {{"billing", place::settled}, {"audit", place::settled}});
  CHECK(log.read == 4);
  SECTION("also where nothing was written of who had it") {
    (void)log.tell(1, {{"billing", place::ready}}, 4);
    CHECK(log.read == 100);
  }
  SECTION("but not if a group has gone back at some time, for it may have done so to this one") {
    (void)log.tell(0, {{"billing", place::settled}, {"audit", place::settled, true}});
    CHECK(log.read == 104);
  }
}

TEST_CASE("what a leader that died had not written is said to be missing", "[story]") {
  log_scene log;
  log.publish();
  log.leading = epoch{2};
  log.add(entry_kind::epoch_start, {});
  log.ack("billing", 0);
  const auto story = log.tell(0, {{"billing", place::settled}});
  REQUIRE(kinds_of(story) == std::vector{kind::received, kind::leader_changed, kind::acked});
  CHECK(story.steps[1].written == epoch{2});
  CHECK(story.steps[2].who.empty());
  SECTION("and leaders that come when all is over are not mentioned") {
    for (int i = 0; i < 3; ++i)
      log.add(entry_kind::epoch_start, {});
    CHECK(log.tell(0, {{"billing", place::settled}}).steps.back().what == kind::acked);
  }
}

TEST_CASE("seeks and retention end a message for those who had not settled it", "[story]") {
  log_scene log;
  log.publish();
  log.ack("audit", 0);
  log.change(entry_kind::group, group_record{group_action::seek, "billing", {}, message_offset{1}});
  log.change(entry_kind::group, group_record{group_action::seek, "audit", {}, message_offset{0}});
  log.change(entry_kind::group, group_record{group_action::create, "late", {}, {}});
  log.change(entry_kind::retention, retention_record{message_offset{1}, {}});
  log.change(entry_kind::group, group_record{group_action::create, "later", {}, {}});
  const auto story = log.tell(0, {{"audit", place::settled, true},
                                  {"billing", place::settled},
                                  {"late", place::settled},
                                  {"later", place::settled}});
  std::vector<std::pair<std::string, kind>> found;
  for (const auto& each : story.steps)
    found.emplace_back(each.group, each.what);
  CHECK(found == std::vector<std::pair<std::string, kind>>{{"", kind::received},
                                                           {"audit", kind::acked},
                                                           {"billing", kind::skipped},
                                                           {"audit", kind::went_back},
                                                           {"late", kind::group_created},
                                                           {"audit", kind::dropped_unread},
                                                           {"late", kind::dropped_unread},
                                                           {"later", kind::group_created}});
}

TEST_CASE("a purge ends a message for those who had not settled it", "[story]") {
  log_scene log;
  log.publish();
  log.ack("audit", 0);
  for (const auto* group : {"audit", "billing"})
    log.change(entry_kind::group,
               group_record{group_action::purge, group, {}, {}, {}, 0, {{message_offset{}, {1}}}});
  const auto story = log.tell(0, {{"audit", place::settled}, {"billing", place::settled}});
  REQUIRE(kinds_of(story) == std::vector{kind::received, kind::acked, kind::skipped});
  CHECK(story.steps.back().group == "billing");
  CHECK(story.steps.back().reason == "purged");
}

TEST_CASE("a transfer is told with where the message went", "[story]") {
  log_scene log;
  log.publish(2, batch_of(2, "order-17"));
  log.bury("billing", 0, 1);
  log.bury("billing", 1, 1);
  transfer_record begin;
  begin.group = "billing";
  begin.what.dead_letters = {message_offset{0}, message_offset{1}};
  begin.what.topic = "bills";
  begin.what.target = {topic_id{7}, 3};
  log.change(entry_kind::transfer, begin); // entry 4
  transfer_record next;
  next.action = transfer_action::doubt;
  next.group = "billing";
  next.begun = log_index{4};
  next.reason = "the target has forgotten";
  log.change(entry_kind::transfer, next);
  next.action = transfer_action::done;
  next.first = message_offset{40};
  log.change(entry_kind::transfer, next);
  const auto story = log.tell(1, {{"billing", place::settled}});
  REQUIRE(kinds_of(story) == std::vector{kind::received, kind::dead, kind::transfer_begun,
                                         kind::transfer_doubted, kind::transferred});
  CHECK(story.steps[2].id == "bills/3");
  CHECK(story.steps[4].id == "bills/3/41");
}

TEST_CASE("of a message that was dropped the kept log tells what it can", "[story]") {
  log_scene log;
  log.publish(); // it is gone
  log.publish();
  log.ack("billing", 0);
  log.ack("billing", 0); // changes nothing
  const auto story = log.tell(0, {{"billing", place::settled}}, 1);
  CHECK_FALSE(story.is_there);
  CHECK(story.told_from == first_stamp + 2s);
  CHECK(kinds_of(story) == std::vector{kind::acked});
}

TEST_CASE("a compressed batch tells of its messages as well", "[story]") {
  log_scene log;
  const auto small = batch_compressor{3}.compress(batch_of(200, "order-17"));
  REQUIRE(small);
  log.publish(200, *small);
  CHECK(log.tell(150, {}).key == "order-17");
}

TEST_CASE("a message that came back is delivered again after that", "[story]") {
  log_scene log;
  log.publish();
  log.saw("billing", "ann", 0, 1);
  log.saw("billing", "ann", 0, 0, handed_range::way::given_back);
  log.saw("billing", "bob", 0, 1);
  const auto story = log.tell(0, {{"billing", place::out}});
  CHECK(kinds_of(story) ==
        std::vector{kind::received, kind::delivered, kind::given_back, kind::delivered});
  CHECK(story.steps[2].attempt == 1);
  CHECK(story.told_from == wall_time{}); // nothing is missing
}

} // namespace waybill
