// `waybill lost`: which messages does an old data directory have, and the cluster has not?
#include "actors/rules/books/lost_list.hpp"
#include "apps/waybill/audit/lost_messages.hpp"
#include "apps/waybill/command.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/text.hpp"
#include "storage/old_directory.hpp"

#include <algorithm>
#include <span>
#include <sstream>

namespace waybill::cli {

namespace {

constexpr const char* lost_explanation =
    R"(Example:
  waybill lost /var/lib/waybill.broken > lost-receipts
  waybill lost /var/lib/waybill.broken --messages orders > orders.jsonl
  waybill import orders orders.jsonl --producer lost-2026-01

Use this after restoring data directories from a backup. Messages confirmed since the backup are
missing from the log, but most of them are still in a node's old data directory. The command prints
a receipt for each message that is in that directory but not in the current log, whether or not it
was consumed. The last ones may never have been confirmed. Comment lines (#) list the offsets for
which no receipts remain.

The directory may be damaged; everything readable is read. It is not modified, and must not be in
use by a node.

--messages TOPIC prints the lost messages of that topic instead, in the format of `waybill import`:
with keys, headers and times, in order per partition. Consumers may have received some of them
before the restore. Of prepared messages, it prints those that the directory has as committed.
--undecided prints the undecided ones instead, with "transaction_group" and "transaction_id": import
only those whose transactions your database has committed.

With --json, each line is an object with "receipt" or "note".
Exit status: 0 nothing is missing; 1 something is missing, or not everything could be compared. With
--messages: 0 every missing message was printed; 1 otherwise.)";

/// The JSON of a record, behind its version.
json record_of(const std::string& text) { return try_parse_json(text.substr(text.find('\n') + 1)); }

/// A topic's name and record, as a node of a cluster knew them.
json known_topic(topic_id id, const old_directory& old) {
  for (const auto& [key, text] : old.known_topics)
    if (key.ends_with("/" + std::to_string(id.value)))
      return record_of(text);
  return {};
}

/// The topic's name as the cluster knows it, or as the old directory did; empty: neither knows it.
std::string name_of(topic_id id, const std::vector<topic_info>& topics, const old_directory& old) {
  if (const auto known = std::ranges::find(topics, id.value, &topic_info::id);
      known != topics.end())
    return known->name;
  if (const auto known = known_topic(id, old); known.is_object())
    return known.value("name", std::string{});
  for (const auto& [key, text] : old.topics) {
    const auto record = record_of(text);
    if (record.is_object() && record.value("id", std::uint64_t{0}) == id.value)
      return key.substr(key.rfind('/') + 1);
  }
  return {};
}

bool is_in_log(client& depot, const receipt& r) {
  const auto found = depot.verify(r).found;
  return found == verdict::in_log || found == verdict::dropped;
}

struct lost_settings {
  std::string directory;
  std::string topic; ///< whose messages are printed; empty: the receipts of all
  bool undecided = false;
};

class comparison {
public:
  comparison(context& c, const lost_settings& s, const old_directory& old)
      : c_{c}, s_{s}, old_{old}, depot_{c.connect()} {}

  status run() {
    for (const auto& each : old_.unread)
      note(each + " cannot be read completely: messages may be missing from this list.");
    for (const auto& [id, log] : old_.logs)
      compare(id, log);
    if (!s_.topic.empty() && !has_topic_)
      note("The directory has no messages of topic " + s_.topic + ".");
    if (!to_write_.empty())
      write_messages();
    else if (is_well_)
      c_.err.note("Nothing is missing.");
    return is_well_ ? status::done : status::failed;
  }

private:
  void write_messages() {
    const auto sum =
        write_lost_messages(s_.directory, s_.topic, to_write_,
                            s_.undecided ? lost_selection::undecided : lost_selection::committed);
    c_.err.note(counted(sum.written, "message") + " written out.");
    if (sum.undecided > 0 && !s_.undecided)
      note(counted(sum.undecided, "undecided message") + " omitted: --undecided prints them.");
    if (sum.rolled_back > 0)
      c_.err.note(counted(sum.rolled_back, "rolled-back message") + " omitted.");
    if (sum.unreadable > 0)
      note(counted(sum.unreadable, "message") + " cannot be read any more.");
    if (sum.redriven > 0)
      c_.err.note(counted(sum.redriven, "redriven dead letter") +
                  " omitted: each repeats an earlier message for one group.");
  }

  void compare(partition_id id, const std::vector<log_place>& log) {
    const auto name = name_of(id.topic, topics_, old_);
    if (s_.topic.empty() ? name == transactions_topic : name != s_.topic) // anchors are no messages
      return;
    has_topic_ = true;
    const auto known = known_topic(id.topic, old_);
    const bool was_deleted =
        known.is_object() && known.value("topic", json::object()).value("deleted", false);
    if (was_deleted || (name.empty() && !old_.topics.empty()))
      return; // the topic was deleted before
    if (name.empty())
      return note(
          "The topic with the id " + std::to_string(id.topic.value) +
          " was skipped because its name is unknown: it was deleted, or created after the backup.");
    const auto now = std::ranges::find(topics_, id.topic.value, &topic_info::id);
    // The topic or the partition may have been added after the backup.
    const bool exists = now != topics_.end() && id.number < now->partitions.size();
    if (exists && now->partitions[id.number].state != "leading")
      return note(partition_text(name, id.number) +
                  " has no leader and was not compared: try again when it has one.");
    // An entry's hash covers all earlier entries. So nothing is lost before the last entry that the
    // log has.
    auto lost = log.end();
    while (lost != log.begin() &&
           (!exists || !is_in_log(depot_, {name, id.number, std::prev(lost)->offsets.first,
                                           std::prev(lost)->at})))
      --lost;
    if (lost != log.end() && !s_.topic.empty())
      to_write_[id].assign(lost, log.end());
    if (lost != log.end())
      list(name, id.number, {lost, log.end()},
           lost == log.begin() ? lost->offsets.first : std::prev(lost)->offsets.end);
  }

  /// @param next where the log's messages go on
  void list(const std::string& topic, std::uint32_t number, std::span<const log_place> lost,
            message_offset next) {
    lost_list found{topic, number, lost_list::kind::given_up};
    std::string text;
    std::uint64_t listed = 0;
    for (const auto& each : lost) {
      listed += each.offsets.end.value - each.offsets.first.value;
      text += found.add_unknown({next, each.offsets.first}) + found.add(each.at, each.offsets);
      next = std::max(next, each.offsets.end);
    }
    std::istringstream lines{c_.json_wanted ? std::exchange(text, {}) : ""};
    for (std::string line; std::getline(lines, line);)
      text += json_line({{line.starts_with('#') ? "note" : "receipt", line}});
    if (s_.topic.empty())
      print(text);
    c_.err.note(partition_text(topic, number) + " lacks " + found.in_words() + ".");
    is_well_ = is_well_ && !s_.topic.empty() && found.count() == listed;
  }

  void note(const std::string& what) {
    is_well_ = false;
    c_.err.note(what);
  }

  context& c_;
  const lost_settings& s_;
  const old_directory& old_;
  client depot_;
  const std::vector<topic_info> topics_ = depot_.list_topics();
  std::map<partition_id, std::vector<log_place>> to_write_;
  bool is_well_ = true, has_topic_ = false;
};

} // namespace

void add_lost_command(command_spec& app, context& c) {
  auto* command = app.add_subcommand(
      "lost", "After a restore, find messages that only an old data directory has");
  auto s = std::make_shared<lost_settings>();
  command
      ->add_option("DIRECTORY", s->directory, "The node's data directory from before the restore")
      ->required();
  auto* messages =
      command->add_option("--messages", s->topic, "Print this topic's lost messages, for import")
          ->type_name("TOPIC")
          ->check(name_of_something());
  command->add_flag("--undecided", s->undecided, "Print the undecided messages instead")
      ->needs(messages);
  command->footer(lost_explanation);
  command->callback([s, &c] {
    c.run = [s, &c] {
      const auto old = read_old_directory(s->directory);
      if (!old)
        throw client_error{old.error()};
      return comparison{c, *s, *old}.run();
    };
  });
}

} // namespace waybill::cli
