// From a consumer's call to an entry, and from a commit to deliveries and answers.
#include "actors/rules/serving/consumer_desk.hpp"

#include "actors/rules/delivery/expiry_runs.hpp"
#include "actors/rules/delivery/gathering.hpp"
#include "actors/rules/delivery/offset_ranges.hpp"
#include "actors/rules/delivery/offset_set.hpp"
#include "actors/rules/filter/message_priority.hpp"
#include "storage/model/assert.hpp"

#include <algorithm>

namespace waybill {

namespace {

constexpr std::size_t deliver_most = 5'000;        ///< messages of one round
constexpr std::size_t ranked_per_turn_max = 5'000; ///< messages of one group
/// Proposals that are appended and not committed. Later changes gather in the next one.
constexpr std::size_t proposals_max = 2;

failure instance_in_use(const std::string& group) {
  return {ec::not_allowed,
          "another process consumes the broadcast as \"" + group +
              "\": give each process an instance name of its own (--instance)",
          request_effect::not_applied, failure_remedy::wait};
}

failure has_exclusive(const std::string& group, const leader& lead) {
  return {ec::not_allowed,
          "group \"" + group + "\" of " + lead.subject() +
              " has an exclusive consumer: wait until it has left",
          request_effect::not_applied, failure_remedy::wait};
}

} // namespace

// ---- Joining and leaving ------------------------------------------------------------------------

void consumer_desk::join(const join_request& request, answer_to<milliseconds> answer) {
  subscribe(request, [answer = std::move(answer)](const result<join_result>& joined) {
    answer(joined ? result<milliseconds>{joined->lease} : joined.error());
  });
}

/// If the answer waits for a commit, the turn after that commit delivers.
void consumer_desk::subscribe(const join_request& request, answer_to<join_result> answer) {
  groups_.ensure(request, [this, request, answer = std::move(answer)](const result<bool>& created) {
    if (!created)
      return answer(created.error());
    const auto lease = enter(request);
    if (!lease)
      return answer(lease.error());
    answer(join_result{
        *lease, *created, groups_.age_of(request.group),
        *created && !request.starts_at_end ? tally_of(context_.groups().history_only()).count : 0});
  });
  if (has_joined(request.consumer))
    context_.turn();
}

std::optional<failure> consumer_desk::objection_to(const join_request& request) const {
  if (auto why = context_.closed())
    return why;
  if (auto why = context_.no_leases(request.group))
    return why;
  if (const auto policy =
          request.is_sole ? context_.groups().policy_of(request.group) : std::nullopt;
      policy && policy->single_active)
    return failure{ec::not_allowed, "group \"" + request.group + "\" of " +
                                        context_.lead().subject() +
                                        " has a single active consumer, so none can be exclusive"};
  if (const auto sole = sole_.find(request.group); sole != sole_.end()) {
    if (sole->second == request.consumer || request.credit_bytes == 0)
      return std::nullopt; // a join may be repeated, and a consumer that pauses takes no turn
    return request.starts_at_end ? instance_in_use(request.group)
                                 : has_exclusive(request.group, context_.lead());
  }
  const auto count = request.is_sole ? context_.leases().count_of(request.group) : std::nullopt;
  if (count && count->receiving > 0)
    return failure{ec::not_allowed,
                   "group \"" + request.group + "\" of " + context_.lead().subject() +
                       " has consumers, so none can be exclusive now",
                   request_effect::not_applied, failure_remedy::wait};
  return std::nullopt;
}

result<milliseconds> consumer_desk::enter(const join_request& request) {
  if (const auto why = objection_to(request))
    return *why;
  const auto joined = context_.leases().join(request.group, request.consumer, request.name,
                                             request.credit_messages, request.credit_bytes);
  if (!joined)
    return joined.error();
  consumers_.insert(request.consumer);
  context_.leases().set_priority(request.consumer, request.priority);
  const auto lease = std::max(request.lease_min, context_.groups().policy_of(request.group)->lease);
  context_.leases().set_lease_min(request.consumer, lease);
  if (request.is_sole)
    sole_[request.group] = request.consumer;
  context_.tell(&partition_observer::joined, request);
  return lease;
}

void consumer_desk::leave(consumer_id who, leaving how) {
  if (!context_.lead().is_serving() || !has_joined(who))
    return;
  if (how == leaving::closed)
    context_.tell(&partition_observer::given_back, who, context_.leases().held_by(who));
  context_.leases().leave(who, how, context_.time(), context_.draw());
  forget(who);
  context_.turn();
}

void consumer_desk::forget(consumer_id who) {
  consumers_.erase(who);
  borrowers_.erase(who);
  gatherers_.erase(who);
  std::erase_if(sole_, [who](const auto& each) { return each.second == who; });
  if (const auto waiting = takes_.extract(who))
    waiting.mapped()(failure{ec::not_leader, "the consumer has left its group; try again"});
  context_.tell(&partition_observer::left, who);
}

void consumer_desk::set_credit(consumer_id who, std::uint32_t messages, std::uint64_t bytes) {
  if (!context_.lead().is_leading() || !has_joined(who))
    return;
  if (const auto sole = sole_.find(context_.leases().group_of(who)); sole != sole_.end()) {
    const bool pauses = bytes == 0;
    if (sole->second == who && pauses) {
      sole_.erase(sole);
    } else if (sole->second != who && !pauses) {
      clients_.end_subscription(who, has_exclusive(sole->first, context_.lead()));
      return leave(who, leaving::closed);
    }
  }
  context_.leases().set_credit(who, messages, bytes);
  context_.tell(&partition_observer::used);
  context_.turn();
}

// ---- Taking one message -------------------------------------------------------------------------

void consumer_desk::take(consumer_id who, answer_to<taken_message> answer) {
  if (const auto why = context_.lead().refusal())
    return answer(*why);
  if (!has_joined(who))
    return answer(failure{ec::not_leader, "the consumer has not joined this leader; try again"});
  if (takes_.contains(who))
    return answer(failure{
        ec::bad_argument,
        "this consumer already has a request for a message in progress: wait for the response"});
  takes_.emplace(who, std::move(answer));
  context_.leases().set_taking(who, taking::one);
  context_.tell(&partition_observer::used);
  context_.turn();
}

void consumer_desk::answer_takes(const std::vector<delivery_order>& orders) {
  if (takes_.empty())
    return;
  for (const auto& each : orders)
    if (takes_.contains(each.consumer))
      answer_take(each.consumer, each.offset);
}

void consumer_desk::end_fruitless_takes() {
  for (auto each = takes_.begin(); each != takes_.end();)
    if (const auto who = (each++)->first; !context_.leases().may_get_soon(who))
      answer_take(who, std::nullopt);
}

void consumer_desk::answer_take(consumer_id who, std::optional<message_offset> offset) {
  auto& leases = context_.leases();
  leases.set_taking(who, taking::no);
  const auto ready = leases.count_of(leases.group_of(who))->ready;
  takes_.extract(who).mapped()(
      taken_message{offset, ready, context_.lead().terms().partition.number});
}

// ---- Settling -----------------------------------------------------------------------------------

void consumer_desk::settle(const settle_request& request, settlement_to answer) {
  WAYBILL_ASSERT(has_joined(request.consumer));
  if (request.kind == settle_kind::lend) {
    lend(request, answer);
    return context_.turn();
  }
  if (request.kind == settle_kind::hold) {
    hold(request, answer);
    return context_.turn();
  }
  auto done = settling_of(request);
  if (request.kind != settle_kind::extend && request.kind != settle_kind::give_back)
    context_.leases().worked(request.consumer, context_.time().wall);
  if (may_wait(request))
    rides_.wait(context_.time().steady);
  else
    rides_.hurry(context_.time().steady);
  end_if_spent(request.consumer);
  answer_when_committed(request.question, std::move(done), std::move(answer));
  context_.turn();
}

/// Only acks wait, and only in a group that keeps up. A consumer that acknowledges one by one may
/// be waiting for each answer, so its acks go at once while it has more to do.
bool consumer_desk::may_wait(const settle_request& request) {
  if (request.kind != settle_kind::ack || !rides_.is_stream(context_.time().steady))
    return false;
  const auto& leases = context_.leases();
  const auto who = request.consumer;
  if (offset_set{request.ranges}.count() > 1)
    gatherers_.insert(who);
  return leases.count_of(leases.group_of(who))->ready == 0 &&
         (gatherers_.contains(who) || leases.held_by(who).empty());
}

settling consumer_desk::settling_of(const settle_request& request) {
  auto& leases = context_.leases();
  const auto& now = context_.time();
  const auto who = request.consumer;
  switch (request.kind) {
  case settle_kind::ack:
    return leases.ack(who, request.ranges);
  case settle_kind::nack:
    return leases.nack(who, request.ranges.front().first, request.span, request.reason, now,
                       context_.draw());
  case settle_kind::bury:
    return leases.nack(who, request.ranges.front().first, {}, request.reason, now, context_.draw(),
                       after_failure::bury);
  case settle_kind::extend:
    return leases.extend(who, request.ranges, request.span.value_or(milliseconds{0}), now);
  case settle_kind::give_back:
  case settle_kind::lend:
  case settle_kind::hold:
    break;
  }
  WAYBILL_ASSERT(request.kind == settle_kind::give_back);
  auto done = leases.give_back(who, request.ranges, request.attempt);
  offset_set given;
  for (const auto& each : request.ranges)
    given.add(each);
  for (const auto& each : done.lost)
    given.remove(each);
  context_.tell(&partition_observer::given_back, who, given.ranges());
  return done;
}

/// A lapsed lease or a seek may have ended the judged delivery. The consumer may even hold the
/// message again, in another delivery that the nack does not speak of.
void consumer_desk::settle(const settle_request& request, const judged_nack& judged,
                           settlement_to answer) {
  auto& leases = context_.leases();
  const auto offset = request.ranges.front().first;
  const auto held = leases.held(request.consumer, offset);
  settling done;
  if (held && held->lease == judged.lease)
    done = leases.nack(request.consumer, offset, judged.delay ? judged.delay : request.span,
                       request.reason, context_.time(), context_.draw(), judged.then);
  else
    done.lost.push_back(just(offset));
  rides_.hurry(context_.time().steady);
  end_if_spent(request.consumer);
  answer_when_committed(request.question, std::move(done), std::move(answer));
}

void consumer_desk::answer_when_committed(std::uint64_t question, settling done,
                                          settlement_to answer) {
  settle_outcome outcome{question, {ec::none, {}}, std::move(done.lost)};
  if (done.answered_by == proposal_number{})
    answer(std::move(outcome));
  else
    settlements_.emplace(done.answered_by, settlement{std::move(outcome), std::move(answer)});
}

// ---- Steps of a turn ----------------------------------------------------------------------------

void consumer_desk::pass_time() {
  auto& leases = context_.leases();
  if (const auto due = leases.next_tick(); due && *due <= context_.time().steady)
    leases.tick(context_.time(), context_.draw());
  const auto lapsed = leases.take_lapsed();
  for (const auto& each : lapsed) {
    if (!borrowers_.contains(each.consumer))
      clients_.tell_lapsed(each);
    context_.tell(&partition_observer::lapsed, each);
  }
  for (const auto& each : lapsed)
    end_if_spent(each.consumer);
}

void consumer_desk::propose() {
  auto& leases = context_.leases();
  if (const auto until = rides_.held_until(context_.time().steady);
      until && context_.lead().is_leading() && takes_.empty())
    return context_.lead().wake_at(*until);
  const auto letters = context_.is_disk_full() ? burials::postponed : burials::proposed;
  if (letters == burials::postponed) // no event tells that there is room again
    context_.lead().wake_at(context_.time().steady + context_.lead().pace().try_again);
  while (proposals_waiting_ < proposals_max && leases.may_propose()) {
    if (!filling_)
      filling_ = leases.propose(context_.time(), context_.draw(), letters);
    if (!filling_)
      return rides_.left();
    if (!fill_letters())
      return;
    auto next = *std::exchange(filling_, std::nullopt);
    if (std::ranges::any_of(next.record.groups,
                            [](const auto& each) { return !each.filtered.empty(); }))
      next.record.discard = context_.discarding(discard_cause::filter, {});
    ++proposals_waiting_;
    context_.lead().append(entry_kind::delivery, 0, shared_bytes{encode(next.record)}, {},
                           {.proposal = next.number});
  }
}

void consumer_desk::ride_with_batch(std::uint64_t bytes) {
  if (rides_.batch_appended(bytes, context_.time().steady))
    propose();
}

/// A dead letter carries its message. @returns whether all letters have theirs
bool consumer_desk::fill_letters() {
  bool is_complete = true;
  for (auto& changes : filling_->record.groups)
    for (auto& dead : changes.dead) {
      if (!dead.message.empty())
        continue;
      if (auto found = messages_.message_at(dead.offset)) {
        dead.message = std::move(found->bytes);
        dead.published = found->published;
        dead.origin = found->origin;
      } else {
        is_complete = false;
        read(dead.offset);
      }
    }
  return is_complete;
}

/// Nobody waits for filtered messages to be settled, so in a stream they share the next commit.
void consumer_desk::examine() {
  if (filters_.examine() && rides_.is_stream(context_.time().steady))
    rides_.wait(context_.time().steady);
  const priority_lookup look = [this](message_offset offset) {
    if (messages_.gap_end(offset) > offset)
      return std::optional{0U};
    const auto* const message = messages_.view_of(offset);
    return message ? std::optional{priority_of(*message)} : std::nullopt;
  };
  if (context_.leases().rank(context_.time(), look, ranked_per_turn_max))
    context_.lead().wake_at(context_.time().steady);
}

void consumer_desk::deliver() {
  auto& leases = context_.leases();
  bool has_read_keys = false;
  const message_lookup look = [this, &has_read_keys](message_offset offset, wants_key key) {
    has_read_keys |= key == wants_key::yes;
    return messages_.facts_of(offset, key);
  };
  for (;;) {
    const auto orders = leases.deliver(context_.time(), look, deliver_most);
    if (orders.empty())
      break;
    context_.tell(&partition_observer::delivered, orders);
    messages_.hand_out(orders);
    answer_takes(orders);
  }
  if (has_read_keys || !takes_.empty())
    propose(); // an ordered group finds its retries only while it delivers
  end_fruitless_takes();
  for (const auto offset : leases.wanted())
    read(offset);
}

void consumer_desk::enforce_limits() {
  if (!lengths_.is_in_use() && context_.groups().expiries().size() == 0)
    return;
  if (const auto unmeasured = lengths_.enforce())
    read(*unmeasured);
  if (!context_.is_disk_full())
    context_.leases().bury_loaded(context_.time(), [this](message_offset offset, wants_key key) {
      return messages_.facts_of(offset, key);
    });
  propose();
  for (const auto offset : context_.leases().wanted())
    read(offset);
}

void consumer_desk::read(message_offset offset) {
  if (!reading_.insert(offset).second)
    return;
  auto& lead = context_.lead();
  const auto is_in = [offset](const offset_range& each) {
    return each.first <= offset && offset < each.end;
  };
  messages_.read(offset,
                 lead.time().on_answer([this, &lead, offset, is_in](const result<bool>& found) {
                   // The offset stays in `reading_`: another read would find the same.
                   if (found && !*found && std::ranges::any_of(context_.groups().needed(), is_in))
                     return context_.tell(&partition_observer::missing, offset);
                   reading_.erase(offset);
                   if (found)
                     context_.turn();
                   else if (found.error().code == ec::damaged)
                     lead.step_down(found.error());
                   else
                     lead.wake_at(context_.time().steady + lead.pace().try_again);
                 }));
}

// ---- Committed entries --------------------------------------------------------------------------

void consumer_desk::applied(const entry& e, const applied_entry& changes, const own_entry& known) {
  lengths_.applied(e, changes);
  if (is_publish(e.kind))
    rides_.batch_committed(context_.time().steady);
  if (const auto* const group = std::get_if<group_record>(&changes.record))
    applied_group(*group);
  if (const auto* const dropped = std::get_if<retention_record>(&changes.record);
      dropped && filling_)
    for (auto& each : filling_->record.groups)
      forget_below(each, dropped->dropped_below);
  if (std::holds_alternative<group_record>(changes.record) ||
      std::holds_alternative<retention_record>(changes.record)) // these end leases too
    for (auto each = borrowers_.begin(); each != borrowers_.end();)
      end_if_spent(*each++);
  if (known.proposal == proposal_number{})
    return;
  --proposals_waiting_;
  // Proposals commit in their order, and no call is left without its answer.
  WAYBILL_ASSERT(settlements_.empty() || settlements_.begin()->first >= known.proposal);
  while (!settlements_.empty() && settlements_.begin()->first == known.proposal) {
    auto each = settlements_.extract(settlements_.begin());
    each.mapped().answer(std::move(each.mapped().outcome));
  }
}

/// A proposal that is being filled must not reach a later group of the same name. Nor must it reach
/// a message below a seek's target, which a later seek may open again.
void consumer_desk::applied_group(const group_record& record) {
  filters_.forget(record.group);
  const auto is_its = [&](const group_changes& each) { return each.group == record.group; };
  if (filling_ && record.action == group_action::remove)
    std::erase_if(filling_->record.groups, is_its);
  if (filling_ && record.action == group_action::seek)
    for (auto& each : filling_->record.groups)
      if (is_its(each))
        forget_below(each, record.start);
  for (const auto who : context_.leases().take_ended()) {
    if (!borrowers_.contains(who))
      clients_.end_subscription(who, {ec::unknown_group, "the group was deleted"});
    forget(who);
  }
}

void consumer_desk::ends(const failure& told) {
  for (auto& [number, each] : std::exchange(settlements_, {})) {
    each.outcome.why = told;
    each.answer(std::move(each.outcome));
  }
  for (const auto& [who, answer] : std::exchange(takes_, {}))
    answer(told);
  clients_.send_settlements();
  if (told.code == ec::unknown_topic)
    for (const auto who : consumers_)
      if (!borrowers_.contains(who))
        clients_.end_subscription(who, told);
}

} // namespace waybill
