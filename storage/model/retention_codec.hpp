// The bytes of retention and history, in records and checkpoints. For the codecs of records alone.
#pragma once

#include "storage/model/flat_message.hpp"
#include "storage/model/records.hpp"

namespace waybill::detail {

/// Writes `kept_from`, of a record or a state, as a flag and an offset.
template <class Builder>
void put_kept(Builder out, const std::optional<message_offset>& kept_from) {
  out.setKeeps(kept_from.has_value());
  out.setKeptFrom(kept_from.value_or(message_offset{}).value);
}
template <class Reader>
std::optional<message_offset> take_kept(Reader in) {
  return in.getKeeps() ? std::optional{message_offset{in.getKeptFrom()}} : std::nullopt;
}

void put(format::RetentionRecord::Builder out, const retention_record& from);
retention_record take(format::RetentionRecord::Reader in);
/// Writes `history` and `space`.
void put_history(format::PartitionState::Builder state, const partition_snapshot& from);
history_snapshot take_history(format::History::Reader in);
space_snapshot take_space(format::Space::Reader in);
purge_scope purge_scope_of(std::uint8_t number);

} // namespace waybill::detail
