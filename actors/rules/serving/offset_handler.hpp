// A leader's handler for the positions of Kafka's groups. Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/serving/fetch_history.hpp"
#include "actors/rules/serving/group_desk.hpp"

#include <list>
#include <set>

namespace waybill {

class offset_handler {
public:
  offset_handler(const desk_context& context, group_desk& groups, fetch_history& fetches)
      : context_{context}, groups_{groups}, fetches_{fetches} {}

  /// Commits take effect in the order of these calls. @errors as `offset_request` says
  void handle(const offset_request& request, const answer_to<offset_result>& answer);
  /// @param log as in `offset_request`
  [[nodiscard]] result<void> check_log(std::uint64_t log) const;
  [[nodiscard]] result<void> check_not_native(const std::string& group) const;
  /// Creates the group as a commit would. Answers when the hold may be appended.
  void prepare_hold(const held_position& position, const answer_to<void>& answer);
  [[nodiscard]] bool is_changing(const std::string& group) const {
    return groups_.is_changing(group);
  }
  /// Appends the commit of a position that a transaction has held, unless a later one has been
  /// committed. Nothing refuses it.
  void commit_held(const held_position& position, const std::string& user);

private:
  void record_start(const std::string& group, const answer_to<void>& answer);
  void read_stable(const offset_request& request, const answer_to<void>& answer);
  void append_commit(const offset_request& request, const answer_to<void>& answer);
  void commit(const offset_request& request, const answer_to<void>& answer);
  /// The numbers of the group's held positions, ascending; none while a replica may lack the step.
  [[nodiscard]] std::vector<position_number> supersedable(const std::string& group) const;
  void supersede(const held_position& later, const answer_to<void>& answer);
  void remove(const offset_request& request, const answer_to<void>& answer);
  void detach(const std::string& group, const answer_to<void>& answer);
  [[nodiscard]] result<void> check_commit(const std::string& group, std::uint64_t fence) const;

  const desk_context& context_;
  group_desk& groups_;
  fetch_history& fetches_;
  /// The offsets of the commits that are appended and not applied, by group.
  std::map<std::string, std::multiset<message_offset>> commits_appended_;
  std::list<held_position> superseding_; ///< steps that are appended and not applied
  /// Groups that `ensure` has created, and that have had no members since. Somebody may have
  /// deleted their position on purpose.
  std::set<std::string> without_members_;
};

} // namespace waybill
