// A leader's handler for clients that read by offset, as Kafka's do: which messages they see, and
// when they are woken. Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/serving/fetch_history.hpp"

namespace waybill {

/// Answers consecutive entries of about so many bytes, from the first message at or after the
/// offset that has not been dropped. If a piece has the offset, they are `entries_from` that piece
/// alone. It may answer at once.
using entry_source = std::function<void(message_offset, std::uint64_t, host_answer<entry_list>)>;
using time_searcher = std::function<void(time_search, answer_to<found_offset>)>;

class fetch_handler final : public control_observer {
public:
  /// For `delete_records`.
  static constexpr message_offset up_to_high_watermark{UINT64_MAX};

  fetch_handler(const desk_context& context, fetch_history& history)
      : context_{context}, history_{history} {}

  /// Does not wait for messages. @errors those of `read`; `damaged`: a needed message is missing
  void fetch(const fetch_request& request, const entry_source& read,
             const answer_to<fetch_result>& answer);
  void report(const fetch_report& sent) const;
  void find(const offset_query& query, const time_searcher& search,
            const answer_to<found_offset>& answer);
  /// Drops the messages as retention does, and answers the new log start.
  /// @errors `bad_argument`: the offset is beyond the log, or beyond an undecided message
  void discard(message_offset before, const discard_options& options,
               const answer_to<found_offset>& answer);
  /// The first message that is undecided, or that some group waits for and is not due; or else the
  /// log's end. A reader that went past such a message would never get it.
  [[nodiscard]] message_offset high_watermark();

private:
  void turned() override;
  void ends(const failure& /*told*/) override { wake_all(); }

  /// As `high_watermark`, where times are ignored.
  [[nodiscard]] message_offset decided_end() const;
  /// As `due_end_`, for a reader that may have been moved past a delayed message.
  /// @pre `high_watermark` has just been called
  [[nodiscard]] message_offset due_end_from(message_offset from) const;
  /// What Kafka calls the high watermark. `high_watermark` is its last stable offset.
  [[nodiscard]] message_offset end_with_parts(message_offset due_end) const;
  [[nodiscard]] fetch_result bounds_for(const fetch_request& request);
  [[nodiscard]] result<fetch_result> with_entries(fetch_result found, const entries& read) const;
  [[nodiscard]] result<fetch_result> with_piece(fetch_result found, const piece_summary& piece,
                                                const result<entry_list>& read) const;
  [[nodiscard]] found_offset usage() const;
  void hide_delayed(fetch_result& found) const;
  void wake_all();

  const desk_context& context_;
  fetch_history& history_;
  message_offset due_end_;     ///< no earlier message waits for its time
  std::uint64_t revivals_ = 0; ///< when that was found
  std::vector<std::weak_ptr<const std::function<void()>>> waiting_;
  std::pair<message_offset, message_offset> seen_ends_; ///< both watermarks, when these began
};

} // namespace waybill
