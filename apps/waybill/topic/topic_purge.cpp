// `waybill topic purge`: empties a topic and keeps it. The command first says which messages would
// go, and removes no more than those.
#include "apps/waybill/command.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/queue_names.hpp"
#include "apps/waybill/common/table.hpp"
#include "apps/waybill/common/text.hpp"
#include "apps/waybill/trash/trash.hpp"
#include "config/wrap.hpp"
#include "net/admin/purging.hpp"
#include "net/admin/requests.hpp"

namespace waybill::cli {

namespace {

struct purge_settings : purge_wish {
  bool yes = false;
};

std::string purged_text(const purge_settings& s, const purge_sums& all, const topic_info& topic) {
  table t{
      {{"GROUP"}, {s.dry_run ? "TO PURGE" : "PURGED", align::right}, {"UNACKED", align::right}}};
  for (const auto& each : all.groups)
    t.add({each.group.empty() ? "(none)" : each.group, grouped(each.messages),
           grouped(each.in_hand)});
  auto text = t.text() + "\nTopic " + s.topic + ": " + counted(all.messages, "message") +
              (s.dry_run ? " would be purged; nothing was changed.\n" : " purged.\n");
  if (all.undecided > 0)
    text += paragraph(skipped_undecided_text(all.undecided));
  const auto* const also = s.dry_run ? "It would also take " : "It also took ";
  if (all.skipped > 0)
    text += also + counted(all.skipped, "message") + " that `group seek` had skipped.\n";
  if (all.history > 0)
    text += also + counted(all.history, "settled message") + " of the topic's history.\n";
  if (const auto keep = topic.retention.keep.value_or(milliseconds{0}); keep > milliseconds{0})
    text += "The topic keeps settled messages for " + to_string(keep) +
            ": they stay on disk until then.\n";
  return text;
}

status purge(context& c, const purge_settings& s) {
  client depot = c.connect();
  const auto topic = depot.describe_topic(s.topic);
  expect_trash(depot);
  const auto all = purge_topic(depot, s, topic, [&](const purge_sums& would_go) {
    if (!s.yes && !would_go.is_empty() &&
        !confirmed_by_user(forecast_text(would_go.report) +
                           " (`waybill group seek` skips messages reversibly.)"))
      throw client_error{{ec::not_allowed, "Nothing was purged."}};
  });
  answer(c, purged_json(s, all), purged_text(s, all, topic) + undo_text(all.report));
  return status::done;
}

constexpr const char* purge_explanation =
    R"(Deletes every message that a group has not settled, including delayed and undecided messages and
those waiting for a retry. Unacked messages remain until they are acknowledged or fail. Dead letters
remain (see `waybill dlq purge`), and so do messages published after the confirmation prompt. With
--group, other groups keep their messages. What is purged goes to the trash: see `waybill trash`.
Examples: waybill topic purge orders --dry-run
          waybill topic purge orders --group billing --yes)";

} // namespace

void add_purge_command(command_spec& topic, context& c) {
  auto s = std::make_shared<purge_settings>();
  auto* command =
      topic.add_subcommand("purge", "Delete a topic's pending messages, after confirmation");
  add_topic_argument(*command, c, s->topic, "The topic")->required();
  add_arguments(*command, purge_arguments(*s));
  command->add_flag("-y,--yes", s->yes, "Do not ask for confirmation");
  command->footer(purge_explanation);
  command->callback([s, &c] { c.run = [s, &c] { return purge(c, *s); }; });
}

} // namespace waybill::cli
