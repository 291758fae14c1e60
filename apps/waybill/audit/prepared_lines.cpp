// Replays decisions, and splits an entry's lines by them.
#include "apps/waybill/audit/prepared_lines.hpp"

#include "storage/model/records_codec.hpp"

namespace waybill::cli {

void logged_decisions::read(const entry& e) {
  if (e.kind != entry_kind::decision)
    return;
  const auto record = decode_decision_record(e.body.view());
  if (!record)
    return;
  for (const auto& range : record->committed)
    for (const auto& open : rolled_back_.outside(range))
      committed_.add(open);
  for (const auto& range : record->rolled_back)
    for (const auto& open : committed_.outside(range))
      rolled_back_.add(open);
}

sorted_lines logged_decisions::sort(std::string_view lines, message_offset first) const {
  sorted_lines sorted;
  for (auto offset = first; !lines.empty(); offset = after(offset)) {
    const auto line = lines.substr(0, std::min(lines.find('\n'), lines.size() - 1) + 1);
    lines.remove_prefix(line.size());
    if (rolled_back_.contains(offset)) {
      ++sorted.rolled_back;
      continue;
    }
    auto& to = committed_.contains(offset) ? sorted.committed : sorted.undecided;
    to.lines += line;
    ++to.messages;
  }
  return sorted;
}

} // namespace waybill::cli
