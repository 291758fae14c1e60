// A leader's desk for dead letters: they are sent back to their group, or purged. One call at a
// time has a letter in hand. Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/serving/desk_context.hpp"
#include "actors/rules/serving/length_limits.hpp"

#include <set>
#include <string>
#include <utility>
#include <vector>

namespace waybill {

class letter_desk {
public:
  using offsets = std::vector<message_offset>;

  letter_desk(const desk_context& context, message_host& messages, length_limits& lengths)
      : context_{context}, messages_{messages}, lengths_{lengths} {}

  /// Both answer once committed. Letters that are in another call's hand are `left`.
  void redrive(const std::string& group, const offsets& letters, answer_to<redrive_result> answer);
  void discard(const std::string& group, const offsets& letters, const discard_options& options,
               answer_to<redrive_result> answer);

  // ---- For transfers as well
  /// Takes the letters that are in no call's hand and in no transfer. The others are `left`.
  [[nodiscard]] offsets take_free(const std::string& group, offsets letters, redrive_result& into);
  /// Letters that the answer does not have are free again.
  void read_taken(const std::string& group, const offsets& taken, answer_to<letter_list> then);
  void let_go(const std::string& group, const offsets& taken);

private:
  void append_redrive(const std::string& group, const std::vector<dead_letter>& letters,
                      redrive_result told, const answer_to<redrive_result>& answer);

  const desk_context& context_;
  message_host& messages_;
  length_limits& lengths_;
  std::set<std::pair<std::string, message_offset>> in_hand_;
};

[[nodiscard]] letter_desk::offsets offsets_of(const std::vector<dead_letter>& letters);

} // namespace waybill
