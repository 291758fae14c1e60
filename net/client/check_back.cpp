// Check-back: lists undecided messages, asks the application about each, and sends its answers.
#include "net/client/client_impl.hpp"

namespace waybill {

namespace {

/// Answers are sent after each page, so a slow checker delays only a few of them.
constexpr std::uint32_t checked_together = 100;

class transaction_check {
public:
  struct surroundings {
    admin_api& api;
    const client_parts::core& core;
    std::function<bool()> is_stopped;
  };

  transaction_check(surroundings with, const std::string& topic, const std::string& group,
                    const transaction_checker& checker, const check_back_options& options)
      : with_{std::move(with)}, topic_{topic}, which_{group, options.older, {}}, checker_{checker},
        options_{options} {}

  /// Goes through all partitions that answer. @returns why one did not, if that may pass
  /// @throws client_error if it cannot pass
  std::optional<failure> pass() {
    std::optional<failure> trouble;
    std::vector<partition_info> partitions;
    attempt(trouble, [&] { partitions = with_.api.describe_topic(topic_).partitions; });
    for (const auto& each : partitions) {
      if (each.state == "leading" || options_.once)
        attempt(trouble, [&] { check_partition(each.number); });
      else // waiting for a leader would hold up the other partitions
        trouble = failure{ec::not_leader, partition_text(topic_, each.number) + " has no leader"};
      if (trouble && trouble->code == ec::unreachable)
        break;
    }
    return trouble;
  }

  [[nodiscard]] const check_back_counts& counts() const { return counts_; }

private:
  static void attempt(std::optional<failure>& trouble, const std::function<void()>& step) {
    try {
      step();
    } catch (const client_error& e) {
      if (!retry_can_help(e.code()))
        throw;
      trouble = e.as_failure();
    }
  }

  void check_partition(std::uint32_t partition) {
    for (undecided_page page{.more = true}; page.more && !with_.is_stopped();) {
      page = with_.api.list_undecided(topic_, partition, which_, page.next, checked_together);
      std::vector<receipt_decision> decisions;
      std::vector<result<transaction_outcome>> answers;
      for (const auto& each : page.transactions) {
        if (with_.is_stopped())
          break;
        const auto& answer = answers.emplace_back(ask_checker(each));
        decisions.push_back({each.receipt, answer ? *answer : transaction_outcome::unknown});
      }
      const auto results = with_.api.decide(decisions);
      for (std::size_t i = 0; i < results.size(); ++i)
        report(page.transactions[i], decisions[i].outcome,
               answers[i] ? results[i] : result<void>{answers[i].error()});
    }
  }

  [[nodiscard]] result<transaction_outcome> ask_checker(const undecided& transaction) const {
    try {
      return checker_(transaction);
    } catch (const std::exception& e) {
      return failure{ec::rejected, e.what()};
    } catch (...) {
      return failure{ec::rejected, "the checker threw something that is no std::exception"};
    }
  }

  void report(const undecided& transaction, transaction_outcome outcome,
              const result<void>& decided) {
    if (!decided)
      ++counts_.failed;
    else if (outcome == transaction_outcome::commit)
      ++counts_.committed;
    else if (outcome == transaction_outcome::rollback)
      ++counts_.rolled_back;
    else
      ++counts_.unknown;
    if (options_.checked)
      options_.checked(transaction, outcome, decided);
    else if (!decided)
      with_.core.log("the check-back of " + to_string(transaction.receipt) +
                     " failed: " + decided.error().detail);
  }

  const surroundings with_;
  const std::string& topic_;
  const undecided_options which_;
  const transaction_checker& checker_;
  const check_back_options& options_;
  check_back_counts counts_;
};

} // namespace

check_back_counts client::check_back(const std::string& topic, const std::string& group,
                                     const transaction_checker& checker,
                                     const check_back_options& options) {
  // An empty group would list the transactions of other programs, which the checker cannot know.
  if (group.empty() || !checker || options.interval <= milliseconds{0} ||
      options.older < milliseconds{0})
    throw client_error{{ec::bad_argument, "a check-back needs a producer group, a checker, an "
                                          "interval above 0 and an age of 0 or more"}};
  const auto stops_within = [this](milliseconds timeout) {
    std::unique_lock lock{impl_->mutex};
    return impl_->stopped.wait_for(lock, timeout, [this] { return impl_->is_stopped; });
  };
  const auto is_stopped = [&stops_within] { return stops_within(milliseconds{0}); };
  transaction_check check{{*this, *impl_->core, is_stopped}, topic, group, checker, options};
  for (bool was_troubled = false; !is_stopped();) {
    const auto trouble = check.pass();
    if (trouble && options.once)
      throw client_error{*trouble};
    if (trouble && !was_troubled) // one line for each outage
      impl_->core->log("the check-back of topic '" + topic +
                       "' will try again: " + trouble->detail);
    was_troubled = trouble.has_value();
    if (options.once || stops_within(options.interval))
      break;
  }
  return check.counts();
}

} // namespace waybill
