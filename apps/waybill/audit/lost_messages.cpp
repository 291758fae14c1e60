// The journal does not hold entries in their order, so their lines wait in a temporary file.
#include "apps/waybill/audit/lost_messages.hpp"

#include "apps/waybill/audit/prepared_lines.hpp"
#include "apps/waybill/common/output.hpp"
#include "net/admin/message_json.hpp"
#include "storage/model/compression.hpp"
#include "storage/model/records_codec.hpp"
#include "storage/model/transaction_entries.hpp"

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
  const bool is_prepared = e.kind == entry_kind::prepared;
  if (is_prepared && (body->producer == anchor_producer || body->producer == kafka_producer))
    return std::string{};
  const auto batch = plain_batch(batch_with_room(body->batch));
  if (!batch)
    return std::nullopt;
  const auto messages = read_batch(batch->view());
  const auto times = times_of(batch->view(), e.first_offset, e.stamped);
  if (!messages || !times)
    return std::nullopt;
  auto names = transactions_of(batch->view());
  if (is_prepared && is_part_producer(body->producer))
    names = std::vector(messages->size(),
                        transaction_name{std::string{transactions_topic}, body->producer});
  if (is_prepared && (!names || names->size() != messages->size()))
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
    auto line = admin::message_json(topic, m);
    if (is_prepared) {
      const auto& name = (*names)[m.offset.value - e.first_offset.value];
      line["transaction_group"] = name.group;
      line["transaction_id"] = name.id;
    }
    lines += json_line(line);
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

/// The decisions in an old journal of one partition, which may still hold tails that were replaced.
class journal_decisions {
public:
  void add(const entry& e) {
    auto& first = first_indexes_.try_emplace(e.written, e.index).first->second;
    first = std::min(first, e.index);
    if (e.kind != entry_kind::decision)
      return;
    auto& kept = decisions_[{e.index, e.written}] = e;
    kept.body = shared_bytes{std::string{e.body.view()}}; // the original may share a larger buffer
  }

  /// Whether a later leader has written this index, or one before it.
  [[nodiscard]] bool is_replaced(const log_position& at) const {
    return std::any_of(first_indexes_.upper_bound(at.written), first_indexes_.end(),
                       [&at](const auto& later) { return later.second <= at.index; });
  }

  [[nodiscard]] logged_decisions replay() const {
    logged_decisions decided;
    for (const auto& [place, e] : decisions_)
      if (!is_replaced(position_of(e)))
        decided.read(e);
    return decided;
  }

private:
  std::map<epoch, log_index> first_indexes_;
  std::map<std::pair<log_index, epoch>, entry> decisions_;
};

/// The lost entries of an old directory, by their hashes.
class lost_entries {
public:
  explicit lost_entries(lost_selection wanted) : wanted_{wanted} {}

  void add(const std::string& topic, const entry& e) {
    decisions_[e.partition].add(e);
    if (e.message_count == 0 || found_.contains(e.hash))
      return;
    if (!is_publish(e.kind))
      found_.emplace(e.hash, spooled{e.kind, {}});
    else if (const auto lines = import_lines(topic, e))
      found_.emplace(e.hash, spooled{e.kind, spool_.add(*lines)});
  }

  void write(partition_id partition, const std::vector<log_place>& places, written_messages& sum) {
    const auto& journal = decisions_[partition];
    const logged_decisions decided = journal.replay(), none{};
    for (const auto& each : places) {
      const auto count = each.offsets.end.value - each.offsets.first.value;
      const auto own = found_.find(each.at.hash);
      if (own == found_.end() || !is_publish(own->second.kind)) {
        (own == found_.end() ? sum.unreadable : sum.redriven) += count;
        continue;
      }
      auto lines = spool_.read(own->second.lines);
      const auto& outcomes = journal.is_replaced(each.at) ? none : decided; // offsets were reused
      const auto sorted = own->second.kind == entry_kind::prepared
                              ? outcomes.sort(lines, each.offsets.first)
                              : sorted_lines{.committed = {std::move(lines), count}};
      const auto& chosen =
          wanted_ == lost_selection::committed ? sorted.committed : sorted.undecided;
      print(chosen.lines);
      sum.written += chosen.messages;
      sum.undecided += sorted.undecided.messages;
      sum.rolled_back += sorted.rolled_back;
    }
  }

private:
  struct spooled {
    entry_kind kind = entry_kind::messages;
    line_spool::piece lines; ///< only of a publish
  };

  const lost_selection wanted_;
  line_spool spool_;
  std::map<hash128, spooled> found_;
  std::map<partition_id, journal_decisions> decisions_;
};

} // namespace

written_messages write_lost_messages(const std::filesystem::path& directory,
                                     const std::string& topic,
                                     const std::map<partition_id, std::vector<log_place>>& lost,
                                     lost_selection wanted) {
  lost_entries found{wanted};
  const auto read = read_old_entries(directory, [&](const entry& e) {
    const auto log = lost.find(e.partition);
    if (log != lost.end() && e.index >= log->second.front().at.index)
      found.add(topic, e);
  });
  if (!read)
    throw client_error{read.error()};
  written_messages sum;
  for (const auto& [id, places] : lost)
    found.write(id, places, sum);
  return sum;
}

} // namespace waybill::cli
