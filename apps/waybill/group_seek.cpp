// `waybill group seek`: a group goes on reading from another place. The command first says which
// unread messages it would skip; these can be brought back for a while. This file also sets the
// place at which a new group begins.
#include "apps/waybill/advice.hpp"
#include "apps/waybill/command.hpp"
#include "apps/waybill/output.hpp"
#include "apps/waybill/table.hpp"
#include "apps/waybill/text.hpp"

#include <unistd.h>

namespace waybill::cli {

namespace {

struct seek_settings {
  std::string topic, group, target;
  std::optional<std::uint32_t> partition{};
  bool dry_run = false, for_good = false, yes = false;
};

} // namespace

void check_offset(const topic_info& topic, const std::string& typed) {
  const auto meant = time_like_number(typed);
  if (meant.empty())
    return;
  std::uint64_t end = 0;
  for (const auto& p : topic.partitions)
    end = std::max(end, p.next_offset.value);
  if (std::stoull(typed) > end)
    throw usage_error{"A number alone is an offset, and topic " + topic.name + " has none beyond " +
                      grouped(end) + ": for a time write " + meant};
}

seek_to place_in_log(const std::string& text) {
  using kind = seek_to::kind;
  if (text == "earliest" || text == "latest")
    return {text == "earliest" ? kind::earliest : kind::latest, {}, {}};
  if (!text.empty() && text.find_first_not_of("0123456789") == std::string::npos &&
      text.size() < 20)
    return {kind::offset, message_offset{std::stoull(text)}, {}};
  if (const auto at = parse_time(text)) {
    if (*at > this_moment())
      throw usage_error{"`" + text + "` is " + told_time(*at) +
                        ", which is still to come: nothing was published then. Behind the last "
                        "message is `latest`."};
    return {kind::time, {}, *at};
  }
  if (const auto span = parse_duration(text))
    return {kind::time, {}, this_moment() - *span};
  throw usage_error{"Wanted is `earliest`, `latest`, an offset such as 1700, a time such as "
                    "2026-01-31T12:00:00Z or a span ago such as 2h, not `" +
                    printable(text, 80) + "`."};
}

namespace {

/// The effects of a seek in the partitions, real or predicted.
struct seek_effects {
  std::vector<std::pair<std::uint32_t, sought>> partitions;
  std::uint64_t skipped = 0, reopened = 0;
  wall_time back_until = wall_time::max(); ///< the earliest of all partitions
};

/// An older node takes a mere look for an offset that no log has, and refuses it.
sought seek_one(client& depot, const seek_settings& s, std::uint32_t partition,
                const seek_to& target) {
  try {
    return depot.seek_group(s.topic, s.group, partition, target);
  } catch (const client_error& e) {
    if (!target.only_look ||
        std::string_view{e.what()}.find("18446744073709551615") == std::string_view::npos)
      throw;
    throw client_error{{ec::version_unsupported,
                        "The node is older than this command, and cannot tell what a seek would "
                        "skip: nothing was changed. With --yes it goes there without a word."}};
  }
}

seek_effects seek_all(client& depot, const seek_settings& s, const group_info& group,
                      const seek_to& target) {
  seek_effects all;
  for (const auto& p : group.partitions) {
    if (s.partition && *s.partition != p.partition)
      continue;
    const auto done = seek_one(depot, s, p.partition, target);
    all.partitions.emplace_back(p.partition, done);
    all.skipped += done.skipped;
    all.reopened += done.reopened;
    if (done.skipped > 0)
      all.back_until = std::min(all.back_until, done.back_until);
  }
  if (all.partitions.empty())
    throw client_error{{ec::unknown_partition, "Topic " + s.topic + " has no partition " +
                                                   std::to_string(s.partition.value_or(0)) + "."}};
  return all;
}

/// How to get back the messages that were or would be skipped; empty: there are none.
std::string way_back_text(client& depot, const seek_settings& s, const seek_effects& all) {
  if (all.skipped == 0)
    return {};
  const auto retention = depot.describe_topic(s.topic).retention;
  if (all.back_until == wall_time{})
    return retention.keep.value_or(milliseconds{0}) > milliseconds{0}
               ? "Seeking back brings them again as long as the topic keeps them."
               : "Seeking back does not bring them again.";
  const bool may_go =
      retention.age.value_or(milliseconds{0}) > milliseconds{0} || retention.bytes.value_or(0) > 0;
  return "Seeking back, as with `waybill group seek " + s.topic + " " + s.group +
         " earliest`, brings them again until " + iso_time(all.back_until) +
         (may_go ? ", unless the topic's retention takes them before." : ".");
}

/// Asks a user at a terminal before any unread message is skipped.
void ask_before_seek(client& depot, const seek_settings& s, const group_info& group,
                     seek_to target) {
  if (s.yes || ::isatty(STDIN_FILENO) != 1 || ::isatty(STDERR_FILENO) != 1)
    return;
  target.only_look = true;
  const auto all = seek_all(depot, s, group, target);
  if (all.skipped > 0 &&
      !confirmed_by_user("Group " + s.group + " of topic " + s.topic + " would skip " +
                         counted(all.skipped, "message") + " that it has not read. " +
                         way_back_text(depot, s, all)))
    throw client_error{{ec::not_allowed, "Group " + s.group + " stays where it was."}};
}

/// How an ambiguous target was understood; empty: the target is plain.
std::string sought_time_text(const seek_to& target) {
  return target.where == seek_to::kind::time ? "From " + told_time(target.at) + " on.\n" : "";
}

std::string sought_text(const seek_settings& s, const seek_to& target, const seek_effects& all,
                        const std::string& back) {
  table t{{{"PARTITION", align::right},
           {"OFFSET", align::right},
           {"SKIPPED", align::right},
           {"AGAIN", align::right}}};
  for (const auto& [number, done] : all.partitions)
    t.add({std::to_string(number), grouped(done.offset.value), grouped(done.skipped),
           grouped(done.reopened)});
  const auto skipped = counted(all.skipped, "message");
  const auto again = counted(all.reopened, "message");
  return t.text() + "\n" + sought_time_text(target) + "Group " + s.group + " of topic " + s.topic +
         ": " +
         (s.dry_run ? skipped + " would be skipped, " + again +
                          " would be delivered again; nothing was changed."
                    : skipped + " skipped, " + again + " to be delivered again.") +
         (back.empty() ? "" : "\n" + back) + "\n";
}

json sought_json(const seek_settings& s, const seek_to& target, const seek_effects& all) {
  json partitions = json::array();
  for (const auto& [number, done] : all.partitions)
    partitions.push_back(
        {{"partition", number},
         {"offset", done.offset.value},
         {"skipped", done.skipped},
         {"reopened", done.reopened},
         {"back_until",
          done.back_until == wall_time{} ? json(nullptr) : json(iso_time(done.back_until))}});
  return {{"topic", s.topic},
          {"group", s.group},
          {"dry_run", s.dry_run},
          {"time", target.where == seek_to::kind::time ? json(iso_time(target.at)) : json()},
          {"partitions", std::move(partitions)}};
}

status seek_group(context& c, const seek_settings& s) {
  auto target = place_in_log(s.target);
  target.for_good = s.for_good;
  client depot = c.connect();
  const auto group = find_group(depot, s.topic, s.group);
  if (target.where == seek_to::kind::offset)
    check_offset(depot.describe_topic(s.topic), s.target);
  if (target.where == seek_to::kind::offset && group.partitions.size() > 1 && !s.partition)
    throw usage_error{"Topic " + s.topic + " has " + counted(group.partitions.size(), "partition") +
                      ": an offset is one partition's, say which with --partition."};
  target.only_look = s.dry_run;
  if (!s.dry_run)
    ask_before_seek(depot, s, group, target);
  const auto all = seek_all(depot, s, group, target);
  answer(c, sought_json(s, target, all), sought_text(s, target, all, way_back_text(depot, s, all)));
  return status::done;
}

/// @throws client_error `partition_offline`, when an absent partition may know the group
bool is_new(client& depot, const std::string& topic, const std::string& group) {
  try {
    (void)find_group(depot, topic, group);
    return false;
  } catch (const client_error& e) {
    if (e.code() != ec::unknown_group)
      throw;
    return true;
  }
}

/// A mistyped name makes a group, too.
std::string similar_text(client& depot, const std::string& topic, const std::string& group) {
  std::vector<std::string> names;
  for (const auto& each : depot.list_groups(topic))
    names.push_back(each.name);
  const auto near = nearest_name(group, names);
  return near.empty() ? near : " There is a group " + near + ".";
}

/// Refuses a place that no partition has before the group is made. Otherwise the group would begin
/// at the oldest message.
void check_beginning(client& depot, const seek_settings& s, const seek_to& target) {
  if (target.where != seek_to::kind::offset)
    return;
  const auto topic = depot.describe_topic(s.topic);
  check_offset(topic, s.target);
  if (topic.partitions.size() > 1)
    throw usage_error{"An offset is one partition's, and topic " + s.topic + " has several."};
  if (const auto end = topic.partitions.front().next_offset; target.offset > end)
    throw usage_error{"Topic " + s.topic + " has no offset beyond " + grouped(end.value) + "."};
}

/// Makes the group, and seeks to its place. @returns the text that reports this
std::string make_group(client& depot, const seek_settings& s) {
  const auto target = place_in_log(s.target);
  const auto place = target.where == seek_to::kind::time ? told_time(target.at) : s.target;
  check_beginning(depot, s, target);
  depot.set_group(s.topic, s.group, {});
  try {
    const auto all = seek_all(depot, s, find_group(depot, s.topic, s.group), target);
    const auto back = way_back_text(depot, s, all);
    return " is new, and begins at " + place + ": " + counted(all.skipped, "older message") +
           " skipped." + (back.empty() ? "" : " " + back);
  } catch (const client_error& e) {
    throw client_error{{e.code(), "Group " + s.group + " is made, but does not begin at " + place +
                                      " everywhere: " + sentence(e.what()) +
                                      " `waybill group seek " + s.topic + " " + s.group + " " +
                                      s.target + "` sends it there."}};
  }
}

constexpr const char* seek_explanation =
    R"(What lies before that place and is not acknowledged is skipped: the group does
not get it, unless it seeks back within a day (delivery.skipped-kept of the
node's configuration): then exactly that comes again. Until then it stays on the
disk; a topic that drops messages by itself (--retain-age, --retain-bytes) may
drop it before. Where unread messages are skipped, a terminal is asked first.
What lies behind the place comes again, also if it was acknowledged, but for dead
letters, and for what every group has acknowledged: that may be gone, unless the
topic keeps it (--keep).
A time is that of the first message which the node took then or later: local,
unless it ends in Z or an offset. One ahead is refused. A number alone is an
offset: 2026-01-31 is a day, 20260131 is none.
Examples: waybill group seek orders billing latest --dry-run
          waybill group seek orders billing 2026-01-31T12:00:00Z
          waybill group seek orders billing 1700 --partition 2)";

} // namespace

void add_from(CLI::App& command, std::string& from) {
  command
      .add_option("--from", from,
                  "Where the group begins if it is new: earliest, latest, a TIME, or a span ago "
                  "(earliest)")
      ->type_name("WHERE");
}

bool begin_group(context& c, client& depot, const std::string& topic, const std::string& group,
                 const std::string& from) {
  if (!is_valid_name(group))
    return false; // the node will report what is wrong
  std::string text;
  bool begins = false;
  try {
    begins = is_new(depot, topic, group);
    if (begins)
      text = similar_text(depot, topic, group);
  } catch (const client_error& e) {
    if (e.code() == ec::unknown_topic || !from.empty())
      throw;
    return false; // nobody can tell now
  }
  if (begins && (from.empty() || from == "earliest"))
    text = " is new: it begins at the oldest message that topic " + topic + " has for it." + text;
  else if (begins)
    text = make_group(depot, {.topic = topic, .group = group, .target = from}) + text;
  else if (!from.empty())
    text = " is there already, and goes on where it was; `waybill group seek " + topic + " " +
           group + " " + from + "` moves it.";
  if (!text.empty() && !c.json_wanted)
    c.err.note("Group " + group + text);
  return begins;
}

void add_seek_command(CLI::App& group, context& c) {
  auto s = std::make_shared<seek_settings>();
  auto* command = group.add_subcommand("seek", "Go on reading from another place; may ask");
  command->add_option("TOPIC", s->topic, "The topic")->required()->check(name_of_something());
  command->add_option("GROUP", s->group, "The group")->required()->check(name_of_something());
  command->add_option("WHERE", s->target, "earliest, latest, an OFFSET, a TIME, or a span ago")
      ->required();
  command->add_option("-p,--partition", s->partition, "Of this partition alone");
  command->add_flag("--dry-run", s->dry_run, "Only say what would be skipped, and what would come");
  command->add_flag("--for-good", s->for_good,
                    "What is skipped never comes back, nor what was skipped there before: it may "
                    "leave the disk at once");
  command->add_flag("-y,--yes", s->yes, "Do not ask");
  command->footer(seek_explanation);
  command->callback([s, &c] { c.run = [s, &c] { return seek_group(c, *s); }; });
}

} // namespace waybill::cli
