// Sums the trash's items up by group and cause.
#include "net/admin/discards.hpp"

#include <algorithm>
#include <array>
#include <tuple>

namespace waybill::admin {

namespace {

std::string restore_command(const trash_item_info& item) {
  const auto command = "waybill trash restore " + item.topic;
  if (!item.partition)
    return command + " --item " + model::item_id(item);
  return item.group.empty() ? command : command + " --group " + item.group;
}

std::string incompleteness_of(const trash_listing& trash) {
  if (trash.missing.empty())
    return trash.is_cut ? "it has too many items" : "";
  const auto& first = trash.missing.front();
  return partition_text(first.topic, first.partition) + ": " + first.detail;
}

std::vector<discarded_messages> restorable_in(const trash_listing& trash) {
  std::map<std::array<std::string, 4>, discarded_messages> sums;
  for (const auto& item : trash.items) {
    const auto command = restore_command(item);
    auto& sum = sums[{item.topic, item.group, item.cause, command}];
    if (!sum.is_restorable)
      sum = {item.topic, item.group, item.cause, 0, true, item.kept_until, command};
    sum.messages += item.messages + item.dead_letters;
    sum.kept_until = std::min(sum.kept_until, item.kept_until);
  }
  std::vector<discarded_messages> all;
  for (auto& [key, each] : sums)
    if (each.messages > 0)
      all.push_back(std::move(each));
  return all;
}

} // namespace

void discard_counter::add(const std::string& topic, const partition_books& books) {
  for (const auto& g : books.groups)
    if (const auto ever = g.skipped + g.filtered + g.dropped_unread; ever > g.reopened)
      discarded_[{topic, g.group}] += ever - g.reopened;
}

discard_summary discard_counter::summarise(admin_api& client, const std::string& topic) const {
  trash_listing trash;
  try {
    trash = client.list_trash(topic);
  } catch (const client_error& e) {
    return discard_summary{.incomplete_why = e.what()};
  }
  discard_summary summary{.groups = restorable_in(trash),
                          .incomplete_why = incompleteness_of(trash)};
  for (const auto& each : summary.groups)
    summary.restorable += each.messages;
  auto gone = discarded_;
  for (const auto& item : trash.items)
    if (const auto found = gone.find({item.topic, item.group}); found != gone.end())
      found->second -= std::min(found->second, item.messages);
  for (const auto& [name, messages] : gone)
    if (messages > 0 && summary.incomplete_why.empty())
      summary.groups.push_back({.topic = name.first, .group = name.second, .messages = messages});
  std::ranges::stable_sort(summary.groups, {}, [](const discarded_messages& each) {
    return std::tie(each.topic, each.group);
  });
  std::map<std::string, std::uint64_t> unclaimed;
  for (const auto& each : trash.unclaimed)
    unclaimed[each.topic] += each.messages;
  for (const auto& [name, messages] : unclaimed)
    summary.unclaimed.push_back({name, messages});
  return summary;
}

WAYBILL_TABLE(
    discarded_messages, "", "",
    {
        WAYBILL_JSON(topic, "topic"),
        WAYBILL_JSON(group, "group", "Empty: all groups, or the topic had none"),
        WAYBILL_JSON(cause, "cause", "Known only while they are in the trash").or_null(),
        WAYBILL_JSON(messages, "messages", "If not restorable, at least so many"),
        WAYBILL_JSON(is_restorable, "restorable"),
        WAYBILL_JSON(kept_until, "kept_until", "When the first of them leave the trash").or_null(),
        WAYBILL_JSON(command, "command", "Restores them").or_null(),
    });

WAYBILL_TABLE(unclaimed_messages, "", "",
              {WAYBILL_JSON(topic, "topic"), WAYBILL_JSON(messages, "messages")});

WAYBILL_TABLE(
    discard_summary, "DiscardSummary", "",
    {
        WAYBILL_JSON(restorable, "restorable", "Messages and dead letters in the trash"),
        WAYBILL_JSON(groups, "groups"),
        WAYBILL_JSON(unclaimed, "unclaimed", "Messages that every group has started behind"),
        WAYBILL_JSON(incomplete_why, "incomplete", "Why a part of the trash could not be listed")
            .or_null(),
    });

} // namespace waybill::admin
