// Only this code asks for the commit of such a transaction. So until it has, any failure is surely
// a rollback. A batch that may be stored is never sent again: the next attempt has a new anchor.
#include "net/frontend/transaction_runner.hpp"

#include "config/lent_thread.hpp"
#include "storage/model/backoff.hpp"
#include "storage/model/compression.hpp"

#include <set>

namespace waybill::frontend {

namespace {

constexpr backoff transaction_retries{milliseconds{2}, milliseconds{200}};
constexpr milliseconds part_writer_idle_max{10'000};
/// By so much a home's timeout is longer than the plan's.
constexpr milliseconds commit_margin{5'000};
constexpr milliseconds rollback_timeout{2'000};

/// Full queues, disks and tables do not empty within a transaction's time.
bool passes_soon(const failure& why) {
  return retry_can_help(why.code) && why.code != ec::queue_full &&
         why.code != ec::partitions_changed && why.code != ec::disk_full &&
         why.remedy != failure_remedy::split;
}

} // namespace

/// A producer session for the parts of one topic.
class transaction_runner::writer final : private session::listener {
public:
  writer(loop& on, open_producer_call request)
      : calls{std::make_shared<session>(on, call_timeout{},
                                        static_cast<session::listener&>(*this))},
        opened{on} {
    calls->begin([this](session_answer&& answer) {
      if (const auto* const info = std::get_if<producer_info>(&answer)) {
        topic = info->topic;
        partitions = info->partitions.size();
      }
      opened.notify();
    });
    calls->open(std::move(request));
  }
  ~writer() { calls->abandon(); }
  writer(const writer&) = delete;
  writer& operator=(const writer&) = delete;

  const std::shared_ptr<session> calls;
  signal opened; ///< or refused
  topic_id topic;
  std::size_t partitions = 0;
  milliseconds used_at{};
  bool is_stale = false; ///< later transactions open another

private:
  void ended(const failure& /*why*/) override {}
};

class transaction_runner::operation {
public:
  operation(transaction_runner& runner, transaction_plan plan)
      : runner_{runner}, on_{runner.loop_}, plan_{std::move(plan)}, deadline_{on_.now() +
                                                                              plan_.timeout} {}

  task<transaction_report> run() {
    for (auto pause = transaction_retries.first;; pause = transaction_retries.after(pause)) {
      co_await attempt();
      if (!failure_)
        co_return std::move(report_);
      const bool may_repeat = report_.state == transaction_state::rolled_back &&
                              passes_soon(*failure_) && !is_replaced_ && !report_.has_used_leases;
      if (!may_repeat || on_.now() + pause >= deadline_)
        co_return failed(*failure_);
      co_await on_.sleep(pause);
    }
  }

private:
  /// Only a begin under the key proves that no other attempt of the request has committed.
  transaction_report failed(const failure& why) {
    if (is_replaced_ || (!report_.id && refusal_of(plan_, why).state == transaction_state::unknown))
      report_.state = transaction_state::unknown;
    report_.why =
        report_.state == transaction_state::unknown ? perhaps_applied(why) : not_applied(why);
    report_.receipts.clear();
    return std::move(report_);
  }

  /// A failure that no retry helps with is the one to report.
  void fail(const failure& why) {
    if (!failure_ || (passes_soon(*failure_) && !passes_soon(why)))
      failure_ = why;
  }

  template <class Answer>
  [[nodiscard]] std::shared_ptr<void> limit(const pending<Answer>& answer) const {
    return on_.start_timer(std::max(deadline_ - on_.now(), transaction_retries.longest), [answer] {
      answer.give(failure{ec::timed_out, call_timeout{}.detail});
    });
  }

  task<> attempt() {
    failure_.reset();
    votes_.clear();
    report_.stored = 0;
    report_.id.reset();
    co_await open_writers();
    if (!failure_)
      co_await begin();
    if (failure_ || report_.is_repeated)
      co_return;
    report_.receipts.resize(plan_.outputs.size());
    const bool is_parallel = plan_.pace == transaction_pace::parallel;
    if (is_parallel)
      start_holds();
    for (const auto& [partition, outputs] : outputs_)
      start(write(partition));
    co_await steps_done();
    if (!is_parallel && !failure_) {
      start_holds();
      co_await steps_done();
    }
    co_await decide();
  }

  // ---- Beginning

  task<> open_writers() {
    writers_.clear();
    outputs_.clear();
    for (const auto& each : plan_.outputs)
      writers_.push_back(runner_.writer_for(plan_, each));
    for (std::size_t at = 0; at < writers_.size() && !failure_; ++at) {
      auto& to = *writers_[at];
      const auto& output = plan_.outputs[at];
      if (to.partitions == 0 && to.calls->ended() == nullptr)
        co_await to.opened.next();
      if (const auto* const why = to.calls->ended())
        fail_output(at, *why);
      else if (output.partition >= to.partitions)
        fail({ec::unknown_partition, "topic \"" + output.topic + "\" has partitions 0 to " +
                                         std::to_string(to.partitions - 1) + ", not " +
                                         std::to_string(output.partition)});
      outputs_[{to.topic, output.partition}].push_back(at);
    }
  }

  void fail_output(std::size_t at, const failure& why) {
    fail(why);
    if (why.code == ec::unknown_topic)
      report_.missing_topic = plan_.outputs[at].topic;
    writers_[at]->is_stale |= why.code == ec::unknown_topic || why.code == ec::timed_out;
  }

  [[nodiscard]] std::vector<listed_part> parts() const {
    std::vector<listed_part> all;
    all.reserve(outputs_.size() + plan_.inputs.size());
    for (const auto& [partition, outputs] : outputs_)
      all.push_back({partition, plan_.outputs[outputs.front()].topic});
    std::set<partition_id> inputs;
    for (const auto& each : plan_.inputs)
      if (!outputs_.contains(each.partition) && inputs.insert(each.partition).second)
        all.push_back({each.partition, each.topic});
    return all;
  }

  task<> begin() {
    auto asked = runner_.homes_.call_home(
        {.what = transaction_request::kind::begin,
         .name = plan_.key,
         .user = plan_.user,
         .protocol = std::string{edge_protocol_names.at(static_cast<std::size_t>(plan_.protocol))},
         .timeout = plan_.timeout + commit_margin,
         .parts = parts(),
         .request = plan_.request});
    auto begun = co_await asked;
    if (!begun)
      co_return fail(begun.error());
    report_.id = id_ = begun->id;
    if (begun->state == transaction_state::committed) {
      report_.state = begun->state;
      report_.receipts = std::move(begun->receipts);
      report_.is_repeated = true;
    }
  }

  // ---- Parts

  void start(task<> step) { steps_.emplace_back(counted(std::move(step))).start(); }
  task<> counted(task<> step) {
    ++running_;
    co_await step;
    if (--running_ == 0)
      idle_.notify();
  }
  task<> steps_done() {
    if (running_ > 0)
      co_await idle_.next();
    steps_.clear();
  }

  void vote(partition_id partition, log_index at) {
    auto& highest = votes_[partition];
    highest = std::max(highest, at);
  }

  [[nodiscard]] pending<session_answer> send(std::size_t at) const {
    const auto& output = plan_.outputs[at];
    pending<session_answer> answer{on_};
    std::optional<lent_thread> here;
    if (!is_compressed(output.batch.view()))
      here.emplace(output.batch.size());
    writers_[at]->calls->write_part(
        id_, {output.partition, {}, {}, output.batch, true, output.routed_by}, answer.callback());
    return answer;
  }

  task<> write(partition_id partition) {
    const auto& outputs = outputs_.at(partition);
    milliseconds pause{};
    for (auto at = outputs.begin(); at != outputs.end() && !failure_;) {
      const auto sent = send(*at);
      const auto timer = limit(sent);
      const auto answer = co_await sent;
      const auto* const outcome = std::get_if<publish_outcome>(&answer);
      const auto& why = outcome != nullptr ? outcome->why : std::get<failure>(answer);
      if (outcome != nullptr && why.code == ec::none) {
        vote(partition, outcome->entry.index);
        report_.stored += outcome->messages;
        const auto routed_by = plan_.outputs[*at].routed_by;
        report_.receipts[*at++] = {outcome->first, outcome->entry, routed_by};
        continue;
      }
      pause = transaction_retries.after(pause);
      if (why.effect != request_effect::not_applied || !passes_soon(why) ||
          !writers_[*at]->calls->is_open() || on_.now() + pause >= deadline_)
        co_return fail_output(*at, why);
      co_await on_.sleep(pause);
    }
  }

  void start_holds() {
    report_.has_used_leases = !plan_.inputs.empty();
    for (const auto& each : plan_.inputs)
      start(hold(&each));
  }

  task<> hold(const transaction_input* input) {
    const pending<result<settle_outcome>> answer{on_};
    input->hold(id_, answer.callback());
    const auto timer = limit(answer);
    const auto held = co_await answer;
    if (!held || held->why.code != ec::none)
      fail(held ? held->why : held.error());
    else if (held->lost.empty() && held->held != log_index{})
      vote(input->partition, held->held);
    else
      fail({ec::lease_lost, "the lease of a message of " +
                                partition_text(input->topic, input->partition.number) +
                                " has ended: it is settled already, or will be delivered again"});
  }

  // ---- The decision

  [[nodiscard]] transaction_request decision() const {
    transaction_request request{
        .what = transaction_request::kind::decide, .id = id_, .name = plan_.key};
    request.commits = !failure_;
    request.awaits_parts = plan_.pace == transaction_pace::stepwise;
    for (const auto& [partition, index] : votes_)
      request.votes.push_back({partition, index});
    if (!plan_.key.empty())
      request.receipts = report_.receipts;
    return request;
  }

  /// A rollback that does not arrive is left to the home's timeout.
  task<> decide() {
    const auto request = decision();
    const auto until = on_.now() + (request.commits ? plan_.timeout : rollback_timeout);
    for (auto pause = transaction_retries.first;; pause = transaction_retries.after(pause)) {
      const auto asked = runner_.homes_.call(id_.home, request);
      const auto told = co_await asked;
      if (told)
        co_return take(*told);
      if (!retry_can_help(told.error().code) || on_.now() + pause >= until) {
        if (request.commits) {
          report_.state = transaction_state::unknown;
          failure_ = told.error();
        }
        co_return;
      }
      co_await on_.sleep(pause);
    }
  }

  void take(const transaction_response& told) {
    if (told.state == transaction_state::rolled_back && told.is_replaced) {
      is_replaced_ = true;
      failure_ = {ec::overloaded,
                  "a repeat of the request is in progress: repeat it for the outcome"};
    }
    if (failure_)
      return;
    report_.state = told.state;
    if (told.state == transaction_state::rolled_back)
      failure_ = {ec::already_decided,
                  "the transaction has timed out, or an operator has rolled it back"};
    else if (told.state != transaction_state::committed)
      failure_ = {ec::in_doubt, "the transaction's home has lost it: an operator has to decide it"};
  }

  transaction_runner& runner_;
  loop& on_;
  const transaction_plan plan_;
  const milliseconds deadline_;
  transaction_report report_;
  bool is_replaced_ = false; ///< another request has the key, and may commit

  // Of the current attempt.
  transaction_id id_;
  std::optional<failure> failure_;
  std::vector<std::shared_ptr<writer>> writers_;             ///< for each output
  std::map<partition_id, std::vector<std::size_t>> outputs_; ///< their places in the plan
  std::map<partition_id, log_index> votes_;
  signal idle_{on_};
  std::size_t running_ = 0;
  std::vector<task<>> steps_;
};

void transaction_runner::run(transaction_plan plan, callback<transaction_report> then) {
  loop_.spawn(run_and_report(std::move(plan), std::move(then)));
}

task<> transaction_runner::run_and_report(transaction_plan plan,
                                          callback<transaction_report> then) {
  operation running{*this, std::move(plan)};
  auto report = co_await running.run();
  loop_.later([then, report = std::move(report)] { then(report); });
}

auto transaction_runner::writer_for(const transaction_plan& plan, const transaction_output& output)
    -> std::shared_ptr<writer> {
  auto& known = writers_[{output.topic, output.id, plan.producer, plan.user, plan.sender}];
  if (!known || known->is_stale || known->calls->ended() != nullptr ||
      loop_.node().partitions_of(known->topic, 0) > known->partitions)
    known = std::make_shared<writer>(loop_, open_producer_call{.topic = output.topic,
                                                               .name = plan.producer,
                                                               .id = output.id,
                                                               .transaction_owner = plan.user,
                                                               .sender = plan.sender,
                                                               .is_for_parts = true});
  known->used_at = loop_.now();
  return known;
}

void transaction_runner::tick() {
  std::erase_if(writers_, [now = loop_.now()](const auto& each) {
    return each.second->calls->ended() != nullptr ||
           now - each.second->used_at > part_writer_idle_max;
  });
}

} // namespace waybill::frontend
