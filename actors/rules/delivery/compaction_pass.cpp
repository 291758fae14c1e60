// Reads a step's input, and chooses the messages that its piece carries.
#include "actors/rules/delivery/compaction_pass.hpp"

#include "actors/rules/delivery/sequence_table.hpp"
#include "actors/rules/delivery/transfers.hpp"
#include "storage/model/compression.hpp"

#include <numeric>

namespace waybill {
namespace {

result<void> add_input(piece_input& to, carried_run run) {
  auto messages = read_batch(run.batch.view());
  if (!messages)
    return messages.error();
  if (messages->size() != tally_of(run.offsets).count)
    return failure{ec::damaged, "entry " + std::to_string(run.entry.index.value) +
                                    " has another number of messages than it counts"};
  to.runs.push_back({std::move(run), *std::move(messages)});
  return {};
}

result<void> add_input(piece_input& to, const entry& e) {
  const auto body = decode_publish_body(e.body.view());
  const auto plain = body ? plain_batch(e.body.slice(body->batch)) : body.error();
  if (!plain)
    return plain.error();
  return add_input(to, carried_run{offsets_of(e),
                                   position_of(e),
                                   e.stamped,
                                   highest_time_of(*body),
                                   {},
                                   *plain,
                                   is_transfer_producer(body->producer)});
}

class piece_builder {
public:
  /// A piece of the dirty range ends when it is full, which shortens `input`.
  piece_builder(piece_input& input, const compaction_plan& plan, const last_offsets& last)
      : input_{input}, plan_{plan}, last_{last} {}

  result<shared_bytes> build() {
    for (const auto& each : input_.runs)
      if (const auto added = add(each); !added)
        return added.error();
    header_.summary.offsets = input_.offsets;
    header_.removed.invisible = input_.replaced - header_.summary.carried - header_.removed.all();
    return encode_piece(header_, runs_);
  }

private:
  static constexpr std::uint64_t framing_bytes = 64; ///< of a message, and of each of its headers

  result<void> add(const piece_input::run& from) {
    const auto& stored = from.stored;
    std::vector<std::uint32_t> positions;
    for (auto at = std::max(stored.offsets.first, input_.offsets.first);
         at < std::min(stored.offsets.end, input_.offsets.end); at = after(at)) {
      header_.summary.last_stamp = stored.stamped;
      const auto position = static_cast<std::uint32_t>(at.value - stored.offsets.first.value);
      if (stays(stored, from.messages[position], at)) {
        positions.push_back(position);
        count(stored, from.messages[position], at);
      } else if (auto closed = close_run(stored, positions); !closed) {
        return closed;
      }
    }
    return close_run(stored, positions);
  }

  bool stays(const carried_run& in, const message_view& message, message_offset at) {
    const bool is_dirty = in.carried_since == wall_time{};
    if (is_dirty && !plan_.visible.contains(at))
      return false;
    if (at < plan_.dropped_below || !has_key(message))
      return true;
    if (last_.of(message.key) > at)
      header_.removed.superseded += tally_of(at);
    else if (!is_dirty && may_end(message, at) &&
             input_.now - in.carried_since >= plan_.tombstone_keep)
      header_.removed.tombstones += tally_of(at);
    else
      return true;
    return false;
  }

  /// Some readers wait for the record before the log's end.
  [[nodiscard]] bool may_end(const message_view& message, message_offset at) const {
    return at >= plan_.dropped_below && after(at) < plan_.log_end && is_tombstone(message);
  }

  [[nodiscard]] wall_time since_of(const carried_run& in) const {
    return in.carried_since == wall_time{} ? input_.now : in.carried_since;
  }

  void count(const carried_run& in, const message_view& message, message_offset at) {
    auto& summary = header_.summary;
    summary.carried += tally_of(at);
    summary.plain_bytes += framing_bytes + message.key.size() + message.body.size();
    for (const auto& [name, value] : message.headers)
      summary.plain_bytes += framing_bytes + name.size() + value.size();
    if (summary.tombstones_since == wall_time{} && may_end(message, at))
      summary.tombstones_since = since_of(in);
    if (in.carried_since == wall_time{} && summary.plain_bytes >= plan_.sizes.piece_bytes) {
      input_.offsets.end = after(at);
      input_.replaced = tally_of(input_.offsets);
    }
  }

  result<void> close_run(const carried_run& from, std::vector<std::uint32_t>& positions) {
    if (positions.empty())
      return {};
    auto batch = cut_batch(from.batch.view(), positions);
    if (!batch)
      return batch.error();
    auto& run = runs_.emplace_back(from);
    run.offsets.first.value += positions.front();
    run.offsets.end = {run.offsets.first.value + positions.size()};
    run.carried_since = since_of(from);
    run.batch = shared_bytes{*std::move(batch)};
    positions.clear();
    return {};
  }

  piece_input& input_;
  const compaction_plan& plan_;
  const last_offsets& last_;
  piece_header header_;
  std::vector<carried_run> runs_;
};

} // namespace

result<piece_input> compaction_pass::read_dirty(const compaction_source& source,
                                                message_offset from) const {
  const auto end = plan_.dirty.end;
  const auto first_visible = [this, end](message_offset at) {
    return std::min(end, plan_.visible.first_inside(at).value_or(end));
  };
  piece_input input{{from, first_visible(from)}};
  auto& next = input.offsets.end;
  const auto read = next < end ? source.read(next, plan_.sizes.step_bytes) : std::vector<entry>{};
  if (!read)
    return read.error();
  std::uint64_t bytes = 0;
  for (const auto& e : *read) {
    if (e.first_offset > next || next == end || bytes >= plan_.sizes.step_bytes)
      break;
    if (offsets_of(e).end <= next)
      continue;
    next = first_visible(offsets_of(e).end);
    if (!is_publish(e.kind))
      continue;
    if (const auto added = add_input(input, e); !added)
      return added.error();
    bytes += input.runs.back().stored.batch.size();
  }
  if (next == from)
    return failure{ec::not_found, "message " + std::to_string(from.value) + " is missing"};
  input.replaced = tally_of(input.offsets);
  return input;
}

/// Small neighbours become one piece.
result<piece_input> compaction_pass::read_pieces(const compaction_source& source) {
  constexpr std::size_t merged_max = 1'000;
  const auto first = plan_.pieces.front().offsets.first;
  piece_input input{{first, first}};
  std::uint64_t bytes = 0;
  for (std::size_t merged = 0; !plan_.pieces.empty() && merged < merged_max; ++merged) {
    const auto piece = plan_.pieces.front();
    bytes += piece.plain_bytes;
    if (merged > 0 && (piece.offsets.first != input.offsets.end || bytes > plan_.sizes.piece_bytes))
      break;
    const auto found = source.entry_at(piece.entry);
    if (!found)
      return found.error();
    const auto& stored = *found;
    if (!stored)
      return failure{ec::not_found, "entry " + std::to_string(piece.entry.value) + " is missing"};
    auto runs = decode_piece_runs(stored->body.view());
    if (!runs)
      return runs.error();
    for (auto& each : *runs)
      if (const auto added = add_input(input, std::move(each)); !added)
        return added.error();
    input.offsets.end = piece.offsets.end;
    input.replaced += piece.carried;
    plan_.pieces.pop_front();
  }
  return input;
}

/// The pass ends where the map is full.
void compaction_pass::map_keys(const piece_input& input) {
  for (const auto& [stored, messages] : input.runs)
    for (auto at = std::max(stored.offsets.first, input.offsets.first);
         at < std::min(stored.offsets.end, plan_.dirty.end); at = after(at)) {
      const auto& message = messages[at.value - stored.offsets.first.value];
      if (plan_.visible.contains(at) && has_key(message))
        last_.put(message.key, at);
      if (last_.bytes() >= plan_.sizes.map_bytes)
        plan_.dirty.end = after(at);
    }
  mapped_end_ = input.offsets.end;
}

result<compaction_step> compaction_pass::step(const compaction_source& source, wall_time now) {
  if (mapped_end_ < plan_.dirty.end) {
    const auto input = read_dirty(source, mapped_end_);
    if (!input)
      return input.error();
    map_keys(*input);
    return compaction_step{};
  }
  auto input = plan_.pieces.empty() ? read_dirty(source, plan_.dirty.first) : read_pieces(source);
  if (!input)
    return input.error();
  input->now = now;
  const auto body = piece_builder{*input, plan_, last_}.build();
  if (const auto checked = body ? check_piece(body->view(), *input, plan_, last_) : body.error();
      !checked)
    return checked.error();
  plan_.dirty.first = std::max(plan_.dirty.first, input->offsets.end);
  return compaction_step{*body, plan_.pieces.empty() && plan_.dirty.first >= plan_.dirty.end};
}

} // namespace waybill
