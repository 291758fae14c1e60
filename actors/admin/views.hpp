// From the actors' views to the public structs of net/model. Decides nothing. Any thread.
#pragma once

#include "actors/admin/metric_views.hpp"
#include "actors/admin/protocol_requests.hpp"
#include "actors/messages.hpp"

namespace waybill {

struct node_context;

[[nodiscard]] retention_change to_model(const retention_settings& from);
[[nodiscard]] topic_info to_model(const topic_details& from);
[[nodiscard]] model::leader_list leaders_of(const topic_view& topic);
[[nodiscard]] resolved_ptr resolved(const topic_view& topic, const caf::node_id& here);
[[nodiscard]] purged to_model(const purge_result& from);
[[nodiscard]] model::close_outcome to_model(const close_result& from);

[[nodiscard]] group_partition_info to_model(const group_view& view, std::uint32_t partition);
[[nodiscard]] sought to_model(const seek_result& from);
[[nodiscard]] std::vector<group_finding> to_model(const std::vector<finding>& from);

[[nodiscard]] model::decide_answer to_model(const decide_result& from);
[[nodiscard]] model::undecided_messages to_model(const undecided_list& from);

[[nodiscard]] std::string_view failure_word(failed_because why);
[[nodiscard]] model::dead_letter_page to_model(const letters_page& from,
                                               const model::list_dead_letters_request& request);
[[nodiscard]] model::moved_dead_letters to_model(const redrive_result& from);

/// The trash of topics and of their partitions.
struct trash_contents {
  struct part {
    std::string topic;
    std::uint32_t partition = 0;
    std::vector<trash_entry> items{};
    failure why{ec::none, {}};   ///< else its items are not known
    std::uint64_t unclaimed = 0; ///< as in `trash_result`
  };
  topic_list deleted{};
  std::vector<part> parts{}; ///< without those that have nothing to tell
  /// If they were wanted, with the nodes of the leaders that gave them.
  std::vector<std::pair<std::string, trash_prospect>> prospects{};
};
/// @param from of that topic alone @param node the one that would delete it
[[nodiscard]] trash_outlook outlook_of(const topic_view& topic, const trash_contents& from,
                                       const node_context& node);
[[nodiscard]] trash_listing to_model(const trash_contents& from);
[[nodiscard]] emptied_trash sums_of(const trash_contents& from);

[[nodiscard]] model::audit_state to_model(const audit_answer& from,
                                          const model::audit_request& request);
[[nodiscard]] model::edge_report to_model(const node_edges& from);
[[nodiscard]] verification to_model(const verify_result& from);
[[nodiscard]] message_trace to_model(const story_ptr& from);
[[nodiscard]] key_search to_model(const found_messages& from);
[[nodiscard]] model::browsed_batches to_model(const browsed_ptr& from);

[[nodiscard]] node_info to_model(const node_list::value_type& from);
[[nodiscard]] forced_info to_model(const forced_leader& from);
[[nodiscard]] adoption_info to_model(const adoption_ptr& from);

inline model::none to_model(done /*from*/) { return {}; }

template <class View>
[[nodiscard]] auto to_model(const std::vector<View>& from) {
  std::vector<decltype(to_model(from.front()))> all;
  all.reserve(from.size());
  for (const auto& each : from)
    all.push_back(to_model(each));
  return all;
}

} // namespace waybill
