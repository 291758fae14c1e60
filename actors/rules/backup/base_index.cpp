// Checks that each file continues the one before, and each section its partition's log.
#include "actors/rules/backup/base_index.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

namespace {

/// Why the section does not fit; empty: it was added.
std::string add_to_partition(archived_partition& partition, const archive_section& section,
                             const file_contents& file) {
  auto& [log, states, begun, bytes, late_gaps, cut] = partition;
  if (section.kind == section_kind::entries) {
    auto objection = log.objection_to(section.run);
    if (objection.empty()) {
      log.append(section.run);
      bytes += section.bytes;
    }
    return objection;
  }
  if (section.kind == section_kind::state_begin)
    begun.emplace();
  if (!begun)
    return "a state lacks its beginning";
  if (section.kind != section_kind::state_end) {
    auto& parts = section.kind == section_kind::letters ? begun->letters : begun->checkpoint;
    parts.push_back(ref_to(section, file));
    return {};
  }
  begun->at = section.run.to;
  begun->written = file.written;
  if (begun->at.at.index <= log.state() || begun->at.at.index > log.end().at.index)
    return "a state lies outside its log";
  log.add_state(begun->at.at.index);
  if (log.is_restorable() && !late_gaps.empty() && late_gaps.back().until == wall_time{})
    late_gaps.back().until = begun->at.stamped;
  states.push_back(std::move(*begun));
  begun.reset();
  return {};
}

std::string add_section(base_index& index, const archive_section& section,
                        const file_contents& file) {
  const auto id = section.partition;
  if (section.kind == section_kind::catalog) {
    index.catalogs.push_back({section.time, ref_to(section, file)});
    return {};
  }
  if (section.kind == section_kind::topic) {
    auto& known = index.topics[id.topic]; // a node may not have heard of a growth yet
    known = {section.name, std::max(known.partitions, id.number), section.time};
    return {};
  }
  const auto topic = index.topics.find(id.topic);
  if (topic == index.topics.end() || id.number >= topic->second.partitions)
    return "a section belongs to no known partition";
  if (section.kind == section_kind::topic_deleted) {
    topic->second.deleted = section.time;
    return {};
  }
  auto& partition = index.partitions[id];
  index.beyond_cut.insert(id);
  if (const auto& log = partition.log; section.kind == section_kind::entries &&
                                       index.completed != wall_time{} && log.is_restorable() &&
                                       section.run.from.at.index > log.end().at.index)
    partition.late_gaps.push_back({std::max(log.end().stamped, topic->second.created)});
  const auto objection = add_to_partition(partition, section, file);
  return objection.empty()
             ? objection
             : "in " + partition_text(topic->second.name, id.number) + ", " + objection;
}

} // namespace

section_ref ref_to(const archive_section& section, const file_contents& file) {
  return {file.self.number, section.offset, section.bytes, section.hash};
}

result<void> base_index::add(const file_contents& file) {
  if (file.self.number != last.number + 1 || (last.number > 0 && file.previous != last))
    return failure{ec::damaged, "does not continue the file before it: one of the two is from "
                                "another backup"};
  if (last.number == 0) {
    follows = file.previous;
    started = file.written;
  }
  for (const auto& section : file.sections) {
    if (const auto objection = add_section(*this, section, file); !objection.empty())
      return failure{ec::damaged, "is damaged: " + objection};
    bytes += section.bytes;
  }
  last = file.self;
  if (file.reached != wall_time{}) {
    cut_files.push_back(last.number);
    for (const auto id : std::exchange(beyond_cut, {}))
      partitions[id].cut = partitions[id].log.end().at.index;
  }
  reached = std::max(reached, file.reached);
  if (completed == wall_time{})
    completed = file.reached;
  return {};
}

} // namespace waybill
