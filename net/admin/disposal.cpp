// Words the node's outlook, and finds the items that a change has added to the trash.
#include "net/admin/disposal.hpp"

#include "net/admin/duration.hpp"
#include "net/admin/text.hpp"
#include "net/admin/when.hpp"
#include "storage/model/transaction_records.hpp"

#include <algorithm>
#include <array>
#include <map>

namespace waybill::admin {

namespace {

using subject_kind = disposal_subject::kind;

trash_listing read_trash(admin_api& cluster, const std::string& topic) {
  try {
    return cluster.list_trash(topic);
  } catch (const client_error& e) {
    if (e.code() == ec::version_unsupported)
      throw;
    return {.missing = {{topic, 0, e.what()}}};
  }
}

bool is_whole_topic(const disposal_subject& subject) {
  return subject.what == subject_kind::topic || subject.what == subject_kind::queue;
}

/// Empty: the trash will take it, as far as is known.
std::string why_final(const disposal_subject& subject, const trash_outlook& outlook) {
  const bool is_whole = is_whole_topic(subject);
  if (subject.how == disposal::permanent || (is_whole && subject.topic == transactions_topic))
    return "it bypasses the trash";
  if (!outlook.is_known)
    return {};
  if (outlook.keep == milliseconds{0})
    return "the trash is off for this topic";
  if (subject.what == subject_kind::queue && outlook.is_empty)
    return "the trash does not keep an empty queue";
  if (is_whole && outlook.is_too_large)
    return "it is larger than the whole trash (trash.bytes-max)";
  return {};
}

/// Empty: nothing speaks against an undo.
std::string why_doubtful(const disposal_subject& subject, const trash_outlook& outlook) {
  if (!outlook.short_node.empty())
    return "node " + outlook.short_node + " is short of disk space, and the trash gives way";
  if (outlook.is_too_large)
    return "the topic holds more than the trash can keep (trash.bytes-max)";
  if (subject.what == subject_kind::group && outlook.is_known && !outlook.keeps_empty_groups)
    return "until the upgrade is finalized, the trash keeps a group only where it has a backlog";
  return {};
}

disposal_report doubtful_undo(const std::string& why) {
  return {.undo = undo_state::uncertain, .undo_says = "Do not count on an undo: " + why + "."};
}
disposal_report no_undo(const std::string& why) {
  return {.undo_says = "This cannot be undone: " + why + "."};
}

/// Retention, filters and other people fill the same trash meanwhile.
bool is_of_subject(const trash_item_info& item, const disposal_subject& subject) {
  static constexpr std::array causes{"", "", "group-deleted", "purge", "dead-letter-purge"};
  const std::string_view cause = causes.at(static_cast<std::size_t>(subject.what));
  return cause.empty()
             ? !item.partition
             : item.cause == cause && (subject.group.empty() || item.group == subject.group);
}

/// @param added not empty
std::string undo_command(const std::vector<trash_item_info>& added, const trash_listing& all) {
  const auto& first = added.front();
  auto restore = "waybill trash restore " + first.topic;
  if (all.items.size() == added.size())
    return restore;
  if (added.size() == 1)
    return restore + " --item " + model::item_id(first);
  const auto is_of_group = [&first](const auto& each) { return each.group == first.group; };
  if (!first.group.empty() && std::ranges::all_of(added, is_of_group) &&
      std::ranges::count_if(all.items, is_of_group) == std::ssize(added))
    return restore + " --group " + first.group;
  return "waybill trash list " + first.topic;
}

} // namespace

WAYBILL_TABLE(
    disposal_report, "Disposal", "What a purge or a deletion will do, or has done",
    {
        WAYBILL_JSON(says, "says"),
        WAYBILL_JSON(undo, "undo").one_of("impossible uncertain possible"),
        WAYBILL_JSON(undo_says, "undo_says", "Whether it can be undone, as a sentence").or_null(),
        WAYBILL_JSON(until, "until", "When it leaves the trash; an estimate in a dry run")
            .or_null(),
        WAYBILL_JSON(items, "items", "Restore these in their order to undo it"),
        WAYBILL_JSON(command, "command", "Undoes it, or lists the items").or_null(),
    });

disposal_report forecast_disposal(const disposal_subject& subject, const trash_outlook& outlook) {
  if (const auto why = why_final(subject, outlook); !why.empty())
    return no_undo(why);
  if (!outlook.is_known)
    return doubtful_undo("the node does not say what its trash will keep");
  if (const auto why = why_doubtful(subject, outlook); !why.empty())
    return doubtful_undo(why);
  if (subject.what == subject_kind::queue && !outlook.is_counted)
    return doubtful_undo("its leader does not answer, and the trash does not keep an empty queue");
  return {.undo = undo_state::possible,
          .undo_says = "This can be undone for " + to_string(outlook.keep) +
                       ", unless the trash runs out of space.",
          .until = this_moment() + outlook.keep};
}

disposal_watch::disposal_watch(admin_api& cluster, disposal_subject subject)
    : cluster_{&cluster}, subject_{std::move(subject)}, before_{
                                                            read_trash(cluster, subject_.topic)} {}

disposal_report disposal_watch::forecast(std::string says) const {
  auto report = forecast_disposal(subject_, outlook());
  report.says = std::move(says);
  return report;
}

disposal_report disposal_watch::outcome(std::string says) const {
  const auto after = read_trash(*cluster_, subject_.topic);
  std::map<std::string, std::uint64_t> sizes_before;
  for (const auto& each : before_.items)
    sizes_before[model::item_id(each)] = each.messages + each.dead_letters;
  std::vector<trash_item_info> added;
  std::uint64_t earlier = 0; // deleted dead letters may join an item
  for (const auto& each : after.items) {
    const auto known = sizes_before.find(model::item_id(each));
    const auto was_unlisted = [&each](const auto& lack) {
      return each.partition == lack.partition;
    };
    if (!is_of_subject(each, subject_) || std::ranges::any_of(before_.missing, was_unlisted) ||
        (known != sizes_before.end() && known->second >= each.messages + each.dead_letters))
      continue;
    earlier += known == sizes_before.end() ? 0 : known->second;
    added.push_back(each);
  }
  std::ranges::reverse(added);
  const bool is_whole = is_whole_topic(subject_);
  const bool is_unread = !after.missing.empty() || (!is_whole && !before_.missing.empty());
  disposal_report report{.undo = undo_state::possible};
  if (const auto why = why_final(subject_, outlook()); added.empty() && !why.empty())
    report = no_undo(why);
  else if (is_unread && (added.empty() || !is_whole))
    report = doubtful_undo("a part of the trash cannot be read now; look there later");
  else if (added.empty())
    report = no_undo("the trash has not kept it");
  else if (const auto doubt = why_doubtful(subject_, outlook()); !doubt.empty())
    report = doubtful_undo(doubt);
  else if (earlier > 0)
    report.undo_says = "An undo also restores " + grouped(earlier) +
                       " that went earlier: the trash keeps them together.";
  report.says = std::move(says);
  if (added.empty())
    return report;
  report.until = std::ranges::min(added, {}, &trash_item_info::kept_until).kept_until;
  report.command = undo_command(added, after);
  report.items = std::move(added);
  return report;
}

} // namespace waybill::admin
