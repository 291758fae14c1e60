// Brings the batches of one request to their leaders, and repeats them where that is safe.
#include "net/frontend/request_operations.hpp"

#include "actors/admin/topic_requests.hpp"
#include "storage/model/backoff.hpp"
#include "storage/model/request_names.hpp"

#include <algorithm>

namespace waybill::frontend {

/// What one login's requests to a topic share for a moment: its lookup, and the producers of
/// requests without deduplication.
struct recent_topic {
  resolved_ptr topic;
  table_ptr users;                ///< by which the login was authorized
  std::uint64_t topics_ended = 0; ///< the node's count before the lookup
  std::map<std::uint32_t, std::shared_ptr<producer>> producers{}; ///< by their one partition
};

namespace {

/// A batch for a leader that has died has an unknown outcome, while an opening can be repeated. So
/// a producer is reused only shortly after its opening has shown that the leader lives.
constexpr milliseconds reuse_duration{200};
constexpr std::size_t reused_producers_max = 64; ///< of one `recent_topic`
constexpr backoff request_retries{milliseconds{2}, milliseconds{200}};

using batch_list = std::vector<request_batch*>;

bool is_leader_change(const failure& why) { return why.remedy == failure_remedy::find_leader; }

/// Somebody else has opened the name, or sent under it, since this attempt's opening.
bool is_holder_change(const failure& why) {
  return why.remedy == failure_remedy::reopen || why.code == ec::fenced;
}

/// @returns why the batch is not confirmed
std::optional<failure> record_answer(request_batch& batch, const result<publish_outcome>& answer) {
  const auto& why = answer ? answer->why : answer.error();
  if (why.code == ec::none) {
    batch.confirmed = *answer;
    return std::nullopt;
  }
  if (why.code == ec::partitions_changed) {
    batch.is_outdated = true;
    return std::nullopt;
  }
  batch.may_be_stored |= why.effect == request_effect::unknown;
  return why;
}

std::string recent_key(const client_login& login, const std::string& topic) {
  const auto& who = login.who;
  return topic + '\n' + who.user + '\n' + login.address + '\n' + std::string{to_string(who.by)} +
         (login.has_tls ? 't' : '-') + (who.is_here ? 'h' : '-') +
         std::to_string(who.ends.time_since_epoch().count()) + '\n' + who.proof;
}

class publish_operation {
public:
  publish_operation(request_scope& scope, client_login login, request_to_publish request)
      : scope_{scope}, on_{scope.on}, login_{std::move(login)}, request_{std::move(request)},
        key_{recent_key(login_, request_.topic)}, deadline_{on_.now() + request_timeout} {}

  task<publish_report> run() {
    std::optional<failure> error;
    const bool is_recent = find_recent();
    if (is_recent)
      error = co_await send_request();
    if (!is_recent || (error && is_lookup_outdated(*error))) {
      batches_.clear();
      error = co_await look_up();
      if (!error)
        error = co_await send_request();
    }
    publish_report report{std::move(error), std::move(batches_)};
    co_return report;
  }

private:
  // ---- The topic

  bool find_recent() {
    if (const auto found = scope_.recent_topics.find(key_); found != scope_.recent_topics.end())
      recent_ = found->second.lock();
    return recent_ && recent_->users == on_.node().access.users->table() &&
           recent_->topics_ended == on_.node().topics_ended();
  }

  /// The topic may have been replaced by another of its name.
  [[nodiscard]] bool is_lookup_outdated(const failure& why) const {
    return (why.code == ec::unknown_topic || why.code == ec::unknown_partition) &&
           std::ranges::none_of(batches_, [](const request_batch& each) {
             return each.confirmed || each.may_be_stored;
           });
  }

  /// A request that reuses a producer needs no client of its own.
  std::optional<failure> open_client() {
    if (client_)
      return std::nullopt;
    auto opened = client_context::open(on_, login_, scope_.options);
    if (!opened)
      return opened.error();
    client_ = *std::move(opened);
    return std::nullopt;
  }

  /// Fails `answer` at the request's deadline, unless the result is released before.
  template <class Answer>
  std::shared_ptr<void> limit(const pending<Answer>& answer) const {
    return on_.start_timer(std::max(deadline_ - on_.now(), request_retries.longest), [answer] {
      answer.give(failure{ec::timed_out, call_timeout{}.detail});
    });
  }

  task<std::optional<failure>> look_up() {
    auto users = on_.node().access.users->table();
    const auto topics_ended = on_.node().topics_ended();
    if (auto why = open_client())
      co_return why;
    const pending<result<resolved_ptr>> answer{on_};
    client_->ask(model::resolve_topic_request{request_.topic}, answer.callback());
    const auto timer = limit(answer);
    const auto found = co_await answer;
    if (!found)
      co_return found.error();
    remember({*found, std::move(users), topics_ended});
    co_return std::nullopt;
  }

  void remember(recent_topic topic) {
    recent_ = std::make_shared<recent_topic>(std::move(topic));
    scope_.recent_topics[key_] = recent_;
    on_.after(reuse_duration, [&all = scope_.recent_topics, key = key_, own = recent_] {
      own->producers.clear();
      if (const auto found = all.find(key); found != all.end() && found->second.lock() == own)
        all.erase(found);
    });
  }

  [[nodiscard]] bool is_still_recent() const {
    const auto found = scope_.recent_topics.find(key_);
    return found != scope_.recent_topics.end() && found->second.lock() == recent_;
  }

  void forget_recent() {
    recent_->producers.clear();
    if (is_still_recent())
      scope_.recent_topics.erase(key_);
  }

  /// A repeat with deduplication finds the same one.
  std::uint32_t home_partition() {
    const auto& topic = *recent_->topic;
    if (request_.repeats == deduplication::none)
      return partition_with_leader(topic, scope_.next_partition++);
    return partition_of_key(request_.producer, count_);
  }

  /// A partition may get another batch of the request for each count, so each has its own name.
  [[nodiscard]] std::string producer_name() const {
    if (request_.repeats == deduplication::none || count_ == recent_->topic->counts.front())
      return request_.producer;
    const auto suffix = ".of-" + std::to_string(count_);
    const auto hash = hash_of(request_.producer + suffix);
    if (request_.repeats == deduplication::by_key)
      return request_producer_of(hash);
    return request_.producer.substr(0, 96) + "." + to_string(hash).substr(0, 16) + suffix;
  }

  // ---- Sending

  /// A request that may be a repeat goes through all counts that the topic has had. Under each, a
  /// batch is either stored, or refused for good and left to the next.
  task<std::optional<failure>> send_request() {
    count_ = 0;
    stored_.clear();
    for (auto pause = request_retries.first;;) {
      const auto counts = recent_->topic->counts;
      const auto next = std::ranges::upper_bound(counts, count_);
      std::optional<failure> why;
      if (next != counts.end()) {
        count_ = request_.repeats == deduplication::none ? counts.back() : *next;
        why = co_await send_by_count();
        if (count_ == counts.back() && std::ranges::none_of(batches_, &request_batch::is_outdated))
          co_return why;
      } else if (on_.now() + pause >= deadline_) {
        why = {ec::partitions_changed,
               "the topic has grown, and this node has not heard of it yet; try again"};
      } else {
        const auto id = recent_->topic->id;
        co_await on_.sleep(pause);
        pause = request_retries.after(pause);
        why = co_await look_up();
        if (!why && recent_->topic->id != id)
          why = {ec::unknown_topic, "the topic was deleted"};
      }
      if (why)
        co_return why;
    }
  }

  /// A key is bound to its messages in its home partition, before any other partition gets them. So
  /// other messages under the same key are refused, wherever they would go.
  task<std::optional<failure>> send_by_count() {
    const auto topic = recent_->topic;
    for (const auto& each : batches_)
      if (each.confirmed)
        stored_.insert(each.positions.begin(), each.positions.end());
    auto formed = request_.split(
        {count_, home_partition(), topic->kafka.partitioner, topic->counts.back(), &stored_});
    if (!formed)
      co_return formed.error();
    std::erase_if(batches_, [](const request_batch& each) { return !each.confirmed; });
    std::ranges::move(*formed, std::back_inserter(batches_));
    const auto all = std::span{batches_}.last(formed->size());
    const bool is_home_empty = all.front().positions.empty();
    takes_over_ = false;
    if (request_.repeats != deduplication::by_key || count_ != topic->counts.front()) {
      const auto filled = all.subspan(is_home_empty ? 1 : 0);
      co_return co_await send_batches(filled);
    }
    takes_over_ = is_home_empty; // the opening then claims the key
    auto why = co_await send_batches(all.first(1));
    if (!why && all.front().is_outdated) {
      std::vector<request_batch> claim{{all.front().partition}};
      takes_over_ = true;
      why = co_await send_batches(claim);
    }
    takes_over_ = false;
    if (why)
      co_return why;
    co_return co_await send_batches(all.subspan(1));
  }

  [[nodiscard]] numbered_batch numbered(const request_batch& batch, batch_number previous) const {
    return {batch.partition,
            request_.number,
            previous,
            batch.bytes,
            request_.is_prepared,
            count_,
            count_ < recent_->topic->counts.back()};
  }

  task<std::optional<failure>> send_batches(std::span<request_batch> batches) {
    const bool is_numbered = request_.repeats == deduplication::by_number;
    for (auto pause = request_retries.first;;) {
      batch_list left;
      for (auto& each : batches)
        if (!each.confirmed && !each.is_outdated &&
            left.size() < on_.node().bounds().net.in_flight_max)
          left.push_back(&each);
      if (left.empty())
        co_return std::nullopt;
      auto why = co_await attempt(left);
      if (!why)
        continue;
      forget_recent();
      const bool opens_again = is_numbered && is_holder_change(*why);
      const bool could_duplicate = request_.repeats == deduplication::none &&
                                   std::ranges::any_of(left, &request_batch::may_be_stored);
      if ((!opens_again && !is_leader_change(*why)) || could_duplicate || scope_.is_stopping ||
          on_.now() + pause >= deadline_)
        co_return why;
      if (is_numbered) // all nodes are one holder, which fences only an RPC client
        takes_over_ = opens_again && why->code != ec::out_of_order;
      co_await on_.sleep(pause);
      pause = request_retries.after(pause);
    }
  }

  [[nodiscard]] bool may_share(const batch_list& batches) const {
    return request_.repeats == deduplication::none && batches.size() == 1;
  }

  /// Null: there is none. Each request that holds a producer has one batch in flight.
  [[nodiscard]] std::shared_ptr<producer> shared_producer(const batch_list& batches) const {
    const auto found = recent_->producers.find(batches.front()->partition);
    if (!may_share(batches) || found == recent_->producers.end() || !found->second->is_open() ||
        std::cmp_greater(found->second.use_count(), on_.node().bounds().net.in_flight_max))
      return nullptr;
    return found->second;
  }

  std::shared_ptr<producer> open_producer(const batch_list& batches,
                                          const pending<result<producer_info>>& opened) const {
    const bool is_numbered = request_.repeats == deduplication::by_number;
    open_producer_call call{.topic = request_.topic,
                            .name = producer_name(),
                            .take_over = takes_over_,
                            .id = recent_->topic->id};
    if (is_numbered) {
      call.instance = hash_of(request_.producer).low | 1;
      call.named = naming::chosen;
    } else if (request_.repeats == deduplication::by_key) {
      call.instance = request_.number.value;
    }
    for (const auto* const each : batches)
      call.partitions.push_back(each->partition);
    return client_->open_producer(
        std::move(call),
        {.timeout = {request_timeout}, .has_node_name = !is_numbered, .is_memory_reserved = true},
        opened.callback());
  }

  task<std::optional<failure>> attempt(batch_list batches) {
    if (const auto shared = shared_producer(batches)) {
      const pending<result<publish_outcome>> answer{on_};
      auto& batch = *batches.front();
      shared->publish(numbered(batch, {}), answer.callback());
      const auto outcome = co_await answer;
      co_return record_answer(batch, outcome);
    }
    if (auto why = open_client())
      co_return why;
    const pending<result<producer_info>> opening{on_};
    const auto own = open_producer(batches, opening);
    auto timer = limit(opening);
    const auto opened = co_await opening;
    timer.reset();
    if (!opened)
      co_return opened.error();
    const auto first = batches.front()->partition;
    if (may_share(batches) && opened->partitions[first].why.code == ec::none && is_still_recent() &&
        recent_->producers.size() < reused_producers_max)
      recent_->producers.emplace(first, own);
    co_return co_await publish_all(*own, *opened, batches);
  }

  task<std::optional<failure>> publish_all(producer& through, const producer_info& opened,
                                           const batch_list& batches) {
    std::optional<failure> error;
    std::vector<std::pair<request_batch*, pending<result<publish_outcome>>>> sent;
    for (auto* const each : batches) {
      const auto& partition = opened.partitions[each->partition];
      if (partition.why.code != ec::none) {
        error = partition.why;
      } else if (each->positions.empty()) {
        each->confirmed.emplace(); // the opening has claimed the key
      } else {
        const auto previous =
            std::min(partition.last.number, batch_number{request_.number.value - 1});
        sent.emplace_back(each, pending<result<publish_outcome>>{on_});
        through.publish(numbered(*each, previous), sent.back().second.callback());
      }
    }
    for (const auto& each : sent) {
      const auto outcome = co_await each.second;
      auto why = record_answer(*each.first, outcome);
      if (why && (!error || !is_leader_change(*why)))
        error = std::move(why);
    }
    co_return error;
  }

  request_scope& scope_;
  loop& on_;
  const client_login login_;
  const request_to_publish request_;
  const std::string key_; ///< of `recent_`
  const milliseconds deadline_;
  client_context::pointer client_;
  std::shared_ptr<recent_topic> recent_;
  std::vector<request_batch> batches_;
  bool takes_over_ = false;
  std::uint32_t count_ = 0;      ///< of partitions, by which the last batches were formed
  std::set<std::size_t> stored_; ///< the positions that are confirmed under earlier counts
};

} // namespace

std::uint32_t partition_with_leader(const resolved_topic& topic, std::uint32_t turn) {
  const auto count = static_cast<std::uint32_t>(topic.partitions.size());
  auto next = turn % count;
  for (std::uint32_t tried = 0; tried < count && !topic.partitions[next].has_leader; ++tried)
    next = (next + 1) % count;
  return next;
}

task<publish_report> run_publish(request_scope& scope, client_login login,
                                 request_to_publish request) {
  publish_operation operation{scope, std::move(login), std::move(request)};
  co_return co_await operation.run();
}

} // namespace waybill::frontend
