// The steps of a transfer, as the leader of its dead letters takes them.
#include "actors/rules/serving/transfer_desk.hpp"

#include "actors/rules/delivery/redriven_batch.hpp"

#include <algorithm>

namespace waybill {

namespace {

constexpr std::size_t calls_max = 16;
constexpr std::size_t transfers_max = 1'000; ///< of a partition, with those in doubt

transfer_record record_of(transfer_action action, const std::string& group, log_index begun) {
  return {.action = action,
          .group = group,
          .begun = begun,
          .what = {},
          .first = {},
          .entry = {},
          .reason = {}};
}

failure deleted_meanwhile(const std::string& group) {
  return {ec::unknown_group, "group \"" + group + "\" was deleted meanwhile"};
}

} // namespace

// ---- Until a transfer begins --------------------------------------------------------------------

std::optional<failure> transfer_desk::no_room() const {
  const auto subject = context_.lead().subject();
  if (calls_.size() >= calls_max)
    return failure{ec::overloaded,
                   subject + " has reached the limit of concurrent redrives to other partitions (" +
                       std::to_string(calls_max) + "); try again later"};
  std::size_t count = 0;
  for (const auto& group : context_.groups().group_names())
    count += context_.groups().transfers_of(group)->size();
  if (count >= transfers_max)
    return failure{ec::limit_reached, subject + " has " + std::to_string(count) +
                                          " redrives in progress or in doubt, which is the limit: "
                                          "resolve those in doubt (`waybill dlq list` shows them)"};
  return std::nullopt;
}

void transfer_desk::transfer(const std::string& group, const offsets& letters,
                             const transfer_wish& wish, answer_to<redrive_result> answer_call) {
  if (const auto why = context_.refusal_of_change(group))
    return answer_call(*why);
  if (const auto why = no_room())
    return answer_call(*why);
  if (context_.is_compacted() && wish.topic == context_.lead().terms().topic)
    return answer_call(failure{
        ec::rejected, "the dead letters would replace newer values of their keys, because the "
                      "topic is compacted: redrive them to their group, or to another topic"});
  const auto asked_by = calls_.emplace_back(std::make_shared<call>(call{std::move(answer_call)}));
  letters_.read_taken(group, letters_.take_free(group, letters, asked_by->result),
                      [this, group, wish, asked_by](const result<letter_list>& read) {
                        if (read)
                          find_target(group, *read, wish, asked_by);
                        else
                          answer(asked_by, read.error());
                      });
}

void transfer_desk::find_target(const std::string& group, const letter_list& letters,
                                const transfer_wish& wish, const call_ptr& asked_by) {
  const auto found = [this, group, letters, wish, asked_by](const result<target_topic>& to) {
    auto why = to ? context_.lead().refusal() : to.error();
    if (!why && wish.partition.value_or(0) >= to->partitions)
      why = {ec::unknown_partition, "topic \"" + wish.topic + "\" has partitions 0 to " +
                                        std::to_string(to->partitions - 1) + ", not " +
                                        std::to_string(*wish.partition)};
    if (!why)
      return make_parcels({group, {to->id, 0}, to->name, {}, {}, asked_by}, *letters, *to, wish);
    letters_.let_go(group, offsets_of(*letters));
    answer(asked_by, *why);
  };
  host_.find_topic(wish.topic, context_.lead().time().on_answer(found));
}

/// One parcel for each partition, or several of a size that the target takes.
void transfer_desk::make_parcels(const parcel& blank, const std::vector<dead_letter>& letters,
                                 const target_topic& to, const transfer_wish& wish) {
  struct open_parcel {
    std::vector<dead_letter> letters;
    std::size_t bytes = 0;
  };
  const auto close = [&](std::uint32_t number, const open_parcel& full) {
    auto p = blank;
    p.target.number = number;
    enter(std::move(p), full.letters);
  };
  const auto& bounds = context_.bounds().net;
  std::map<std::uint32_t, open_parcel> open;
  for (const auto& letter : letters) {
    const auto message = read_message(letter.message);
    const auto number = wish.partition.value_or(transfer_partition(
        message ? message->key : std::string_view{}, context_.lead().terms().partition.number,
        to.partitions, to.partitioner));
    auto& into = open[number];
    const auto bytes = letter.message.size() + redrive_headers_bytes_max;
    if (!into.letters.empty() && (into.bytes + bytes > bounds.batch_bytes_max ||
                                  into.letters.size() >= bounds.batch_messages_max))
      close(number, std::exchange(into, {}));
    into.letters.push_back(letter);
    into.bytes += bytes;
  }
  for (const auto& [number, each] : open)
    close(number, each);
  one_less(blank.asked_by);
}

void transfer_desk::enter(parcel p, const std::vector<dead_letter>& letters) {
  const auto& bounds = context_.bounds().net;
  const auto& terms = context_.lead().terms();
  p.letters = offsets_of(letters);
  ++p.asked_by->open;
  auto batch = redriven_batch(terms.topic, terms.partition.number, letters, terms.partition.topic);
  if (!batch)
    return leave(p, batch.error());
  const auto own_headers =
      redrive_headers_bytes_max + death_headers_bytes_max + context_.bounds().amqp.frame_max;
  const auto checked =
      check_batch(*batch, {bounds.batch_messages_max, bounds.message_bytes_max + own_headers});
  if (!checked)
    return leave(p, checked.error());
  p.batch = *std::move(batch);
  const auto target = p.target;
  parcels_[target].push_back(std::move(p));
  next_parcel(target);
}

/// One parcel at a time goes to each target: the next one's opening would fence it.
void transfer_desk::next_parcel(partition_id target) {
  const auto found = parcels_.find(target);
  if (found == parcels_.end() || opening_.contains(target))
    return;
  for (const auto& group : context_.groups().group_names())
    if (is_on_its_way(*context_.groups().transfers_of(group), target))
      return;
  const auto p = std::move(found->second.front());
  found->second.pop_front();
  if (found->second.empty())
    parcels_.erase(found);
  opening_.insert(target);
  auto& lead = context_.lead();
  host_.open(p.topic, target, transfer_producer(lead.terms().partition),
             lead.time().on_answer([this, p](const result<opened_here>& opened) {
               if (const auto why = opened ? context_.lead().refusal() : opened.error())
                 fail(p, *why);
               else
                 begin(p, *opened);
             }));
}

void transfer_desk::begin(const parcel& p, const opened_here& opened) {
  auto record = record_of(transfer_action::begin, p.group, {});
  record.what = {.dead_letters = p.letters,
                 .target = p.target,
                 .topic = p.topic,
                 .opened = opened.opened,
                 .number = batch_number{opened.last.number.value + 1},
                 .previous = opened.last.number,
                 .hash = hash_of(p.batch)};
  context_.append(entry_kind::transfer, record,
                  [this, p, transfer = record.what](const result<applied_entry>& outcome) {
                    if (outcome)
                      begun_in_log(p, transfer);
                    else
                      fail(p, outcome.error());
                  });
}

void transfer_desk::begun_in_log(const parcel& p, const transfer_state& transfer) {
  const auto begun = context_.lead().state().at().index;
  const auto* const transfers = context_.groups().transfers_of(p.group);
  if (!transfers || !transfers->contains(begun))
    return fail(p, deleted_meanwhile(p.group));
  letters_.let_go(p.group, p.letters); // the transfer locks them from here on
  opening_.erase(p.target);
  carry(p.group, begun, transfer, p.batch, p.asked_by);
}

void transfer_desk::fail(const parcel& p, const failure& why) {
  opening_.erase(p.target);
  leave(p, why);
  if (context_.lead().is_leading())
    next_parcel(p.target);
}

/// The parcel's letters stay dead letters.
void transfer_desk::leave(const parcel& p, const failure& why) {
  letters_.let_go(p.group, p.letters);
  for (const auto offset : p.letters)
    p.asked_by->result.left.emplace_back(offset, why);
  one_less(p.asked_by);
}

void transfer_desk::one_less(const call_ptr& asked_by) {
  if (--asked_by->open == 0)
    answer(asked_by, asked_by->result);
}

void transfer_desk::answer(const call_ptr& asked_by, const result<redrive_result>& outcome) {
  if (std::erase(calls_, asked_by) > 0)
    asked_by->answer(outcome);
}

// ---- While it lasts -----------------------------------------------------------------------------

/// Transfers that an earlier leader began go on.
void transfer_desk::leads() {
  for (const auto& group : context_.groups().group_names())
    for (const auto& [begun, each] : *context_.groups().transfers_of(group))
      if (!each.doubt)
        carry(group, begun, each, {}, nullptr);
}

void transfer_desk::carry(const std::string& group, log_index begun, const transfer_state& transfer,
                          std::string batch, call_ptr asked_by) {
  const auto& terms = context_.lead().terms();
  couriers_.emplace(begun, under_way{std::move(asked_by)});
  host_.begin_courier({terms.partition, terms.topic, group, begun, transfer, std::move(batch)});
}

void transfer_desk::carried_out(log_index begun, const carried& outcome) {
  context_.lead().cannot_read(outcome.why); // another member can make the batch again
  const auto found = couriers_.find(begun);
  if (!context_.lead().is_leading() || found == couriers_.end())
    return; // the next leader asks the target again
  found->second.why = outcome.why;
  const auto action = outcome.next == transfer_step::done      ? transfer_action::done
                      : outcome.next == transfer_step::abandon ? transfer_action::abandon
                                                               : transfer_action::doubt;
  for (const auto& group : context_.groups().group_names()) {
    if (!context_.groups().transfers_of(group)->contains(begun))
      continue;
    auto record = record_of(action, group, begun);
    record.first = outcome.first;
    record.entry = outcome.entry;
    record.reason = outcome.why.detail;
    context_.append(entry_kind::transfer, record);
  }
}

letter_transfers transfer_desk::transfers_of(const std::string& group) const {
  letter_transfers all;
  if (const auto* const found =
          context_.lead().has_begun() ? context_.groups().transfers_of(group) : nullptr)
    for (const auto& [begun, each] : *found)
      for (const auto letter : each.dead_letters)
        all.emplace(letter, letter_transfer{target_name(each), each.doubt});
  return all;
}

// ---- Its end ------------------------------------------------------------------------------------

void transfer_desk::applied(const entry&, const applied_entry& changes, const own_entry&) {
  if (!context_.lead().is_leading())
    return;
  for (const auto& [begun, was] : changes.transfers) {
    if (const auto* const how = std::get_if<transfer_record>(&changes.record)) {
      ended(*how, was);
    } else if (const auto found = couriers_.find(begun); found != couriers_.end()) {
      // The group was removed with its letters. A batch that was sent may still arrive.
      const auto& group = std::get<group_record>(changes.record).group;
      found->second.why = deleted_meanwhile(group);
      ended(record_of(transfer_action::abandon, group, begun), was);
    }
  }
}

void transfer_desk::ended(const transfer_record& how, const transfer_state& was) {
  const auto found = couriers_.extract(how.begun);
  if (found)
    host_.end_courier(how.begun);
  if (const auto asked_by = found ? found.mapped().asked_by : nullptr) {
    auto why = found.mapped().why;
    if (how.action == transfer_action::doubt)
      why = {ec::in_doubt,
             "nobody knows whether it arrived in " + target_name(was) + ": " + how.reason};
    else if (why.code == ec::none)
      why = {ec::in_doubt, "given up; it may have arrived in " + target_name(was)};
    auto& told = asked_by->result;
    for (std::uint64_t i = 0; i < was.dead_letters.size(); ++i) {
      if (how.action != transfer_action::done) {
        told.left.emplace_back(was.dead_letters[i], why);
        continue;
      }
      told.removed.push_back(was.dead_letters[i]);
      told.offsets.push_back(message_offset{how.first.value + i});
      told.partitions.push_back(was.target.number);
    }
    one_less(asked_by);
  }
  next_parcel(was.target);
}

void transfer_desk::release(const std::string& group, const offsets& letters,
                            answer_to<redrive_result> answer_call) {
  if (const auto why = context_.refusal_for(group))
    return answer_call(*why);
  std::vector<log_index> given_up;
  for (const auto& [begun, each] : *context_.groups().transfers_of(group))
    if (std::ranges::find_first_of(each.dead_letters, letters) != each.dead_letters.end())
      given_up.push_back(begun);
  if (given_up.empty())
    return answer_call(redrive_result{});
  const auto told = std::make_shared<redrive_result>();
  for (const auto begun : given_up) {
    auto record = record_of(transfer_action::abandon, group, begun);
    record.reason = "given up by hand";
    // Entries commit in their order, so the last one answers for all.
    const auto then = [told, answer_call,
                       is_last = begun == given_up.back()](const result<applied_entry>& outcome) {
      if (outcome)
        for (const auto& [index, was] : outcome->transfers)
          told->removed.insert(told->removed.end(), was.dead_letters.begin(),
                               was.dead_letters.end());
      if (is_last)
        answer_call(outcome ? result<redrive_result>{*told} : outcome.error());
    };
    context_.append(entry_kind::transfer, record, then);
  }
}

/// Transfers that have begun go on with the next leader. Their callers are told to ask again.
void transfer_desk::ends(const failure& told) {
  for (const auto& each : std::exchange(calls_, {}))
    each->answer(told);
  for (const auto& [begun, each] : std::exchange(couriers_, {}))
    host_.end_courier(begun);
  parcels_.clear();
}

} // namespace waybill
