// Words a `discard_summary`.
#include "apps/waybill/audit/discards_text.hpp"

#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/table.hpp"
#include "apps/waybill/common/text.hpp"
#include "config/wrap.hpp"

#include <algorithm>

namespace waybill::cli {

namespace {

constexpr std::size_t restore_commands_shown = 5;

} // namespace

std::string discards_table(const admin::discard_summary& all) {
  table t{{{"TOPIC", align::left, overlong::stays_whole},
           {"GROUP", align::left, overlong::stays_whole},
           {"DISCARDED", align::right},
           {"WHY"},
           {"RESTORABLE", align::left, overlong::stays_whole}}};
  for (const auto& each : all.groups)
    t.add({each.topic, each.group.empty() ? "-" : each.group, grouped(each.messages),
           each.cause.empty() ? "-" : each.cause,
           each.is_restorable ? "until " + iso_time(each.kept_until).substr(0, 16) + "Z" : "no"});
  return t.empty() ? "" : t.text() + "\n";
}

std::string discards_advice(const admin::discard_summary& all) {
  std::map<std::string, std::uint64_t> by_cause, by_command;
  for (const auto& each : all.groups)
    if (each.is_restorable) {
      by_cause[each.cause] += each.messages;
      by_command[each.command] += each.messages;
    }
  std::string causes, text;
  for (const auto& [cause, messages] : by_cause)
    causes += (causes.empty() ? "" : ", ") + cause + ": " + grouped(messages);
  if (all.restorable > 0)
    text = paragraph("The trash has " + counted(all.restorable, "discarded message") + " (" +
                     causes + "). To bring them back:");
  std::vector<std::pair<std::string, std::uint64_t>> commands{by_command.begin(), by_command.end()};
  std::ranges::stable_sort(commands, std::greater{}, [](const auto& each) { return each.second; });
  for (std::size_t i = 0; i < std::min(commands.size(), restore_commands_shown); ++i)
    text += "  " + commands[i].first + "\n";
  if (commands.size() > restore_commands_shown)
    text += "`waybill trash list` shows the others.\n";
  if (const std::string cause = "unverified-commit"; by_cause.contains(cause))
    text += paragraph(cause + ": " + std::string{explain_trash_cause(cause)});
  if (!std::ranges::all_of(all.groups, &admin::discarded_messages::is_restorable))
    text += paragraph("What is not restorable has left the trash: for good, or by a restore that "
                      "gave the messages new offsets or another topic.");
  for (const auto& each : all.unclaimed)
    text += paragraph("No group is known to have received " + counted(each.messages, "message") +
                      " of topic " + each.topic +
                      ", because all may have started behind them. A new group gets them:") +
            "  waybill group set " + each.topic + " GROUP\n";
  if (!all.incomplete_why.empty())
    text += paragraph("The trash could not be listed completely: " +
                      sentence(printable(all.incomplete_why, 2'000)));
  return text;
}

} // namespace waybill::cli
