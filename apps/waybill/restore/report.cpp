// The table of partitions, the window of time, and transfers whose batch is missing.
#include "apps/waybill/restore/report.hpp"

#include "apps/waybill/common/table.hpp"
#include "apps/waybill/common/text.hpp"
#include "config/wrap.hpp"

namespace waybill::cli::restoring {

replica_builder::apply_observer transfer_watch::observer() {
  return [this](const entry& e, const applied_entry& changes) {
    const auto* const record = std::get_if<transfer_record>(&changes.record);
    if (!record || record->action != transfer_action::done)
      return;
    for (const auto& [begun, each] : changes.transfers)
      open_.push_back({e.partition, each.target, record->group, each.topic,
                       each.dead_letters.size(), record->entry.index});
    if (open_.size() > transfers_max)
      open_.pop_front();
  };
}

const std::deque<transfer_watch::transfer>&
transfer_watch::missing(const replica_builder& builder) {
  std::erase_if(open_, [&builder](const transfer& each) {
    const auto* const state = builder.state(each.target);
    return state && state->at().index >= each.entry;
  });
  return open_;
}

namespace {

json time_or_null(wall_time at) { return at == wall_time{} ? json{} : json(iso_time(at)); }

std::string window_text(wall_time reached, wall_time newest) {
  if (reached == wall_time{})
    return paragraph("The logs are not known to be complete up to any time.");
  auto text = "Every message that was confirmed before " + told_time(reached) + " is there.";
  if (newest > reached)
    text += " The partitions end at different times between then and " + told_time(newest) + ".";
  return paragraph(text);
}

} // namespace

report describe(target& restored, const definitions& catalog, wall_time reached,
                transfer_watch& transfers) {
  auto partitions = catalog.partitions();
  std::ranges::stable_sort(partitions, {}, [&catalog](partition_id id) -> const std::string& {
    return catalog.topics.at(id.topic).name;
  });
  table shown{
      {{"TOPIC"}, {"PARTITION", align::right}, {"NEXT OFFSET", align::right}, {"LAST ENTRY"}}};
  auto ends = json::array(), lacking = json::array();
  wall_time newest{};
  for (const auto id : partitions) {
    const auto* const state = restored.builder().state(id);
    if (!state)
      continue;
    const auto& topic = catalog.topics.at(id.topic).name;
    const auto last = state->last_stamp();
    newest = std::max(newest, last);
    shown.add({topic, std::to_string(id.number), grouped(state->next_offset().value),
               last == wall_time{} ? "-" : iso_time(last)});
    ends.push_back({{"topic", topic},
                    {"partition", id.number},
                    {"next_offset", state->next_offset().value},
                    {"index", state->at().index.value},
                    {"hash", to_string(state->at().hash)},
                    {"time", time_or_null(last)}});
  }
  auto text = (shown.empty() ? "" : shown.text()) + window_text(reached, newest);
  for (const auto& each : transfers.missing(restored.builder())) {
    const auto from = catalog.name_of(each.source);
    const auto to = partition_text(each.topic, each.target.number);
    lacking.push_back(
        {{"from", from}, {"group", each.group}, {"to", to}, {"dead_letters", each.dead_letters}});
    text += paragraph("Missing: " + counted(each.dead_letters, "dead letter") + " of group " +
                      each.group + ", moved from " + from + " to " + to +
                      ", which does not have the batch here.");
  }
  return {{{"directory", restored.directory().string()},
           {"reached", time_or_null(reached)},
           {"newest", time_or_null(newest)},
           {"partitions", ends},
           {"transfers", lacking}},
          text};
}

} // namespace waybill::cli::restoring
