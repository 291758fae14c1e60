// Runs the coordinators of this node's groups, and keeps their records.
// Source: docs/internals/kafka-groups.md.
#pragma once

#include "actors/limit_gauge.hpp"
#include "actors/rules/serving/connection_order.hpp"
#include "net/frontend/loop_metadata.hpp"
#include "net/kafka/group_calls.hpp"
#include "net/kafka/rules/group_messages.hpp"

namespace waybill::kafka {

/// A request to a group's coordinator, and its results. Grants are checked before.
struct group_call {
  enum class kind : std::uint8_t {
    join,
    sync,
    heartbeat,
    leave,
    attach,      ///< `topics` keep their messages; the member is removed if one of them refuses
    commit,      ///< admits one to `topics`, and tells its `fence` and `logs`
    hold,        ///< likewise within a transaction, and tells its `counter`
    raise_fence, ///< a partition has stored `fence`
    describe,    ///< tells `state`, and the subscribed `topics`
    release,     ///< positions in `topics` have been deleted
    remove,      ///< deletes an empty group, and its positions in `topics`
    expire       ///< likewise, for `kafka.group-expiry`
  };
  kind what = kind::describe;
  std::string group{}; ///< its id
  member_request member{};
  std::vector<leaving_member> leaving{};
  topic_names topics{};
  std::uint64_t fence = 0;
  member_response response{};
  group_state state{};
  std::string user{};              ///< who asks for a removal
  transaction_producer producer{}; ///< of a hold, like the next two
  client_connection connection{};
  std::uint64_t counter = 0;
  log_identities logs{}; ///< that the members have read
};

/// Lives on the first loop. Its public functions are for any loop.
class group_host {
public:
  group_host(frontend::loop& home, const broker_list& brokers);

  /// Calls from one loop begin in order, and commits also end in order.
  /// @errors `group_id_not_found`: there is no record, and this kind of call creates none
  [[nodiscard]] frontend::task<error> run(frontend::loop& from, group_call& call);
  /// None: no broker is known.
  [[nodiscard]] std::optional<broker_info> coordinator_of(const std::string& id) const;
  [[nodiscard]] bool coordinates(const std::string& id) const;
  /// Without members, like the next.
  [[nodiscard]] std::optional<group_state> recorded(const std::string& id) const;
  [[nodiscard]] std::vector<group_state> all_recorded() const;
  /// Whether topics may be missing because their records are being written back.
  [[nodiscard]] bool may_lack_topics() const;
  [[nodiscard]] const broker_list& brokers() const { return brokers_; }
  [[nodiscard]] shared_surveys& surveys() { return surveys_; }
  /// A member may be waiting for the position in a partition that has lost its leader.
  void review_assignments(const std::string& id);

private:
  /// Of the group's presence in the partitions of one topic.
  struct topic_progress {
    std::int32_t generation = -1; ///< in which the last attempt began
    bool is_running = false, is_done = false;
    milliseconds retry_at{};
    std::optional<failure> refusal{};
  };
  struct owned_group {
    std::string key, id;
    frontend::signal changed;
    std::optional<group_coordinator> rules{};
    versioned_record stored{};
    std::uint64_t stored_revision = 0;
    std::uint64_t fence = 0;     ///< as stored; 0: the group is not claimed yet
    std::uint64_t fence_min = 1; ///< the highest that a record or a partition has shown
    std::uint64_t failures = 0;  ///< of reads and writes
    std::size_t queued = 0;      ///< calls that wait for the claim
    std::size_t bytes = 0;       ///< as counted in `owned_bytes_`
    milliseconds used_at{}, retry_at{};
    bool must_read = true, must_write = false, is_storing = false;
    bool may_create = false, is_removing = false;
    error ended = error::none; ///< why this node has given the group up
    std::map<std::string, topic_progress> topics{};
    std::size_t running = 0;    ///< of `topics`
    partition_names withheld{}; ///< from the assignments, until they have leaders
    std::shared_ptr<const log_identities> checked_logs{};
    bool must_review = false, is_reviewing = false;
    connection_order connections{}; ///< of transactional producers
    std::uint64_t holds = 0;

    [[nodiscard]] bool is_stored() const;
  };
  using group_ptr = std::shared_ptr<owned_group>;

  // ---- Calls: group_host.cpp
  frontend::task<> serve(std::shared_ptr<group_call> call, frontend::callback<error> then);
  [[nodiscard]] error admit(const group_call& call, group_ptr& group);
  frontend::task<error> apply(group_ptr group, group_call& call);
  [[nodiscard]] error admit_commit(owned_group& group, group_call& call) const;
  frontend::task<error> join_or_sync(group_ptr group, group_call& call);
  [[nodiscard]] std::size_t groups_with_members() const;
  void report_full(const owned_group& group, const group_call& call);
  void tick();
  void check_limits();

  // ---- Records: group_records.cpp
  [[nodiscard]] static std::optional<broker_info>
  choose(const std::vector<broker_info>& live, const std::string& key, std::string_view owner);
  [[nodiscard]] bool is_here(const std::optional<broker_info>& node) const;
  void take_news(const metadata_news& news);
  /// @param state null: the group is gone
  void publish(const std::string& key, const group_state* state);
  group_ptr claim(const std::string& id);
  void resign(const group_ptr& group, error why);
  /// Begins to store what has changed.
  void save(const group_ptr& group);
  frontend::task<> store(group_ptr group);
  void take_record(const group_ptr& group, versioned_record found);
  frontend::task<error> await_stored(group_ptr group);
  [[nodiscard]] frontend::pending<result<versioned_record>> put(const std::string& key,
                                                                versioned_record over);

  frontend::task<bool> delete_record(group_ptr group);

  // ---- Partitions without a leader, or with another log: group_assignments.cpp
  frontend::task<> withhold_leaderless(group_ptr group, member_request& sync);
  frontend::task<> review(group_ptr group);
  void check_logs(const group_ptr& group);
  bool add_topic(owned_group& group, const std::string& topic) const;

  // ---- Presence in topics, and removal: group_topics.cpp
  frontend::task<error> attach(group_ptr group, group_call& call);
  void tend(const group_ptr& group);
  frontend::task<> update_topic(group_ptr group, std::string topic, offset_request::kind what);
  frontend::task<error> remove(group_ptr group, topic_names topics, discard_options discard);
  frontend::task<> expire(group_ptr group, topic_names topics);
  /// Whether so many groups have records that idle ones give theirs up at once.
  [[nodiscard]] bool is_crowded() const;
  [[nodiscard]] bool may_lie_dormant(const owned_group& group) const;
  frontend::task<> make_dormant(group_ptr group);
  frontend::task<> expire_dormant();

  /// Background work starts only while fewer tasks than this talk to partitions or ZooKeeper.
  static constexpr std::size_t jobs_max = 256;
  static constexpr milliseconds retry_interval{500}, group_record_timeout{5'000};

  frontend::loop& home_;
  frontend::node_services& node_;
  const broker_list& brokers_;
  frontend::loop_metadata metadata_;
  mutable std::mutex guard_;                 ///< for `known_`, which only the first loop changes
  std::map<std::string, group_state> known_; ///< all groups, by key, without members
  std::map<std::string, group_ptr> owned_;   ///< by key
  /// For `kafka.group-expiry`, by key: since when a group has been without a record.
  std::map<std::string, milliseconds> dormant_;
  std::size_t owned_bytes_ = 0, jobs_ = 0, stores_ = 0;
  shared_surveys surveys_{home_};
  std::shared_ptr<const log_identities> logs_ = brokers_.logs();
  limit_gauge groups_gauge_, members_gauge_;
  standing_alarm too_large_;
  milliseconds too_large_at_{};
  std::atomic<bool> is_loaded_{false}, is_confirmed_{false};
  milliseconds next_scan_{}, next_dormant_scan_{};
  std::shared_ptr<void> timer_;
};

} // namespace waybill::kafka
