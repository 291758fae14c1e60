// What committed entries amount to, on a leader that has appended them and knows them, and on a
// follower that reads them. `--rng-seed N` begins with that seed.
#include "actors/rules/delivery/deliveries.hpp"
#include "actors/rules/replication/replicated_state.hpp"
#include "storage/format.capnp.h"
#include "storage/model/compression.hpp"
#include "storage/model/records_codec.hpp"

#include <catch2/catch.hpp>

#include <capnp/message.h>
#include <capnp/serialize.h>

#include <random>

namespace waybill {
namespace {

using namespace std::chrono_literals;

/// What happened in all histories: a comparison of what never came proves nothing.
struct sightings {
  std::uint64_t compressed = 0, timed = 0, own = 0, buried = 0, redriven = 0, ended = 0, sought = 0,
                leaders = 0, marks = 0;
};

/// Letters as they can be compared: what is put has its reason in the place of a mark.
std::vector<std::tuple<std::string, message_offset, std::string>>
told(const letter_changes& letters) {
  std::vector<std::tuple<std::string, message_offset, std::string>> all;
  for (const auto& each : letters)
    if (const auto* const put = std::get_if<dead_letter_put>(&each))
      all.emplace_back(put->group, put->letter.offset, "put: " + put->letter.reason);
    else
      all.emplace_back(std::get<dead_letter_removed>(each).group,
                       std::get<dead_letter_removed>(each).offset, "removed");
  return all;
}

/// A log whose entries commit as they are appended. The follower's clocks are others.
class history {
public:
  history(std::uint64_t seed, sightings& seen) : seen_{seen}, random_{seed} {}

  void run(int steps) {
    for (int i = 0; i < steps; ++i) {
      now_.steady += milliseconds{below(300)};
      now_.wall += milliseconds{below(300)};
      step();
      REQUIRE(leader_.snapshot() == follower_.snapshot());
    }
    const auto here = leader_.make_checkpoint(now_.steady);
    const auto there = follower_.make_checkpoint(now_.steady);
    CHECK(here.state == there.state);
    CHECK(here.needed == there.needed);
  }

private:
  std::uint64_t below(std::uint64_t n) { return random_() % n; }
  bool chance(std::uint64_t one_in) { return below(one_in) == 0; }
  std::string some_group() { return chance(2) ? "bills" : "stock"; }
  message_offset some_offset() { return message_offset{below(leader_.next_offset().value + 1)}; }

  void append(entry_kind kind, std::uint32_t messages, shared_bytes body,
              const own_entry& known = {}) {
    entry e;
    e.index = log_index{leader_.at().index.value + 1};
    e.written = written_;
    e.kind = kind;
    e.first_offset = leader_.next_offset();
    e.message_count = messages;
    e.stamped = now_.wall;
    e.previous = leader_.at().hash;
    e.body = std::move(body);
    e.hash = chain_hash(e);
    const auto here = leader_.apply(e, known, leases_.listener(now_, known.proposal));
    const auto there = follower_.apply(e, {}, nullptr);
    REQUIRE(told(here.letters) == told(there.letters));
    CHECK(here.batch == there.batch);
    REQUIRE(here.mark.has_value() == there.mark.has_value());
    if (here.mark) {
      CHECK(here.mark->at == there.mark->at);
      CHECK(here.mark->parts == there.mark->parts);
      ++seen_.marks;
    }
    seen_.own += known.proposal != proposal_number{};
    for (const auto& [group, offset, what] : told(here.letters))
      ++(what == "removed" ? seen_.redriven : seen_.buried);
    seen_.ended += here.transfers.size();
    seen_.sought += here.before_seek.has_value();
  }
  template <class Record>
  void append_record(entry_kind kind, const Record& record, const own_entry& known = {}) {
    append(kind, 0, shared_bytes{encode(record)}, known);
  }

  void step() {
    switch (below(8)) {
    case 0:
    case 1:
      return publish();
    case 2:
    case 3:
    case 4:
      return consume();
    case 5:
      return change_group();
    case 6:
      return move_letters();
    default:
      if (chance(4))
        append_record(entry_kind::retention,
                      retention_record{message_offset{some_offset().value / 2},
                                       chance(2) ? std::optional{some_offset()} : std::nullopt});
      else if (chance(4))
        change_leader();
    }
  }

  std::string batch_of(std::uint32_t messages, std::uint32_t timed) {
    capnp::MallocMessageBuilder builder;
    auto batch = builder.initRoot<format::Batch>();
    const std::string body(200, 'x');
    for (auto each : batch.initMessages(messages))
      each.setBody(kj::arrayPtr(reinterpret_cast<const kj::byte*>(body.data()), body.size()));
    auto times = batch.initTimes(timed);
    for (std::uint32_t i = 0; i < timed; ++i) {
      times[i].setPosition(i);
      times[i].setDelayMs(below(2'000));
      times[i].setTtlMs(2'000 + below(2'000));
    }
    const auto words = capnp::messageToFlatArray(builder);
    const auto bytes = words.asChars();
    return {bytes.begin(), bytes.size()};
  }

  /// As a session and its leader do: what is judged is appended, and what is counted is known.
  void publish() {
    const std::string producer = chance(2) ? "till" : "shop";
    auto& senders = leader_.senders();
    if (senders.last_number(producer) == batch_number{} || chance(10)) {
      const auto verdict = senders.judge_opening(producer, 1 + below(9), true);
      const auto& record = std::get<append_opening>(verdict).record;
      senders.appended(record);
      append_record(entry_kind::producer, record);
      opened_[producer] = record.opened;
    }
    const auto messages = static_cast<std::uint32_t>(1 + below(5));
    const auto timed = chance(3) ? messages : 0;
    auto batch = batch_of(messages, timed);
    if (chance(3)) {
      batch = batch_compressor{3}.compress(batch).value_or(batch);
      seen_.compressed += is_compressed(batch);
    }
    const auto last = senders.last_number(producer);
    publish_body body{producer, opened_[producer], batch_number{last.value + 1}, last, batch};
    if (chance(5))
      body.sent = hash128{below(1'000), 1}; // an interceptor has changed it
    const batch_claim claim{body.producer, body.opened, body.number, body.previous,
                            hash_as_sent(body)};
    REQUIRE(std::holds_alternative<take_it>(senders.judge(claim)));
    senders.appended(claim, log_index{leader_.at().index.value + 1});
    append(entry_kind::messages, messages, encode_publish_body(body), {{}, claim.hash, timed});
    seen_.timed += timed;
  }

  /// Whatever goes out is acknowledged, fails or stays out; what that comes to is proposed.
  void consume() {
    auto& groups = leases_;
    propose();
    const auto look = [](message_offset, wants_key) {
      return std::optional{message_facts{100, 0}};
    };
    for (const auto& each : groups.deliver(now_, look, 20)) {
      const offset_range one{each.offset, message_offset{each.offset.value + 1}};
      if (chance(3))
        (void)groups.ack(each.consumer, {&one, 1});
      else if (!chance(4))
        (void)groups.nack(each.consumer, each.offset, {}, "no " + std::to_string(below(9)), now_,
                          0.5);
    }
    groups.tick(now_, 0.5);
    propose();
  }

  void propose() {
    while (auto next = leases_.propose(now_, 0.5)) {
      for (auto& changes : next->record.groups)
        for (auto& dead : changes.dead)
          dead.message = "what it was";
      append_record(entry_kind::delivery, next->record, {next->number, {}, 0});
    }
  }

  void change_group() {
    const auto group = some_group();
    group_record record{group_action::create, group, {}, {}};
    record.policy.attempts_max = 2;
    record.policy.delay = 100ms;
    if (leader_.groups().has_group(group))
      record.action = chance(8)   ? group_action::remove
                      : chance(2) ? group_action::seek
                                  : group_action::update;
    if (record.action == group_action::seek) {
      record.start = some_offset();
      leases_.appended(record);
    }
    append_record(entry_kind::group, record);
    if (record.action == group_action::create)
      REQUIRE(leases_.join(group, consumer_id{++last_consumer_}, "ann", 10, 10'000));
  }

  void move_letters() {
    const auto state = leader_.snapshot();
    for (const auto& each : state.groups) {
      std::vector<message_offset> letters;
      for (const auto& [offset, died] : each.dead_letters)
        letters.push_back(offset);
      if (!each.transfers.empty() && chance(2)) {
        const auto how = static_cast<transfer_action>(2 + below(3));
        append_record(
            entry_kind::transfer,
            transfer_record{
                how, each.group, each.transfers.begin()->first, {}, {}, {}, "as it came"});
      } else if (!letters.empty() && chance(3)) {
        transfer_record begin{transfer_action::begin, each.group, {}, {}, {}, {}, {}};
        begin.what.dead_letters = {letters.front()};
        begin.what.topic = "attic";
        append_record(entry_kind::transfer, begin);
      } else if (!letters.empty()) {
        const auto count = chance(2) ? static_cast<std::uint32_t>(letters.size()) : 0;
        const redrive_record record{each.group, letters, count > 0 ? batch_of(count, 0) : ""};
        append(entry_kind::redrive, count, shared_bytes{encode(record)});
      }
    }
  }

  /// The follower leads from here on, with what it has applied.
  void change_leader() {
    leader_ = replicated_state{bounds_, follower_.snapshot(), now_.steady};
    leases_ = deliveries{leader_.groups(), leader_.last_stamp()};
    written_.value += 1 + below(2);
    append(entry_kind::epoch_start, 0, {});
    for (const auto& group : leader_.groups().group_names())
      REQUIRE(leases_.join(group, consumer_id{++last_consumer_}, "bob", 10, 10'000));
    ++seen_.leaders;
  }

  sightings& seen_;
  std::mt19937_64 random_;
  limits bounds_;
  moment now_{1s, wall_time{1'700'000'000s}};
  replicated_state leader_{bounds_, {}, now_.steady};
  deliveries leases_{leader_.groups(), {}};
  replicated_state follower_{bounds_, {}, now_.steady};
  std::map<std::string, producer_epoch> opened_;
  std::uint64_t last_consumer_ = 0;
  epoch written_{1};
};

} // namespace

TEST_CASE("a leader and a follower come to the same checkpoint by the same log",
          "[replicated-state]") {
  const std::uint64_t seed = Catch::rngSeed();
  sightings seen;
  for (std::uint64_t i = 0; i < 50; ++i) {
    INFO("seed " << seed + i);
    history{seed + i, seen}.run(300);
  }
  CAPTURE(seed);
  CHECK(seen.compressed > 100);
  CHECK(seen.timed > 100);
  CHECK(seen.own > 1'000);
  CHECK(seen.buried > 100);
  CHECK(seen.redriven > 100);
  CHECK(seen.ended > 50);
  CHECK(seen.sought > 100);
  CHECK(seen.leaders > 50);
  CHECK(seen.marks > 100);
}

TEST_CASE("where each epoch began to write is remembered, of the newest 1,000 epochs",
          "[replicated-state]") {
  const limits bounds;
  replicated_state state{bounds, {}, {}};
  for (std::uint64_t written = 1; written <= 1'100; ++written)
    for (int i = 0; i < 2; ++i) {
      entry e;
      e.index = log_index{state.at().index.value + 1};
      e.written = epoch{written};
      e.previous = state.at().hash;
      e.hash = chain_hash(e);
      state.apply(e, {}, {});
      if (written % 100 == 0) // as after a restart
        state = replicated_state{bounds, state.snapshot(), {}};
    }
  const auto epochs = state.snapshot().epochs;
  REQUIRE(epochs.size() == 1'000);
  CHECK(epochs.front() == epoch_begin{epoch{101}, log_index{201}, {}});
  CHECK(epochs.back() == epoch_begin{epoch{1'100}, log_index{2'199}, {}});
}

TEST_CASE("a checkpoint is due after some time, or at once when much was written",
          "[replicated-state]") {
  limits bounds;
  bounds.partitions.checkpoint_interval = 10s;
  bounds.partitions.checkpoint_bytes = 2 * entry_header_bytes;
  replicated_state state{bounds, {}, 5s};
  const auto begin_epoch = [&] {
    entry e;
    e.index = log_index{state.at().index.value + 1};
    e.previous = state.at().hash;
    e.hash = chain_hash(e);
    state.apply(e, {}, {});
  };
  CHECK_FALSE(state.next_checkpoint());
  begin_epoch();
  CHECK(state.next_checkpoint() == 15s);
  begin_epoch();
  CHECK(state.next_checkpoint() == 5s);
  CHECK(state.make_checkpoint(7s).state.at == state.at());
  CHECK_FALSE(state.next_checkpoint());
  begin_epoch();
  CHECK(state.next_checkpoint() == 17s);
}

} // namespace waybill
