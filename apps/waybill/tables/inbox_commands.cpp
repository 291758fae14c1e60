// `waybill inbox`: what a consumer's database has done; forgetting it; catching up after a restore.
#include "apps/waybill/backlog.hpp"
#include "apps/waybill/output.hpp"
#include "apps/waybill/table.hpp"
#include "apps/waybill/tables/parts.hpp"
#include "apps/waybill/text.hpp"
#include "net/admin/groups.hpp"
#include "net/ends/inbox_table.hpp"

#include <set>

namespace waybill::cli {

namespace inbox_commands {

namespace {

constexpr const char* inbox_explanation =
    R"(Example:
  waybill inbox status billing.db

Work takes effect once if its transaction begins with the message's record:
  INSERT INTO waybill_inbox (grp, log, first) VALUES (GROUP, LOG, PLACE)
The three values come with each message of `waybill consume --exec`, --worker and --post. If the insert fails
as a violated constraint, the work is done already: roll back, and report success.
`waybill outbox create` makes the table.)";

constexpr const char* replay_explanation =
    R"(Example:
  waybill inbox replay billing.db

Sends each group of the inbox back to the oldest message that its topic has. What the database lacks is done
again, and the rest is recognised. Messages that people had skipped or purged come again, too. The topic needs
a --keep that is as long as the backup is old.

--since shortens the way. It goes by the time of publishing, so take the backup's time less the longest wait of a
message then. A group is never moved past a message that it has not read.

A group that had done nothing when the backup was taken is not in the inbox: name it by --topic and --group.

Exit status: 1 also if a topic has dropped messages behind the last one that the inbox knows.)";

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
    print(t.empty() ? "Nothing is done yet.\n" : t.text());
  return status::done;
}

status forget(context& c, const wishes& w) {
  const auto db = open_with_tables(w.db);
  if (!w.yes && !confirmed_by_user("Messages that come again to group " + w.group +
                                   " will take effect a second time."))
    throw client_error{{ec::not_allowed, "Nothing was forgotten."}};
  const auto count = forget_done(*db, w.group, w.log);
  if (count == 0)
    throw client_error{{ec::not_found, "The inbox has no such record of group " + w.group +
                                           ": `waybill inbox status` shows what it has."}};
  answer(c, {{"group", w.group}, {"forgotten", count}},
         counted(count, "message") + " forgotten. `waybill group seek` brings them again.\n");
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
                            .only_look = true});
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
               ". If it serves one of them, replay that too, with --topic and --group.");
}

status tell_replayed(context& c, const wishes& w, const std::vector<replayed>& all) {
  table t{{{"TOPIC"},
           {"GROUP"},
           {"PARTITION", align::right},
           {"OFFSET", align::right},
           {"AGAIN", align::right},
           {"GONE", align::right}}};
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
                   " that the broker has dropped, and their work cannot be done again: give the "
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
        replay_partition(depot, w, end_of_done(logs, group, beginning), all.back());
      }
  if (all.empty())
    throw client_error{{ec::not_found, "The inbox has no record of a group that the broker knows: "
                                       "name one by --topic and --group."}};
  if (w.topic.empty())
    name_unrecorded(c, depot, all);
  return tell_replayed(c, w, all);
}

CLI::Option* add_group(CLI::App& command, wishes& w, const char* about) {
  return command.add_option("-g,--group", w.group, about)
      ->type_name("GROUP")
      ->check(name_of_something());
}

} // namespace

} // namespace inbox_commands

void add_inbox_commands(CLI::App& app, context& c) {
  namespace own = inbox_commands;
  auto* parent = app.add_subcommand("inbox", "What a consumer's own database has done");
  parent->require_subcommand(1);
  parent->footer(own::inbox_explanation);
  auto w = std::make_shared<own::wishes>();

  auto* all = parent->add_subcommand("status", "How much each group has done of each log");
  add_database(*all, w->db);
  all->footer("LOG: a topic's id, a partition, and the epoch of its leader. GAPS: messages in\n"
              "between that were not done here. AGE: since the last work.\n"
              "Example: waybill inbox status billing.db");
  all->callback([w, &c] { c.run = [w, &c] { return own::tell_status(c, *w); }; });

  auto* gone = parent->add_subcommand("forget", "Forget what is done, to do it again; asks");
  add_database(*gone, w->db);
  own::add_group(*gone, *w, "Whose work")->required();
  gone->add_option("--log", w->log, "Only this log, or those that begin so up to a slash")
      ->type_name("LOG");
  gone->add_flag("-y,--yes", w->yes, "Do not ask");
  gone->footer("Example: waybill inbox forget billing.db --group billing --yes");
  gone->callback([w, &c] { c.run = [w, &c] { return own::forget(c, *w); }; });

  auto* again = parent->add_subcommand("replay", "After a restore: bring back what is missing");
  add_database(*again, w->db);
  auto* group = own::add_group(*again, *w, "Only this group");
  again->add_option("--topic", w->topic, "Only this topic, even if the inbox has none of it")
      ->type_name("TOPIC")
      ->check(name_of_something())
      ->needs(group);
  add_when(*again, "--since", w->since, "All that was published before was done in the backup");
  again->add_flag("--dry-run", w->dry_run, "Only tell what would come again");
  again->footer(own::replay_explanation);
  again->callback([w, &c] { c.run = [w, &c] { return own::replay(c, *w); }; });
}

} // namespace waybill::cli
