// What is true of a group's dispatcher between any two calls. A check reads the whole state, so
// only tests make one. See dispatch.hpp.
#include "actors/rules/delivery/deliveries_impl.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

namespace {

template <class Value>
offset_set offsets_in(const std::map<message_offset, Value>& messages) {
  offset_set all;
  for (const auto& [offset, value] : messages)
    all.add(just(offset));
  return all;
}

} // namespace

/// One check. It keeps the first violation.
class dispatch_checker {
public:
  dispatch_checker(const dispatch& of, const group& g, message_offset next)
      : d_{of}, g_{g}, next_{next} {}

  std::optional<std::string> run() && {
    check_consumers();
    if (d_.begun_) {
      check_states();
      check_attempts();
      check_subsets();
      check_order();
      check_cursor();
    }
    return std::move(violation_);
  }

private:
  void require(bool condition, const char* otherwise) {
    if (!condition && !violation_)
      violation_ = otherwise;
  }
  void require(bool condition, message_offset offset, const char* what, const char* otherwise) {
    if (!condition && !violation_)
      violation_ = "message " + std::to_string(offset.value) + " is " + what + ", " + otherwise;
  }
  void require_outside(offset_range range, const char* what, const offset_set& others,
                       const char* otherwise) {
    const auto first = others.first_inside(range.first).value_or(range.end);
    require(first >= range.end, first, what, otherwise);
  }
  void require_disjoint(const offset_set& some, const char* what, const offset_set& others,
                        const char* otherwise) {
    if (!some.empty() && !others.empty())
      for (const auto& range : some.ranges())
        require_outside(range, what, others, otherwise);
  }
  /// Each message of the range is in one of the sets at least.
  void require_inside(offset_range range, const char* what,
                      std::initializer_list<const offset_set*> sets, const char* otherwise) {
    for (auto offset = range.first; offset < range.end;) {
      const auto before = offset;
      for (const auto* const each : sets)
        offset = each->first_outside(offset);
      if (offset == before)
        return require(false, offset, what, otherwise);
    }
  }
  void require_subset(const offset_set& some, const char* what,
                      std::initializer_list<const offset_set*> sets, const char* otherwise) {
    if (!some.empty())
      for (const auto& range : some.ranges())
        require_inside(range, what, sets, otherwise);
  }
  void note_state(const offset_set& messages, const char* state) {
    if (messages.empty())
      return;
    require_disjoint(messages, state, tracked_, "and in another state too");
    require_disjoint(messages, state, g_.settled(), "and settled");
    require(messages.end() <= next_, messages.first(), state, "and beyond the log");
    if (&messages != &d_.due_ || !d_.ordered_) // there it goes on to hold up its key
      require_disjoint(messages, state, d_.undecided(), "and undecided");
    tracked_.unite(messages);
  }

  void check_consumer(consumer_id who, const dispatch::consumer& c);
  void check_consumers();
  void check_states();
  void check_attempts();
  void check_subsets();
  void check_order();
  void check_cursor();

  const dispatch& d_;
  const group& g_;
  message_offset next_;
  offset_set leased_;
  offset_set tracked_; ///< in any state
  offset_set behind_;  ///< another of their key
  std::optional<std::string> violation_;
};

void dispatch_checker::check_consumer(consumer_id who, const dispatch::consumer& c) {
  std::uint64_t held = 0, bytes = 0, reserved = 0;
  for (const auto& [end, each] : c.leases) {
    require(each.first < end, "a lease is empty");
    require_outside({each.first, end}, "leased", leased_, "and in another state too");
    require(d_.deadlines_.contains({each.until, who, end}), "a lease has no deadline");
    leased_.add({each.first, end});
    held += end.value - each.first.value;
    bytes += each.bytes({each.first, end});
  }
  for (const auto& [offset, meant_for] : d_.starting_)
    reserved += meant_for == who ? 1 : 0;
  for (const auto& [offset, meant_for] : d_.reserved_)
    reserved += meant_for == who ? 1 : 0;
  offset_set requeued;
  for (const auto& [offset, by] : d_.requeued_by_)
    if (by == who)
      requeued.add(just(offset));
  require(c.held == held && c.bytes == bytes, "a consumer's counters differ from its leases");
  require(c.reserved == reserved, "a consumer miscounts the attempts that are begun for it");
  require(c.requeued == requeued, "a consumer keeps room for other messages than it requeued");
  require(d_.open_.contains(who) == d_.is_open(who, c), "the open consumers are outdated");
}

void dispatch_checker::check_consumers() {
  std::size_t leases = 0;
  for (const auto& [who, c] : d_.consumers_) {
    check_consumer(who, c);
    leases += c.leases.size();
  }
  require(d_.deadlines_.size() == leases, "a deadline has no lease");
  require(d_.held_ == leased_.count(), "the count of leased messages differs from the leases");
  const auto has_joined = [this](consumer_id who) { return d_.consumers_.contains(who); };
  const auto have_joined = [&](const auto& by_consumer) {
    return std::ranges::all_of(by_consumer, [&](auto& each) { return has_joined(each.first); });
  };
  require(std::ranges::all_of(d_.open_, has_joined) && have_joined(d_.silent_) &&
              have_joined(d_.suspects_.probations_) && have_joined(d_.awaited_) &&
              have_joined(d_.keys_.kept_),
          "a consumer that has left is remembered");
  for (const auto& [offset, who] : d_.starting_)
    require(!who || has_joined(*who), offset, "starting", "and its consumer has left");
  for (const auto& [offset, who] : d_.requeued_by_)
    require(has_joined(who), offset, "requeued", "and its consumer has left");
  for (const auto& [offset, who] : d_.reserved_)
    require(has_joined(who), offset, "reserved", "and its consumer has left");
}

/// No message is in two states, and no settled or undecided one is in any.
void dispatch_checker::check_states() {
  note_state(leased_, "leased");
  note_state(d_.returned_, "returned");
  note_state(d_.due_, "due");
  note_state(d_.retries_, "a retry");
  note_state(d_.suspects_.waiting_, "a suspect");
  note_state(offsets_in(d_.delayed_.times()), "delayed");
  note_state(offsets_in(d_.starting_), "starting");
  note_state(offsets_in(d_.reserved_), "reserved");
  note_state(d_.burials_.waiting_, "to be buried");
  note_state(d_.settling_, "settling");
  for (const auto& level : d_.ranked_.levels())
    note_state(level, "ranked");
  for (const auto& level : d_.ranked_retries_.levels())
    note_state(level, "a ranked retry");
  for (const auto& [who, some] : d_.keys_.kept_)
    note_state(some, "kept for a consumer");
}

/// The state of a message agrees with its replicated attempts.
void dispatch_checker::check_attempts() {
  const auto attempted = offsets_in(g_.attempts());
  for (const auto* const retries : {&d_.retries_, &d_.suspects_.waiting_})
    require_subset(*retries, "a retry", {&attempted}, "and has no attempt");
  for (const auto& level : d_.ranked_retries_.levels())
    require_subset(level, "a ranked retry", {&attempted}, "and has no attempt");
  for (const auto& [offset, state] : g_.attempts()) {
    require(!d_.due_.contains(offset) && !d_.ranked_.contains(offset), offset,
            "ready for its first attempt", "and has had one");
    require(state.started > state.failed ||
                !(d_.returned_.contains(offset) || d_.reserved_.contains(offset)),
            offset, "ready to go out", "and its attempt is not recorded");
  }
}

/// What is noted about a message ends with the state that it is about.
void dispatch_checker::check_subsets() {
  const auto* const settling = &d_.settling_;
  const auto* const to_bury = &d_.burials_.waiting_;
  require_subset(d_.in_transaction_, "held by a transaction", {settling}, "and not settling");
  require_subset(d_.requeuing_, "requeuing", {settling}, "and not settling");
  require_subset(offsets_in(d_.requeued_by_), "requeued", {&d_.requeuing_}, "and not requeuing");
  for (const auto& [who, some] : d_.awaited_) {
    require(!some.empty(), "a take waits for nothing");
    require_subset(some, "awaited", {&d_.requeuing_}, "and not requeuing");
  }
  require_subset(d_.burials_.overflowed_, "beyond the limit", {to_bury}, "and not to be buried");
  require_subset(d_.burials_.given_up_, "given up", {to_bury, settling}, "and not to be buried");
  require_subset(d_.rejected_, "rejected", {to_bury, settling}, "and not leaving");
  require_subset(offsets_in(d_.burials_.invalid_), "invalid", {&d_.rejected_}, "and not rejected");
  const auto starting = offsets_in(d_.starting_);
  // None of these leads to a delivery without `place` or `make_ready`, which bury it.
  require_subset(d_.expiry_.overdue_, "overdue",
                 {to_bury, settling, &leased_, &starting, &d_.keys_.promoted_, &d_.undecided()},
                 "and may still be delivered");
  require_disjoint(d_.filter_.unexamined(), "unexamined", d_.undecided(), "and undecided");
  require_disjoint(d_.filter_.unexamined(), "unexamined", g_.settled(), "and settled");
  require_disjoint(d_.filter_.ahead(), "matched", g_.settled(), "and settled");
  require_disjoint(d_.seen_, "seen", g_.settled(), "and settled");
  require_disjoint(d_.suspects_.solitary_, "solitary", g_.settled(), "and settled");
  require_disjoint(d_.expiry_.overdue_, "overdue", g_.settled(), "and settled");
  require_disjoint(offsets_in(d_.expiry_.expiring_.times()), "expiring", g_.settled(),
                   "and settled");
}

/// A message that waits in its key's queue has no state, unless it leaves without a delivery.
void dispatch_checker::check_order() {
  require(d_.ordered_ ||
              (d_.keys_.current_.empty() && d_.keys_.promoted_.empty() && d_.keys_.kept_.empty()),
          "an unordered group has keys");
  if (!d_.ordered_)
    return;
  behind_ = offsets_in(d_.keys_.behind_);
  const auto current = offsets_in(d_.keys_.current_);
  require_disjoint(behind_, "behind its key", current, "and has its turn");
  require_disjoint(behind_, "behind its key", g_.settled(), "and settled");
  require_disjoint(current, "first of its key", g_.settled(), "and settled");
  require_subset(d_.keys_.promoted_, "promoted", {&current}, "and not first of its key");
  for (const auto& [who, some] : d_.keys_.kept_)
    require_subset(some, "kept for a consumer", {&current}, "and not first of its key");
  for (const auto* const queued : {&std::as_const(behind_), &d_.keys_.promoted_})
    require_subset(offset_set::intersection(*queued, tracked_), "in its key's queue",
                   {&d_.burials_.waiting_, &d_.settling_}, "and in another state too");
}

/// The cursor finds exactly the messages that have no state: none is lost, and none comes twice.
void dispatch_checker::check_cursor() {
  const auto found = {&g_.settled(), &d_.undecided(), &std::as_const(tracked_),
                      &std::as_const(behind_), &d_.keys_.promoted_};
  require_inside({message_offset{}, std::min(d_.cursor_, next_)}, "below the cursor", found,
                 "and has no state");
  offset_set passed; // by the cursor, when it comes there
  for (auto at = d_.timed_->lower_bound(d_.cursor_); at != d_.timed_->end(); ++at)
    if (!d_.ordered_ || !g_.attempts().contains(at->first))
      passed.add(just(at->first));
  if (!d_.ordered_)
    for (auto at = g_.attempts().lower_bound(d_.cursor_); at != g_.attempts().end(); ++at)
      passed.add(just(at->first));
  require_subset(passed, "not the cursor's", found, "and has no state");
  for (const auto& range : tracked_.inside({d_.cursor_, next_}))
    if (d_.ordered_)
      require_inside(range, "ahead of the cursor", {&passed, &d_.burials_.waiting_, &d_.settling_},
                     "and has a state");
    else
      require_inside(range, "ahead of the cursor", {&passed, &d_.rejected_, &d_.in_transaction_},
                     "and has a state");
}

std::optional<std::string> dispatch::check_invariants(const group& g, message_offset next) const {
  return dispatch_checker{*this, g, next}.run();
}

std::optional<std::string> deliveries::check_invariants() const {
  std::size_t consumers = 0;
  for (const auto& [name, each] : impl_->groups) {
    if (const auto violation = each.leading.check_invariants(each.state, impl_->state.next))
      return "in group " + name + ", " + *violation;
    consumers += each.leading.consumer_count();
  }
  if (consumers != impl_->consumers.size())
    return "the groups have other consumers than the partition";
  return std::nullopt;
}

} // namespace waybill
