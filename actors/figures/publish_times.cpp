// Adds marks of publish times, and thins them out with age.
#include "actors/figures/publish_times.hpp"

namespace waybill {

void publish_times::published(message_offset end, wall_time at) {
  if (marks_.size() > 1 && marks_.back().at == at) {
    marks_.back().end = end;
    return;
  }
  marks_.push_back({end, at});
  if (marks_.size() > marks_max)
    thin_out();
}

/// A mark goes if its two neighbours are close enough to each other for their age.
void publish_times::thin_out() {
  constexpr int parts = 8;
  const auto now = marks_.back().at;
  std::vector<mark> kept{marks_.front()};
  for (std::size_t i = 1; i + 1 < marks_.size(); ++i) {
    const auto& next = marks_[i + 1];
    if ((next.at - kept.back().at) * parts > now - next.at)
      kept.push_back(marks_[i]);
  }
  kept.push_back(marks_.back());
  if (kept.size() > marks_max / 4 * 3) // only if the log spans years: the oldest marks go
    kept.erase(kept.begin(), kept.end() - static_cast<std::ptrdiff_t>(marks_max / 2));
  marks_ = std::move(kept);
}

std::optional<wall_time> publish_times::of(message_offset offset) const {
  if (offset < marks_.front().end)
    return std::nullopt;
  const auto found = behind(offset);
  return found == marks_.end() ? std::nullopt : std::optional{found->at};
}

} // namespace waybill
