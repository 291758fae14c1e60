// A producer's commits and rollbacks. The first decision for a partition goes at once; those that
// come while it is under way go together in the next call.
#include "net/client/producer_impl.hpp"

#include "net/client/wire_values.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace waybill {

using client_parts::steady_clock;

namespace {

constexpr std::size_t waiting_decisions_max = 100'000;

void write_decision(wire::Decision::Builder to, const receipt& prepared,
                    transaction_outcome outcome) {
  to.setOffset(prepared.offset.value);
  to.setCommit(outcome == transaction_outcome::commit);
  auto entry = to.initEntry();
  entry.setIndex(prepared.entry.index.value);
  entry.setEpoch(prepared.entry.written.value);
  entry.setHashHigh(prepared.entry.hash.high);
  entry.setHashLow(prepared.entry.hash.low);
}

} // namespace

// ---- callers ------------------------------------------------------------------------------------

/// Under the lock.
std::optional<failure> producer::impl::decision_objection(const receipt& prepared) const {
  if (prepared.topic != topic_ || prepared.partition >= lanes_.size())
    return failure{ec::bad_argument, "the receipt " + to_string(prepared) + " is not of topic '" +
                                         topic_ + "': use the producer that has prepared it"};
  if (!takes_decisions_)
    return closed_failure();
  if (waiting_decisions_ >= waiting_decisions_max)
    return failure{ec::overloaded, std::to_string(waiting_decisions_max) +
                                       " decisions wait for the node: repeat this one later"};
  return std::nullopt;
}

void producer::impl::decide(const receipt& prepared, transaction_outcome outcome,
                            decision_done done) {
  std::unique_lock lock{mutex_};
  if (const auto why = decision_objection(prepared)) {
    lock.unlock();
    return guarded([&] { done(*why, kept_.take(prepared)); });
  }
  // A `flush` that waits for a prepare also waits for the decision that its callback makes.
  const auto round = core_->on_loop() ? confirming_round_.value_or(round_) : round_;
  ++unsettled_[round];
  ++waiting_decisions_;
  new_decisions_.push_back({prepared, outcome, std::move(done),
                            steady_clock::now() + options_.retry.delivery_timeout, round});
  if (new_decisions_.size() == 1)
    core_->post([self = shared_from_this()] { self->collect_decisions(); });
}

// ---- sending ------------------------------------------------------------------------------------

void producer::impl::collect_decisions() {
  std::unique_lock lock{mutex_};
  auto fresh = std::exchange(new_decisions_, {});
  lock.unlock();
  std::set<std::uint32_t> partitions;
  for (auto& each : fresh) {
    partitions.insert(each.prepared.partition);
    decision_lanes_[each.prepared.partition].waiting.push_back(std::move(each));
  }
  for (const auto partition : partitions)
    pump_decisions(partition);
}

void producer::impl::pump_all_decisions() {
  std::vector<std::uint32_t> partitions;
  for (const auto& [partition, its] : decision_lanes_)
    partitions.push_back(partition);
  for (const auto partition : partitions)
    pump_decisions(partition);
}

void producer::impl::pump_decisions(std::uint32_t partition) {
  const auto now = steady_clock::now();
  expire_decisions(partition, now);
  // A callback may have closed the producer.
  if (is_finished_ || (core_->net() && !send_decisions(partition, now)))
    decision_lanes_.erase(partition);
}

void producer::impl::expire_decisions(std::uint32_t partition, steady_time now) {
  auto& d = decision_lanes_[partition];
  decision_list late;
  for (; !d.waiting.empty() && d.waiting.front().deadline <= now; d.waiting.pop_front())
    late.push_back(std::move(d.waiting.front()));
  if (late.empty())
    return;
  const auto last = d.trouble.value_or(failure{ec::timed_out, "earlier decisions have no answer"});
  settle_decisions(
      std::move(late),
      failure{last.code, "a decision for " + partition_text(topic_, partition) +
                             " was not confirmed within " +
                             client_parts::span_text(options_.retry.delivery_timeout) +
                             ", and may or may not hold, so repeat it: " + last.detail});
}

/// @returns whether the partition has any decisions left
bool producer::impl::send_decisions(std::uint32_t partition, steady_time now) {
  auto& d = decision_lanes_[partition];
  const auto may_call = [&] {
    const bool is_full = d.waiting.size() >= wire::request_items_max;
    return !d.waiting.empty() && d.retry_at <= now &&
           d.sent.size() < (is_full ? options_.batches_in_flight_max : 1);
  };
  while (may_call()) {
    // The partition's batches have found its leader. If that fails, every node forwards.
    const auto& usual = lanes_[partition].over;
    if (const auto over = usual && usual->is_up() && !d.trouble ? usual : next_way()) {
      call_decide(partition, over, now);
    } else {
      d.trouble = failure{ec::unreachable, "no node responds: " + core_->net()->trouble()};
      d.retry_at = now + client_parts::look_again;
    }
  }
  if (!d.waiting.empty()) {
    const auto deadline = d.waiting.front().deadline;
    decision_waker_->at(d.retry_at > now ? std::min(d.retry_at, deadline) : deadline);
  }
  return !d.waiting.empty() || !d.sent.empty();
}

void producer::impl::call_decide(std::uint32_t partition, const way_handle& over, steady_time now) {
  auto& d = decision_lanes_[partition];
  const auto call = ++sends_;
  const auto end = d.waiting.begin() +
                   static_cast<std::ptrdiff_t>(std::min(d.waiting.size(), wire::request_items_max));
  auto& sent = d.sent[call];
  sent.assign(std::make_move_iterator(d.waiting.begin()), std::make_move_iterator(end));
  d.waiting.erase(d.waiting.begin(), end);
  auto request = over->net->session().decideRequest(capnp::MessageSize{7 * sent.size() + 64, 0});
  request.setTopic(topic_);
  request.setPartition(partition);
  auto list = request.initDecisions(static_cast<unsigned>(sent.size()));
  for (unsigned i = 0; i < list.size(); ++i)
    write_decision(list[i], sent[i].prepared, sent[i].outcome);
  const auto timeout =
      std::min<steady_clock::duration>(options_.retry.attempt_timeout, sent.front().deadline - now);
  ++over->decision_calls;
  auto* net = core_->net();
  net->tasks().add(net->timer()
                       .timeoutAfter(client_parts::to_kj(timeout), request.send())
                       .then(
                           [self = shared_from_this(), partition, call, over](auto&& response) {
                             --over->decision_calls;
                             over->heard();
                             const wire::DecideOutcome::Reader outcome = response.getOutcome();
                             self->decisions_answered(self->take_sent(partition, call), over,
                                                      outcome);
                             self->pump_decisions(partition);
                           },
                           [self = shared_from_this(), partition, call, over](kj::Exception&& e) {
                             --over->decision_calls;
                             self->decisions_failed(self->take_sent(partition, call),
                                                    client_parts::to_failure(e));
                             self->pump_decisions(partition);
                           }));
}

// ---- answers ------------------------------------------------------------------------------------

/// Empty: the producer has ended meanwhile.
producer::impl::decision_list producer::impl::take_sent(std::uint32_t partition,
                                                        std::uint64_t call) {
  const auto found = decision_lanes_.find(partition);
  if (found == decision_lanes_.end())
    return {};
  found->second.trouble.reset();
  auto sent = found->second.sent.extract(call);
  return sent.empty() ? decision_list{} : std::move(sent.mapped());
}

void producer::impl::decisions_answered(decision_list sent, const way_handle& over,
                                        wire::DecideOutcome::Reader outcome) {
  // An exception must not leave callers without an answer, so all is read before any is settled.
  std::map<std::size_t, failure> refused;
  std::optional<failure> why;
  if (const auto thrown = kj::runCatchingExceptions([&] {
        if (outcome.isError())
          why = client_parts::to_failure(outcome.getError()).why;
        else if (outcome.isOk())
          for (const auto each : outcome.getOk().getRefused())
            refused.emplace(each.getIndex(), client_parts::to_failure(each.getError()).why);
      });
      thrown != nullptr || (!why && !outcome.isOk()))
    why = failure{ec::internal, "the node sent a type of response that this library does not know"};
  if (why && why->code == ec::unreachable && over == home_ && home_->net)
    home_->net->try_others(why->detail);
  if (why)
    return decisions_failed(std::move(sent), *why);
  if (refused.empty())
    return settle_decisions(std::move(sent), {});
  decision_list held;
  for (std::size_t i = 0; i < sent.size(); ++i)
    if (const auto found = refused.find(i); found != refused.end())
      decisions_failed({std::move(sent[i])}, found->second);
    else
      held.push_back(std::move(sent[i]));
  settle_decisions(std::move(held), {});
}

void producer::impl::decisions_failed(decision_list sent, const failure& why) {
  if (sent.empty())
    return;
  if (is_finished_ || !retry_can_help(why.code))
    return settle_decisions(std::move(sent), why);
  auto& d = decision_lanes_[sent.front().prepared.partition];
  d.trouble = why;
  d.retry_at = steady_clock::now() + (client_parts::is_searching(why) ? client_parts::look_again
                                                                      : options_.retry.interval);
  const auto place =
      std::ranges::lower_bound(d.waiting, sent.front().deadline, {}, &pending_decision::deadline);
  d.waiting.insert(place, std::make_move_iterator(sent.begin()),
                   std::make_move_iterator(sent.end()));
}

/// As for batches, `flush` returns only after the callbacks.
void producer::impl::settle_decisions(decision_list some, const result<void>& outcome) {
  // A decision may have been sent before, without an answer.
  const auto reported = outcome ? outcome : perhaps_applied(outcome.error());
  for (auto& each : some)
    guarded([&] { each.done(reported, kept_.take(each.prepared)); });
  const std::lock_guard lock{mutex_};
  waiting_decisions_ -= some.size();
  for (const auto& each : some)
    if (--unsettled_[each.round] == 0)
      unsettled_.erase(each.round);
  changed_.notify_all();
}

void producer::impl::end_decisions(const failure& why) {
  std::unique_lock lock{mutex_};
  takes_decisions_ = false;
  auto all = std::exchange(new_decisions_, {});
  lock.unlock();
  for (auto& [partition, d] : std::exchange(decision_lanes_, {})) {
    for (auto& [call, sent] : d.sent)
      std::ranges::move(sent, std::back_inserter(all));
    std::ranges::move(d.waiting, std::back_inserter(all));
  }
  if (!all.empty())
    core_->log(std::to_string(all.size()) + " decision(s) for topic '" + topic_ +
               "' are not confirmed: " + why.detail);
  settle_decisions(std::move(all), why);
}

} // namespace waybill
