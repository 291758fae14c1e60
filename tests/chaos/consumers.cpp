// Consumers of a chaos run; see workload.hpp. They acknowledge nearly each message when it comes,
// and ask time and again whether their acks count: only what was answered must never come again.
#include "tests/chaos/workload.hpp"

#include <deque>
#include <thread>

namespace waybill::chaos {

namespace {

using namespace std::chrono_literals;

using std::chrono::steady_clock;

constexpr std::size_t unanswered_max = 100; ///< acks, before their answers are waited for
/// A lease that has so little left when its consumer is closed may be over before the node hears.
constexpr milliseconds lease_slack = 1s;

class settling {
public:
  settling(workload& work, waybill::consumer& from, std::uint32_t group, std::uint32_t who)
      : work_{work}, from_{from}, group_{group}, who_{who} {}

  void take(const message& m) {
    const auto own = work_.texts.read(m.body());
    if (!own)
      return work_.counts.violated(m.id() +
                                   " has a body that nobody sent: " + m.body().substr(0, 100));
    delivery one{.group = group_,
                 .consumer = who_,
                 .where = {m.partition(), m.offset().value},
                 .own = *own,
                 .attempt = m.attempt(),
                 .taken = work_.story.now()};
    one.settled = one.taken; // before the call: it may be answered before that returns
    work_.counts.taken(group_, one.where);
    if (is_chosen(*own, policy_.refused_each)) {
      from_.nack(m, "refused at every attempt");
      one.answered = work_.story.now();
      one.how = ending::refused;
      work_.story.add(one);
    } else if (one.attempt == 1 && is_chosen(*own, policy_.left_each)) {
      lying_.push_back(one);
    } else {
      from_.ack(m);
      unanswered_.push_back(one);
    }
  }

  [[nodiscard]] bool is_due() const { return unanswered_.size() >= unanswered_max; }

  /// Waits for the answers to all acks so far. They say how many did not count, and not which.
  void answer() {
    if (unanswered_.empty())
      return;
    bool all_count = false;
    try {
      const auto lost = from_.flush();
      all_count = lost == lost_;
      lost_ = lost;
    } catch (const client_error&) {
      // Not answered in time: they may count or not.
    }
    for (auto& each : unanswered_) {
      each.answered = work_.story.now();
      each.how = all_count ? ending::acked : ending::unknown;
      work_.story.add(each);
    }
    unanswered_.clear();
  }

  /// Writes down what was left lying until its lease had run out.
  void forget_lapsed() {
    while (!lying_.empty() && lies_since(lying_.front()) > policy_.lease + lease_slack)
      end_lying(ending::left);
  }

  /// The consumer is closed: what still lies was given back. That may have been long before `close`
  /// returned, since it also waits for the leaders of other partitions.
  void closed() {
    while (!lying_.empty())
      end_lying(ending::returned);
  }

private:
  static bool is_chosen(const own_number& own, std::uint64_t each) {
    return each != 0 && own.number % each == each - 1;
  }
  moment lies_since(const delivery& one) const { return work_.story.now() - one.taken; }
  void end_lying(ending how) {
    auto& one = lying_.front();
    one.settled = one.answered = work_.story.now();
    one.how = how;
    work_.story.add(one);
    lying_.pop_front();
  }

  workload& work_;
  waybill::consumer& from_;
  const std::uint32_t group_, who_;
  const group_of_consumers& policy_ = all_groups[group_];
  std::uint64_t lost_ = 0;
  std::vector<delivery> unanswered_;
  std::deque<delivery> lying_; ///< taken, and nothing said
};

/// One subscription's life.
void consume_until(workload& work, consumer from, std::uint32_t group, std::uint32_t who,
                   steady_clock::time_point end) {
  settling hands{work, from, group, who};
  while (!work.consumers_over && steady_clock::now() < end) {
    const auto m = from.next(20ms);
    if (m)
      hands.take(*m);
    if (!m || hands.is_due())
      hands.answer();
    hands.forget_lapsed();
  }
  hands.answer();
  hands.forget_lapsed();
  try {
    from.close();
  } catch (const client_error&) {
    // Its node suffers. What it held comes to others all the same.
  }
  hands.closed();
}

} // namespace

void consume(workload& work, std::uint32_t group, std::uint32_t who) {
  const std::string group_name{all_groups[group].name};
  const auto name = group_name + "-" + std::to_string(who);
  auto depot = depot_of(work.options, name, group + who);
  const auto span = who == 1 ? all_groups[group].reopened_each : 0ms;
  while (!work.consumers_over) {
    const auto end = span > 0ms ? steady_clock::now() + span : steady_clock::time_point::max();
    std::optional<consumer> opened;
    try {
      opened =
          depot.subscribe(work.options.topic, group_name, {.name = name, .credit_messages = 500});
    } catch (const client_error&) {
      std::this_thread::sleep_for(100ms);
      continue; // no node takes a consumer now
    }
    consume_until(work, *std::move(opened), group, who, end);
  }
}

} // namespace waybill::chaos
