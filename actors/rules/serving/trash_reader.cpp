// A page is a run of an item's messages, or of its dead letters.
#include "actors/rules/serving/trash_reader.hpp"

#include "actors/rules/delivery/offset_ranges.hpp"
#include "actors/rules/delivery/transaction_table.hpp"

#include <algorithm>

namespace waybill {

namespace {

constexpr std::size_t page_messages_max = 1'000;
constexpr std::size_t page_bytes_max = std::size_t{4} << 20U;
constexpr message_offset no_offset{UINT64_MAX};

std::string exit_text(const ended_item& of) {
  const auto by = of.user.empty() ? std::string{} : " by " + of.user;
  switch (of.why) {
  case trash_exit::expired:
    return "its time was over";
  case trash_exit::restored:
    return "it was restored" + by;
  case trash_exit::emptied:
    return "it was deleted for good" + by;
  case trash_exit::evicted:
    return "a node needed the disk space (trash.bytes-max, storage.disk-free-min)";
  case trash_exit::limit:
    return "the partition's trash had too many items or ranges";
  case trash_exit::replaced:
    break;
  }
  return "its messages were rolled back, or moved to a later item";
}

} // namespace

failure trash_reader::missing(std::uint64_t item) const {
  const auto& trash = context_.groups().trash();
  const auto subject =
      "item " + std::to_string(item) + " of the trash of " + context_.lead().subject();
  const auto ended = std::ranges::find(trash.ended(), item, &ended_item::id);
  if (ended != trash.ended().end())
    return {ec::bad_argument,
            subject + " went at " + iso_time(ended->at) + ", because " + exit_text(*ended)};
  const auto* const fate = item == 0 || item > trash.last_id()
                               ? " has never existed"
                               : " went too long ago for the reason to be known";
  return {ec::bad_argument, subject + fate + ": see `waybill trash list`"};
}

failure trash_reader::not_stored(message_offset offset) const {
  return {ec::damaged, "message " + std::to_string(offset.value) +
                           " is in the trash, and missing on the disk: audit " +
                           context_.lead().subject()};
}

/// Passes over undecided messages, and over those that only fill a gap and are still to come.
std::optional<message_offset> trash_reader::next_message(const trash_list::item& of,
                                                         message_offset from) const {
  const auto& groups = context_.groups();
  for (auto next = of.messages.first_inside(from); next; next = of.messages.first_inside(from)) {
    from = groups.transactions().undecided_offsets().first_outside(*next);
    if (of.label.bridged > 0 && !of.label.policy)
      from = groups.first_settled(of.label.group, from).value_or(no_offset);
    if (from == *next)
      return next;
  }
  return std::nullopt;
}

std::uint64_t trash_reader::readable(const trash_list::item& of, message_offset from) const {
  const auto first = next_message(of, from).value_or(no_offset);
  const auto undecided = context_.groups().transactions().undecided_offsets().ranges();
  return tally_of(without(of.messages.inside({first, no_offset}), undecided)).count +
         tally_of(of.dead_letters.inside({from, no_offset})).count;
}

void trash_reader::read(std::uint64_t item, message_offset from,
                        const answer_to<trash_page>& answer) {
  if (const auto why = context_.lead().refusal())
    return answer(*why);
  const auto* const found = context_.groups().trash().find(item);
  if (found == nullptr)
    return answer(missing(item));
  const auto message = next_message(*found, from).value_or(no_offset);
  const auto dead_letter = found->dead_letters.first_inside(from).value_or(no_offset);
  if (dead_letter < message)
    return read_dead_letters(*found, dead_letter, answer);
  if (message != no_offset)
    return read_log(*found, message, answer);
  answer(trash_page{.next = from});
}

void trash_reader::read_dead_letters(const trash_list::item& of, message_offset first,
                                     const answer_to<trash_page>& answer) {
  const auto end = next_message(of, first).value_or(no_offset);
  std::vector<message_offset> offsets;
  for (std::optional next{first}; next && *next < end && offsets.size() < page_messages_max;
       next = of.dead_letters.first_inside(after(*next)))
    offsets.push_back(*next);
  const auto then = [this, id = of.label.id, first, answer](const result<letter_list>& found) {
    if (!found)
      return answer(found.error());
    if ((*found)->empty())
      return answer(context_.groups().trash().find(id) != nullptr ? not_stored(first)
                                                                  : missing(id));
    trash_page page{**found, {}, after((*found)->back().offset)};
    for (const auto& each : page.messages)
      add_behind(page.covered, just(each.offset));
    answer(page);
  };
  messages_.read_trashed_letters(of.label.group, offsets, context_.lead().time().on_answer(then));
}

void trash_reader::read_log(const trash_list::item& of, message_offset first,
                            const answer_to<trash_page>& answer) {
  const auto end = of.dead_letters.first_inside(first).value_or(no_offset);
  trash_page page;
  std::size_t bytes = 0;
  for (std::optional next{first}; next && *next < end && page.messages.size() < page_messages_max;
       next = next_message(of, page.next)) {
    const auto stored = messages_.gap_end(*next);
    if (!stored)
      break;
    if (*stored > *next) {
      page.next = std::min({*stored, end, of.messages.first_outside(*next)});
      add_behind(page.covered, {*next, page.next});
      continue;
    }
    auto found = messages_.message_at(*next);
    if (!found || (!page.messages.empty() && bytes + found->bytes.size() > page_bytes_max))
      break;
    bytes += found->bytes.size();
    auto& message = page.messages.emplace_back();
    message.offset = *next;
    message.published = found->published;
    message.message = std::move(found->bytes);
    message.origin = found->origin;
    add_behind(page.covered, just(*next));
    page.next = after(*next);
  }
  if (!page.covered.empty()) {
    answer(page);
    return context_.turn(); // which frees what was read
  }
  const auto then = [this, id = of.label.id, first, answer](const result<bool>& found) {
    const auto* const item = context_.groups().trash().find(id);
    if (!found)
      answer(found.error());
    else if ((!*found || messages_.gap_end(first) == first) && !messages_.message_at(first) &&
             item != nullptr && item->messages.contains(first))
      answer(not_stored(first));
    else
      read(id, first, answer);
  };
  messages_.read(first, context_.lead().time().on_answer(then));
}

} // namespace waybill
