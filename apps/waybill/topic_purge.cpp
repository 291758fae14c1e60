// `waybill topic purge`: empties a topic and keeps it. The command first says which messages would
// go, and removes no more than those.
#include "apps/waybill/command.hpp"
#include "apps/waybill/output.hpp"
#include "apps/waybill/table.hpp"
#include "apps/waybill/text.hpp"

#include <algorithm>

namespace waybill::cli {

namespace {

struct purge_settings {
  std::string topic, group;
  bool dry_run = false, yes = false;
};

/// All partitions together, by group.
struct purge_sums {
  std::vector<purged::part> groups;
  std::uint64_t messages = 0, skipped = 0;

  void add(const purged& partition) {
    for (const auto& each : partition.groups) {
      auto found = std::ranges::find(groups, each.group, &purged::part::group);
      if (found == groups.end())
        found = groups.insert(groups.end(), {each.group});
      found->messages += each.messages;
      found->skipped += each.skipped;
      found->in_hand += each.in_hand;
      messages += each.messages;
      skipped += each.skipped;
    }
  }
};

/// @param up_to the result of a look: later messages stay. None: this call is that look
std::vector<purged> purge_all(client& depot, const purge_settings& s, std::uint32_t partitions,
                              const std::vector<purged>* up_to) {
  std::vector<purged> all;
  for (std::uint32_t number = 0; number < partitions; ++number) {
    purge_choice what{s.group, {}, up_to == nullptr};
    if (up_to)
      what.before = (*up_to)[number].before;
    all.push_back(depot.purge_topic(s.topic, number, what));
  }
  return all;
}

purge_sums sums_of(const std::vector<purged>& partitions) {
  purge_sums all;
  for (const auto& each : partitions)
    all.add(each);
  return all;
}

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

json purged_json(const purge_settings& s, const purge_sums& all) {
  json groups = json::array();
  for (const auto& each : all.groups)
    groups.push_back({{"group", each.group.empty() ? json(nullptr) : json(each.group)},
                      {"purged", each.messages},
                      {"skipped_before", each.skipped},
                      {"leased", each.in_hand}});
  return {{"topic", s.topic},
          {"dry_run", s.dry_run},
          {"purged", all.messages},
          {"groups", std::move(groups)}};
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
  const auto partitions = static_cast<std::uint32_t>(topic.partitions.size());
  auto looked = purge_all(depot, s, partitions, nullptr);
  auto all = sums_of(looked);
  if (!s.dry_run) {
    if (const auto question = purge_question(s, all);
        !s.yes && !question.empty() && !confirmed_by_user(question))
      throw client_error{{ec::not_allowed, "Nothing was purged."}};
    all = sums_of(purge_all(depot, s, partitions, &looked));
  }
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
