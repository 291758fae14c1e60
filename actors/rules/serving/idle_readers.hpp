// Kafka's groups that have stopped committing, as after one look at a topic. They hold compaction
// no longer than an explicit maximum lag. Source: docs/internals/compaction.md.
#pragma once

#include "actors/rules/serving/group_desk.hpp"

#include <map>
#include <string>

namespace waybill {

class idle_readers {
public:
  /// Clients commit every few seconds, so a group counts as idle only after so long.
  static constexpr milliseconds idle_min{10'000};

  idle_readers(const desk_context& context, const group_desk& groups, message_host& messages)
      : context_{context}, groups_{groups}, messages_{messages} {}

  /// Settles, as compacted, what idle groups have left unread for longer than `lag_max`, and tells
  /// the observers which group holds compaction or has been passed.
  void look(milliseconds lag_max);
  /// The topic is compacted no longer.
  void clear();

private:
  struct reader {
    message_offset floor;
    milliseconds since{};     ///< it has had unread messages without moving
    std::uint64_t passed = 0; ///< messages, by this leader
  };

  void note_floors();
  void pass(message_offset end, milliseconds idle);
  void report(std::string text);

  const desk_context& context_;
  const group_desk& groups_;
  message_host& messages_;
  std::map<std::string, reader> readers_;
  bool is_passing_ = false;
  std::string reported_;
};

} // namespace waybill
