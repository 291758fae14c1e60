// Lays a message's trace out for a terminal.
#include "apps/waybill/audit/trace_text.hpp"

#include "apps/waybill/common/table.hpp"
#include "apps/waybill/common/text.hpp"
#include "config/wrap.hpp"
#include "net/admin/browsing.hpp"
#include "net/admin/outcomes.hpp"
#include "storage/model/transaction_records.hpp"

#include <algorithm>

namespace waybill::cli {

namespace {

std::string heading(const message_trace& t) {
  if (!t.is_there)
    return "no longer in the log: every group had settled it, or retention deleted it";
  std::string text = counted(t.bytes, "byte");
  if (!t.key.empty())
    text += ", key " + traced_name(t.key);
  if (t.producer.empty())
    return text;
  text += t.producer == transactions_topic ? ", in a transaction's batch"
                                           : ", in batch " + std::to_string(t.number.value) +
                                                 " of producer " + traced_name(t.producer);
  if (t.messages > 1)
    text += " (" + std::to_string(t.place + 1) + " of " + std::to_string(t.messages) + ")";
  return text + ", log entry " + std::to_string(t.entry.index.value) + " of leader epoch " +
         std::to_string(t.entry.written.value);
}

std::string gaps(const message_trace& t) {
  std::string text;
  const auto is_committed = [](const trace_step& s) { return s.what == "committed"; };
  if (t.is_there && std::ranges::none_of(t.steps, is_committed))
    text += "The time of the commit was not recorded.\n";
  if (t.told_from != wall_time{})
    text += "The log has no history from before " + iso_time(t.told_from) + ".\n";
  if (t.told_until != wall_time{})
    text +=
        "The search timed out before reading the history after " + iso_time(t.told_until) + ".\n";
  return text;
}

} // namespace

std::string trace_text(std::string_view topic, std::uint32_t partition, const message_trace& t) {
  std::string text;
  const auto add = [&text](const std::string& line) { text += wrapped(line, 0, 2) + "\n"; };
  add(message_id(topic, partition, t.offset) + ": " + heading(t));
  if (!t.came_from.empty())
    add("It was dead letter " + traced_words(t.came_from) + " before.");
  if (t.transaction_group == transactions_topic)
    add("Transaction" + (t.transaction_id.empty() ? "" : " " + traced_words(t.transaction_id)) +
        ": " + admin::transaction_text(t.transaction) + ".");
  else if (!t.transaction_group.empty())
    add("Transaction " + traced_name(t.transaction_group) + "/" + traced_name(t.transaction_id) +
        ": " + admin::transaction_text(t.transaction) + ".");
  else if (t.transaction != transaction_state::committed)
    add("Transaction: " + admin::transaction_text(t.transaction) + ".");
  table steps{{{"", align::left, overlong::stays_whole}, {"", align::right}, {""}, {""}}};
  for (const auto& each : t.steps)
    steps.add({"  " + iso_time(each.at),
               elapsed(std::max(milliseconds{0}, each.at - t.steps.front().at)),
               traced_name(each.group), step_text(t, each)});
  text += steps.text();
  for (const auto& each : t.groups) {
    const auto outcome = outcome_in_trace(t, each);
    add(outcome == "not-received"
            ? "Group " + traced_name(each.group) + " started after it, and does not receive it."
            : "For group " + traced_name(each.group) + " it " + standing_text(each, outcome) + ".");
  }
  return text + gaps(t);
}

} // namespace waybill::cli
