// Walks through a copy's entries and tables of contents, and lists the lost messages.
#include "actors/node/lost_survey.hpp"

#include "actors/rules/books/receipts.hpp"

#include <algorithm>
#include <limits>

namespace waybill {

namespace {

constexpr std::size_t survey_piece_bytes = 4u << 20;

} // namespace

lost_survey::lost_survey(store& data, partition_id partition, lost_list begun, log_index from)
    : data_{data}, partition_{partition}, found_{std::move(begun)}, next_{from},
      piece_bytes_{survey_piece_bytes} {}

bool lost_survey::step() {
  const auto piece = data_.read(partition_, next_, piece_bytes_);
  if (piece && !piece->empty()) {
    for (const auto& e : *piece)
      if (found_.what() == lost_list::kind::given_up && is_publish(e.kind))
        // A message that a redrive sent again is still a dead letter.
        lines_ += found_.add(position_of(e), offsets_of(e));
    end_ = offsets_of(piece->back()).end;
    next_ = log_index{piece->back().index.value + 1};
    piece_bytes_ = survey_piece_bytes;
    write();
    return true;
  }
  piece_bytes_ = 1; // until something can be read again
  const auto found = data_.places(partition_, next_, 1);
  if (!found || found->empty()) {
    add_pieces({next_, log_index{UINT64_MAX}});
    look_at_end();
    write();
    if (found_.empty() && found_.what() == lost_list::kind::missing)
      data_.remove_lost(found_.file_name()); // nothing is missing any more
    return false;
  }
  const auto& place = found->front();
  if (place.lacks_before) {
    lines_ += found_.add_unknown(place.lacks_before->offsets);
    add_pieces(place.lacks_before->entries);
    next_ = place.at.index;
  } else {
    lines_ += found_.add(place.at, place.offsets);
    add_pieces({place.at.index, place.at.index});
    next_ = log_index{place.at.index.value + 1};
  }
  end_ = std::max(end_, place.offsets.first);
  write();
  return true;
}

/// A compacted piece takes no offsets, but is the only place of the messages that it carries.
void lost_survey::add_pieces(const index_range& entries) {
  if (found_.what() == lost_list::kind::missing)
    for (const auto& each : data_.pieces(partition_))
      if (each.carried.count > 0 && entries.first <= each.entry && each.entry <= entries.last)
        lines_ += found_.add_unknown(each.offsets);
}

/// A log that ends before its checkpoint has lost its end, unless that was dropped.
void lost_survey::look_at_end() {
  const auto now = data_.current(partition_);
  const auto dropped = data_.dropped(partition_);
  if (found_.what() == lost_list::kind::given_up || !now || !dropped || !now->checkpointed ||
      now->checkpointed->at.index < next_)
    return;
  const auto at = now->checkpointed->at.index;
  for (const auto& each : dropped->ranges) {
    if (each.entries.first <= at && at <= each.entries.last)
      return;
    if (each.entries.last < at)
      end_ = std::max(end_, each.offsets.end);
  }
  lines_ += found_.add_unknown({end_, now->checkpointed->next_offset});
}

void lost_survey::write() {
  if (lines_.empty())
    return;
  if (found_.what() == lost_list::kind::missing && path_.empty())
    data_.remove_lost(found_.file_name()); // each survey finds all of them again
  const auto written = data_.append_lost(found_.file_name(), lines_);
  if (written)
    path_ = *written;
  else
    is_unlisted_ = true;
  lines_.clear();
}

void tell_unlisted(caf::local_actor& self, const lost_survey& survey, const std::string& node) {
  if (!survey.found().empty() && survey.file().empty())
    raise_alarm(self, survey.found().alarm(node, {}));
}

log_index first_given_up(const store& data, const lost_tail& what) {
  auto low = what.from.value, high = std::numeric_limits<std::uint64_t>::max() / 2;
  while (low <= high) {
    const auto middle = low + (high - low) / 2;
    const auto found = data.places(what.partition, log_index{middle}, 1);
    if (found && !found->empty() && is_in_log(what.written, found->front().at))
      low = found->front().at.index.value + 1;
    else
      high = middle - 1; // `from` is 1 at least
  }
  return log_index{low};
}

} // namespace waybill
