// A transaction's batches and repeats. While an attempt may have committed, the request stays as it
// is. After a sure rollback it gets a new number, and may be formed anew.
#include "net/client/transact.hpp"

#include "net/client/ask.hpp"
#include "net/client/batch.hpp"
#include "storage/model/backoff.hpp"

namespace waybill::client_parts {

namespace {

constexpr backoff transaction_pauses{milliseconds{2}, milliseconds{200}};
/// More than a producer's, because the node commits a partition's batches one after the other.
constexpr std::size_t transaction_batch_words = (1U << 20) / sizeof(capnp::word);

/// Full queues and disks are left to the caller.
bool is_transient(const failure& why) {
  return is_searching(why) || why.code == ec::partitions_changed || why.code == ec::overloaded ||
         why.code == ec::timed_out;
}

class transaction_run {
public:
  transaction_run(std::shared_ptr<core> owner, const transaction_acks& acks,
                  const std::vector<topic_message>& outputs, const transaction_options& options)
      : core_{std::move(owner)}, cache_{*core_->transactions}, outputs_{outputs},
        request_{acks, options, cache_.take_key()} {}

  transaction_result run() {
    auto outcome = send_request();
    for (bool has_refreshed = false; outcome.state == transaction_state::rolled_back;) {
      const auto code = outcome.why.code;
      const bool may_be_stale = code == ec::unknown_topic || code == ec::unknown_partition;
      if (may_be_stale || code == ec::partitions_changed)
        cache_.forget_topics();
      const bool may_help =
          may_be_stale ? !std::exchange(has_refreshed, true) : is_transient(outcome.why);
      if (!may_help || (!outcome.holds_inputs && !request_.acks.ranges.empty()) || !pause())
        break;
      outcome = send_request();
    }
    if (outcome.state != transaction_state::unknown)
      cache_.return_key(std::move(request_.key));
    if (outcome.is_committed())
      outcome.receipts = confirm(outcome.receipts);
    outcome.holds_inputs &=
        outcome.state == transaction_state::rolled_back && !request_.acks.ranges.empty();
    return outcome;
  }

private:
  struct batch_content {
    std::vector<const outgoing_message*> messages;
    std::size_t words = empty_batch_words;
    batch_waits waits;
  };
  struct topic_batches {
    output_topic topic;
    std::map<std::uint32_t, std::size_t> last{}; ///< by partition: the index of its last batch
  };

  /// @returns false: no time is left for another attempt
  bool pause() {
    pause_ = transaction_pauses.after(pause_);
    if (steady_clock::now() + 2 * pause_ >= deadline_)
      return false;
    std::this_thread::sleep_for(pause_);
    return true;
  }

  transaction_result send_request() {
    if (const auto why = form_batches())
      return refused_transaction(*why);
    ++request_.key.number;
    request_.attempt = 1;
    auto first = send_attempt(*core_, request_, deadline_);
    if (!first)
      return refused_transaction(first.error());
    auto outcome = *std::move(first);
    while (outcome.state == transaction_state::unknown) {
      outcome.why = perhaps_applied(outcome.why);
      if (outcome.why.remedy == failure_remedy::give_up || !pause())
        break;
      ++request_.attempt;
      if (auto next = send_attempt(*core_, request_, deadline_)) {
        next->holds_inputs &= outcome.holds_inputs;
        outcome = *std::move(next);
      } else {
        outcome.why = next.error();
      }
    }
    return outcome;
  }

  std::optional<failure> form_batches() {
    request_.batches.clear();
    contents_.clear();
    batch_of_.clear();
    words_ = 0;
    std::map<std::string_view, topic_batches> topics;
    for (const auto& each : outputs_) {
      auto known = topics.find(each.topic);
      if (known == topics.end()) {
        const auto found = cache_.topic(core_, each.topic);
        if (!found)
          return found.error();
        known = topics.emplace(each.topic, topic_batches{*found}).first;
      }
      if (auto why = add(each, known->second))
        return why;
    }
    for (std::size_t at = 0; at < contents_.size(); ++at)
      request_.batches[at].bytes = encode_messages(contents_[at].messages, contents_[at].words);
    return std::nullopt;
  }

  std::optional<failure> add(const topic_message& output, topic_batches& to) {
    const auto& m = output.message;
    const auto& topic = to.topic;
    if (auto why = objection_to_message(m, bytes_of(m), topic.limits))
      return why;
    const auto words = words_of(m);
    words_ += words;
    if (words_ * sizeof(capnp::word) > topic.limits.batch_bytes_max)
      return failure{ec::batch_too_large, "the transaction is larger than the node accepts (" +
                                              std::to_string(topic.limits.batch_bytes_max) +
                                              " bytes): put fewer messages into it"};
    const auto partition = m.partition.value_or(
        m.key.empty() ? topic.turn % topic.partitions
                      : partition_of_key(m.key, topic.partitions, topic.partitioner));
    const auto wait = wait_of(m.deliver_at, m.delay);
    auto& at = to.last.try_emplace(partition, contents_.size()).first->second;
    if (at == contents_.size() || contents_[at].words + words > transaction_batch_words ||
        contents_[at].messages.size() >= topic.limits.batch_messages_max ||
        !contents_[at].waits.admits(wait)) {
      at = contents_.size();
      contents_.emplace_back();
      request_.batches.push_back({output.topic, topic.id, partition, {}, topic.partitions});
    }
    contents_[at].messages.push_back(&m);
    contents_[at].words += words;
    contents_[at].waits.add(wait);
    batch_of_.push_back(at);
    return std::nullopt;
  }

  /// @param next the receipt of each batch's first message @returns those of all outputs
  [[nodiscard]] std::vector<receipt> confirm(std::vector<receipt> next) const {
    if (auto* const books = core_->books())
      for (std::size_t at = 0; at < next.size(); ++at) {
        const auto& first = next[at];
        books->add(
            {first.topic, first.partition, {}, first.entry.written.value, 0},
            {first.offset, message_offset{first.offset.value + contents_[at].messages.size()}});
      }
    std::vector<receipt> all;
    all.reserve(batch_of_.size());
    for (const auto at : batch_of_) {
      all.push_back(next[at]);
      ++next[at].offset.value;
    }
    return all;
  }

  const std::shared_ptr<core> core_;
  transaction_cache& cache_;
  const std::vector<topic_message>& outputs_;
  const steady_time deadline_ = steady_clock::now() + core_->options.call_timeout;
  milliseconds pause_{};
  transaction_attempt request_;
  std::vector<batch_content> contents_; ///< for each batch of the request
  std::vector<std::size_t> batch_of_;   ///< for each output
  std::size_t words_ = 0;               ///< of all outputs
};

} // namespace

transaction_key transaction_cache::take_key() {
  const std::lock_guard lock{mutex_};
  if (keys_.empty())
    return {random_name()};
  auto key = std::move(keys_.back());
  keys_.pop_back();
  return key;
}

void transaction_cache::return_key(transaction_key key) {
  const std::lock_guard lock{mutex_};
  keys_.push_back(std::move(key));
}

result<output_topic> transaction_cache::topic(const std::shared_ptr<core>& owner,
                                              const std::string& name) {
  std::unique_lock lock{mutex_};
  if (const auto known = topics_.find(name); known != topics_.end()) {
    ++known->second.turn;
    return known->second;
  }
  lock.unlock();
  const auto answer = send_call(owner, model::erased(model::describe_topic_request{name})).answer;
  if (!answer)
    return answer.error();
  const auto info = answer_as<topic_info>(*answer);
  output_topic found{.id = info.id,
                     .partitions = std::max(static_cast<std::uint32_t>(info.partitions.size()), 1U),
                     .partitioner = info.kafka.partitioner,
                     .turn = static_cast<std::uint32_t>(random_number())};
  owner->run_there([&owner, &found] { found.limits = owner->net()->limits(); });
  lock.lock();
  if (topics_.size() >= topics_max)
    topics_.clear();
  return topics_[name] = found;
}

void transaction_cache::forget_topics() {
  const std::lock_guard lock{mutex_};
  topics_.clear();
}

transaction_result transact(const std::shared_ptr<core>& owner, const transaction_acks& acks,
                            const std::vector<topic_message>& outputs,
                            const transaction_options& options) {
  owner->must_not_be_on_loop("a transaction");
  return transaction_run{owner, acks, outputs, options}.run();
}

} // namespace waybill::client_parts
