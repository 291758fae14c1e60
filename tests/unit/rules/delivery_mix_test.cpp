// Random histories of one group that mix all features of delivery, which the plain reference does
// not know. The oracles are the dispatcher's invariants, and that every message ends settled.
#include "actors/rules/delivery/body_sizes.hpp"
#include "actors/rules/delivery/groups_content.hpp"
#include "actors/rules/delivery/offset_ranges.hpp"
#include "delivery_bench.hpp"
#include "tests/support/histories.hpp"

#include <deque>
#include <functional>
#include <random>

namespace waybill::bench {
namespace {

class mixed_history {
public:
  explicit mixed_history(std::uint64_t seed) : random_{seed}, d_{draw_limits()} {
    d_.rules.apply(retention_record{{}, at(0)}); // so that seeks can go back
    d_.create("g", draw_policy());
  }

  void run(int steps) {
    for (; steps > 0; --steps) {
      step();
      require_invariants(d_.rules);
    }
    drain();
  }

private:
  std::uint64_t below(std::uint64_t n) { return random_() % n; }
  bool chance(std::uint64_t one_in) { return below(one_in) == 0; }
  offset_range draw_range() {
    const auto first = below(d_.next.value + 1);
    return range(first, std::min(first + 1 + below(6), d_.next.value));
  }

  delivery_limits draw_limits() {
    delivery_limits limits;
    for (auto* const each : {&limits.settled_ranges_max, &limits.waiting_max, &limits.behind_max,
                             &limits.filter_ahead_max})
      *each = chance(5) ? 2 + below(4) : *each;
    return limits;
  }

  group_policy draw_policy() {
    group_policy policy{.lease = 300ms,
                        .attempts_max = static_cast<std::uint32_t>(1 + below(4)),
                        .delay = chance(2) ? 0ms : 40ms,
                        .ordered = chance(2)};
    policy.filter = chance(3) ? std::to_string(3 + below(3)) : "";
    policy.priorities = !policy.ordered && chance(2) ? 2 : 0;
    policy.single_active = chance(4);
    policy.overflow = overflow_mode::dead_letter;
    if (chance(4))
      policy.max_length = below(8);
    return policy;
  }

  void publish() {
    const auto first = d_.next;
    const bool is_prepared = chance(4);
    d_.publish_keys({below(4)});
    sizes_.add(1);
    if (is_prepared)
      d_.rules.apply_prepared(first, {{"shop", "order"}}, {});
    message_times times;
    if (chance(6)) {
      times.queue_ttl = 400ms;
      times.expires = d_.now.wall + times.queue_ttl;
    } else {
      if (chance(5))
        times.not_before = d_.now.wall + milliseconds{below(300)};
      if (chance(5))
        times.expires = d_.now.wall + milliseconds{below(500)};
    }
    if (times != message_times{})
      d_.rules.apply_times({{first, times}}, d_.now);
    if (!is_prepared && chance(20))
      d_.rules.overflow("g", just(first));
  }

  void decide(const decision_record& record) {
    d_.rules.groups_state::apply(record, d_.rules.listener(d_.now));
  }

  void change_group() {
    if (d_.rules.has_holds("g") || !d_.rules.may_propose())
      return;
    group_record record{group_action::update, "g", draw_policy(), {}};
    if (chance(3))
      record = {group_action::seek, "g", {}, draw_range().first};
    else if (chance(6))
      record = d_.rules.purge_of("g", draw_range().first)->record;
    d_.rules.appended(record);
    log_.emplace_back([this, record] { d_.rules.apply(record, d_.now); });
  }

  /// The transaction ends at once, either way.
  void hold(consumer_id who, offset_range messages) {
    if (!d_.rules.may_propose())
      return;
    const auto held = without({messages}, d_.rules.hold(who, ranges{messages}).lost);
    log_.emplace_back([this, held, commits = chance(2)] {
      if (commits)
        d_.rules.apply(delivery_record{{{"g", held, {}, {}, {}}}}, {}, d_.now);
      d_.rules.listener(d_.now)->released(d_.rules.read().groups.at("g"), held);
    });
  }

  void consume(consumer_id who) {
    if (consumers_.insert(who).second)
      return d_.join(who, "g", static_cast<std::uint32_t>(below(5)));
    const auto held = d_.rules.held_by(who);
    const auto what = below(12);
    if (what < 2) {
      d_.rules.leave(who, what == 0 && chance(2) ? leaving::closed : leaving::vanished, d_.now);
      consumers_.erase(who);
    } else if (what == 2) {
      d_.rules.set_credit(who, static_cast<std::uint32_t>(below(5)), 1 << 20);
    } else if (what == 3) {
      d_.rules.set_taking(who, chance(2) ? taking::one : taking::no);
    } else if (!held.empty()) {
      const auto some = held[below(held.size())];
      if (what < 7)
        d_.ack(who, {some});
      else if (what < 10)
        d_.nack(who, some.first.value);
      else if (what == 10)
        (void)d_.rules.give_back(who, ranges{some});
      else
        hold(who, some);
    }
  }

  void propose(burials letters) {
    while (auto next = d_.rules.propose(d_.now, 0.5, letters))
      log_.emplace_back(
          [this, made = *std::move(next)] { d_.rules.apply(made.record, made.number, d_.now); });
  }

  /// In the order of `served_partition::turn`.
  void turn(burials letters) {
    const filter_lookup verdict = [](const std::string&, const std::string& filter,
                                     message_offset offset) {
      const auto rest = offset.value % std::stoull(filter);
      return rest == 0                            ? filter_verdict{filter_outcome::filtered}
             : rest == 1 && offset.value % 2 == 0 ? filter_verdict{filter_outcome::invalid, "?"}
                                                  : filter_verdict{};
    };
    const auto priority = [](message_offset offset) {
      return std::optional{static_cast<std::uint32_t>(offset.value % 3)};
    };
    d_.rules.tick(d_.now, 0.5);
    d_.rules.examine(d_.now, verdict, 1 + below(20));
    (void)d_.rules.rank(d_.now, priority, 1 + below(20));
    propose(letters);
    require_invariants(d_.rules);
    d_.deliver();
    d_.rules.drop_oldest("g", sizes_);
  }

  void commit(std::uint64_t most) {
    for (; most > 0 && !log_.empty(); --most) {
      log_.front()();
      log_.pop_front();
      require_invariants(d_.rules);
    }
  }

  void change_leader() {
    commit(below(3));
    log_.clear();
    consumers_.clear();
    d_.change_leader();
  }

  void step() {
    const auto what = below(100);
    if (what < 14)
      publish();
    else if (what < 19)
      decide(chance(4) ? decision_record{.rolled_back = {draw_range()}}
                       : decision_record{.committed = {draw_range()}});
    else if (what < 22)
      change_group();
    else if (what < 52)
      consume(consumer_id{1 + below(3)});
    else if (what < 76)
      turn(chance(4) ? burials::postponed : burials::proposed);
    else if (what < 92)
      commit(1 + below(3));
    else if (what < 99)
      d_.pass(milliseconds{below(chance(20) ? 3'000 : 100)});
    else
      change_leader();
  }

  void drain() {
    decide({.committed = {range(0, d_.next.value)}});
    for (const auto who : std::exchange(consumers_, {ann}))
      d_.rules.leave(who, leaving::closed, d_.now);
    d_.join(ann);
    for (int turns = 0; turns < 1'000 && (!log_.empty() || d_.view().floor < d_.next); ++turns) {
      turn(burials::proposed);
      d_.ack(ann, d_.rules.held_by(ann));
      commit(UINT64_MAX);
      d_.pass(100ms);
    }
    REQUIRE(d_.view().floor >= d_.next);
  }

  std::mt19937_64 random_;
  depot d_;
  body_sizes sizes_;
  std::deque<std::function<void()>> log_; ///< applies the entries that are not committed yet
  std::set<consumer_id> consumers_;
};

} // namespace

TEST_CASE("whatever features are mixed, each message has one state and is settled in the end",
          "[delivery][model]") {
  const std::uint64_t seed = Catch::rngSeed();
  for (std::uint64_t i = 0; i < test::histories(1'000); ++i) {
    INFO("seed " << seed + i);
    mixed_history{seed + i}.run(400);
  }
}

} // namespace waybill::bench
