// Deleted topics. Each stays an ordinary topic under a reserved name, which no
// list shows and whose leaders refuse clients. So replication, moves and backups treat it as any
// other. Source: docs/internals/replication.md ("Deleting a topic").
#pragma once

#include "actors/partition/supervising/topic_table.hpp"
#include "actors/rules/replication/deleted_topics.hpp"

#include <set>
#include <string>
#include <vector>

namespace waybill {

class topic_trash {
public:
  explicit topic_trash(partition_supervisor_state& all);

  // ---- Calls
  /// Moves the topic to the trash, or deletes it if it is an empty queue or has no trash. Answers
  /// when its name is free.
  void remove(const std::string& name, const topic_removal& how, answer_to<void> answer);
  /// Answers with the topic as it was in the trash. @errors `not_found`: it says when and why
  void handle(const deleted_topic_request& request, answer_to<topic_ptr> answer);
  /// All topics, with those in the trash.
  [[nodiscard]] topic_list list();
  /// @pre the record has a deletion
  [[nodiscard]] wall_time kept_until(const topic_record& record) const;

  /// Those that are not on their way out.
  [[nodiscard]] std::vector<deleted_topic> staying() const;
  /// Deletes as many of them permanently as it can at once. @returns those
  std::vector<departure> let_go(std::vector<departure> leaving);

  /// The timer, also of the space manager.
  void look();

private:
  /// Gets the sum of the partitions that have answered, and whether all have.
  using contents_handler = std::function<void(const partition_contents&, const result<void>&)>;

  [[nodiscard]] milliseconds keep_of(const topic_record& record) const;
  [[nodiscard]] deleted_topic summary_of(const known_topic_state& t) const;
  void close_or_keep(const topic_ptr& topic, const topic_deletion& deletion,
                     const answer_to<void>& answer);
  /// Closes the empty partitions.
  void count(const topic_view& topic, const contents_handler& then);
  void count_again();
  void move_in(const std::string& name, topic_id id, const topic_deletion& why,
               const answer_to<void>& answer);
  void restore(const topic_ptr& deleted, const deleted_topic_request& request,
               const answer_to<void>& answer);
  void reopen(const topic_view& topic, const answer_to<void>& answer);
  void refuse_missing(const deleted_topic_request& request, const answer_to<topic_ptr>& answer);
  /// Notes the departures, and deletes the topics.
  void depart(const std::vector<departure>& leaving, const answer_to<void>& answer);
  /// Calls `then` also if the notes cannot be written: they must not keep a disk full.
  void note(const std::vector<departure>& leaving, const std::function<void()>& then);

  partition_supervisor_state& all_;
  std::set<topic_id> leaving_;   ///< this node is deleting them for good
  std::set<topic_id> uncounted_; ///< this node deleted them while a leader did not answer
};

} // namespace waybill
