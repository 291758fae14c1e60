// What is taken from a producer, and when it has its receipt.
#include "actors/rules/serving/publish_desk.hpp"

#include "actors/rules/delivery/expiry_runs.hpp"
#include "actors/rules/delivery/offset_reading.hpp"
#include "actors/rules/delivery/transaction_table.hpp"
#include "storage/model/assert.hpp"
#include "storage/model/compression.hpp"
#include "storage/model/transaction_entries.hpp"

namespace waybill {

namespace {

batch_claim claim_of(const publish_request& request) {
  return {request.producer, request.opened, request.number, request.previous, request.hash};
}

/// Such a batch is never repeated, or its repeats are not recognised.
bool is_unnumbered(const publish_request& request) {
  return request.producer == request_producer || request.producer == kafka_producer ||
         (request.is_prepared && request.producer.starts_with(anchor_producer));
}

sequence_claim sequence_of(std::uint64_t id, const publish_request& request) {
  return {id, request.opened, request.number, request.messages, request.hash};
}

} // namespace

void publish_desk::open(const opening_request& request, answer_to<opened_here> answer) {
  auto& lead = context_.lead();
  if (const auto why = lead.refusal())
    return answer(*why);
  if (is_request_producer(request.producer))
    return open_request(request, std::move(answer));
  auto& senders = lead.state().senders();
  const auto verdict = senders.judge_opening(
      request.producer, request.instance, request.take_over, request.named, request.user,
      context_.has_version_0_4() ? producer_action::open : producer_action::open_and_forget);
  if (const auto* const why = std::get_if<failure>(&verdict))
    return answer(*why);
  if (const auto* const holder = std::get_if<still_holder>(&verdict))
    return answer(opened_here{holder->opened, senders.last(request.producer),
                              senders.known_since(request.producer),
                              senders.first_count(request.producer)});
  if (const auto why = context_.no_room())
    return answer(*why);
  const auto& record = std::get<append_opening>(verdict).record;
  context_.append(entry_kind::producer, record,
                  [&senders, record, answer](const result<applied_entry>& outcome) {
                    if (outcome)
                      answer(opened_here{record.opened, senders.last(record.producer),
                                         senders.known_since(record.producer),
                                         senders.first_count(record.producer)});
                    else
                      answer(outcome.error());
                  });
  senders.appended(record);
}

void publish_desk::release(const std::string& producer, const answer_to<void>& answer) {
  if (const auto why = context_.lead().refusal())
    return answer(*why);
  if (is_transfer_producer(producer))
    return answer(failure{ec::not_allowed, "a redrive's producer is forgotten by itself"});
  if (!context_.lead().state().senders().knows(producer))
    return answer(failure{ec::not_found, "topic \"" + context_.lead().terms().topic +
                                             "\" knows no producer '" + producer + "'"});
  context_.append(
      entry_kind::producer,
      producer_record{.producer = producer, .opened = {}, .action = producer_action::release},
      [answer](const result<applied_entry>& outcome) {
        answer(outcome ? result<void>{} : outcome.error());
      });
}

void publish_desk::open_request(const opening_request& request, answer_to<opened_here> answer) {
  const auto key = request_key_in(request.producer);
  if (!key || !request.take_over)
    return answer(opened_here{});
  auto& keys = context_.lead().state().requests();
  const request_claim claim{*key, request.instance};
  const auto is_new = keys.judge_claim(claim, context_.lead().stamp());
  if (!is_new)
    return answer(is_new.error());
  if (!*is_new)
    return answer(opened_here{});
  if (const auto why = context_.no_room())
    return answer(*why);
  keys.appended(claim);
  context_.append(entry_kind::producer, producer_record{request.producer, {}, request.instance},
                  [answer](const result<applied_entry>& outcome) {
                    answer(outcome ? result<opened_here>{opened_here{}} : outcome.error());
                  });
}

batch_verdict publish_desk::judge(const publish_request& request) const {
  auto& lead = context_.lead();
  if (const auto key = request_key_in(request.producer))
    return lead.state().requests().judge({*key, request.number.value}, lead.stamp());
  if (const auto id = kafka_producer_in(request.producer)) {
    const auto claim = sequence_of(*id, request);
    auto verdict = lead.state().sequences().judge(claim);
    if (auto* const why = std::get_if<failure>(&verdict);
        why && why->code == ec::out_of_order &&
        lead.state().sequences().may_lack_earlier(claim, lead.leading()))
      *why = {ec::unknown_producer, std::move(why->detail)};
    return verdict;
  }
  if (is_unnumbered(request))
    return take_it{};
  return lead.state().senders().judge(claim_of(request));
}

void publish_desk::note_appended(const publish_request& request, log_index entry) {
  auto& state = context_.lead().state();
  if (request.routed_by == 0)
    growth_.note_unrouted_batch();
  if (const auto key = request_key_in(request.producer))
    state.requests().appended({*key, request.number.value}, entry);
  else if (const auto id = kafka_producer_in(request.producer))
    state.sequences().appended(sequence_of(*id, request), entry);
  else if (!is_unnumbered(request))
    state.senders().appended(claim_of(request), entry);
}

void publish_desk::publish(const publish_request& request, receipt_to answer, lost_batches lost) {
  auto& lead = context_.lead();
  if (is_kafka_producer(request.producer))
    answer = [this, then = std::move(answer)](publish_outcome outcome) {
      if (outcome.why.code == ec::none)
        outcome.log_start = log_start_of(context_.groups());
      then(std::move(outcome));
    };
  publisher from{request.question, std::move(answer)};
  const auto refuse = [&](const failure& why) {
    from.answer({from.question, why, {}, {}, false, false, 0, from.excess});
    clients_.send_receipts();
  };
  if (const auto why = lead.refusal())
    return refuse(not_applied(*why));
  auto verdict = judge(request);
  if (const auto* const why = std::get_if<failure>(&verdict);
      why && why->code == ec::unknown_producer && lost == lost_batches::skipped)
    verdict = take_it{};
  if (const auto* const why = std::get_if<failure>(&verdict))
    return refuse(*why);
  if (const auto* const found = std::get_if<already_committed>(&verdict)) {
    confirm_again(from, found->as.first_offset, found->as.entry);
    return clients_.send_receipts();
  }
  const bool is_local =
      lead.terms().confirms == durability::local && !is_part_producer(request.producer);
  auto& waiting = is_local ? waiting_for_disk_ : waiting_;
  if (const auto* const found = std::get_if<already_appended>(&verdict)) {
    if (!is_local || found->entry > confirmed_locally_)
      return void(waiting.emplace(found->entry, std::move(from)));
    const auto& e = lead.log().kept_from(found->entry).front();
    confirm_again(from, e.first_offset, position_of(e));
    return clients_.send_receipts();
  }
  if (request.is_prepared && refuse_without_part(request, from))
    return;
  const auto timed = check(request);
  if (!timed)
    return refuse(timed.error());
  auto admitted = admit(request);
  from.excess = std::move(admitted.excess);
  if (admitted.refusal)
    return refuse(*admitted.refusal);
  timed_appended_ += *timed;
  const auto kind = request.is_prepared ? entry_kind::prepared : entry_kind::messages;
  lead.append_together([&] {
    const auto index = lead.append(kind, request.messages, request.body, count_prepared(request),
                                   {{}, request.hash, request.timed, *timed});
    spare_.insert(waiting, index, std::move(from));
    note_appended(request, index);
    consumers_.ride_with_batch(request.body.size());
  });
}

/// The refusal ends the producer, so only a leader that still leads may give it.
bool publish_desk::refuse_without_part(const publish_request& request, const publisher& from) {
  if (!is_kafka_producer(request.producer))
    return false;
  const auto why =
      parts_.objection_to({kafka_producer_in(request.producer).value_or(0), request.opened});
  if (why)
    context_.confirm_leadership([this, from, why = *why](const result<void>& leads) {
      from.answer({from.question, leads ? why : not_applied(leads.error()), {}, {}});
      clients_.send_receipts();
    });
  return why.has_value();
}

on_commit publish_desk::count_prepared(const publish_request& request) {
  if (!request.is_prepared)
    return {};
  const bool is_part = is_part_producer(request.producer);
  auto& appended = is_part ? parts_appended_ : prepared_appended_;
  const std::size_t more = is_part ? 1 : request.messages;
  appended += more;
  return [&appended, more](const result<applied_entry>&) { appended -= more; };
}

void publish_desk::forget_old_producers() {
  constexpr std::size_t kept_min = 1'000;
  if (is_forgetting_ || context_.lead().refusal())
    return;
  const auto count = context_.lead().state().sequences().count();
  if (count <= kept_min + kept_min / 4)
    return;
  is_forgetting_ = true;
  context_.append(entry_kind::producer,
                  producer_record{std::string{kafka_producer}, {}, std::max(count / 2, kept_min)},
                  [this](const result<applied_entry>&) { is_forgetting_ = false; });
}

/// Only a new batch is asked this: a repeat keeps its first answer.
result<std::uint32_t> publish_desk::check(const publish_request& request) const {
  if (request.refused.code != ec::none)
    return context_.outdated(request.routed_by).value_or(request.refused);
  if (auto why = context_.closed())
    return *why;
  if (auto why = context_.outdated(request.routed_by))
    return *why;
  if (context_.groups().transactions().home().is_home())
    return failure{
        ec::bad_argument,
        context_.lead().subject() +
            " records the cluster's transactions, and takes no messages: publish to another topic"};
  if (request.is_prepared)
    if (auto why = is_part_producer(request.producer) ? objection_to_part()
                                                      : objection_to_prepare(request.messages))
      return *why;
  auto timed = request.timed > 0 ? check_times(request) : result<std::uint32_t>{0U};
  if (!timed)
    return timed;
  // The session of a Kafka client has waited for room.
  if (auto why =
          is_kafka_producer(request.producer) ? context_.no_disk_space() : context_.no_room())
    return *why;
  if (auto why = *timed > 0 ? no_room_for_timed(*timed) : std::nullopt)
    return *why;
  return timed;
}

length_verdict publish_desk::admit(const publish_request& request) {
  if (!consumers_.lengths().is_in_use())
    return {};
  const auto body = decode_publish_body(request.body.view());
  if (!body)
    return {body.error()};
  return consumers_.lengths().admit(
      {.messages = request.messages,
       .batch = request.body.slice(body->batch),
       .is_divisible = request.is_divisible,
       .may_be_buried = !request.is_prepared && !is_transfer_producer(request.producer)});
}

result<std::uint32_t> publish_desk::check_times(const publish_request& request) const {
  const auto body = decode_publish_body(request.body.view());
  if (!body)
    return body.error();
  const auto plain = plain_batch(request.body.slice(body->batch));
  if (!plain)
    return plain.error();
  const auto now = context_.time().wall;
  const auto times = times_of(plain->view(), message_offset{}, now);
  if (!times)
    return times.error();
  const bool has_room_for_runs = context_.groups().expiries().size() < expiry_runs::usual_max;
  std::uint32_t counted = 0;
  for (const auto& [place, each] : *times) {
    counted += each.queue_ttl != milliseconds{0} && has_room_for_runs ? 0 : 1;
    auto why = waybill::objection_to(each);
    if (!why)
      why = waybill::objection_to(each, retention_.settings(), now);
    if (why)
      return failure{ec::bad_argument, "message " + std::to_string(place.value + 1) +
                                           " of the batch's " + std::to_string(request.messages) +
                                           " has " + *why};
  }
  return counted;
}

/// Each message with a time takes memory, and room in every checkpoint.
std::optional<failure> publish_desk::no_room_for_timed(std::uint32_t more) const {
  const auto most = context_.bounds().delivery.timed_max;
  const auto held = context_.groups().timed_count() + timed_appended_;
  if (held + more <= most)
    return std::nullopt;
  return failure{ec::overloaded,
                 context_.lead().subject() + " holds " + std::to_string(held) +
                     " messages that were published with a delay or an expiry, and "
                     "delivery.timed-max allows " +
                     std::to_string(most) +
                     ": try again when every group has settled some of them (without a group none "
                     "is settled; `waybill group list` shows each group's lag) and the topic no "
                     "longer keeps them (`waybill topic describe`)",
                 request_effect::not_applied, failure_remedy::split};
}

/// A decision is never refused for lack of room, so the limits on both outcomes apply here.
std::optional<failure> publish_desk::objection_to_prepare(std::uint32_t more) const {
  const auto& lead = context_.lead();
  if (lead.terms().confirms == durability::local)
    return failure{ec::bad_argument,
                   lead.subject() + " belongs to a local topic, which can lose a prepared message "
                                    "in a failover: use a replicated topic for transactions"};
  const auto& bounds = context_.bounds().delivery;
  const auto& table = context_.groups().transactions();
  if (const auto held = table.undecided().size() + prepared_appended_;
      held + more > bounds.undecided_max)
    return failure{ec::overloaded,
                   lead.subject() + " holds " + std::to_string(held) +
                       " undecided messages, the batch has " + std::to_string(more) +
                       ", and delivery.undecided-max allows " +
                       std::to_string(bounds.undecided_max) +
                       ": commit or roll back some of them (`waybill transaction list " +
                       lead.terms().topic + "`)"};
  return no_room_for_rollbacks();
}

std::optional<failure> publish_desk::objection_to_part() const {
  if (context_.groups().transactions().parts().range_count() + parts_appended_ >=
      context_.bounds().delivery.undecided_max)
    return failure{ec::overloaded,
                   context_.lead().subject() +
                       " holds as many undecided batches of transactions as "
                       "delivery.undecided-max allows: send larger batches, or commit more often"};
  return no_room_for_rollbacks();
}

std::optional<failure> publish_desk::no_room_for_rollbacks() const {
  const auto& lead = context_.lead();
  if (const auto ranges = context_.groups().transactions().unpaged_ranges();
      ranges >= context_.bounds().delivery.rolled_back_ranges_max)
    return failure{ec::overloaded,
                   lead.subject() + " remembers " + std::to_string(ranges) +
                       " ranges of rolled-back messages, and delivery.rolled-back-ranges-max "
                       "allows no more: try again when every group has settled the messages "
                       "before them (`waybill group list`), and those are decided"};
  return std::nullopt;
}

// ---- Receipts -----------------------------------------------------------------------------------

void publish_desk::stored(log_index up_to) {
  const auto& lead = context_.lead();
  if (lead.terms().confirms != durability::local)
    return;
  for (const auto& e : lead.log().kept_from(log_index{confirmed_locally_.value + 1})) {
    if (e.index > up_to)
      break;
    confirm(e, waiting_for_disk_);
  }
  confirmed_locally_ = std::max(confirmed_locally_, up_to);
  clients_.send_receipts();
}

void publish_desk::applied(const entry& e, const applied_entry&, const own_entry& known) {
  timed_appended_ -= known.timed_counted;
  confirm(e, waiting_for_disk_);
  confirm(e, waiting_);
}

void publish_desk::confirm(const entry& e, publishers& waiting) {
  // Receipts leave in the order of the log, and none is left behind.
  WAYBILL_ASSERT(waiting.empty() || waiting.begin()->first >= e.index);
  for (bool is_first = true; !waiting.empty() && waiting.begin()->first == e.index;
       is_first = false) {
    const auto to = spare_.take(waiting, waiting.begin());
    if (is_first)
      to.answer({to.question,
                 {ec::none, {}},
                 e.first_offset,
                 position_of(e),
                 false,
                 false,
                 0,
                 to.excess});
    else
      confirm_again(to, e.first_offset, position_of(e));
  }
}

void publish_desk::confirm_again(const publisher& to, message_offset first,
                                 const log_position& entry) {
  context_.tell(&partition_observer::repeated);
  to.answer({to.question, {ec::none, {}}, first, entry, true});
}

void publish_desk::ends(const failure& told) {
  waiting_.merge(waiting_for_disk_);
  for (const auto& [index, each] : std::exchange(waiting_, {}))
    each.answer({each.question, told, {}, {}});
  clients_.send_receipts();
}

} // namespace waybill
