// Lost messages: their places in the tables of contents, and the lists for people.
#include "storage/store_impl.hpp"

#include <leveldb/env.h>

#include <algorithm>

namespace waybill {

std::optional<log_place> store_impl::place_after(const partition_index& index, log_index from,
                                                 log_index next, page_view& pages) const {
  const auto here = index.at_or_after(next, active_, pages);
  if (!here || (here->what.index > index.last.index && !index.damage))
    return std::nullopt; // beyond the end: a tail that is just being dropped
  const auto& e = here->what;
  log_place found{{e.index, e.written, e.hash}, {e.first_offset, end_offset(e)}, std::nullopt};
  const auto hole = first_not_dropped(index, from, log_index{e.index.value - 1});
  if (!hole)
    return found;
  message_offset end;
  const log_index before{hole->value - 1};
  if (const auto* gone = index.dropped_at(before))
    end = gone->offsets.end;
  else if (const auto last = index.at_or_after(before, active_, pages);
           last && last->what.index == before)
    end = end_offset(last->what);
  found.lacks_before = {{*hole, log_index{e.index.value - 1}}, {end, e.first_offset}};
  return found;
}

std::optional<log_index> store_impl::behind_bad_page(partition_id partition, log_index next) const {
  std::vector<std::pair<generation_ptr, page_summary>> ahead;
  {
    std::lock_guard lock{mutex_};
    const auto index = partitions_.find(partition);
    if (index == partitions_.end())
      return std::nullopt;
    for (const auto& [number, part] : index->second.sealed)
      for (const auto& each : part.pages)
        if (each.entries.last >= next)
          ahead.emplace_back(part.where, each);
  }
  std::ranges::sort(ahead, {}, [](const auto& each) { return each.second.entries.first; });
  for (const auto& [where, summary] : ahead)
    if (!where->read_page(summary))
      return log_index{summary.entries.last.value + 1};
  return std::nullopt;
}

std::string store_impl::lost_folder() const {
  return (options_.directory / "lost-receipts").string();
}

result<std::vector<lost_file>> store_impl::lost_files() const {
  const auto folder = lost_folder();
  const auto names = levels_.children(folder);
  if (!names)
    return names.error();
  std::vector<lost_file> found;
  for (const auto& name : *names)
    if (lost_file each{name, folder + "/" + name}; // it may be gone by now
        levels_.env()->GetFileSize(each.path, &each.bytes).ok())
      found.push_back(std::move(each));
  return found;
}

result<void> store_impl::read_lost(const lost_file& which,
                                   const std::function<void(std::string_view)>& line) const {
  leveldb::SequentialFile* opened = nullptr;
  auto status = levels_.env()->NewSequentialFile(which.path, &opened);
  const std::unique_ptr<leveldb::SequentialFile> file{opened};
  std::vector<char> room(64u << 10);
  std::string text; // the incomplete line read so far
  leveldb::Slice piece;
  while (status.ok()) {
    status = file->Read(room.size(), &piece, room.data());
    if (!status.ok() || piece.empty())
      break;
    text.append(piece.data(), piece.size());
    std::size_t begin = 0;
    for (auto end = text.find('\n'); end != std::string::npos; end = text.find('\n', begin)) {
      line(std::string_view{text}.substr(begin, end - begin));
      begin = end + 1;
    }
    text.erase(0, begin);
  }
  if (!status.ok())
    return read_failure(status, which.path);
  if (!text.empty())
    line(text);
  return {};
}

void store_impl::remove_lost(const std::string& name) {
  (void)levels_.env()->RemoveFile(lost_folder() + "/" + name); // it may not be there
}

result<std::string> store_impl::append_lost(const std::string& name, std::string_view lines) {
  const auto folder = lost_folder();
  auto path = folder + "/" + name;
  levels_.make_directories(folder);
  leveldb::WritableFile* opened = nullptr;
  auto status = levels_.env()->NewAppendableFile(path, &opened);
  if (status.ok()) {
    const std::unique_ptr<leveldb::WritableFile> file{opened};
    status = file->Append({lines.data(), lines.size()});
    if (status.ok())
      status = file->Sync();
    if (status.ok())
      status = file->Close();
  }
  if (!status.ok())
    return write_failure(status, path);
  if (auto synced = levels_.sync_directory(folder); !synced)
    return synced.error();
  if (auto synced = levels_.sync_directory(options_.directory.string()); !synced)
    return synced.error();
  return path;
}

} // namespace waybill
