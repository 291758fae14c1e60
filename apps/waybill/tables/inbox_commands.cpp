// `waybill inbox`: what a consumer's database has done; forgetting it; catching up after a restore.
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/table.hpp"
#include "apps/waybill/common/text.hpp"
#include "apps/waybill/group/backlog.hpp"
#include "apps/waybill/tables/parts.hpp"
#include "net/admin/groups.hpp"
#include "net/ends/inbox_table.hpp"

#include <set>

namespace waybill::cli {

namespace inbox_commands {

namespace {

constexpr const char* inbox_explanation =
    R"(Example:
  waybill inbox status billing.db

Processing takes effect exactly once if its transaction first records the message:
  INSERT INTO waybill_inbox (grp, log, first) VALUES (GROUP, LOG, PLACE)
`waybill consume` passes the three values with each message to --exec, --worker and --post. If the
insert violates a constraint, the message was already processed: roll back, and report success.
`waybill outbox create` creates the table.)";

constexpr const char* replay_explanation =
    R"(Example:
  waybill inbox replay billing.db

Seeks each group of the inbox back to the oldest message in its topic. Messages that the database
has no record of are processed again, and the rest are recognised as duplicates. Messages that were
skipped or purged manually are also redelivered. The topic's history or --keep must reach back to
the backup.

--since limits how far back the groups go. It refers to the publish time, so use the time of the
backup minus the longest time that a message had been waiting then. A group is never moved past an
unread message.

A group that had processed nothing when the backup was taken is not in the inbox: specify it with
--topic and --group.

Exit status: 1 also if a topic has deleted messages that are newer than the last one in the inbox.)";

struct wishes {
  database_argument db;
  std::string topic, group, log;
  std::optional<when> since;
  bool dry_run = false, yes = false;
};

status tell_status(context& c, const wishes& w) {
  table t{{{"GROUP"},
           {"LOG", align::left, overlong::stays_whole},
           {"DONE", align::right},
           {"GAPS", align::right},
           {"AGE", align::right}}};
  for (const auto& each : inbox_status(*open_with_tables(w.db))) {
    const auto places = each.last.value - each.first.value + 1;
    const auto gaps = places - std::min(places, each.done);
    if (c.json_wanted)
      print(json_line({{"group", each.group},
                       {"log", each.log},
                       {"done", each.done},
                       {"gaps", gaps},
                       {"rows", each.rows},
                       {"first", each.first.value},
                       {"last", each.last.value},
                       {"newest", iso_time(each.newest)}}));
    else
      t.add({printable(each.group, 128), printable(each.log, 80), grouped(each.done), grouped(gaps),
             age_text(each.newest)});
  }
  if (!c.json_wanted)
    print(t.empty() ? "No messages were processed yet.\n" : t.text());
  return status::done;
}

status forget(context& c, const wishes& w) {
  const auto db = open_with_tables(w.db);
  if (!w.yes && !confirmed_by_user("Messages that are redelivered to group " + w.group +
                                   " will take effect a second time."))
    throw client_error{{ec::not_allowed, "Nothing was forgotten."}};
  const auto count = forget_done(*db, w.group, w.log);
  if (count == 0)
    throw client_error{{ec::not_found, "The inbox has no such record of group " + w.group +
                                           ": `waybill inbox status` lists its records."}};
  answer(c, {{"group", w.group}, {"forgotten", count}},
         counted(count, "message") + " forgotten. `waybill group seek` redelivers them.\n");
  return status::done;
}

std::string log_beginning(const topic_info& topic) { return std::to_string(topic.id) + "/"; }

/// The offset behind the last one that the group has done in this partition; none: it has done
/// none.
std::optional<std::uint64_t> end_of_done(const std::vector<inbox_log>& logs,
                                         const std::string& group, const std::string& beginning) {
  std::optional<std::uint64_t> end;
  for (const auto& each : logs)
    if (each.group == group && each.log.starts_with(beginning))
      end = std::max(end.value_or(0), each.last.value + 1);
  return end;
}

struct replayed {
  std::string topic, group;
  std::uint32_t partition = 0;
  sought back{};
  std::uint64_t gone = 0; ///< messages between the last that was done and the oldest that is there
};

/// Seeks `one.group` back in one partition, and fills in the rest of `one`.
void replay_partition(client& depot, const wishes& w, std::optional<std::uint64_t> done_until,
                      replayed& one) {
  const auto seek = [&](const seek_to& target) {
    return depot.seek_group(one.topic, one.group, one.partition, target);
  };
  seek_to target{.where = seek_to::kind::earliest, .only_look = true};
  const auto oldest = seek(target).offset.value;
  one.gone = oldest - std::min(oldest, done_until.value_or(oldest));
  if (w.since) {
    const auto* ago = std::get_if<milliseconds>(&*w.since);
    const auto then = seek({.where = seek_to::kind::time,
                            .at = ago ? this_moment() - *ago : std::get<wall_time>(*w.since),
                            .only_look = true,
                            .for_good = true}); // a lookup, to which no limit of a skip applies
    // What lies behind the last record is missing, whenever it was published.
    if (then.skipped == 0 && done_until)
      target = {.where = seek_to::kind::offset,
                .offset =
                    message_offset{std::max(oldest, std::min(then.offset.value, *done_until))}};
  }
  target.only_look = w.dry_run;
  one.back = seek(target);
}

/// A redrive to another topic keeps a message's log, so a log alone does not name a group's topic.
std::vector<std::string> groups_of(client& depot, const wishes& w, const topic_info& topic,
                                   const std::vector<inbox_log>& logs) {
  if (!w.topic.empty())
    return {find_group(depot, topic.name, w.group).name};
  std::set<std::string> recorded;
  for (const auto& each : logs)
    if (each.log.starts_with(log_beginning(topic)) && (w.group.empty() || each.group == w.group))
      recorded.insert(each.group);
  std::vector<std::string> groups;
  if (!recorded.empty())
    for (const auto& each : depot.list_groups(topic.name))
      if (recorded.contains(each.name))
        groups.push_back(each.name);
  return groups;
}

/// A backup may be older than a topic's first record. But a group of the same name may as well
/// belong to another database, so a person decides.
void name_unrecorded(context& c, client& depot, const std::vector<replayed>& all) {
  std::string names;
  for (const auto& topic : depot.list_topics())
    for (const auto& each : topic.backlog) {
      const auto is_group = [&](const replayed& one) { return one.group == each.group; };
      const auto is_done = [&](const replayed& one) {
        return is_group(one) && one.topic == topic.name;
      };
      if (std::ranges::any_of(all, is_group) && std::ranges::none_of(all, is_done))
        names += (names.empty() ? "" : ", ") + topic.name + "/" + each.group;
    }
  if (!names.empty())
    c.err.note("The inbox has no record of " + names +
               ". If it is used for one of them, replay that too, with --topic and --group.");
}

status tell_replayed(context& c, const wishes& w, const std::vector<replayed>& all) {
  table t{{{"TOPIC"},
           {"GROUP"},
           {"PARTITION", align::right},
           {"OFFSET", align::right},
           {"REPLAYED", align::right},
           {"DELETED", align::right}}};
  std::uint64_t again = 0, gone = 0;
  for (const auto& each : all) {
    again += each.back.reopened;
    gone += each.gone;
    if (c.json_wanted)
      print(json_line({{"topic", each.topic},
                       {"group", each.group},
                       {"partition", each.partition},
                       {"offset", each.back.offset.value},
                       {"reopened", each.back.reopened},
                       {"gone", each.gone},
                       {"dry_run", w.dry_run}}));
    t.add({each.topic, each.group, std::to_string(each.partition), grouped(each.back.offset.value),
           grouped(each.back.reopened), grouped(each.gone)});
  }
  if (!c.json_wanted)
    print(t.text() + "\n" + counted(again, "message") +
          (w.dry_run ? " would be delivered again; nothing was changed.\n"
                     : " to be delivered again.\n"));
  if (gone == 0)
    return status::done;
  report_error(c, "not_found",
               "The inbox lacks " + counted(gone, "message") +
                   " that the broker has deleted, so they cannot be processed again: give the "
                   "topic a longer --keep.",
               false);
  return status::failed;
}

status replay(context& c, const wishes& w) {
  const auto logs = inbox_status(*open_with_tables(w.db));
  client depot = c.connect();
  std::vector<replayed> all;
  for (const auto& topic :
       w.topic.empty() ? depot.list_topics() : std::vector{depot.describe_topic(w.topic)})
    for (const auto& group : groups_of(depot, w, topic, logs))
      for (const auto& p : topic.partitions) {
        const auto beginning = log_beginning(topic) + std::to_string(p.number) + "/";
        all.push_back({topic.name, group, p.number});
        const auto done_until = end_of_done(logs, group, beginning);
        replay_partition(depot, w, done_until, all.back());
        if (const auto horizon = p.compaction.horizon.value; done_until && *done_until < horizon)
          all.back().gone =
              std::max(all.back().gone, std::min(p.compaction.removed, horizon - *done_until));
      }
  if (all.empty())
    throw client_error{{ec::not_found, "The inbox has no record of any group that the broker "
                                       "knows: specify one with --topic and --group."}};
  if (w.topic.empty())
    name_unrecorded(c, depot, all);
  return tell_replayed(c, w, all);
}

option_spec* add_group(command_spec& command, wishes& w, const char* about) {
  return command.add_option("-g,--group", w.group, about)
      ->type_name("GROUP")
      ->check(name_of_something());
}

} // namespace

} // namespace inbox_commands

void add_inbox_commands(command_spec& app, context& c) {
  namespace own = inbox_commands;
  auto* parent = app.add_subcommand(
      "inbox", "Manage the record of processed messages in a consumer's database");
  parent->require_subcommand(1);
  parent->footer(own::inbox_explanation);
  auto w = std::make_shared<own::wishes>();

  auto* all =
      parent->add_subcommand("status", "Show how many messages each group has processed, per log");
  add_database(*all, w->db);
  all->footer("LOG is a topic id, a partition and a leader epoch. GAPS counts messages in between "
              "that were not processed here. AGE is the time since the last processed message.\n"
              "Example: waybill inbox status billing.db");
  all->callback([w, &c] { c.run = [w, &c] { return own::tell_status(c, *w); }; });

  auto* gone = parent->add_subcommand(
      "forget", "Delete records so that messages are processed again, after confirmation");
  add_database(*gone, w->db);
  own::add_group(*gone, *w, "The group whose records are deleted")->required();
  gone->add_option("--log", w->log, "Only this log, or the logs with this prefix up to a slash")
      ->type_name("LOG");
  gone->add_flag("-y,--yes", w->yes, "Do not ask for confirmation");
  gone->footer("Example: waybill inbox forget billing.db --group billing --yes");
  gone->callback([w, &c] { c.run = [w, &c] { return own::forget(c, *w); }; });

  auto* again = parent->add_subcommand(
      "replay", "Redeliver the messages that a restored database is missing");
  add_database(*again, w->db);
  auto* group = own::add_group(*again, *w, "Only this group");
  again->add_option("--topic", w->topic, "Only this topic, even if the inbox has no record of it")
      ->type_name("TOPIC")
      ->check(name_of_something())
      ->needs(group);
  add_when(*again, "--since", w->since,
           "Assume that the backup covers all messages published before this");
  again->add_flag("--dry-run", w->dry_run,
                  "Show what would be redelivered, without changing anything");
  again->footer(own::replay_explanation);
  again->callback([w, &c] { c.run = [w, &c] { return own::replay(c, *w); }; });
}

} // namespace waybill::cli
