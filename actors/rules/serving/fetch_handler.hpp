// A leader's handler for clients that read by offset, as Kafka's do: which messages they see, and
// when they are woken. Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/serving/retention_watch.hpp"

namespace waybill {

/// Answers consecutive entries of about so many bytes, from the first message at or after the
/// offset that has not been dropped. It may answer at once.
using entry_source = std::function<void(message_offset, std::uint64_t, host_answer<entry_list>)>;
using time_searcher = std::function<void(time_search, answer_to<found_offset>)>;

class fetch_handler final : public partition_observer {
public:
  /// For `delete_records`.
  static constexpr message_offset up_to_high_watermark{UINT64_MAX};

  fetch_handler(const desk_context& context, const retention_watch& retention)
      : context_{context}, retention_{retention} {}

  /// Does not wait for messages. @errors those of `read`; `damaged`: a needed message is missing
  void fetch(const fetch_request& request, const entry_source& read,
             const answer_to<fetch_result>& answer);
  void report(const fetch_report& sent) const;
  void find(const offset_query& query, const time_searcher& search,
            const answer_to<found_offset>& answer);
  /// Drops the messages as retention does, and answers the new log start.
  /// @errors `bad_argument`: the offset is beyond the log, or beyond an undecided message
  void delete_records(message_offset before, const answer_to<found_offset>& answer);
  /// The first message that is undecided or not due, or else the log's end. A reader that went
  /// past such a message would never get it.
  [[nodiscard]] message_offset high_watermark();

private:
  void turned() override;
  void ends(const failure& /*told*/) override { wake_all(); }

  /// As `high_watermark`, where times are ignored.
  [[nodiscard]] message_offset decided_end() const;
  [[nodiscard]] fetch_result bounds_for(const fetch_request& request);
  [[nodiscard]] result<fetch_result> with_entries(fetch_result found, const entries& read) const;
  void wake_all();

  const desk_context& context_;
  const retention_watch& retention_;
  message_offset due_end_; ///< no earlier message waits for its time
  std::vector<std::weak_ptr<const std::function<void()>>> waiting_;
  std::pair<message_offset, message_offset> seen_ends_; ///< both watermarks, when these began
};

} // namespace waybill
