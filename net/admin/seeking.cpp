// Reads places in a log, and seeks in every partition of a group.
#include "net/admin/seeking.hpp"

#include "net/admin/duration.hpp"
#include "net/admin/groups.hpp"
#include "net/admin/text.hpp"
#include "net/admin/topics.hpp"
#include "net/admin/transactions.hpp"
#include "net/admin/when.hpp"
#include "storage/model/compaction.hpp"

#include <algorithm>

namespace waybill::admin {

namespace {

/// Refuses a place that no partition has before the group is made. Otherwise the group would begin
/// at the oldest message.
void check_beginning(admin_api& depot, const seek_wish& s, const seek_to& target) {
  if (target.where != seek_to::kind::offset)
    return;
  const auto topic = depot.describe_topic(s.topic);
  check_offset(topic, s.target);
  if (topic.partitions.size() > 1)
    throw usage_error{"An offset applies to one partition, but topic " + s.topic + " has several."};
  if (const auto end = topic.partitions.front().next_offset; target.offset > end)
    throw usage_error{"Topic " + s.topic + " has no offset beyond " + grouped(end.value) + "."};
}

/// A group's description lacks the partitions that nobody leads, and a seek would pass them over.
void expect_leaders(const topic_info& topic, const seek_wish& s, const group_info& group) {
  for (const auto& p : topic.partitions)
    if (p.state != "leading" && s.partition.value_or(p.number) == p.number &&
        std::ranges::count(group.partitions, p.number, &group_partition_info::partition) == 0)
      throw client_error{
          {ec::partition_offline, partition_text(s.topic, p.number) +
                                      " has no leader, so nothing was changed: try again later, or "
                                      "select another partition with --partition."}};
}

void check_seek(const topic_info& topic, const seek_wish& s, const group_info& group,
                const seek_to& target) {
  expect_leaders(topic, s, group);
  if (target.where == seek_to::kind::offset)
    check_offset(topic, s.target);
  if (target.where == seek_to::kind::offset && group.partitions.size() > 1 && !s.partition)
    throw usage_error{"Topic " + s.topic + " has " + counted(group.partitions.size(), "partition") +
                      ": an offset applies to one partition, so select it with --partition."};
}

seek_effects seek_all(admin_api& depot, const seek_wish& s, const group_info& group,
                      const seek_to& target) {
  seek_effects all;
  for (const auto& p : group.partitions) {
    if (s.partition && *s.partition != p.partition)
      continue;
    const auto done = depot.seek_group(s.topic, s.group, p.partition, target);
    all.partitions.emplace_back(p.partition, done);
    all.skipped += done.skipped;
    all.reopened += done.reopened;
    all.undecided += std::min(p.undecided, done.skipped);
    if (done.skipped > 0)
      all.back_until = std::min(all.back_until, done.back_until);
  }
  if (all.partitions.empty())
    throw client_error{{ec::unknown_partition, "Topic " + s.topic + " has no partition " +
                                                   std::to_string(s.partition.value_or(0)) + "."}};
  return all;
}

/// Whether undecided messages were or would be skipped, and how to get back the skipped ones;
/// empty: there are none.
std::string way_back_text(const topic_info& topic, const seek_wish& s, const group_info& before,
                          const seek_effects& all) {
  if (all.skipped == 0)
    return {};
  const auto& retention = topic.retention;
  const auto undecided = all.undecided == 0 ? "" : " " + skipped_undecided_text(all.undecided);
  if (all.back_until == wall_time{})
    return (!s.for_good && std::max(retention.keep.value_or(milliseconds{0}), topic.history) >
                               milliseconds{0}
                ? "Seeking back restores them as long as the topic keeps them."
                : "Seeking back does not restore them.") +
           undecided;
  const bool may_go =
      retention.age.value_or(milliseconds{0}) > milliseconds{0} || retention.bytes.value_or(0) > 0;
  // `earliest` would also replay the history.
  const auto number = std::ranges::find_if(all.partitions, [](const auto& each) {
                        return each.second.skipped > 0;
                      })->first;
  const auto floor =
      std::ranges::find(before.partitions, number, &group_partition_info::partition)->floor;
  return "Seeking back, as with `waybill group seek " + s.topic + " " + s.group + " " +
         std::to_string(floor.value) + " --partition " + std::to_string(number) +
         "`, restores them until " + iso_time(all.back_until) +
         (may_go ? ", unless the topic's retention deletes them first." : ".") + undecided;
}

std::string seek_counts_text(const seek_effects& all, const seek_to& target) {
  const auto skipped = counted(all.skipped, "message"), again = counted(all.reopened, "message");
  if (all.skipped + all.reopened == 0)
    return target.only_look ? "No message would be skipped or delivered again."
                            : "No message was skipped, and none is delivered again.";
  return target.only_look ? skipped + " would be skipped, " + again +
                                " would be delivered again; nothing was changed."
                          : skipped + " skipped, " + again + " to be delivered again.";
}

/// @param topic read before `group`, so that new messages are not counted
seek_report seek_and_report(admin_api& cluster, const seek_wish& s, const topic_info& topic,
                            const group_info& group, const seek_to& target) {
  seek_report made{.asked = s, .effects = seek_all(cluster, s, group, target)};
  made.settled_by_all = count_settled_by_all(topic, group, made.effects);
  made.says = seek_counts_text(made.effects, target);
  if (target.where == seek_to::kind::time) {
    made.time = target.at;
    made.notes.emplace_back(group.policy.kind == group_kind::offsets
                                ? "The records' timestamps count."
                                : "The time of arrival counts.");
  }
  made.notes.push_back(way_back_text(topic, s, group, made.effects));
  made.notes.push_back(settled_by_all_text(topic, made.settled_by_all));
  std::erase(made.notes, "");
  return made;
}

/// Offsets are printed with commas: `1,041`. None: it is no number.
std::optional<message_offset> offset_in_text(const std::string& text) {
  auto digits = text;
  std::erase(digits, ',');
  if (digits.empty() || digits.size() >= 20 ||
      digits.find_first_not_of("0123456789") != std::string::npos)
    return std::nullopt;
  const message_offset offset{std::stoull(digits)};
  return digits == text || grouped(offset.value) == text ? std::optional{offset} : std::nullopt;
}

struct sought_partition {
  std::uint32_t partition = 0;
  sought effect;
};
WAYBILL_TABLE(sought_partition, "", "",
              {WAYBILL_JSON(partition, "partition"), WAYBILL_JSON(effect, "*")});

struct sought_group {
  std::string_view topic, group;
  bool dry_run = false;
  std::optional<wall_time> time;
  std::vector<sought_partition> partitions;
  std::optional<std::uint64_t> settled_by_all;
  std::uint64_t undecided = 0;
  std::string_view says;
  std::vector<std::string> notes;
};
WAYBILL_TABLE(
    sought_group, "GroupSought", "",
    {
        WAYBILL_JSON(topic, "topic"),
        WAYBILL_JSON(group, "group"),
        WAYBILL_JSON(dry_run, "dry_run"),
        WAYBILL_JSON(time, "time").or_null(),
        WAYBILL_JSON(partitions, "partitions"),
        WAYBILL_JSON(settled_by_all, "settled_by_all",
                     "Messages that are not redelivered: all groups had settled them, and neither "
                     "history nor keep has them")
            .or_absent(),
        WAYBILL_JSON(undecided, "undecided",
                     "At most this many of the skipped messages are undecided transactions"),
        WAYBILL_JSON(says, "says", "The outcome, for people"),
        WAYBILL_JSON(notes, "notes", "The way back, and why messages cannot be replayed"),
    });

} // namespace

void check_offset(const topic_info& topic, const std::string& typed) {
  const auto meant = time_like_number(typed);
  if (meant.empty())
    return;
  std::uint64_t end = 0;
  for (const auto& p : topic.partitions)
    end = std::max(end, p.next_offset.value);
  if (std::stoull(typed) > end)
    throw usage_error{"A plain number is an offset, and topic " + topic.name + " has none beyond " +
                      grouped(end) + ": for a time write " + meant};
}

seek_to place_in_log(const std::string& text) {
  using kind = seek_to::kind;
  if (text == "earliest" || text == "oldest" || text == "latest")
    return {text == "latest" ? kind::latest : kind::earliest, {}, {}};
  if (const auto offset = offset_in_text(text))
    return {kind::offset, *offset, {}};
  if (const auto at = parse_time(text)) {
    if (*at > this_moment())
      throw usage_error{"The time " + told_time(*at) +
                        " is in the future. The position after the last message is `latest`."};
    return {kind::time, {}, *at};
  }
  if (const auto span = parse_duration(text))
    return {kind::time, {}, this_moment() - *span};
  throw usage_error{"Expected `earliest`, `latest`, an offset such as 1700, a time such as "
                    "2026-01-31T12:00:00Z or a duration ago such as 2h, not `" +
                    printable(text, 80) + "`."};
}

std::uint64_t count_settled_by_all(const topic_info& topic, const group_info& group,
                                   const seek_effects& all) {
  std::map<std::uint32_t, const group_partition_info*> by_number;
  for (const auto& each : group.partitions)
    by_number.emplace(each.partition, &each);
  std::uint64_t count = 0;
  for (const auto& [number, done] : all.partitions) {
    const auto* const own = by_number[number];
    if (!own || number >= topic.partitions.size())
      continue;
    const auto& p = topic.partitions[number];
    const auto waiting =
        own->ready + own->leased + own->delayed + own->dead + own->undecided + done.reopened;
    const auto reached =
        std::max(done.offset, p.first_offset).value + waiting - std::min(waiting, done.skipped);
    count += p.next_offset.value - std::min(p.next_offset.value, reached);
  }
  return count;
}

std::string settled_by_all_text(const topic_info& topic, std::uint64_t count) {
  if (count == 0)
    return {};
  const auto keep = topic.retention.keep.value_or(milliseconds{0});
  if (is_compacted(topic.kafka))
    return counted(count, "message") + " cannot be replayed: the topic is compacted.";
  const auto settled =
      counted(count, "message") + (count == 1 ? " was" : " were") + " settled by every group";
  if (topic.history > keep)
    return settled + " or purged, and the topic's history does not have them" +
           (history_of_topic(topic).is_cut ? ": a lack of space has shortened it." : ".");
  return settled + (keep > milliseconds{0}
                        ? " and not kept: the minimum retention is " + to_string(keep) +
                              ", and applies only to messages published since it was set."
                        : "; only a topic with history or a minimum retention can replay them.");
}

seek_report seek_group(admin_api& cluster, const seek_wish& s,
                       const std::function<void(const seek_report&)>& confirm) {
  auto target = place_in_log(s.target);
  target.for_good = s.for_good;
  const auto topic = cluster.describe_topic(s.topic);
  const auto group = find_group(cluster, s.topic, s.group);
  check_seek(topic, s, group, target);
  if (confirm) {
    target.only_look = true;
    confirm(seek_and_report(cluster, s, topic, group, target));
  }
  target.only_look = s.dry_run;
  return seek_and_report(cluster, s, topic, group, target);
}

json sought_json(const seek_report& report) {
  const auto& s = report.asked;
  sought_group made{s.topic,
                    s.group,
                    s.dry_run,
                    report.time,
                    {},
                    report.settled_by_all,
                    report.effects.undecided,
                    report.says,
                    report.notes};
  for (const auto& [number, effect] : report.effects.partitions)
    made.partitions.push_back({number, effect});
  return json_of(made);
}

void add_seek_schemas(schema_set& to) { to.add<sought_group>(); }

std::string make_group(admin_api& depot, const seek_wish& s, const policy_change& policy) {
  const auto target = place_in_log(s.target);
  const auto place = target.where == seek_to::kind::time ? told_time(target.at) : s.target;
  check_beginning(depot, s, target);
  if (policy.filter.value_or("").empty())
    depot.set_group(s.topic, s.group, policy);
  else
    depot.ensure_group(s.topic, s.group, policy); // another consumer may just have created it
  try {
    const auto group = find_group(depot, s.topic, s.group);
    const auto all = seek_all(depot, s, group, target);
    const auto back =
        all.skipped == 0 ? "" : way_back_text(depot.describe_topic(s.topic), s, group, all);
    const auto replayed = all.reopened == 0 ? ""
                                            : " It gets " + counted(all.reopened, "message") +
                                                  " that other groups have settled.";
    if (target.where == seek_to::kind::earliest)
      return " is new, and starts at the oldest message that is stored." + replayed;
    return " is new, and starts at " + place + ": " + counted(all.skipped, "older message") +
           " skipped." + replayed + (back.empty() ? "" : " " + back);
  } catch (const client_error& e) {
    throw client_error{{e.code(),
                        "Group " + s.group + " was created, but does not start at " + place +
                            " in every partition: " + sentence(e.what()) + " `waybill group seek " +
                            s.topic + " " + s.group + " " + s.target + "` moves it there.",
                        request_effect::unknown, e.remedy()}};
  }
}

} // namespace waybill::admin
