// A cut has all that its entries name, so only the runs after it are read.
#include "actors/rules/backup/named_ends.hpp"

#include <algorithm>
#include <deque>

namespace waybill {

namespace {

/// The runs of one partition after the cut, which are read only as far as they are restored.
class runs_after_cut {
public:
  void add(const archive_section& section, const section_ref& where) {
    runs_.emplace_back(section, where);
  }
  /// The runs so far lie before a cut.
  void skip() {
    if (!runs_.empty())
      read_ = runs_.back().first.run.to.at.index;
    runs_.clear();
  }

  /// As a `name_reader`, for the entries up to the index or the time, whichever is later.
  result<std::vector<named_entry>> names_up_to(log_index last, wall_time until, base_source& from) {
    for (; !runs_.empty() && (read_ < last || runs_.front().first.run.from.stamped <= until);
         runs_.pop_front()) {
      const auto& [section, where] = runs_.front();
      has_gap_ = has_gap_ || section.run.from.at.index > read_;
      read_ = section.run.to.at.index;
      if (section.run.count() == 0)
        continue;
      const auto entries = from.read_entries(section, where);
      if (!entries)
        return entries.error();
      for (const auto& e : *entries)
        for (const auto& each : entries_named_by(e))
          names_.emplace_back(e.stamped <= until ? log_index{} : e.index, each);
    }
    std::vector<named_entry> found;
    for (; !names_.empty() && names_.front().first <= last; names_.pop_front())
      found.push_back(names_.front().second);
    return found;
  }
  [[nodiscard]] bool has_read(log_index last) const { return !has_gap_ && last <= read_; }

private:
  std::deque<std::pair<archive_section, section_ref>> runs_;
  std::deque<std::pair<log_index, named_entry>> names_; ///< each with the end that includes it
  log_index read_;
  bool has_gap_ = false;
};

} // namespace

result<named_ends> find_named_ends(base_source& from, std::span<const partition_id> partitions,
                                   wall_time until) {
  last_entries start;
  std::map<partition_id, runs_after_cut> logs;
  for (const auto id : partitions)
    start[id] = {};
  std::span cuts{from.index().cut_files}; // that may still turn out to lie before the time
  const auto pass_cuts_before = [&cuts, &logs](std::uint64_t file) {
    for (; !cuts.empty() && cuts.front() < file; cuts = cuts.subspan(1))
      for (auto& [id, each] : logs)
        each.skip();
  };
  const auto listed =
      from.for_each_section([&start, &logs, &cuts, &pass_cuts_before,
                             until](const archive_section& section, const section_ref& where) {
        if (section.kind != section_kind::entries || !start.contains(section.partition))
          return result<void>{};
        pass_cuts_before(where.file);
        logs[section.partition].add(section, where);
        if (section.run.to.stamped > until)
          cuts = {};
        return result<void>{};
      });
  if (!listed)
    return listed.error();
  pass_cuts_before(UINT64_MAX);
  const auto ends = with_named_entries(start, [&logs, &from, until](const named_entry& last) {
    return logs[last.partition].names_up_to(last.index, until, from);
  });
  if (!ends)
    return ends.error();
  return named_ends{*ends, std::ranges::all_of(*ends, [&logs](const auto& each) {
                      return logs.at(each.first).has_read(each.second);
                    })};
}

} // namespace waybill
