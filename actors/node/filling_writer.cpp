// Decodes the pieces of a filling, and hands them to the store.
#include "actors/node/filling_writer.hpp"

#include "storage/checkpoint_codec.hpp"
#include "storage/model/entries_codec.hpp"

#include <random>
#include <utility>

namespace waybill {

namespace {

/// Half of what the sender waits for an answer.
constexpr std::chrono::seconds piece_timeout{15};

} // namespace

copy_id draw_copy_id() {
  std::random_device source;
  return copy_id{(std::uint64_t{source()} << 32) | source()};
}

result<void> filling_writer::write(partition_id partition, const install_piece& piece,
                                   promise answer, milliseconds now) {
  abandon(partition);
  waiting_.emplace(partition, waiting_piece{piece, now + piece_timeout, std::move(answer)});
  return attempt(partition, now);
}

result<void> filling_writer::retry(milliseconds now) {
  for (auto each = waiting_.begin(); each != waiting_.end();)
    if (auto fine = attempt((each++)->first, now); !fine)
      return fine;
  return {};
}

void filling_writer::abandon(partition_id partition) {
  if (auto stale = waiting_.extract(partition))
    stale.mapped().answer.deliver(to_error({ec::disk_full, "the disk had no space for a replica"}));
}

result<void> filling_writer::attempt(partition_id partition, milliseconds now) {
  auto& [piece, deadline, answer] = waiting_.at(partition);
  auto written = store_piece(partition, piece);
  const auto code = written ? ec::none : written.error().code;
  if (code == ec::disk_full && now < deadline)
    return {};
  if (written)
    answer.deliver(done{});
  else
    answer.deliver(to_error(written.error()));
  waiting_.erase(partition);
  return code == ec::storage_failed ? written : result<void>{};
}

result<void> filling_writer::store_piece(partition_id partition, const install_piece& piece) {
  if (piece.leading != node_.data->promised(partition))
    return failure{ec::not_leader, "another epoch of this partition was promised"};
  auto& data = *node_.data;
  switch (piece.what) {
  case install_piece::kind::begin: {
    auto up_to = decode_checkpoint(piece.bytes.view());
    auto dropped = decode_dropped(piece.dropped.view());
    if (!up_to || !dropped)
      return up_to ? dropped.error() : up_to.error();
    node_.cache.forget(partition);
    return data.begin_filling(partition, draw_copy_id(), *std::move(up_to), *std::move(dropped));
  }
  case install_piece::kind::entries: {
    const auto live = decode_entries(piece.bytes.view(), piece.count);
    return live ? data.fill(partition, *live) : live.error();
  }
  case install_piece::kind::letters: {
    const auto letters = decode_letters(piece.bytes.view());
    return letters ? data.fill_letters(partition, *letters) : letters.error();
  }
  case install_piece::kind::finish:
    break;
  }
  return data.finish_filling(partition);
}

} // namespace waybill
