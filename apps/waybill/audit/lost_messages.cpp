// The journal does not hold entries in their order, so their lines wait in a temporary file.
#include "apps/waybill/audit/lost_messages.hpp"

#include "apps/waybill/audit/line_spool.hpp"
#include "apps/waybill/audit/prepared_lines.hpp"
#include "apps/waybill/common/output.hpp"
#include "net/admin/message_json.hpp"
#include "storage/model/compression.hpp"
#include "storage/model/records_codec.hpp"
#include "storage/model/transaction_entries.hpp"

#include <algorithm>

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

  /// @param first the first lost entry of its partition
  void add(const std::string& topic, const entry& e, log_index first) {
    decisions_[e.partition].add(e);
    if (e.kind == entry_kind::piece)
      return carried_.add(topic, e, first);
    if (e.message_count == 0 || found_.contains(e.hash))
      return;
    if (!is_publish(e.kind))
      found_.emplace(e.hash, spooled{e.kind, e.stamped, {}});
    else if (const auto lines = import_lines(topic, e))
      found_.emplace(e.hash, spooled{e.kind, e.stamped, spool_.add(*lines)});
  }

  /// Each partition in its order, and all of them by time, because a key changes its partition when
  /// a topic grows.
  [[nodiscard]] written_messages write(const std::map<partition_id, std::vector<log_place>>& lost) {
    struct turn {
      wall_time at;
      partition_id partition;
      const log_place* place = nullptr;
    };
    std::vector<turn> turns;
    std::map<partition_id, logged_decisions> decided;
    for (const auto& [partition, places] : lost) {
      decided.emplace(partition, decisions_[partition].replay());
      for (wall_time at{}; const auto& each : places) {
        if (const auto own = found_.find(each.at.hash); own != found_.end())
          at = std::max(at, own->second.stamped);
        turns.push_back({at, partition, &each});
      }
    }
    std::ranges::stable_sort(turns, {}, &turn::at);
    written_messages sum;
    const logged_decisions none{}; // for a replaced tail, whose offsets were reused
    for (const auto& [at, partition, place] : turns)
      write(*place, decisions_[partition].is_replaced(place->at) ? none : decided.at(partition),
            sum);
    return sum;
  }

private:
  struct spooled {
    entry_kind kind = entry_kind::messages;
    wall_time stamped{};
    line_spool::extent lines; ///< only of a publish
  };

  void write(const log_place& place, const logged_decisions& outcomes, written_messages& sum) {
    const auto count = place.offsets.end.value - place.offsets.first.value;
    const auto own = found_.find(place.at.hash);
    if (own == found_.end()) {
      sum.unreadable += count - write_carried(place, sum);
      return;
    }
    if (!is_publish(own->second.kind)) {
      sum.redriven += count;
      return;
    }
    auto lines = spool_.read(own->second.lines);
    const auto sorted = own->second.kind == entry_kind::prepared
                            ? outcomes.sort(lines, place.offsets.first)
                            : sorted_lines{.committed = {std::move(lines), count}};
    const auto& chosen = wanted_ == lost_selection::committed ? sorted.committed : sorted.undecided;
    print(chosen.lines);
    sum.written += chosen.messages;
    sum.undecided += sorted.undecided.messages;
    sum.rolled_back += sorted.rolled_back;
  }

  /// Compaction carries only committed messages. @returns how many of these it has
  std::uint64_t write_carried(const log_place& place, written_messages& sum) {
    import_text text;
    carried_.for_each(place.offsets, place.at.hash, [&text](const std::string& line) {
      text.lines += line;
      ++text.messages;
    });
    if (wanted_ == lost_selection::committed) {
      print(text.lines);
      sum.written += text.messages;
    }
    return text.messages;
  }

  const lost_selection wanted_;
  line_spool spool_;
  carried_lines carried_;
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
      found.add(topic, e, log->second.front().at.index);
  });
  if (!read)
    throw client_error{read.error()};
  return found.write(lost);
}

} // namespace waybill::cli
