// The membership of one group under Kafka's classic protocol. Pure: times are arguments, from one
// steady clock. Source: docs/internals/kafka-groups.md.
#pragma once

#include "net/kafka/rules/errors.hpp"
#include "storage/kafka/group_state.hpp"

#include <functional>

namespace waybill::kafka {

inline constexpr milliseconds session_timeout_min{1'000}, session_timeout_max{1'800'000};
inline constexpr std::size_t member_protocols_max = 32;

/// Who a request says it is from.
struct member_identity {
  std::string id{}, instance{};
  std::int32_t generation = -1;
};

/// JoinGroup or SyncGroup.
struct member_request {
  member_identity from{};
  std::string protocol_type{}, protocol{}; ///< in a sync, empty matches any
  group_member joining{};
  bool accepts_id_first = false; ///< the client knows `member_id_required`
  bool can_skip_assignment = false;
  std::vector<named_bytes> assignments{};
};

struct member_response {
  struct peer {
    std::string id, instance, metadata;
  };
  error code = error::none;
  std::string member_id{};
  std::int32_t generation = -1;
  std::string protocol_type{}, protocol{}, leader{};
  std::vector<peer> members{}; ///< for the leader
  bool skips_assignment = false;
  std::string assignment{};
};

struct coordinator_options {
  std::size_t members_max = 0;
  milliseconds rebalance_delay{};
  std::string id_seed{}; ///< no other coordinator of the group has had it
};

class group_coordinator {
public:
  /// Is called exactly once, perhaps at once. It must not call the coordinator.
  using responder = std::function<void(member_response)>;

  /// Members keep their assignments, and their timers begin anew.
  group_coordinator(group_state recorded, coordinator_options options, milliseconds now);

  void join(member_request request, milliseconds now, responder respond);
  void sync(const member_request& request, milliseconds now, responder respond);
  [[nodiscard]] error heartbeat(const member_identity& from, milliseconds now);
  /// A static member may be named by its instance id alone.
  error leave(member_identity who, milliseconds now);
  [[nodiscard]] error admit_commit(const member_identity& from, milliseconds now);
  /// Likewise, for a commit within a transaction.
  [[nodiscard]] error admit_hold(const member_identity& from, milliseconds now);
  void tick(milliseconds now);
  /// Answers all waiting requests with `code`.
  void refuse_waiting(error code, milliseconds now);

  /// Has the members join again, unless they are doing so.
  void reassign(milliseconds now);
  /// If the topic's log has another identity than before, the offsets that members have read mean
  /// nothing. They are all removed, so that they commit nothing more, and fetch their positions.
  /// @returns whether any were
  bool note_log(const std::string& topic, std::uint64_t log, milliseconds now);

  /// @param log as for `note_log` @returns false: the record has no room for it
  bool add_topic(const std::string& name, std::uint64_t log = 0);
  void remove_topic(const std::string& name);
  /// Of all members.
  [[nodiscard]] topic_names topics_in_use() const;

  [[nodiscard]] const group_state& state() const { return state_; }
  /// Rises with each change that must be recorded before a successful response is sent.
  [[nodiscard]] std::uint64_t revision() const { return revision_; }

private:
  struct member_session {
    milliseconds heard{};
    responder waiting{}; ///< a join while preparing, a sync while completing
  };

  /// Empty: there is no such static member.
  [[nodiscard]] std::string id_of_instance(const std::string& instance) const;
  [[nodiscard]] error identify(const member_identity& who) const;
  /// Also checks the generation, and restarts the member's timer.
  [[nodiscard]] error hear(const member_identity& from, milliseconds now);
  /// @param previous the id under which the group may know the member
  [[nodiscard]] error check_join(const member_request& request, const std::string& previous) const;
  [[nodiscard]] bool all_offer(const std::string& protocol, const std::string& except) const;
  [[nodiscard]] bool keeps_generation(const member_request& request,
                                      const std::string& previous) const;
  [[nodiscard]] member_response response_for(const std::string& id) const;
  [[nodiscard]] milliseconds rebalance_timeout() const;
  [[nodiscard]] std::string elect_protocol() const;
  void answer(const std::string& id, member_response response, milliseconds now);
  void remove(const std::string& id, error code, milliseconds now);
  void assign(const std::vector<named_bytes>& assignments, milliseconds now);
  void rebalance(milliseconds now);
  void complete_join(milliseconds now);

  group_state state_;
  coordinator_options options_;
  std::map<std::string, member_session> sessions_;  ///< one for each member
  std::map<std::string, milliseconds> offered_ids_; ///< with their deadlines
  milliseconds deadline_{};                         ///< of preparing or completing
  milliseconds gathers_until_{};                    ///< a new group waits for further members
  std::uint64_t revision_ = 0, last_id_ = 0;
};

} // namespace waybill::kafka
