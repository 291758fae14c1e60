// Compares the clients' ledgers with the broker's books.
#include "net/admin/ends.hpp"

#include "net/admin/text.hpp"

#include <algorithm>
#include <map>

namespace waybill::admin {

namespace {

offset_range block_of(const own_sums::place& where) {
  const auto first = where.block * own_sums::block_messages;
  return {message_offset{first}, message_offset{first + own_sums::block_messages}};
}

/// The messages that an epoch has confirmed, by the broker's books; none: the books lack the epoch.
offset_range written_in(const partition_books& books, std::uint64_t epoch) {
  const auto at =
      std::ranges::find(books.epochs, epoch, &std::pair<std::uint64_t, message_offset>::first);
  if (at == books.epochs.end())
    return {};
  return {at->second,
          std::next(at) == books.epochs.end() ? books.next_offset : std::next(at)->second};
}

/// `theirs` lies in this block; the broker has what `written` says. Empty: nothing is wrong.
std::string fault_of(const own_sums::place& where, const own_sums::sum& theirs,
                     const offset_range& written) {
  const auto block = block_of(where);
  const offset_range common{std::max(block.first, written.first), std::min(block.end, written.end)};
  const auto here = tally_of(common);
  const bool is_beyond = here.count == 0 || theirs.last >= common.end;
  if (!is_beyond && theirs.messages.count <= here.count &&
      (theirs.messages.count < here.count || theirs.messages == here))
    return {};
  return "producers hold " + counted(theirs.messages.count, "receipt") + " of epoch " +
         std::to_string(where.epoch) + " for offsets " + grouped(block.first.value) + " to " +
         grouped(theirs.last.value) + ", where the broker has " +
         (here.count == 0
              ? "no message of that epoch"
              : counted(here.count, "message") + ", up to offset " + grouped(common.end.value - 1));
}

/// Compares the clients' acknowledgements for a group with those that the broker has counted.
end_view compare_group(const std::string& name, const own_sums::sum& theirs, message_offset first,
                       const partition_books& books) {
  end_view view{"group " + name, theirs.messages.count, 0, {}};
  const auto group = std::ranges::find(books.groups, name, &group_books::group);
  if (group == books.groups.end()) {
    view.faults.push_back(
        "consumers have acknowledged messages of group " + name +
        ", which the broker does not have: it may have been deleted, or have expired");
    return view;
  }
  view.brokers = group->acked;
  const auto range = "offsets " + grouped(first.value) + " to " + grouped(theirs.last.value);
  // An ack also succeeds if a seek or the topic's retention came before it in the log. The message
  // is then counted as skipped or dropped.
  if (view.theirs > view.brokers + group->skipped + group->dropped_unread)
    view.faults.push_back("consumers of group " + name + " have acknowledged " +
                          counted(view.theirs, "message") + " of " + range +
                          ", and the broker knows of " + grouped(view.brokers) +
                          " (a group that was deleted and recreated starts from zero)");
  else if (view.theirs == view.brokers && theirs.messages.sum != group->sums.acked)
    view.faults.push_back("consumers of group " + name + " have acknowledged as many messages of " +
                          range + " as the broker knows of, but not the same ones");
  return view;
}

} // namespace

std::vector<end_view> compare_ends(const own_sums& ends, const std::string& topic,
                                   const partition_books& books) {
  end_view producers{"producers", 0, books.confirmed, {}};
  std::map<std::string, std::pair<own_sums::sum, message_offset>> groups; ///< and the lowest offset
  for (const auto& [where, sum] : ends.all) {
    if (where.topic != topic || where.partition != books.partition)
      continue;
    if (!where.group.empty()) {
      const auto [at, is_new] = groups.try_emplace(where.group);
      auto& [total, first] = at->second;
      if (is_new)
        first = block_of(where).first;
      total.messages += sum.messages;
      total.last = std::max(total.last, sum.last);
      continue;
    }
    producers.theirs += sum.messages.count;
    if (!books.epochs.empty() && where.epoch < books.epochs.front().first &&
        books.epochs.front().second > message_offset{})
      continue; // older than what the broker remembers of epochs
    if (auto fault = fault_of(where, sum, written_in(books, where.epoch)); !fault.empty())
      producers.faults.push_back(std::move(fault));
  }
  std::vector<end_view> all;
  if (producers.theirs > 0)
    all.push_back(std::move(producers));
  for (const auto& [name, known] : groups)
    all.push_back(compare_group(name, known.first, known.second, books));
  return all;
}

} // namespace waybill::admin
