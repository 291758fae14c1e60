// Restores items oldest first, so that messages which get new offsets keep their order.
#include "net/admin/trash.hpp"

#include "config/amounts.hpp"
#include "net/admin/shown_failure.hpp"
#include "net/admin/text.hpp"
#include "storage/model/trash.hpp"

#include <algorithm>
#include <charconv>
#include <format>
#include <map>
#include <set>

namespace waybill::admin {

namespace {

using trash_items = std::vector<trash_item_info>;

/// An item that the list lacks is asked for all the same: only the node knows when it went.
trash_item_info unlisted_item(const restore_request& request) {
  const auto dash = request.item.find('-');
  const auto first = request.item.substr(0, dash);
  const auto partition = parse_count(first);
  trash_item_info item{.topic = request.topic, .group = request.group};
  const auto digits = dash == std::string::npos ? "" : request.item.substr(dash + 1);
  const auto [end, error] =
      std::from_chars(digits.data(), digits.data() + digits.size(), item.number);
  if (error != std::errc{} || end != digits.data() + digits.size() ||
      (first != "topic" && (partition.how != amount_is::fine || partition.value > UINT32_MAX)))
    throw usage_error{"`" + printable(request.item, 80) + "` is not the id of an item, such as " +
                      "0-17: `waybill trash list " + request.topic + "` shows them."};
  if (first != "topic")
    item.partition = static_cast<std::uint32_t>(partition.value);
  return item;
}

bool has_topic(admin_api& client, const std::string& name) {
  try {
    static_cast<void>(client.describe_topic(name));
    return true;
  } catch (const client_error& e) {
    if (e.code() != ec::unknown_topic)
      throw;
    return false;
  }
}

/// 0: a person's deletion; 1: passed over by a client's default; 2: discarded as a setting asks.
int routine_rank(const trash_item_info& item) {
  using enum discard_cause;
  if (item.cause == cause_name(start_at_end) || item.cause == cause_name(unfetched_commit))
    return 1;
  for (auto cause = seek; cause <= rejected;
       cause = static_cast<discard_cause>(static_cast<int>(cause) + 1))
    if (item.cause == cause_name(cause))
      return is_routine(cause) ? 2 : 0;
  return 0;
}

/// A removed group comes last, so that it gets what the others' items have brought back meanwhile.
trash_items in_order_of_restore(trash_items oldest_first) {
  std::set<std::string> removed;
  for (const auto& each : oldest_first)
    if (each.kind == "group")
      removed.insert(each.group);
  std::ranges::stable_partition(
      oldest_first, [&removed](const auto& each) { return !removed.contains(each.group); });
  return oldest_first;
}

trash_items chosen_items(admin_api& client, const restore_request& request) {
  auto listed = client.list_trash(request.topic);
  auto& all = listed.items;
  const auto& missing = listed.missing;
  if (!request.item.empty()) {
    const auto found = std::ranges::find(all, request.item, model::item_id);
    if (found != all.end() && !request.group.empty() && found->group != request.group)
      throw usage_error{"Item " + request.item + " is not of group " + request.group + "."};
    return {found == all.end() ? unlisted_item(request) : *found};
  }
  if (!missing.empty())
    throw client_error{{ec::partition_offline,
                        "the trash of " + partition_text(request.topic, missing.front().partition) +
                            " cannot be read now: " + missing.front().detail}};
  trash_items deleted, inside;
  for (auto& each : all)
    if (request.group.empty() || each.group == request.group)
      (each.partition ? inside : deleted).push_back(std::move(each));
  if (!inside.empty() && !deleted.empty() && !request.how.to.empty())
    throw usage_error{"The trash has a deleted topic " + request.topic +
                      ", and messages of the present one: choose with --item, from `waybill trash "
                      "list " +
                      request.topic + "`."};
  const auto is_empty = [](const auto& each) { return each.messages + each.dead_letters == 0; };
  if (!request.how.to.empty() && !std::ranges::all_of(inside, is_empty))
    std::erase_if(inside, is_empty); // such an item has only its group's settings
  // Who undoes a purge does not want a day of rightly filtered or expired messages as well.
  if (!inside.empty()) {
    const auto first = routine_rank(*std::ranges::min_element(inside, {}, routine_rank));
    std::erase_if(inside, [first](const auto& each) { return routine_rank(each) > first; });
    return in_order_of_restore({inside.rbegin(), inside.rend()});
  }
  if (!deleted.empty())
    return {deleted.front()};
  if (request.group.empty() && !has_topic(client, request.topic))
    return {{.topic = request.topic}};
  throw client_error{
      {ec::not_found, "the trash has nothing of " +
                          (request.group.empty() ? "" : "group " + request.group + " of ") +
                          "topic " + request.topic + "; `waybill trash list` shows what is there"}};
}

/// A partition's item may have left the trash early, and release 0.3.0 made none without a backlog.
/// The group is created there, so that it misses no later messages; one of Kafka's may be meant
/// for some partitions only.
void complete_groups(admin_api& client, restore_report& report) {
  std::map<std::string, std::set<std::uint32_t>> places;
  for (const auto& each : report.items)
    if (each.item.kind == "group" && each.item.partition)
      places[each.item.group].insert(*each.item.partition);
  if (places.empty())
    return;
  const auto count = client.describe_topic(report.topic).partitions.size();
  const auto groups = client.list_groups(report.topic);
  for (auto& [name, partitions] : places) {
    const auto group = std::ranges::find(groups, name, &group_info::name);
    if (group != groups.end())
      for (const auto& each : group->partitions)
        partitions.insert(each.partition);
    if (partitions.size() >= count)
      continue;
    if (group != groups.end() && group->policy.kind != group_kind::offsets && !report.dry_run &&
        report.refused == 0)
      client.set_group(report.topic, name, group->policy);
    report.missing.push_back("The trash has no item of group " + name + " for " +
                             counted(count - partitions.size(), "partition") +
                             ", so it starts there as a new group: `waybill group seek` reaches "
                             "what the topic's history has.");
  }
}

/// A purge of all groups makes an item for a deleted group only when that returns.
void name_later_purges(admin_api& client, restore_report& report) {
  std::set<std::string> returned;
  for (const auto& each : report.items)
    if (each.item.kind == "group" && !each.refusal)
      returned.insert(each.item.group);
  if (returned.empty() || report.dry_run)
    return;
  std::map<std::string, std::uint64_t> purged;
  for (const auto& each : client.list_trash(report.topic).items)
    if (each.partition && each.cause == cause_name(discard_cause::purge) &&
        returned.contains(each.group))
      purged[each.group] += each.messages;
  for (const auto& [group, count] : purged)
    report.missing.push_back(std::format("A purge has taken {0} of group {1}. To undo that too: "
                                         "`waybill trash restore {2} --group {1}`.",
                                         counted(count, "message"), group, report.topic));
}

std::optional<shown_failure> refusal_of(const restore_outcome& outcome) {
  return show_failure(outcome.refusal);
}
std::string_view destination_of(const restore_outcome& outcome) { return outcome.restored.topic; }

struct trash_of_topic {
  trash_listing trash;
  disposal_report forecast;
};
WAYBILL_TABLE(trash_of_topic, "TopicTrash", "",
              {WAYBILL_JSON(trash, "*"),
               WAYBILL_JSON(forecast, "dead_letter_disposal",
                            "Whether a deletion of dead letters could be undone now")});

} // namespace

WAYBILL_TABLE(restore_outcome, "", "",
              {
                  WAYBILL_JSON(item, "*"),
                  WAYBILL_OMITTED(restored),
                  WAYBILL_OMITTED(refusal),
                  model::computed<destination_of>("to", "The topic that has it now").or_null(),
                  model::computed<refusal_of>("refused", "It stays in the trash").or_absent(),
              });
WAYBILL_TABLE(restore_report, "TrashRestored", "",
              {
                  WAYBILL_JSON(topic, "topic"),
                  WAYBILL_JSON(dry_run, "dry_run"),
                  WAYBILL_JSON(items, "items"),
                  WAYBILL_JSON(messages, "restored", "Messages that came back"),
                  WAYBILL_JSON(dead_letters, "dead_letters"),
                  WAYBILL_JSON(refused, "refused", "Items that stay in the trash"),
                  WAYBILL_JSON(may_repeat, "may_repeat",
                               "Some of the messages may have been acknowledged before"),
                  WAYBILL_JSON(is_for_all_groups, "for_all_groups",
                               "Some return as new messages, which every group gets"),
                  WAYBILL_JSON(missing, "missing",
                               "What has not come back, such as a queue's bindings, and why"),
                  model::computed<restore_warnings>(
                      "warnings", "`may_repeat` and `for_all_groups` as sentences"),
              });

void add_trash_schemas(schema_set& to) {
  to.add<trash_listing, trash_of_topic, restore_report, emptied_trash>();
}

std::vector<std::string> restore_warnings(const restore_report& report) {
  std::vector<std::string> all;
  if (report.may_repeat)
    all.emplace_back("Some of these messages may have been acknowledged, and are delivered again.");
  if (report.is_for_all_groups)
    all.emplace_back("Some of these messages return under new offsets, and every group gets them.");
  return all;
}

json topic_trash_json(admin_api& client, const std::string& topic) {
  auto trash = client.list_trash(topic);
  auto forecast = forecast_disposal({disposal_subject::kind::dead_letters, topic}, trash.outlook);
  forecast.says = "Their group will not get these dead letters.";
  return json_of(trash_of_topic{std::move(trash), std::move(forecast)});
}

restore_report restore_from_trash(admin_api& client, const restore_request& request) {
  restore_report report{request.topic, request.how.dry_run};
  std::optional<failure> untried; // each further item would wait as long
  for (auto& item : chosen_items(client, request)) {
    auto& outcome = report.items.emplace_back(restore_outcome{std::move(item), {}, untried});
    if (untried) {
      ++report.refused;
      continue;
    }
    auto how = request.how;
    if (outcome.item.partition && !request.to_topic.empty())
      how.to = request.to_topic;
    try {
      outcome.restored = client.restore(outcome.item, how);
    } catch (const client_error& e) {
      if (e.code() == ec::not_found && report.is_for_all_groups)
        continue; // its messages have come back with those of an earlier item
      outcome.refusal = e.as_failure();
      ++report.refused;
      if (retry_can_help(e.code()))
        untried =
            failure{e.code(), "it was not tried, because an earlier item has failed; try again",
                    request_effect::not_applied, e.remedy()};
    }
    report.messages += outcome.restored.messages;
    report.dead_letters += outcome.restored.dead_letters;
    report.may_repeat = report.may_repeat || outcome.restored.may_repeat;
    report.is_for_all_groups = report.is_for_all_groups || outcome.restored.is_for_all_groups;
    for (const auto& each : outcome.restored.missing) // a dry run says it for each item of a group
      if (std::ranges::find(report.missing, each) == report.missing.end())
        report.missing.push_back(each);
  }
  if (report.refused == report.items.size())
    throw client_error{*report.items.front().refusal};
  if (request.item.empty() && request.how.to.empty() && !untried)
    complete_groups(client, report);
  if (request.how.to.empty() && !untried)
    name_later_purges(client, report);
  return report;
}

} // namespace waybill::admin
