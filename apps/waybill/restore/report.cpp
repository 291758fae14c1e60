// The table of partitions, the window of time, and transfers whose batch is missing.
#include "apps/waybill/restore/report.hpp"

#include "apps/waybill/common/table.hpp"
#include "apps/waybill/common/text.hpp"
#include "config/wrap.hpp"

#include <tuple>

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

/// Sums of dead letters, by source, group and target.
using transfer_sums = std::map<std::tuple<std::string, std::string, std::string>, std::size_t>;

json add_missing_transfers(const std::deque<transfer_watch::transfer>& missing,
                           const definitions& catalog, std::vector<std::string>& exceptions) {
  transfer_sums sums;
  for (const auto& each : missing)
    sums[{catalog.name_of(each.source), each.group,
          partition_text(each.topic, each.target.number)}] += each.dead_letters;
  auto all = json::array();
  for (const auto& [way, count] : sums) {
    const auto& [from, group, to] = way;
    all.push_back({{"from", from}, {"group", group}, {"to", to}, {"dead_letters", count}});
    exceptions.push_back(
        joined({"Missing:", counted(count, "dead letter"), "that group", group, "moved from", from,
                "to", to + ",", "because that partition ends earlier or is not here."},
               " "));
  }
  return all;
}

void add_local_topics(const definitions& catalog, std::vector<std::string>& exceptions) {
  for (const auto& [id, each] : catalog.topics)
    if (each.record.confirms == durability::local)
      exceptions.push_back("Topic " + each.name +
                           " confirms before it replicates (--durability local), so it may lack "
                           "the last seconds.");
}

std::string window_text(wall_time reached, wall_time newest,
                        const std::vector<std::string>& exceptions) {
  std::string text = "The topics in the directory are not known to be complete up to any time.";
  if (reached != wall_time{})
    text = "The topics in the directory have every message that was confirmed before " +
           told_time(reached) + (newest > reached ? ", and some up to " + told_time(newest) : "") +
           (exceptions.empty() ? "." : ", except as follows.");
  text = paragraph(text);
  for (const auto& each : exceptions)
    text += "- " + wrapped(each, 2, 2) + "\n";
  return text;
}

} // namespace

report describe(target& restored, const definitions& catalog, wall_time reached,
                transfer_watch& transfers, std::vector<std::string> exceptions) {
  auto partitions = catalog.partitions();
  std::ranges::stable_sort(partitions, {}, [&catalog](partition_id id) -> const std::string& {
    return catalog.topics.at(id.topic).name;
  });
  table shown{
      {{"TOPIC"}, {"PARTITION", align::right}, {"NEXT OFFSET", align::right}, {"LAST ENTRY"}}};
  auto ends = json::array();
  wall_time newest{};
  for (const auto id : partitions) {
    const auto* const state = restored.builder().state(id);
    if (!state) {
      exceptions.push_back(catalog.name_of(id) + " is damaged, and was not fetched again yet.");
      continue;
    }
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
  const auto lacking =
      add_missing_transfers(transfers.missing(restored.builder()), catalog, exceptions);
  add_local_topics(catalog, exceptions);
  if (restored.marked() != target::marker::none) {
    reached = {};
    exceptions.push_back("A node refuses the directory: " + std::string{restored.why_marked()} +
                         ".");
  }
  return {{{"directory", restored.directory().string()},
           {"reached", time_or_null(reached)},
           {"newest", time_or_null(newest)},
           {"exceptions", exceptions},
           {"partitions", ends},
           {"transfers", lacking}},
          (shown.empty() ? "" : shown.text()) + window_text(reached, newest, exceptions)};
}

} // namespace waybill::cli::restoring
