// The loop's half of a producer, as a whole: its openings, the nodes' last batch numbers, and every
// way to its end.
#include "net/client/producer_impl.hpp"

#include "net/client/alarm_teller.hpp"
#include "net/client/node_links.hpp"
#include "net/client/wire_values.hpp"
#include "storage/model/assert.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace waybill {

using client_parts::outgoing_batch;
using client_parts::steady_clock;

namespace {
constexpr std::uint32_t partitions_max = 100'000; ///< more than any node has: nonsense
/// Never reached by counting, and safe from wrapping.
constexpr std::uint64_t number_max = 1ull << 62;
constexpr std::chrono::minutes gave_up_stays{15};
constexpr milliseconds wait_told_max{60'000};

/// The caller gets the list once: each time counts all of it against the reader's limit.
std::uint64_t since_in(capnp::List<std::uint64_t>::Reader all, std::uint32_t partition) {
  return partition < all.size() ? all[partition] : 0;
}
} // namespace

// ---- asking -----------------------------------------------------------------------------------

/// Opens the whole producer first. Then opens each lane that has batches to send and is not open
/// yet, or should be open elsewhere.
void producer::impl::open_lanes(steady_time now) {
  if (!is_ready_) {
    if (first_opening_.may_begin(now) && home_->is_up())
      ask_to_open({.over = home_, .take_over = true});
    return;
  }
  std::map<std::pair<way_handle, bool>, opening> due; ///< the name is taken over once in a lane
  std::vector<std::uint32_t> wanted;
  // An opening tells whether the leaderless ones have a leader now.
  std::ranges::set_union(active_, leaderless_, std::back_inserter(wanted));
  for (const auto partition : wanted) {
    auto& l = lanes_[partition];
    const bool is_idle = l.queue.empty();
    if ((is_idle && !l.has_no_leader) || l.out_of_service || !l.opening.may_begin(now) ||
        is_too_late(partition))
      continue;
    if (is_idle && l.holder)
      close(l);
    if (const auto over = way_for(l); over && (!l.holder || over != l.over))
      due[{over, !l.was_open}].lanes.emplace(partition, l.confirmed);
  }
  for (auto& [how, what] : due) {
    std::tie(what.over, what.take_over) = how;
    ask_to_open(std::move(what));
  }
}

/// A caller that numbers batches needed the node's last number before it began, and no leader was
/// there to tell it.
bool producer::impl::is_too_late(std::uint32_t partition) {
  const auto& l = lanes_[partition];
  if (l.was_open)
    return false;
  {
    const std::lock_guard lock{mutex_};
    if (numbering_ != numbering::callers)
      return false;
  }
  for (const auto& b : l.queue)
    b->last_error = {ec::partition_offline,
                     partition_text(topic_, partition) +
                         " had no leader when this producer was opened: open it again"};
  return true;
}

void producer::impl::ask_to_open(opening what) {
  auto* net = core_->net();
  if (!net || !what.over->is_up())
    return; // the next session opens again
  what.id = ++openings_;
  what.calls = what.over->net->calls();
  if (what.lanes.empty())
    first_opening_.under_way = what.id;
  for (const auto& [partition, confirmed] : what.lanes)
    lanes_[partition].opening.under_way = what.id;
  send_opening(std::make_shared<const opening>(std::move(what)));
}

void producer::impl::send_opening(const std::shared_ptr<const opening>& asked) {
  // A blocked partition must leave the others most of each timeout.
  const auto& retry = options_.retry;
  const auto shortest = std::min(
      {retry.attempt_timeout, retry.delivery_timeout, core_->options.call_timeout, wait_told_max});
  auto request = asked->over->net->session().openProducerWithinRequest();
  request.setWaitMs(static_cast<std::uint32_t>(shortest.count() / 3));
  request.setKnowsGrowth(true);
  request.setTopic(topic_);
  request.setName(options_.name);
  request.setInstance(instance_);
  request.setTakeOver(asked->take_over);
  request.setTopicId(topic_id_);
  request.setNaming(naming_);
  auto partitions = request.initPartitions(static_cast<unsigned>(asked->lanes.size()));
  unsigned at = 0;
  for (const auto& [partition, confirmed] : asked->lanes)
    partitions.set(at++, partition);
  const auto threw = [self = shared_from_this(), asked](kj::Exception&& e) {
    const auto why = client_parts::to_failure(e);
    if (self->is_awaited(*asked))
      self->open_refused(*asked, why, why.code != ec::version_unsupported);
  };
  auto* net = core_->net();
  net->tasks().add(net->timer()
                       .timeoutAfter(client_parts::to_kj(retry.attempt_timeout), request.send())
                       .then(
                           [self = shared_from_this(), asked](auto&& response) {
                             asked->over->heard();
                             if (self->is_awaited(*asked))
                               self->opened(*asked, response.getOutcome());
                           },
                           kj::cp(threw)));
}

/// True if this is still the latest opening of at least one of its lanes.
bool producer::impl::is_awaited(const opening& asked) const {
  if (is_finished_ || final_)
    return false;
  if (asked.lanes.empty())
    return first_opening_.under_way == asked.id;
  return std::ranges::any_of(asked.lanes, [&](const auto& each) {
    return lanes_[each.first].opening.under_way == asked.id;
  });
}

// ---- answers ----------------------------------------------------------------------------------

void producer::impl::opened(const opening& asked, wire::OpenProducerOutcome::Reader outcome) {
  if (outcome.which() == wire::OpenProducerOutcome::ERROR) {
    const auto refusal = client_parts::to_failure(outcome.getError());
    if (refusal.why.code == ec::unknown_producer && !asked.take_over)
      return open_again(asked);
    if (refusal.why.code == ec::unreachable && asked.over->net)
      asked.over->net->try_others(refusal.why.detail);
    // A node may hear of a growth later than this producer.
    const bool is_behind =
        refusal.why.code == ec::unknown_partition && lanes_.size() > first_count_;
    open_refused(asked, refusal.why,
                 is_behind || refusal.retry || retry_can_help(refusal.why.code));
    return;
  }
  if (outcome.which() != wire::OpenProducerOutcome::OK) {
    open_refused(asked,
                 {ec::internal, "the node sent a type of response that this library does not know"},
                 false);
    return;
  }
  const auto ok = outcome.getOk();
  if (ok.getFirstCount() == 0) // every node since 0.3.0 tells it, and takes frames
    return open_refused(asked, client_parts::node_too_old(), false);
  const auto last = ok.getLast();
  bool is_sane = last.size() > 0 && last.size() <= partitions_max &&
                 (!is_ready_ || last.size() >= first_count_) &&
                 (asked.lanes.empty() || asked.lanes.rbegin()->first < last.size());
  for (const auto told : last)
    is_sane = is_sane && told <= number_max;
  if (!is_sane)
    fail_all({ec::internal, "the node reports " + std::to_string(last.size()) +
                                " partitions for topic '" + topic_ +
                                "', or batch numbers in them, that this producer cannot match: was "
                                "the topic deleted and created again?"});
  else if (asked.lanes.empty())
    first_opened(asked, ok);
  else
    lanes_opened(asked, ok);
  pump_soon();
}

/// The node has forgotten the producer, so the name is free. Batches under way belong to the lost
/// opening.
void producer::impl::open_again(const opening& asked) {
  opening again{.over = asked.over, .take_over = true, .was_forgotten = true};
  for (const auto& [partition, confirmed] : asked.lanes) {
    auto& l = lanes_[partition];
    if (l.opening.under_way != asked.id)
      continue;
    close(l);
    again.lanes.emplace(partition, l.confirmed);
  }
  ask_to_open(std::move(again));
}

void producer::impl::first_opened(const opening& asked, wire::OpenProducerOutcome::Ok::Reader ok) {
  const auto last = ok.getLast();
  const auto known_since = ok.getSince();
  const auto messages = ok.getLastMessages();
  const std::lock_guard lock{mutex_};
  add_lanes(last.size());
  for (const auto each : ok.getOutOfService())
    if (each.getPartition() < lanes_.size())
      not_open_at_first(each.getPartition(), client_parts::to_failure(each.getError()).why);
  for (std::uint32_t p = 0; p < lanes_.size(); ++p) {
    auto& l = lanes_[p];
    const bool is_open = !l.out_of_service && !l.has_no_leader;
    first_last_.push_back({batch_number{last[p]}, p < messages.size() ? messages[p] : 0, is_open});
    l.known = l.last = first_last_.back().number;
    first_since_.push_back(l.since = is_open ? since_in(known_since, p) : 0);
    if (!is_open)
      continue;
    l.over = asked.over;
    l.holder = ok.getProducer();
    l.streamed = {asked.calls, ok.getStreamTarget()};
    l.was_open = true;
    l.earlier = l.known;
  }
  pin_count(ok);
  first_topic_id_ = ok.getTopicId();
  partitioner_ = static_cast<key_partitioner>(ok.getPartitioner());
  core_->known.saw_topic(topic_, first_topic_id_);
  limits_ = asked.over->net->limits();
  is_ready_ = true;
  changed_.notify_all();
}

/// Under the lock. A lane without a leader is opened again when it has something to send.
void producer::impl::not_open_at_first(std::uint32_t partition, const failure& why) {
  if (why.code != ec::not_leader)
    return take_out_of_service(partition, why);
  lanes_[partition].has_no_leader = true;
  leaderless_.insert(partition);
  if (keyless_ == partition)
    next_keyless();
}

void producer::impl::lanes_opened(const opening& asked, wire::OpenProducerOutcome::Ok::Reader ok) {
  const auto last = ok.getLast(), known_since = ok.getSince();
  if (const std::lock_guard lock{mutex_};
      numbering_ == numbering::ours && ok.getTopicId() == first_topic_id_)
    add_lanes(last.size());
  std::map<std::uint32_t, failure> closed;
  for (const auto each : ok.getOutOfService())
    closed.emplace(each.getPartition(), client_parts::to_failure(each.getError()).why);
  std::vector<std::uint32_t> open;
  for (const auto& [partition, confirmed] : asked.lanes) {
    auto& l = lanes_[partition];
    if (l.opening.under_way != asked.id)
      continue; // a newer opening was asked for
    const auto why = closed.find(partition);
    const bool is_cut_off = why != closed.end() && why->second.code == ec::unreachable;
    if (is_cut_off ||
        (why != closed.end() && (why->second.code == ec::not_leader || asked.over != home_))) {
      not_opened(l, why->second);
      if (is_cut_off)
        leave_node(l, asked.over, why->second);
      continue;
    }
    if (why == closed.end())
      set_leaderless(partition, false);
    const std::lock_guard lock{mutex_};
    close(l);
    if (why != closed.end()) {
      take_out_of_service(partition, why->second);
      continue;
    }
    l.out_of_service.reset();
    l.over = asked.over;
    l.holder = ok.getProducer();
    l.streamed = {asked.calls, ok.getStreamTarget()};
    if (!std::exchange(l.was_open, true))
      l.earlier = batch_number{last[partition]};
    open.push_back(partition);
  }
  for (const auto partition : open) {
    // The answer that said "forgotten" may have been lost. `since` tells it all the same.
    const auto since = since_in(known_since, partition);
    const auto before = std::exchange(lanes_[partition].since, since);
    resume_lane(partition, batch_number{last[partition]}, asked.lanes.at(partition),
                asked.was_forgotten || (before != 0 && since != 0 && since != before));
  }
}

/// The partition has no leader, or the way to the leader failed.
void producer::impl::not_opened(lane& l, const failure& why) {
  for (auto& b : l.queue)
    b->last_error = why;
  l.opening.failed(steady_clock::now(), why);
  if (l.to_leader != home_)
    l.to_leader.reset();
  if (client_parts::is_searching(why))
    look_for_leader(l);
}

/// Under the lock. Lasts until the client has another session.
void producer::impl::take_out_of_service(std::uint32_t partition, const failure& why) {
  lanes_[partition].out_of_service = why;
  if (keyless_ == partition)
    next_keyless();
}

/// @param confirmed the number when the node was asked; the old way may have confirmed more since
void producer::impl::resume_lane(std::uint32_t partition, batch_number told, batch_number confirmed,
                                 bool was_forgotten) {
  auto& l = lanes_[partition];
  // A producer known by earlier batches was not forgotten. Rather, the log has lost its end, and
  // batches missing from the log were not taken.
  const bool has_forgotten = was_forgotten || (told < confirmed && told == batch_number{});
  const bool has_lost = !has_forgotten && told < confirmed;
  if (told < confirmed)
    core_->log(
        "the node knows " + partition_text(topic_, partition) + " of producer '" + options_.name +
        "' up to batch " + std::to_string(told.value) + ", but " + std::to_string(confirmed.value) +
        " was confirmed: " +
        (has_lost ? "the partition has lost its latest batches" : "it has forgotten the producer"));
  l.known = has_forgotten || has_lost ? told : std::max(told, l.confirmed);
  l.last = std::max(l.last, told);
  if (has_forgotten || has_lost)
    l.confirmed = told; // said once
  if (options_.ends_at_failure && (has_forgotten || has_lost))
    return fail_all({ec::too_old_to_know, partition_text(topic_, partition) +
                                              " no longer knows all that this producer has sent: "
                                              "open it again"});
  if (!has_forgotten)
    return;
  const auto all = l.queue;
  for (const auto& b : all) {
    if (b->open_ends == 0 || b->number <= told)
      continue; // never taken, or known to the node
    std::erase(l.queue, b);
    settle_failed(b,
                  {ec::too_old_to_know, "the node has forgotten this producer: it is unknown "
                                        "whether the batch was already committed"},
                  true);
  }
  l.next = 0;
}

void producer::impl::open_refused(const opening& asked, const failure& why, bool retry) {
  const bool is_final = !retry && why.code != ec::not_leader && why.code != ec::stopping;
  if (is_final && (asked.over == home_ || why.code == ec::fenced)) {
    fail_all(why);
    return;
  }
  if (is_final) { // the address led to another server
    if (core_->nodes())
      core_->nodes()->avoid(asked.over->address, why.detail);
    leave(*asked.over);
  }
  {
    const std::lock_guard lock{mutex_};
    last_refusal_ = why;
  }
  if (asked.lanes.empty())
    first_opening_.failed(steady_clock::now(), why);
  for (const auto& [partition, confirmed] : asked.lanes)
    if (lanes_[partition].opening.under_way == asked.id)
      not_opened(lanes_[partition], why);
  pump_soon();
}

// ---- the ends ---------------------------------------------------------------------------------

/// Frees the batch's room. Runs before its callbacks, which may send.
void producer::impl::release(const outgoing_batch& b) {
  const std::lock_guard lock{mutex_};
  waiting_bytes_ -= b.message_bytes;
  waiting_messages_ -= b.messages.size();
  lanes_[b.partition].waiting_messages -= b.messages.size();
}

/// Ends the wait for the batch. Runs after its callbacks, so that `flush` returns after them.
void producer::impl::count_out(const outgoing_batch& b) {
  const std::lock_guard lock{mutex_};
  const auto round = unsettled_.find(b.round);
  WAYBILL_ASSERT(round != unsettled_.end() && round->second > 0);
  if (--round->second > 0)
    return;
  unsettled_.erase(round);
  changed_.notify_all();
}

void producer::impl::tell_given_up(std::size_t messages, const failure& why) {
  given_up_ += messages;
  if (auto* const teller = core_->alarms())
    teller->tell(topic_,
                 {"producer-gave-up", core_->options.name + " at " + client_parts::process_name() +
                                          " has given up on " + std::to_string(given_up_) +
                                          " message(s) to " + topic_ + ": " + why.detail},
                 gave_up_stays);
}

void producer::impl::settle_failed(const batch_handle& b, failure why, bool is_alarm) {
  why.effect = b->open_ends > 0 ? request_effect::unknown : request_effect::not_applied;
  b->is_settled = true;
  b->compressed.reset();
  release(*b);
  changed_.notify_all();
  const bool is_rerouted = options_.follows_growth && why.code == ec::partitions_changed;
  if (is_alarm && !options_.ends_at_failure && !is_rerouted) { // such callers keep their messages
    core_->log("gave up on " + std::to_string(b->messages.size()) + " message(s) to " +
               partition_text(topic_, b->partition) + " (" + std::string{to_string(why.code)} +
               "): " + why.detail);
    tell_given_up(b->messages.size(), why);
  }
  for (auto& each : b->messages) {
    if (is_alarm && options_.alarm)
      guarded([&] { options_.alarm(each.message, why); });
    if (each.done)
      guarded([&] { each.done(why, std::move(each.message)); });
  }
  if (b->done)
    guarded([&] { b->done(why); });
  b->messages.clear();
  count_out(*b);
}

std::vector<producer::impl::batch_handle> producer::impl::take_everything() {
  std::vector<batch_handle> all;
  for (auto& [b, why] : std::exchange(late_, {}))
    all.push_back(std::move(b));
  const std::lock_guard lock{mutex_};
  for (auto& l : lanes_) {
    all.insert(all.end(), l.queue.begin(), l.queue.end());
    all.insert(all.end(), l.sealed.begin(), l.sealed.end());
    if (l.open)
      all.push_back(l.open);
    l.queue.clear();
    l.sealed.clear();
    l.open = nullptr;
    l.next = 0;
  }
  active_.clear();
  return all;
}

failure producer::impl::stop_taking() {
  if (!final_)
    final_ = {ec::stopping, "another batch of this producer has failed: open it again"};
  changed_.notify_all();
  return *final_;
}

void producer::impl::fail_all(const failure& why) {
  if (is_finished_)
    return;
  leave_all(); // the producer needs no session any more
  {
    const std::lock_guard lock{mutex_};
    if (!final_)
      final_ = why;
    changed_.notify_all();
  }
  for (const auto& b : take_everything())
    settle_failed(b, why, true);
  end_decisions(why);
}

void producer::impl::finish(std::vector<leftover>& into, left_behind what) {
  if (std::exchange(is_finished_, true))
    return;
  leave_all(); // the node closes a producer when its last holder goes
  for (const auto& b : take_everything()) {
    const auto state = b->was_sent ? send_state::unknown : send_state::not_sent;
    if (what == left_behind::handed_back)
      for (const auto& each : b->messages)
        into.push_back({each.message, state});
    const failure why = b->was_sent
                            ? failure{ec::timed_out, "closed before it was confirmed: it may or "
                                                     "may not be in the log"}
                            : failure{ec::stopping, "closed before it was sent"};
    settle_failed(b, why, what == left_behind::nobody_asks);
  }
  end_decisions({ec::stopping, "the producer was closed before the decision was confirmed: it may "
                               "or may not hold, so repeat it"});
  waker_.reset();
  decision_waker_.reset();
}

} // namespace waybill
