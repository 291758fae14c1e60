// Places in a log as people write them, and sending a group there.
#pragma once

#include "net/admin/operation.hpp"

namespace waybill::admin {

/// `earliest`, `latest`, an offset, or a time. A span means so long ago. @throws usage_error
[[nodiscard]] seek_to place_in_log(const std::string& text);
/// Checks the text `typed` for an offset.
/// @throws usage_error if the topic lacks the offset and it is most likely a date, as `20270131`
void check_offset(const topic_info& topic, const std::string& typed);

struct seek_wish {
  std::string topic, group;
  std::string target; ///< as for `place_in_log`
  std::optional<std::uint32_t> partition{};
  bool dry_run = false, for_good = false;
};
/// The effects of a seek in the partitions, real or predicted.
struct seek_effects {
  std::vector<std::pair<std::uint32_t, sought>> partitions;
  std::uint64_t skipped = 0, reopened = 0;
  std::uint64_t undecided = 0; ///< at most so many of `skipped` are undecided transactions
  wall_time back_until = wall_time::max(); ///< the earliest of all partitions
};

/// What a seek has done or would do, for the command line and for HTTP.
struct seek_report {
  seek_wish asked;
  std::optional<wall_time> time{}; ///< that the target stands for
  seek_effects effects{};
  std::uint64_t settled_by_all = 0;
  std::string says{};               ///< the counts, as a sentence
  std::vector<std::string> notes{}; ///< the time, the way back, and what cannot be replayed
};
/// @param confirm if set, it is given a dry run first, and throws to prevent the seek
/// @throws usage_error, client_error
[[nodiscard]] seek_report seek_group(admin_api& cluster, const seek_wish& s,
                                     const std::function<void(const seek_report&)>& confirm = {});
[[nodiscard]] json sought_json(const seek_report& report);

/// How many messages the log has from the places of `all` on, and the group does not get.
/// @param topic read before `group`, so that new messages are not counted
/// @param group before the seek
[[nodiscard]] std::uint64_t count_settled_by_all(const topic_info& topic, const group_info& group,
                                                 const seek_effects& all);
/// Why those messages do not come; empty: there are none.
[[nodiscard]] std::string settled_by_all_text(const topic_info& topic, std::uint64_t count);
/// Makes the group with its policy, so that it never lacks its filter, and seeks to its place.
/// @returns a report, to follow the group's name
std::string make_group(admin_api& depot, const seek_wish& s, const policy_change& policy = {});

} // namespace waybill::admin
