// Writes lines into a temporary file, and unpacks the pieces of compaction into it.
#include "apps/waybill/audit/line_spool.hpp"

#include "apps/waybill/audit/lost_messages.hpp"
#include "apps/waybill/common/output.hpp"
#include "storage/model/pieces.hpp"

#include <cerrno>
#include <sstream>
#include <system_error>

namespace waybill::cli {

namespace {

output_error spool_error() {
  return output_error{std::string{"The messages do not fit into a temporary file: "} +
                      std::generic_category().message(errno) + "."};
}

} // namespace

line_spool::extent line_spool::add(std::string_view lines) {
  if (!file_ || std::fwrite(lines.data(), 1, lines.size(), file_.get()) != lines.size())
    throw spool_error();
  return {std::exchange(end_, end_ + static_cast<off_t>(lines.size())), lines.size()};
}

std::string line_spool::read(extent which) {
  std::string lines(which.bytes, '\0');
  if (::fseeko(file_.get(), which.at, SEEK_SET) != 0 ||
      std::fread(lines.data(), 1, lines.size(), file_.get()) != lines.size())
    throw spool_error();
  return lines;
}

void carried_lines::add(const std::string& topic, const entry& piece, log_index first) {
  const auto runs = unpack_piece(std::optional{piece});
  if (!runs)
    return;
  for (const auto& run : *runs) {
    if (run.index < first)
      continue;
    std::istringstream lines{import_lines(topic, run).value_or("")};
    auto offset = run.first_offset;
    for (std::string line; std::getline(lines, line); offset = after(offset))
      if (const auto [at, is_new] = lines_.try_emplace({offset, run.hash}); is_new)
        at->second = spool_.add(line + "\n");
  }
}

void carried_lines::for_each(offset_range offsets, std::optional<hash128> entry,
                             const std::function<void(const std::string&)>& visit) {
  for (auto each = lines_.lower_bound({offsets.first, hash128{}});
       each != lines_.end() && each->first.first < offsets.end; ++each)
    if (!entry || each->first.second == *entry)
      visit(spool_.read(each->second));
}

} // namespace waybill::cli
