// The journal does not hold entries in their order, so their lines wait in a temporary file.
#include "apps/waybill/audit/lost_messages.hpp"

#include "apps/waybill/common/output.hpp"
#include "net/admin/message_json.hpp"
#include "storage/model/compression.hpp"
#include "storage/model/records_codec.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <memory>

namespace waybill::cli {

std::optional<std::string> import_lines(const std::string& topic, const entry& e) {
  const auto body = decode_publish_body(e.body.view());
  if (!body)
    return std::nullopt;
  const auto batch = plain_batch(batch_with_room(body->batch));
  if (!batch)
    return std::nullopt;
  const auto messages = read_batch(batch->view());
  const auto times = times_of(batch->view(), e.first_offset, e.stamped);
  if (!messages || !times)
    return std::nullopt;
  std::string lines;
  auto offset = e.first_offset;
  for (const auto& each : *messages) {
    browsed_message m{.partition = e.partition.number,
                      .offset = std::exchange(offset, after(offset)),
                      .published = e.stamped,
                      .key = std::string{each.key},
                      .body = std::string{each.body}};
    for (const auto& [name, value] : each.headers)
      m.headers.emplace_back(name, value);
    if (const auto timed = times->find(m.offset); timed != times->end()) {
      m.deliver_at = timed->second.not_before;
      m.expires = timed->second.expires;
    }
    lines += json_line(admin::message_json(topic, m));
  }
  return lines;
}

namespace {

class line_spool {
public:
  struct piece {
    off_t at = 0;
    std::size_t bytes = 0;
  };

  piece add(const std::string& lines) {
    if (!file_ || std::fwrite(lines.data(), 1, lines.size(), file_.get()) != lines.size())
      throw spool_error();
    return {std::exchange(end_, end_ + static_cast<off_t>(lines.size())), lines.size()};
  }
  std::string read(piece which) {
    std::string lines(which.bytes, '\0');
    if (::fseeko(file_.get(), which.at, SEEK_SET) != 0 ||
        std::fread(lines.data(), 1, lines.size(), file_.get()) != lines.size())
      throw spool_error();
    return lines;
  }

private:
  static output_error spool_error() {
    return output_error{std::string{"The messages do not fit into a temporary file: "} +
                        std::strerror(errno) + "."};
  }

  std::unique_ptr<std::FILE, int (*)(std::FILE*)> file_{std::tmpfile(), std::fclose};
  off_t end_ = 0;
};

} // namespace

written_messages write_lost_messages(const std::filesystem::path& directory,
                                     const std::string& topic,
                                     const std::map<partition_id, std::vector<log_place>>& lost) {
  line_spool spool;
  std::map<hash128, std::optional<line_spool::piece>> found; // none: a redrive
  const auto read = read_old_entries(directory, [&](const entry& e) {
    const auto log = lost.find(e.partition);
    if (log == lost.end() || e.index < log->second.front().at.index || found.contains(e.hash))
      return;
    if (e.kind != entry_kind::messages)
      found.emplace(e.hash, std::nullopt);
    else if (const auto lines = import_lines(topic, e))
      found.emplace(e.hash, spool.add(*lines));
  });
  if (!read)
    throw client_error{read.error()};
  written_messages sum;
  for (const auto& [id, places] : lost)
    for (const auto& each : places) {
      const auto count = each.offsets.end.value - each.offsets.first.value;
      const auto lines = found.find(each.at.hash);
      (lines == found.end() ? sum.unreadable : lines->second ? sum.written : sum.redriven) += count;
      if (lines != found.end() && lines->second)
        print(spool.read(*lines->second));
    }
  return sum;
}

} // namespace waybill::cli
