// Dead letters under a leader by force, and disks that fill. Each story is told step by step, so it
// depends on no seed.
#include "history.hpp"

#include "actors/rules/delivery/trash_list.hpp"

#include <catch2/catch.hpp>

namespace waybill::simulation {
namespace {

using namespace std::chrono_literals;

/// Drops nothing from a large disk, as a store whose generations are mostly needed. A follower that
/// is behind then gets entries, and no checkpoint in place of a gap.
class unreclaimed_store final : public model_store {
public:
  void drop_below(partition_id partition, log_index index) override {
    if (small_bytes > 0)
      model_store::drop_below(partition, index);
  }
};

/// Three nodes with the group `g`. The test is their only client, and decides when checkpoints are
/// written, unless a disk is full.
class scripted_cluster {
public:
  enum class store_kind : std::uint8_t { model, journal, unreclaimed };

  explicit scripted_cluster(store_kind kind = store_kind::model) {
    if (kind == store_kind::journal)
      h.use_journal();
    if (kind == store_kind::unreclaimed)
      for (auto& each : h.s.hosts)
        each.disk = std::make_unique<unreclaimed_store>();
    h.s.bounds.partitions.checkpoint_interval = 1h;
    h.s.bounds.partitions.checkpoint_bytes = 1u << 30;
    until([this] { return leader_now() && h.s.record.in_sync.size() == 3; });
    set_lease(10s);
  }

  void until(const std::function<bool()>& it_is_so, milliseconds at_most = 5s) {
    REQUIRE(h.work_until(it_is_so, at_most));
  }
  [[nodiscard]] host& leader_node() { return h.s.node(h.s.record.leader.node); }
  [[nodiscard]] host& follower_node(std::uint64_t place = 1) {
    return h.s.node((h.s.record.leader.node - 1 + place) % 3 + 1);
  }
  [[nodiscard]] hosted_leader& lead() {
    until([this] { return leader_now() != nullptr; });
    return *leader_now();
  }

  void set_lease(milliseconds lease) {
    policy_update policy;
    policy.lease = lease;
    bool is_set = false;
    lead().served().groups(lead().now()).set("g", policy, [&](const auto&) { is_set = true; });
    until([&] { return is_set; });
  }
  /// @param when_open is called between the producer's opening and its batch
  ec publish(std::size_t bytes = 10, const std::function<void()>& when_open = {}) {
    const auto name = "producer-" + std::to_string(++names_);
    std::optional<result<opened_here>> opened;
    lead().open({name, 1, true}, [&](const result<opened_here>& how) { opened.emplace(how); });
    until([&] { return opened.has_value(); });
    if (!*opened)
      return opened->error().code;
    if (when_open)
      when_open();
    const auto text = name + std::string(bytes, '.');
    h.s.eyes.sends(text);
    const auto batch = batch_of({text});
    const auto number = (*opened)->opened;
    std::optional<ec> told;
    lead().publish({.producer = name,
                    .opened = number,
                    .number = batch_number{1},
                    .previous = {},
                    .hash = hash_of(batch),
                    .messages = 1,
                    .body = encode_publish_body({name, number, batch_number{1}, {}, batch})},
                   [&](const publish_outcome& outcome) { told = outcome.why.code; });
    until([&] { return told.has_value(); });
    return *told;
  }
  /// Takes the next message and settles it. @returns whether there was one
  bool consume(settle_kind how) {
    const consumer_id who{9'000 + ++names_};
    bool has_joined = false;
    lead().join(who, 0, {"g", [](const std::vector<delivered>&) {}, [] { return true; }},
                [&](const result<void>& joined) { has_joined = bool{joined}; });
    until([&] { return has_joined; });
    std::optional<result<taken_message>> taken;
    lead().take(who, [&](const result<taken_message>& answer) { taken.emplace(answer); });
    until([&] { return taken.has_value(); });
    REQUIRE(*taken);
    const auto offset = (*taken)->offset;
    if (offset) {
      std::optional<ec> told;
      lead().settle(who, how, just(*offset),
                    [&](const settle_answer& answer) { told = answer.why; });
      until([&] { return told.has_value(); });
      REQUIRE(told == ec::none);
    }
    lead().leave(who, leaving::closed);
    return offset.has_value();
  }
  void purge_letter() {
    bool is_purged = false;
    const discard_options permanently{.user = final_user, .is_permanent = true};
    auto& letters = lead().served().letters(lead().now());
    letters.discard("g", {message_offset{0}}, permanently,
                    [&](const auto& how) { is_purged = how && how->removed.size() == 1; });
    until([&] { return is_purged; });
  }
  /// Of the leader's state, once `at` has applied as much.
  void write_checkpoint(host& at) {
    h.work_for(50ms);
    bool is_written = false;
    at.write_checkpoint(lead().rules().state().make_checkpoint(lead().now().steady),
                        [&](const result<void>& how) { is_written = bool{how}; });
    until([&] { return is_written; });
  }
  void crash_all_but(const host& survivor) {
    for (auto& each : h.s.hosts)
      if (&each != &survivor)
        each.crash();
  }
  /// The other nodes come back empty.
  void force(host& survivor) {
    survivor.start();
    h.work_for(300ms);
    survivor.process->keeper().force([](const auto&) {}, survivor.now());
    until(
        [&] { return h.s.record.leader.node == survivor.number && h.s.record.forced != epoch{}; });
    for (auto& each : h.s.hosts)
      if (&each != &survivor) {
        each.wipe();
        each.start();
      }
    until([this] { return leader_now() && h.s.record.in_sync.size() == 3; });
    h.work_for(100ms);
  }

  [[nodiscard]] std::vector<dead_letter> letters_at(const host& at) const {
    auto found = at.disk->dead_letters(h.s.partition, "g", {}, SIZE_MAX, SIZE_MAX);
    return found ? *std::move(found) : std::vector<dead_letter>{};
  }
  void check_letters_everywhere(std::size_t count) {
    CHECK(lead().rules().state().snapshot().groups.at(0).dead_letters.size() == count);
    for (const auto& each : h.s.hosts)
      CHECK(letters_at(each).size() == count);
  }

private:
  [[nodiscard]] hosted_leader* leader_now() {
    auto* const at = h.s.record.leader.node != 0 ? leader_node().process.get() : nullptr;
    return at && at->leads() && at->leads()->rules().is_leading() ? at->leads() : nullptr;
  }
  static plan without_clients() {
    plan p;
    p.producers = p.groups = 0;
    return p;
  }
  sightings seen_;
  std::uint64_t names_ = 0;

public:
  history h{without_clients(), world::telling::nothing, seen_};
};

using store_kind = scripted_cluster::store_kind;

// The search found this as seed 609993 of commit ce17d4b.
TEST_CASE("a replica that is forced right after its filling has the checkpoint's dead letters",
          "[stories][letters]") {
  scripted_cluster c{GENERATE(store_kind::model, store_kind::journal)};
  auto& late = c.follower_node();
  late.wipe();
  REQUIRE(c.publish() == ec::none);
  REQUIRE(c.consume(settle_kind::bury));
  for (int i = 1; i <= 70; ++i) // more than a generation of the journal
    c.set_lease(10s + milliseconds{i});
  c.write_checkpoint(c.leader_node());
  const auto checkpointed = c.lead().rules().state().at();
  c.leader_node().disk->drop_below(c.h.s.partition, checkpointed.index);
  c.purge_letter();

  late.start();
  c.until([&] {
    const auto found = late.disk->current(c.h.s.partition);
    return found && found->checkpointed;
  });
  c.crash_all_but(late);
  REQUIRE(late.disk->current(c.h.s.partition)->last == checkpointed);
  c.force(late);
  c.check_letters_everywhere(1);
}

// The search found this as seed 507899 of commit ce17d4b.
TEST_CASE("a replica that is forced has no dead letter of an entry that its disk refused",
          "[stories][letters]") {
  scripted_cluster c{GENERATE(store_kind::model, store_kind::journal)};
  REQUIRE(c.publish() == ec::none);
  auto& late = c.follower_node();
  const auto way = std::pair{c.leader_node().number, late.number};
  c.h.s.cuts.insert(way);
  REQUIRE(c.consume(settle_kind::bury));

  late.disk->is_full = true;
  c.h.s.cuts.erase(way);
  c.until([&] { return !c.letters_at(late).empty(); }); // applied, though not stored
  c.crash_all_but(late);
  late.disk->is_full = false;
  c.force(late);
  c.check_letters_everywhere(0);
  CHECK(c.consume(settle_kind::ack));
}

TEST_CASE("changes of dead letters do not outlast a log that loses its end", "[stories][letters]") {
  scripted_cluster c;
  auto& survivor = c.follower_node();
  REQUIRE(c.publish() == ec::none);
  REQUIRE(c.publish() == ec::none);
  REQUIRE(c.consume(settle_kind::bury));
  c.write_checkpoint(survivor);
  c.purge_letter();
  REQUIRE(c.consume(settle_kind::bury));
  c.h.work_for(50ms);
  REQUIRE(c.letters_at(survivor).at(0).offset == message_offset{1});

  survivor.disk->sync_letters();
  c.crash_all_but(survivor);
  survivor.crash();
  REQUIRE(survivor.disk->cut_short(c.h.s.partition));
  survivor.disk->lose_power();
  c.force(survivor);
  c.check_letters_everywhere(1);
  CHECK(c.letters_at(survivor).at(0).offset == message_offset{0});
}

TEST_CASE("a rejected message waits while the disk is full, and dies when there is room",
          "[stories][room]") {
  scripted_cluster c;
  REQUIRE(c.publish() == ec::none);
  REQUIRE(c.publish() == ec::none);
  c.leader_node().is_full = c.h.s.was_disk_full = true;
  REQUIRE(c.consume(settle_kind::bury));
  CHECK(c.consume(settle_kind::ack));
  c.h.work_for(500ms);
  CHECK_FALSE(c.consume(settle_kind::ack));
  c.check_letters_everywhere(0);
  std::optional<close_verdict> closing; // the message is as good as a letter
  c.lead()
      .served()
      .closing(c.lead().now())
      .close({.if_empty = false, .if_no_letters = true}, [&](const result<close_result>& how) {
        closing = how ? how->verdict : close_verdict::closed;
      });
  CHECK(closing == close_verdict::not_empty);

  c.leader_node().is_full = false;
  c.h.work_for(200ms);
  c.check_letters_everywhere(1);
  CHECK(c.letters_at(c.leader_node()).at(0).why == failed_because::nack);
  CHECK(c.letters_at(c.leader_node()).at(0).attempts == 1);
}

TEST_CASE("a batch that only the leader's disk refuses is not reported as not stored",
          "[stories][room]") {
  scripted_cluster c;
  auto& first = c.leader_node();
  const auto answer = c.publish(10, [&] { first.disk->is_full = c.h.s.was_disk_full = true; });
  first.crash();
  REQUIRE(c.consume(settle_kind::ack)); // the next leader has committed it
  CHECK(answer != ec::none);
  CHECK_FALSE(is_surely_not_taken(answer));
}

TEST_CASE("a follower whose disk is too small for a backlog joins again once that is acknowledged",
          "[stories][room]") {
  scripted_cluster c;
  c.follower_node().disk->small_bytes = 5'000;
  for (int i = 0; i < 30; ++i)
    REQUIRE(c.publish(1'000) == ec::none);
  REQUIRE(c.h.s.record.in_sync.size() == 2);
  for (int i = 0; i < 30; ++i)
    REQUIRE(c.consume(settle_kind::ack));
  c.write_checkpoint(c.leader_node());
  c.until([&] { return c.h.s.record.in_sync.size() == 3; });
}

/// A follower has stored about 20 of 40 messages, and so sees nothing that happens to them later.
class stuck_follower : public scripted_cluster {
public:
  stuck_follower() : scripted_cluster{store_kind::unreclaimed} {
    h.s.bounds.trash.keep = 24h;
    h.s.bounds.storage.disk_free_min = follower_node().disk->small_bytes = 15'000;
    for (int i = 0; i < 40; ++i)
      REQUIRE(publish(1'000) == ec::none);
    REQUIRE_FALSE(has_joined());
  }
  /// The backlog before `end` goes to the trash. @param cause none: a person purges it
  void discard(message_offset end, discard_cause cause) {
    bool is_done = false;
    lead()
        .served()
        .groups(lead().now())
        .purge({"g", end, false, {.cause = cause}}, [&](const auto& how) { is_done = bool{how}; });
    until([&] { return is_done; });
  }
  /// After the next checkpoint, and many calls of the leader.
  [[nodiscard]] bool joins() {
    write_checkpoint(leader_node());
    return h.work_until([this] { return has_joined(); }, 3s);
  }
  [[nodiscard]] std::vector<offset_range> trashed() {
    return lead().rules().state().groups().trash().messages();
  }

private:
  [[nodiscard]] bool has_joined() const { return h.s.record.in_sync.size() == 3; }
};

constexpr message_offset backlog_end{40};

// The search found this as seed 2896889735 of commit a9ed7b8f.
TEST_CASE("trash that a full follower has not seen gives way to its refill, oldest first",
          "[stories][room]") {
  stuck_follower c;
  c.discard(backlog_end, GENERATE(discard_cause::length_limit, discard_cause::retention));
  REQUIRE(c.joins());
  const auto left = c.trashed();
  REQUIRE(left.size() == 1);
  CHECK(left.front().end == backlog_end);
}

TEST_CASE("for a refill routine trash goes first, and what a person has deleted stays",
          "[stories][room]") {
  stuck_follower c;
  c.discard(message_offset{1}, discard_cause::none);
  c.discard(message_offset{2}, discard_cause::retention);
  c.discard(backlog_end, discard_cause::length_limit);
  c.write_checkpoint(c.leader_node());
  CHECK_FALSE(c.h.empty_trash_for_refill());
  REQUIRE(c.joins());
  CHECK(c.trashed().at(0) == offset_range{{}, message_offset{2}});
}

TEST_CASE("no trash gives way while the backlog alone is too large for a refill",
          "[stories][room]") {
  stuck_follower c;
  c.discard(message_offset{20}, discard_cause::length_limit);
  CHECK_FALSE(c.joins());
  CHECK(c.trashed().at(0) == offset_range{{}, message_offset{20}});
}

TEST_CASE("no trash gives way for a replica that is a tiny part of its full disk",
          "[stories][room]") {
  stuck_follower c;
  c.h.s.bounds.storage.disk_free_min = storage_limits{}.disk_free_min;
  c.discard(backlog_end, discard_cause::length_limit);
  CHECK_FALSE(c.joins());
  CHECK(c.trashed().at(0) == offset_range{{}, backlog_end});
}

TEST_CASE("a purged backlog keeps a full follower out until a person empties the trash",
          "[stories][room]") {
  stuck_follower c;
  c.discard(backlog_end, discard_cause::none);
  CHECK_FALSE(c.joins());
  CHECK(c.trashed().at(0) == offset_range{{}, backlog_end});
  REQUIRE(c.h.empty_trash_for_refill());
  CHECK(c.joins());
}

TEST_CASE("a follower that lacks much history gets a checkpoint before its disk is full",
          "[stories][room]") {
  scripted_cluster c;
  c.lead().served().retention(c.lead().now()).set({.history = 1h});
  const auto flow = [&c](int messages) {
    for (int i = 0; i < messages; ++i) {
      REQUIRE(c.publish(1'000) == ec::none);
      REQUIRE(c.consume(settle_kind::ack));
    }
  };
  flow(100);
  auto& late = c.follower_node();
  const bool is_nearly_full = GENERATE(true, false);
  late.disk->small_bytes = late.disk->used_bytes() / 10 * (is_nearly_full ? 13 : 30);
  late.crash();
  flow(20);
  c.write_checkpoint(c.leader_node());
  late.start();
  c.until([&] { return c.h.s.record.in_sync.size() == 3; });
  CHECK_FALSE(late.is_disk_full());
  CHECK(c.h.s.seen.counts.contains("copy filled from a checkpoint") == is_nearly_full);
}

TEST_CASE("followers that commits need hold publishing back before their disks overflow",
          "[stories][room]") {
  scripted_cluster c;
  c.follower_node(1).disk->small_bytes = c.follower_node(2).disk->small_bytes = 5'000;
  int confirmed = 0;
  while (c.publish(1'000) == ec::none)
    REQUIRE(++confirmed < 10);
  CHECK(c.publish() == ec::disk_full);
  for (int i = 0; i < confirmed; ++i)
    REQUIRE(c.consume(settle_kind::ack));
  c.h.work_for(replicated_state::full_disk_interval * 2 + 1s);
  CHECK(c.publish() == ec::none);
}

TEST_CASE("a needed follower with a nearly full disk holds publishing back while it is away",
          "[stories][room]") {
  scripted_cluster c;
  c.follower_node(1).disk->small_bytes = c.follower_node(2).disk->small_bytes = 5'000;
  for (int confirmed = 0; c.publish(1'000) == ec::none;)
    REQUIRE(++confirmed < 10);
  CHECK(c.publish(1'000, [&] {
    c.follower_node().crash();
    c.until([&] { return c.lead().rules().followers().following().size() == 1; });
  }) == ec::disk_full);
}

} // namespace
} // namespace waybill::simulation
