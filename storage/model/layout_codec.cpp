// Growth and compaction, in entries and checkpoints, to Cap'n Proto and back.
#include "storage/model/layout_codec.hpp"

#include "storage/model/compression.hpp"
#include "storage/model/pieces.hpp"
#include "storage/model/policy_codec.hpp"

namespace waybill {
namespace detail {
namespace {

template <class Builder, class Growth>
void put_counts(Builder out, const Growth& from) {
  out.setCounts(kj::arrayPtr(from.counts.data(), from.counts.size()));
  out.setParent(from.parent.value_or(partition_parent{}).number);
  out.setBornAt(from.parent.value_or(partition_parent{}).count);
}

template <class Growth, class Reader>
Growth take_counts(Reader in) {
  Growth found;
  for (const auto each : in.getCounts()) {
    if (each <= (found.counts.empty() ? 0 : found.counts.back()))
      throw bad_content{"its partition counts do not ascend"};
    found.counts.push_back(each);
  }
  if (in.getBornAt() > 0)
    found.parent = {in.getParent(), in.getBornAt()};
  return found;
}

void put_removals(format::Removals::Builder out, const compaction_removals& from) {
  put_tally(out.initSuperseded(), from.superseded);
  put_tally(out.initTombstones(), from.tombstones);
  put_tally(out.initInvisible(), from.invisible);
}

compaction_removals take_removals(format::Removals::Reader in) {
  return {take_tally(in.getSuperseded()), take_tally(in.getTombstones()),
          take_tally(in.getInvisible())};
}

void put_summary(format::PieceSummary::Builder out, const piece_summary& from) {
  detail::put(out.initOffsets(), from.offsets);
  put_tally(out.initCarried(), from.carried);
  out.setLastStamp(stamp_of(from.last_stamp));
  out.setTombstonesSince(stamp_of(from.tombstones_since));
  out.setPlainBytes(from.plain_bytes);
  out.setEntry(from.entry.value);
  out.setStoredBytes(from.stored_bytes);
}

piece_summary take_summary(format::PieceSummary::Reader in) {
  return {detail::take(in.getOffsets()),
          take_tally(in.getCarried()),
          time_of(in.getLastStamp()),
          time_of(in.getTombstonesSince()),
          in.getPlainBytes(),
          log_index{in.getEntry()},
          in.getStoredBytes()};
}

std::string encode_runs(std::span<const carried_run> runs) {
  capnp::MallocMessageBuilder builder;
  auto list = builder.initRoot<format::CarriedRuns>().initRuns(size_of(runs));
  for (unsigned at = 0; const auto& each : runs) {
    auto out = list[at++];
    detail::put(out.initOffsets(), each.offsets);
    detail::put(out.initEntry(), each.entry);
    out.setStamped(stamp_of(each.stamped));
    out.setHighestTime(each.highest_time ? stamp_of(*each.highest_time) : -1);
    out.setCarriedSince(stamp_of(each.carried_since));
    out.setTransferred(each.is_transferred);
    out.setBatch(data_of(each.batch.view()));
  }
  return flatten(builder);
}

std::vector<carried_run> take_runs(format::CarriedRuns::Reader all, const piece_summary& piece) {
  std::vector<carried_run> runs;
  tally carried;
  auto next = piece.offsets.first;
  for (const auto in : all.getRuns()) {
    auto& run = runs.emplace_back(
        carried_run{detail::take(in.getOffsets()), detail::take(in.getEntry()),
                    time_of(in.getStamped()), std::nullopt, time_of(in.getCarriedSince()),
                    shared_bytes{bytes_of(in.getBatch())}, in.getTransferred()});
    if (in.getHighestTime() >= 0)
      run.highest_time = time_of(in.getHighestTime());
    if (run.offsets.first < std::exchange(next, run.offsets.end) || next > piece.offsets.end ||
        messages_in_batch(run.batch.view()) != tally_of(run.offsets).count)
      throw bad_content{"a run does not fit its offsets"};
    carried += tally_of(run.offsets);
  }
  if (carried != piece.carried)
    throw bad_content{"it has other messages than it counts"};
  return runs;
}

template <class Value, class Read>
result<Value> read_piece(std::string_view bytes, const Read& read) {
  return read_flat<Value>(bytes, ec::damaged, "the compacted piece", read, written_by::node);
}

} // namespace

void put_layout(format::PartitionState::Builder out, const partition_snapshot& from) {
  if (from.growth != growth_state{}) {
    auto growth = out.initGrowth();
    put_counts(growth, from.growth);
    auto splits = growth.initSplits(size_of(from.growth.splits));
    for (unsigned at = 0; const auto& each : from.growth.splits) {
      auto split = splits[at++];
      split.setCount(each.count);
      split.setEnd(each.end.value);
      split.setGraceUntil(stamp_of(each.grace_until));
    }
  }
  if (from.compaction == compaction_state{})
    return;
  auto compaction = out.initCompaction();
  compaction.setHorizon(from.compaction.horizon.value);
  auto pieces = compaction.initPieces(size_of(from.compaction.pieces));
  for (unsigned at = 0; const auto& each : from.compaction.pieces)
    put_summary(pieces[at++], each);
  put_tally(compaction.initCovered(), from.compaction.covered);
  put_removals(compaction.initRemoved(), from.compaction.removed);
  put_tally(compaction.initReleased(), from.compaction.released);
}

growth_state take_growth(format::Growth::Reader in) {
  auto found = take_counts<growth_state>(in);
  for (const auto each : in.getSplits())
    found.splits.push_back({each.getCount(), {each.getEnd()}, time_of(each.getGraceUntil())});
  return found;
}

compaction_state take_compaction(format::Compaction::Reader in) {
  compaction_state found{.horizon = {in.getHorizon()},
                         .covered = take_tally(in.getCovered()),
                         .removed = take_removals(in.getRemoved()),
                         .released = take_tally(in.getReleased())};
  for (const auto each : in.getPieces())
    found.pieces.push_back(take_summary(each));
  return found;
}

} // namespace detail

std::string encode(const growth_record& r) {
  capnp::MallocMessageBuilder builder;
  auto out = builder.initRoot<format::GrowthRecord>();
  detail::put_counts(out, r);
  out.setGraceMs(detail::span_of(r.grace));
  out.setParentsEntry(r.parents_entry.value);
  return detail::flatten(builder);
}

result<growth_record> decode_growth_record(std::string_view bytes) {
  const auto read = [](detail::flat_message& message) -> result<growth_record> {
    const auto in = message.root<format::GrowthRecord>();
    auto found = detail::take_counts<growth_record>(in);
    found.grace = detail::milliseconds_of(in.getGraceMs());
    found.parents_entry = {in.getParentsEntry()};
    return found;
  };
  return detail::read_flat<growth_record>(bytes, ec::damaged, "the growth record", read);
}

shared_bytes encode_piece(const piece_header& header, std::span<const carried_run> runs) {
  capnp::MallocMessageBuilder builder;
  auto out = builder.initRoot<format::PieceRecord>();
  detail::put_summary(out.initSummary(), header.summary);
  detail::put_removals(out.initRemoved(), header.removed);
  const auto plain = detail::encode_runs(runs);
  constexpr std::size_t compressed_from_bytes = 1'024;
  const auto compressed = plain.size() < compressed_from_bytes
                              ? std::nullopt
                              : batch_compressor{compression_level_min}.compress(plain);
  out.setRuns(detail::data_of(compressed ? *compressed : plain));
  return shared_bytes{detail::flatten(builder)};
}

result<piece_header> decode_piece_header(std::string_view body) {
  return detail::read_piece<piece_header>(body, [](auto& message) -> result<piece_header> {
    const auto in = message.template root<format::PieceRecord>();
    return piece_header{detail::take_summary(in.getSummary()),
                        detail::take_removals(in.getRemoved())};
  });
}

result<std::vector<carried_run>> decode_piece_runs(std::string_view body) {
  using runs = std::vector<carried_run>;
  return detail::read_piece<runs>(body, [](detail::flat_message& message) -> result<runs> {
    const auto in = message.root<format::PieceRecord>();
    const auto summary = detail::take_summary(in.getSummary());
    const auto plain = plain_batch(shared_bytes{detail::bytes_of(in.getRuns())});
    if (!plain)
      return plain.error();
    return detail::read_piece<runs>(
        plain->view(), [&](detail::flat_message& inner) -> result<runs> {
          return detail::take_runs(inner.root<format::CarriedRuns>(), summary);
        });
  });
}

} // namespace waybill
