// `waybill group seek`: a group goes on reading from another place. The command first says which
// unread messages it would skip; these can be brought back for a while. This file also sets the
// place at which a new group begins.
#include "apps/waybill/command.hpp"
#include "apps/waybill/common/group_names.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/queue_names.hpp"
#include "apps/waybill/common/table.hpp"
#include "apps/waybill/common/text.hpp"
#include "net/admin/groups.hpp"
#include "net/admin/requests.hpp"
#include "net/admin/seeking.hpp"
#include "net/admin/topics.hpp"

#include <unistd.h>

namespace waybill::cli {

namespace {

struct seek_settings : seek_wish {
  bool yes = false;
};

void ask_before_seek(const seek_report& trial) {
  const auto& s = trial.asked;
  if (trial.effects.skipped > 0 &&
      !confirmed_by_user("Group " + s.group + " of topic " + s.topic + " would skip " +
                         counted(trial.effects.skipped, "message") + " that it has not read. " +
                         joined(trial.notes, " ")))
    throw client_error{{ec::not_allowed, "Group " + s.group + " was not moved."}};
}

std::string sought_text(const seek_report& report) {
  table t{{{"PARTITION", align::right},
           {"OFFSET", align::right},
           {"SKIPPED", align::right},
           {"REPLAYED", align::right}}};
  for (const auto& [number, done] : report.effects.partitions)
    t.add({std::to_string(number), grouped(done.offset.value), grouped(done.skipped),
           grouped(done.reopened)});
  auto text = t.text() + "\nGroup " + report.asked.group + " of topic " + report.asked.topic +
              ": " + report.says + "\n";
  if (report.time)
    text += "From " + told_time(*report.time) + " on. ";
  for (const auto& each : report.notes)
    text += each + "\n";
  return text;
}

status run_seek(context& c, const seek_settings& s) {
  static_cast<void>(place_in_log(s.target)); // wrong usage needs no node
  client cluster = c.connect();
  const bool asks =
      !s.dry_run && !s.yes && ::isatty(STDIN_FILENO) == 1 && ::isatty(STDERR_FILENO) == 1;
  const auto report = seek_group(cluster, s, asks ? ask_before_seek : nullptr);
  answer(c, sought_json(report), sought_text(report));
  return status::done;
}

/// A mistyped name makes a group, too.
std::string similar_text(client& depot, const std::string& topic, const std::string& group) {
  std::vector<std::string> names;
  for (const auto& each : depot.list_groups(topic))
    names.push_back(each.name);
  const auto near = nearest_name(group, names);
  return near.empty() ? near : " There is a group " + near + ".";
}

/// Empty: a new group leaves no history unread.
std::string unread_history_text(client& cluster, const seek_wish& start) {
  try {
    const auto count = history_of_topic(cluster.describe_topic(start.topic)).messages;
    if (count == 0)
      return {};
    return " The topic's history has " + counted(count, "earlier message") +
           ": `waybill group seek " + start.topic + " " + start.group +
           " oldest` delivers them, as `--from oldest` does for a new group.";
  } catch (const client_error&) {
    return {}; // the command itself reports what is wrong
  }
}

constexpr const char* seek_explanation =
    R"(Unacknowledged messages before the position are skipped. If the group seeks back within a day (the
node setting delivery.skipped-kept), it gets exactly those messages again. They stay on disk until
then, unless the topic's retention (--retain-age, --retain-bytes) deletes them first. On a terminal,
the command asks for confirmation before it skips unread messages.

Messages after the position are delivered again, even if they were acknowledged. Dead letters are
not. Messages that every group has acknowledged come back as far as the topic's --history and --keep
reach: `waybill topic describe` shows that.

A TIME selects the first message that the node received at or after that time, and for a Kafka group
the first record with such a timestamp. It is local time unless it ends in Z or a UTC offset, and
must not be in the future. A plain number is an offset: 2026-01-31 is a date, but 20260131 is not.
Examples: waybill group seek orders billing latest --dry-run
          waybill group seek orders billing 2026-01-31T12:00:00Z
          waybill group seek orders billing 1700 --partition 2)";

} // namespace

std::string missed_by_new_group(client& depot, const std::string& topic, const std::string& group,
                                const policy_change& policy) {
  try {
    const auto before = depot.describe_topic(topic);
    if (held_messages(before) == 0)
      return {};
    depot
        .subscribe(
            topic, group,
            {.on_request = true, .filter = policy.filter.value_or(""), .expires = policy.expires})
        .close();
    auto made = find_group(depot, topic, group);
    seek_effects from_start;
    for (auto& p : made.partitions) {
      p.ready += p.acked; // by a consumer that has begun at the same time
      p.ready += p.filtered + p.rolled_back;
      from_start.partitions.emplace_back(p.partition, sought{});
    }
    const auto missed = count_settled_by_all(before, made, from_start);
    const auto text =
        settled_by_all_text(before, missed - std::min(missed, history_of_topic(before).messages));
    return text.empty() ? text : " " + text;
  } catch (const client_error&) {
    return {}; // the command itself reports what is wrong
  }
}

bool begin_group(context& c, client& depot, const seek_wish& start, const policy_change& policy) {
  const auto &topic = start.topic, &group = start.group, &from = start.target;
  if (!is_valid_name(group))
    return false; // the node will report what is wrong
  std::string text;
  bool begins = false;
  try {
    begins = is_new_group(depot, topic, group);
    if (begins)
      text = similar_text(depot, topic, group);
  } catch (const client_error& e) {
    if (e.code() == ec::unknown_topic || !from.empty())
      throw;
    return false; // nobody can tell now
  }
  if (begins && (from.empty() || from == "earliest"))
    text = " is new: it starts at the oldest message that topic " + topic + " has for it." + text +
           (c.json_wanted ? ""
                          : missed_by_new_group(depot, topic, group, policy) +
                                unread_history_text(depot, start));
  else if (begins)
    text = make_group(depot, start, policy) + text;
  else if (!from.empty())
    text = " already exists, and continues from its position; `waybill group seek " + topic + " " +
           group + " " + from + "` moves it.";
  if (!text.empty() && !c.json_wanted)
    c.err.note("Group " + group + text);
  return begins;
}

void add_seek_command(command_spec& group, context& c) {
  auto s = std::make_shared<seek_settings>();
  auto* command =
      group.add_subcommand("seek", "Reset a group's offsets, to replay or skip messages");
  add_topic_argument(*command, c, s->topic, "The topic")->required();
  add_group_argument(*command, c, "GROUP", s->group, "The group")->required();
  add_arguments(*command, seek_arguments(*s));
  command->add_flag("-y,--yes", s->yes, "Do not ask for confirmation");
  command->footer(seek_explanation);
  command->callback([s, &c] { c.run = [s, &c] { return run_seek(c, *s); }; });
}

} // namespace waybill::cli
