// Sections are visited in their order, a few behind the table of contents.
#include "apps/waybill/restore/read_ahead.hpp"

namespace waybill::cli::restoring {

namespace {

constexpr std::size_t ahead_bytes_max = 12u << 20, ahead_sections_max = 16;
constexpr std::size_t threaded_bytes_min = 64u << 10;

result<std::vector<entry>> read_section(const std::filesystem::path& folder,
                                        const archive_section& section, const section_ref& where) {
  return base_reader{folder}.read_entries(section, where);
}

} // namespace

result<void> read_ahead::for_each_section(const section_visitor& visit) {
  if (!is_wanted)
    return base_.for_each_section(visit);
  auto visited =
      base_.for_each_section([&](const archive_section& section, const section_ref& where) {
        result<void> outcome;
        if (!is_wanted(section))
          return outcome;
        queue_.push_back({section, where});
        queued_bytes_ += section.bytes;
        if (section.bytes >= threaded_bytes_min)
          queue_.back().entries =
              std::async(std::launch::async, read_section, base_.folder(), section, where);
        while (outcome && (queued_bytes_ > ahead_bytes_max || queue_.size() > ahead_sections_max))
          outcome = visit_oldest(visit);
        return outcome;
      });
  while (visited && !queue_.empty())
    visited = visit_oldest(visit);
  return visited;
}

result<void> read_ahead::visit_oldest(const section_visitor& visit) {
  const auto& oldest = queue_.front();
  auto visited = visit(oldest.section, oldest.where);
  queued_bytes_ -= oldest.section.bytes;
  queue_.pop_front();
  return visited;
}

result<std::vector<entry>> read_ahead::read_entries(const archive_section& section,
                                                    const section_ref& where) {
  if (queue_.empty())
    return noted(base_.read_entries(section, where));
  auto& entries = queue_.front().entries;
  return noted(entries.valid() ? entries.get() : base_.read_entries(section, where));
}

} // namespace waybill::cli::restoring
