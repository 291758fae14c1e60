// Dead letters in the hand of one call.
#include "actors/rules/serving/letter_desk.hpp"

#include "actors/rules/delivery/redriven_batch.hpp"

#include <algorithm>
#include <map>

namespace waybill {

namespace {

failure why_locked(const transfer_state& transfer, const std::string& letter) {
  const auto to = target_name(transfer);
  if (transfer.doubt)
    return {ec::in_doubt, letter + " was sent to " + to +
                              ", and it is unknown whether it arrived (" + *transfer.doubt +
                              "): check there, then give it up or send it again"};
  return {ec::under_way, letter + " is being sent to " + to + ": wait for it, or give it up"};
}

} // namespace

letter_desk::offsets offsets_of(const std::vector<dead_letter>& letters) {
  letter_desk::offsets all;
  for (const auto& each : letters)
    all.push_back(each.offset);
  return all;
}

letter_desk::offsets letter_desk::take_free(const std::string& group, offsets letters,
                                            redrive_result& into) {
  std::ranges::sort(letters);
  letters.erase(std::unique(letters.begin(), letters.end()), letters.end());
  std::map<message_offset, const transfer_state*> locked;
  for (const auto& [begun, each] : *context_.groups().transfers_of(group))
    for (const auto letter : each.dead_letters)
      locked.emplace(letter, &each);
  const auto& terms = context_.lead().terms();
  offsets free;
  for (const auto offset : letters) {
    const auto letter = message_id(terms.topic, terms.partition.number, offset);
    if (const auto found = locked.find(offset); found != locked.end())
      into.left.emplace_back(offset, why_locked(*found->second, letter));
    else if (!in_hand_.emplace(group, offset).second)
      into.left.emplace_back(
          offset, failure{ec::under_way, letter + " is being redriven or purged: try again"});
    else
      free.push_back(offset);
  }
  return free;
}

void letter_desk::read_taken(const std::string& group, const offsets& taken,
                             answer_to<letter_list> then) {
  const auto read = [this, group, taken, then](const result<letter_list>& letters) {
    let_go(group, taken);
    if (letters)
      for (const auto& each : **letters)
        in_hand_.emplace(group, each.offset);
    then(letters);
    if (!letters)
      context_.lead().cannot_read(letters.error());
  };
  messages_.read_letters(group, taken, context_.lead().time().on_answer(read));
}

void letter_desk::let_go(const std::string& group, const offsets& taken) {
  for (const auto offset : taken)
    in_hand_.erase({group, offset});
}

void letter_desk::redrive(const std::string& group, const offsets& letters,
                          answer_to<redrive_result> answer) {
  if (const auto why = context_.refusal_of_change(group))
    return answer(*why);
  redrive_result told;
  const auto taken = take_free(group, letters, told);
  read_taken(group, taken, [this, group, told, answer](const result<letter_list>& read) {
    if (read)
      append_redrive(group, **read, told, answer);
    else
      answer(read.error());
  });
}

void letter_desk::append_redrive(const std::string& group, const std::vector<dead_letter>& letters,
                                 redrive_result told, const answer_to<redrive_result>& answer) {
  auto& lead = context_.lead();
  told.removed = offsets_of(letters);
  const auto give_up = [&](const failure& why) {
    let_go(group, told.removed);
    answer(why);
  };
  if (const auto why = lead.refusal())
    return give_up(*why);
  if (const auto why = context_.closed())
    return give_up(*why);
  if (context_.no_leases(group))
    return give_up({ec::not_allowed, "group \"" + group + "\" of " + lead.subject() +
                                         " is used by Kafka's clients, which cannot get messages "
                                         "that are for one group alone: redrive them to a topic, "
                                         "with `--to TOPIC`"});
  if (letters.empty())
    return answer(told);
  auto batch = redriven_batch(lead.terms().topic, lead.terms().partition.number, letters,
                              lead.terms().partition.topic);
  if (!batch)
    return give_up(batch.error());
  if (const auto verdict = lengths_.admit({.messages = static_cast<std::uint32_t>(letters.size()),
                                           .batch = shared_bytes{std::string{*batch}},
                                           .group = group,
                                           .may_be_buried = false});
      verdict.refusal)
    return give_up(*verdict.refusal);
  for (std::uint64_t i = 0; i < letters.size(); ++i)
    told.offsets.push_back(message_offset{lead.log().next_offset().value + i});
  lead.append(entry_kind::redrive, static_cast<std::uint32_t>(letters.size()),
              shared_bytes{encode(redrive_record{group, told.removed, *std::move(batch)})},
              [this, group, told, answer](const result<applied_entry>& outcome) {
                let_go(group, told.removed);
                if (outcome)
                  answer(told);
                else
                  answer(outcome.error());
              });
}

void letter_desk::discard(const std::string& group, const offsets& letters,
                          const discard_options& options, answer_to<redrive_result> answer) {
  if (const auto why = context_.refusal_for(group))
    return answer(*why);
  redrive_result told;
  const auto taken = take_free(group, letters, told);
  if (taken.empty())
    return answer(told);
  context_.append(
      entry_kind::redrive,
      redrive_record{
          group, taken, {}, context_.discarding(discard_cause::dead_letter_purge, options)},
      [this, group, taken, left = told.left, answer](const result<applied_entry>& outcome) {
        let_go(group, taken);
        if (!outcome)
          return answer(outcome.error());
        redrive_result purged{{}, {}, {}, left};
        for (const auto& each : outcome->letters)
          purged.removed.push_back(std::get<dead_letter_removed>(each).offset);
        answer(purged);
      });
}

} // namespace waybill
