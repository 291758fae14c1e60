// `waybill topic purge`: empties a topic and keeps it. The command first says which messages would
// go, and removes no more than those.
#include "apps/waybill/command.hpp"
#include "apps/waybill/output.hpp"
#include "apps/waybill/table.hpp"
#include "apps/waybill/text.hpp"
#include "net/admin/purging.hpp"

namespace waybill::cli {

namespace {

struct purge_settings : purge_wish {
  bool yes = false;
};

std::string purged_text(const purge_settings& s, const purge_sums& all, const topic_info& topic) {
  table t{{{"GROUP"}, {s.dry_run ? "WOULD GO" : "PURGED", align::right}, {"LEASED", align::right}}};
  for (const auto& each : all.groups)
    t.add({each.group.empty() ? "(none)" : each.group, grouped(each.messages),
           grouped(each.in_hand)});
  auto text = t.text() + "\nTopic " + s.topic + ": " + counted(all.messages, "message") +
              (s.dry_run ? " would be purged; nothing was changed.\n" : " purged.\n");
  if (all.skipped > 0)
    text += (s.dry_run ? "So would " : "So were ") + counted(all.skipped, "message") +
            " that `group seek` had skipped.\n";
  if (const auto keep = topic.retention.keep.value_or(milliseconds{0}); keep > milliseconds{0})
    text += "The topic keeps what is settled for " + to_string(keep) +
            ": until then it stays on the disk.\n";
  return text;
}

/// The question for the user; empty: there is nothing to ask about.
std::string purge_question(const purge_settings& s, const purge_sums& all) {
  std::vector<std::string> parts;
  for (const auto& each : all.groups)
    if (each.messages + each.skipped > 0)
      parts.push_back(counted(each.messages + each.skipped, "message") +
                      (each.group.empty() ? " that no group has read" : " of group " + each.group));
  if (parts.empty())
    return {};
  return "These will be gone for good from topic " + s.topic + ": " + joined(parts, ", ") +
         ". (`waybill group seek` goes past messages, and back.)";
}

status purge(context& c, const purge_settings& s) {
  client depot = c.connect();
  const auto topic = depot.describe_topic(s.topic);
  const auto all = purge_topic(depot, s, topic, [&s](const purge_sums& would_go) {
    if (const auto question = purge_question(s, would_go);
        !s.yes && !question.empty() && !confirmed_by_user(question))
      throw client_error{{ec::not_allowed, "Nothing was purged."}};
  });
  answer(c, purged_json(s, all), purged_text(s, all, topic));
  return status::done;
}

constexpr const char* purge_explanation =
    R"(Every message goes that a group has not settled, also one that waits for its
time or its next attempt. What a consumer has in hand stays until it is
acknowledged or fails, dead letters stay (`waybill dlq purge`), and so does what
is published after the question was asked.
Other groups keep their messages if --group names one.
Examples: waybill topic purge orders --dry-run
          waybill topic purge orders --group billing --yes)";

} // namespace

void add_purge_command(CLI::App& topic, context& c) {
  auto s = std::make_shared<purge_settings>();
  auto* command = topic.add_subcommand("purge", "Empty a topic, and keep it; asks");
  command->add_option("TOPIC", s->topic, "The topic")->required()->check(name_of_something());
  command->add_option("-g,--group", s->group, "What waits for this group alone")
      ->type_name("GROUP")
      ->check(name_of_something());
  command->add_flag("--dry-run", s->dry_run, "Only say what would go");
  command->add_flag("-y,--yes", s->yes, "Do not ask");
  command->footer(purge_explanation);
  command->callback([s, &c] { c.run = [s, &c] { return purge(c, *s); }; });
}

} // namespace waybill::cli
