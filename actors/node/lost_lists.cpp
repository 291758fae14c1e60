// Reads the lists of lost messages, and raises or clears the alarm of each.
#include "actors/node/lost_lists.hpp"

#include "actors/rules/books/lost_list.hpp"

#include <algorithm>

namespace waybill {

void lost_lists::look() {
  const auto there = data_.lost_files();
  if (!there)
    return; // a folder that cannot be read is not an empty one
  for (auto each = lists_.begin(); each != lists_.end();)
    if (std::ranges::find(*there, each->first, &lost_file::name) != there->end()) {
      ++each;
    } else {
      take_back(each->second, "its list was removed");
      each = lists_.erase(each);
    }
  for (const auto& each : *there) {
    auto& known = lists_[each.name];
    if (std::exchange(known.bytes, each.bytes) != each.bytes)
      known.is_read = false;
    else if (!std::exchange(known.is_read, true))
      read(each, known);
  }
}

std::uint64_t lost_lists::messages() const {
  std::uint64_t all = 0;
  for (const auto& [name, each] : lists_)
    all += each.messages;
  return all;
}

/// Further losses are announced, although an alarm stands for the first.
void lost_lists::read(const lost_file& which, list& known) {
  auto found = lost_list::of_file(which.name);
  if (!found)
    return; // a person's own file, or a list renamed because it is dealt with
  const auto whole = data_.read_lost(which, [&found](std::string_view line) { found->read(line); });
  known.messages = found->count();
  take_back(known, "its list has changed");
  if (whole && found->empty())
    return;
  known.alarm = found->alarm(node_, which.path);
  if (!whole)
    known.alarm->detail += "; it cannot be read to its end: " + whole.error().detail;
  to_(*known.alarm);
}

void lost_lists::take_back(list& known, std::string why) {
  if (!known.alarm)
    return;
  known.alarm->raised = false;
  known.alarm->detail = std::move(why);
  to_(*std::exchange(known.alarm, std::nullopt));
}

} // namespace waybill
