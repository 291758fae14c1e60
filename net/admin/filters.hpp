// A group's filter as people give it, and its trial on the newest messages of a topic.
#pragma once

#include "net/admin/operation.hpp"

namespace waybill::admin {

/// A filter is given as tags or as an expression.
struct filter_request {
  std::vector<std::string> tags{};         ///< each may be a list with commas
  std::optional<std::string> expression{}; ///< empty: no filter
};

/// @returns the expression; nothing if the request gives none
/// @throws client_error `bad_argument`: both are given, a tag is empty, or the expression is wrong
[[nodiscard]] std::optional<std::string> filter_of(const filter_request& request);
/// Whether a message may be published with this tag: lists of tags must be able to name it.
[[nodiscard]] bool is_valid_tag(std::string_view tag);
/// Completes "must be …".
inline constexpr const char* tag_syntax = "one tag, without a comma or surrounding spaces";

inline constexpr std::uint64_t trial_messages_max = 1'000;

/// `tried` = `matched` + `filtered` + `invalid`.
struct filter_trial {
  std::uint64_t tried = 0, matched = 0, filtered = 0, invalid = 0;
  std::uint64_t unwanted = 0;   ///< of `filtered`: every other group filters them too
  std::string first_invalid{};  ///< a message's id, and why it cannot be evaluated
  std::string incomplete_why{}; ///< why newer messages may be missing; empty: none is
};
WAYBILL_HAS_TABLE(filter_trial); // `FilterTrial`

/// Evaluates the filter on the topic's newest messages, for a few seconds at most, and changes
/// nothing. Messages that the caller may not browse make the trial incomplete, not fail.
/// @throws client_error `bad_argument` with the column, `unknown_topic`
[[nodiscard]] filter_trial try_filter(admin_api& depot, const std::string& topic,
                                      const std::string& group, const std::string& filter);
/// Sentences for people.
[[nodiscard]] std::string trial_text(const filter_trial& trial);

/// The schema `SetGroupAnswer`: `group_json`, and `trial` if there was one.
[[nodiscard]] json changed_group_json(const std::string& topic, const group_info& group,
                                      const std::optional<filter_trial>& trial);

} // namespace waybill::admin
