// The trash to Cap'n Proto and back, and the names of its enumerations.
#include "storage/model/trash_codec.hpp"

#include "storage/model/policy_codec.hpp"
#include "storage/model/records_codec.hpp"
#include "storage/model/transaction_entries.hpp"

#include <algorithm>
#include <array>

namespace waybill {
namespace {

constexpr std::string_view trash_topic_prefix = "waybill.trash.";

discard_cause discard_cause_of(std::uint8_t number) {
  if (number > static_cast<std::uint8_t>(discard_cause::rejected))
    throw detail::bad_content{"discard cause " + std::to_string(number) + " is not known here"};
  return static_cast<discard_cause>(number);
}

void put_item(format::TrashItem::Builder out, const trash_item& from) {
  const auto& label = from.label;
  out.setId(label.id);
  out.setGroup(detail::text_of(label.group));
  detail::put(out.initDiscard(), label.terms);
  out.setBridged(label.bridged);
  if (label.policy)
    detail::put(out.initPolicy(), *label.policy);
  out.setLogEnd(label.log_end.value);
  detail::put_ranges(out.initMessages(detail::size_of(from.messages)), from.messages);
  detail::put_ranges(out.initDeadLetters(detail::size_of(from.dead_letters)), from.dead_letters);
  out.setPinnedBytes(from.pinned_bytes);
  if (!label.purged.empty())
    detail::put_ranges(out.initPurged(detail::size_of(label.purged)), label.purged);
  if (!label.passed_over.empty())
    detail::put_ranges(out.initPassedOver(detail::size_of(label.passed_over)), label.passed_over);
}

trash_item take_item(format::TrashItem::Reader in) {
  return {{.id = in.getId(),
           .group = detail::string_of(in.getGroup()),
           .terms = detail::take(in.getDiscard()),
           .bridged = in.getBridged(),
           .policy = in.hasPolicy() ? std::optional{detail::take(in.getPolicy())} : std::nullopt,
           .log_end = message_offset{in.getLogEnd()},
           .purged = detail::take_ranges(in.getPurged()),
           .passed_over = detail::take_ranges(in.getPassedOver())},
          detail::take_ranges(in.getMessages()),
          detail::take_ranges(in.getDeadLetters()),
          in.getPinnedBytes()};
}

} // namespace

namespace detail {

trash_exit trash_exit_of(std::uint8_t number) {
  if (number > static_cast<std::uint8_t>(trash_exit::replaced))
    throw bad_content{"trash exit code " + std::to_string(number) + " is not known here"};
  return static_cast<trash_exit>(number);
}

void put(format::Discard::Builder out, const discard_terms& from) {
  out.setCause(static_cast<std::uint8_t>(from.cause));
  if (!from.authority.empty())
    out.setAuthority(text_of(from.authority));
  out.setAt(stamp_of(from.at));
  out.setUntil(stamp_of(from.until));
  out.setJoins(from.joins);
  out.setAutomatic(from.is_automatic);
}

discard_terms take(format::Discard::Reader in) {
  return {discard_cause_of(in.getCause()),
          string_of(in.getAuthority()),
          time_of(in.getAt()),
          time_of(in.getUntil()),
          in.getJoins(),
          in.getAutomatic()};
}

void put(format::Trash::Builder out, const trash_snapshot& from) {
  auto items = out.initItems(size_of(from.items));
  for (unsigned i = 0; i < items.size(); ++i)
    put_item(items[i], from.items[i]);
  auto ended = out.initEnded(size_of(from.ended));
  for (unsigned i = 0; i < ended.size(); ++i) {
    const auto& each = from.ended[i];
    ended[i].setId(each.id);
    ended[i].setGroup(text_of(each.group));
    ended[i].setCause(static_cast<std::uint8_t>(each.cause));
    ended[i].setWhy(static_cast<std::uint8_t>(each.why));
    ended[i].setAt(stamp_of(each.at));
    ended[i].setUser(text_of(each.user));
  }
  out.setLastId(from.last_id);
  out.setSeekableFrom(from.seekable_from.value);
}

trash_snapshot take(format::Trash::Reader in) {
  trash_snapshot into{{}, {}, in.getLastId(), message_offset{in.getSeekableFrom()}};
  for (const auto each : in.getItems())
    into.items.push_back(take_item(each));
  for (const auto each : in.getEnded())
    into.ended.push_back({each.getId(), string_of(each.getGroup()),
                          discard_cause_of(each.getCause()), trash_exit_of(each.getWhy()),
                          time_of(each.getAt()), string_of(each.getUser())});
  return into;
}

} // namespace detail

std::string_view cause_name(discard_cause cause) {
  constexpr std::array names{"none",
                             "seek",
                             "purge",
                             "dead-letter-purge",
                             "delete-records",
                             "group-deleted",
                             "retention",
                             "time-to-live",
                             "length-limit",
                             "group-expired",
                             "filter",
                             "start-at-end",
                             "unfetched-commit",
                             "unverified-commit",
                             "rejected"};
  return names.at(static_cast<std::size_t>(cause));
}

std::string_view exit_name(trash_exit why) {
  constexpr std::array names{"expired", "restored", "emptied", "evicted", "limit", "replaced"};
  return names.at(static_cast<std::size_t>(why));
}

std::string trash_topic_name(topic_id id) {
  return std::string{trash_topic_prefix} + std::to_string(id.value);
}

bool is_trash_topic_name(std::string_view name) {
  return name.starts_with(trash_topic_prefix) && name.size() > trash_topic_prefix.size() &&
         name.find_first_not_of("0123456789", trash_topic_prefix.size()) == std::string_view::npos;
}

trash_entry entry_of(const trash_item& item) {
  const auto& label = item.label;
  trash_entry entry{.id = label.id,
                    .group = label.group,
                    .cause = label.terms.cause,
                    .authority = label.terms.authority,
                    .bytes = item.pinned_bytes,
                    .offsets = {message_offset{UINT64_MAX}, {}},
                    .discarded = label.terms.at,
                    .until = label.terms.until,
                    .is_exact = label.bridged == 0};
  const auto count = [&entry](const std::vector<offset_range>& ranges) {
    std::uint64_t sum = 0;
    for (const auto& each : ranges) {
      sum += each.end.value - each.first.value;
      entry.offsets = {std::min(entry.offsets.first, each.first),
                       std::max(entry.offsets.end, each.end)};
    }
    return sum;
  };
  entry.messages = count(item.messages);
  if (!label.policy) // a removed group's gaps are among what it has passed over
    entry.messages -= std::min(entry.messages, label.bridged);
  entry.dead_letters = count(item.dead_letters);
  if (entry.offsets.end < entry.offsets.first)
    entry.offsets = {label.log_end, label.log_end};
  return entry;
}

std::map<std::string, std::vector<message_offset>>
stored_dead_letters(const partition_snapshot& state) {
  std::map<std::string, std::vector<message_offset>> stored;
  for (const auto& group : state.groups)
    for (const auto& [offset, died] : group.dead_letters)
      stored[group.group].push_back(offset);
  for (const auto& item : state.trash.items)
    for (const auto& range : item.dead_letters)
      for (auto offset = range.first; offset < range.end; offset = after(offset))
        stored[item.label.group].push_back(offset);
  for (const auto& page : state.transactions.pages)
    stored[std::string{rollback_pages_group}].push_back(page.span.end);
  for (auto& [group, offsets] : stored)
    if (!std::ranges::is_sorted(offsets))
      std::ranges::sort(offsets);
  return stored;
}

bool needs_format_4(const partition_snapshot& state) {
  return state.trash != trash_snapshot{} || !state.unclaimed.empty() || !state.unkept.empty() ||
         state.growth != growth_state{} || state.compaction != compaction_state{} ||
         state.transactions.parts != parts_snapshot{} ||
         state.transactions.home != home_snapshot{} || !state.transactions.pages.empty() ||
         std::ranges::any_of(state.groups,
                             [](const auto& each) { return each.policy.has_strict_filter; });
}

bool needs_format_4(const entry& e) {
  const auto discards = [](const auto& record) {
    return record && record->discard.cause != discard_cause::none;
  };
  switch (e.kind) {
  case entry_kind::growth:
  case entry_kind::piece:
    return true;
  case entry_kind::delivery:
    return discards(decode_delivery_record(e.body.view()));
  case entry_kind::redrive:
    return discards(decode_redrive_record(e.body.view()));
  case entry_kind::retention: {
    const auto record = decode_retention_record(e.body.view());
    return discards(record) || (record && record->keeps_unread);
  }
  case entry_kind::group: {
    const auto record = decode_group_record(e.body.view());
    return discards(record) ||
           (record && (record->action > group_action::commit || record->policy.has_strict_filter));
  }
  case entry_kind::prepared: {
    const auto body = decode_publish_body(e.body.view());
    return body && is_part_producer(body->producer);
  }
  case entry_kind::decision: {
    const auto record = decode_decision_record(e.body.view());
    return record && !(record->steps.empty() && record->pages.empty());
  }
  default:
    return false;
  }
}

} // namespace waybill
