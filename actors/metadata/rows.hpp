// The kinds of records that every node replicates, one row each.
// Source: docs/internals/metadata.md.
#pragma once

#include "actors/coordination/cluster_records.hpp"
#include "actors/rules/metadata/row.hpp"

namespace waybill::metadata {

[[nodiscard]] row_table all_rows();

/// Of two records of one topic, the later. If neither is, `theirs` with the settings that delete
/// least.
[[nodiscard]] topic_record later_or_safer(const topic_record& own, topic_record theirs);
/// The revision of a topic's record before its last change. 0: there was none.
[[nodiscard]] std::uint64_t previous_revision(std::string_view topic_text);
/// A user's record without the tokens that the other record has revoked.
[[nodiscard]] std::string without_revoked_tokens(const std::string& record,
                                                 const std::string& other);
/// The serial of a user's or a ban's record. 0: the text is neither.
[[nodiscard]] std::uint64_t serial_of(std::string_view text);
/// @pre the key belongs to a row
[[nodiscard]] record_facts facts_of(std::string_view key, std::string_view text);

} // namespace waybill::metadata
