// Walks through a partition's log for `waybill trace`: the life of one message, and messages with a
// key. Runs on the auditor's thread, because a walk lasts until the log or its time ends.
#pragma once

#include "actors/messages.hpp"
#include "storage/store.hpp"

#include <chrono>
#include <string>

namespace waybill {

/// When a walk has to end with what it has found.
using walk_end = std::chrono::steady_clock::time_point;

/// @errors `damaged`: a part of the log cannot be read
[[nodiscard]] result<message_story> read_story(const store& data, const story_question& asked,
                                               walk_end until);

/// Searches backwards from the entry `last`, because people ask for the newest.
/// @errors as `read_story`
[[nodiscard]] result<found_messages> find_messages(const store& data, partition_id partition,
                                                   log_index last, const std::string& key,
                                                   std::uint32_t most, walk_end until);

} // namespace waybill
