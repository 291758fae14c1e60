// What a partition supervisor keeps and does; the behaviour's table of contents is in
// partition_supervisor.cpp.
#pragma once

#include "actors/limit_gauge.hpp"
#include "actors/partition/follower_place.hpp"
#include "actors/partition/led_partitions.hpp"
#include "actors/partition/partition_supervisor.hpp"
#include "actors/restart_intensity.hpp"
#include "actors/rules/books/audit_rota.hpp"
#include "actors/rules/replication/election.hpp"
#include "actors/rules/replication/log_ends.hpp"
#include "actors/rules/replication/sure_copy.hpp"

#include <functional>
#include <map>
#include <set>

namespace waybill {

/// What is not given stays as it is.
[[nodiscard]] retention_settings changed_retention(retention_settings now,
                                                   const retention_update& change);

struct partition_supervisor_state {
  static inline const char* name = "partition-supervisor";

  /// This node's copy of a partition: it leads, or follows, or looks for a leader.
  struct own_copy {
    copy_id copy;                    ///< 0: not known yet
    partition_record record;         ///< as last seen
    std::uint64_t version = 0;       ///< of the record; 0: none was seen
    epoch recorded;                  ///< as it was read last: `record` may know of a newer one
    partition_leader_actor leader;   ///< while it leads
    replica_follower_actor follower; ///< else, in a cluster
    bool reading = false;            ///< the record
    bool claiming = false;           ///< a claim, or its beginning, is under way
    /// When it claims the epoch behind this one, unless a leader shows up.
    std::optional<std::pair<epoch, milliseconds>> turn;
    std::vector<caf::typed_response_promise<done>> asked; ///< a leader hands over to it
    epoch asked_in;                                       ///< which that one led
    sure_copy sure;                 ///< whether it may claim by the record alone
    std::optional<log_ends> asking; ///< else, before it claims
    std::optional<milliseconds> asks_again_at;
    bool is_ending = false;  ///< another node has it: the copy is at its end
    bool lacks_room = false; ///< its follower has ended for that, and is begun again later
    /// It has lost something, and does nothing any more: it stays until a leader tells whether
    /// anything in it is to be listed.
    bool is_given_up = false;
    std::map<std::string, standing_alarm> unaudited; ///< replicas of what it leads, by node
    std::optional<counted_one> counted; ///< on the board; a leader has a place of its own there
    /// A person makes it the leader: who waits for that, and what is told.
    std::optional<std::pair<caf::typed_response_promise<forced_leader>, forced_leader>> forcing;
  };
  struct slot {
    std::optional<own_copy> own;
    bool settled = false; ///< it has led, or is out of service
    bool out_of_service = false;
    failure why{ec::partition_offline, "it has no leader yet"};
    std::optional<milliseconds> leaderless_since{}; ///< in a cluster
    std::unique_ptr<standing_alarm> offline{};
  };
  struct topic {
    std::string name;
    topic_record record;
    std::vector<slot> slots; ///< none: its record is being written
    std::uint32_t begun = 0; ///< so many of its first ones have led, or are out of service
    topic_ptr view;          ///< null: make it anew
    bool is_unread = false;  ///< the records of its partitions could not be read yet
    // Its end.
    bool is_ours_to_forget = false;     ///< this node removes its record
    bool is_ending = false;             ///< its copies are being ended
    bool has_ended = false;             ///< they are
    bool is_gone = false;               ///< its record is not there any more
    bool is_recalled = false;           ///< it is being written back, or found to be deleted
    std::optional<topic_record> next{}; ///< a new topic of the same name waits
    std::vector<caf::typed_response_promise<done>> creators;
    std::vector<caf::typed_response_promise<done>> removers;
    std::string remembered{};        ///< what the store knows of it
    std::uint32_t replicas = 0;      ///< that a partition of it has; 0: none is here
    std::set<std::string> keepers{}; ///< the nodes that have them
  };

  partition_supervisor_actor::stateful_pointer<partition_supervisor_state> self;
  context_ptr node;
  storage_writer_actor writer;
  caf::actor_addr coordinator_followed; ///< one that is started again does not know its followers
  std::uint64_t session_number = 1;     ///< with the coordinator
  std::set<std::string> told_of;        ///< prefixes of which it has told everything
  std::map<std::string, topic> topics;
  std::uint64_t partitions_in_all = 0; ///< of them
  std::map<topic_id, std::string> names;
  std::set<topic_id> strangers; ///< of which there are copies here, and an alarm stands
  led_partitions leading;
  std::map<caf::actor_addr, partition_id> children; ///< leaders and followers of this node
  std::map<std::string, peer_news> peers;           ///< other nodes
  std::map<std::string, milliseconds> silent_since; ///< those that cannot be reached
  /// What a node led that was told of as lost. It may have connected anew before that was known,
  /// and told what it leads: those can be reached when it is told of as up.
  std::map<std::string, led_partitions::map> lost_leaders;
  std::optional<std::map<std::string, node_record>> nodes; ///< as the coordinator knows them
  milliseconds began{};
  std::optional<restart_intensity> intensity;
  std::optional<audit_rota> rota;
  std::optional<milliseconds> audit_armed; ///< when it looks at the rota, if it will
  std::vector<caf::typed_response_promise<done>> openers;
  std::string openers_await; ///< the topic whose partitions had not all begun when last looked at
  bool listed = false;       ///< the coordinator has told of the topics
  bool stopping = false;
  std::optional<limit_gauge> topics_gauge, partitions_gauge;

  ~partition_supervisor_state();

  // ---- The beginning, what others ask, the end (partition_supervisor.cpp)
  // ---------------------------------------------------------------------------------------------
  void start(context_ptr n);
  [[nodiscard]] bool is_clustered() const { return node->cluster.is_clustered; }
  /// Looked up each time: who is started again has a new handle.
  [[nodiscard]] coordinator_actor coordinator() const;
  [[nodiscard]] milliseconds patience() const { return node->bounds.storage.request_timeout; }
  void follow_coordinator();
  void changed(const std::string& prefix, versioned_list records);
  void session(coordinator_session now);
  caf::result<done> opened();
  void answer_openers();
  bool has_begun(topic& t) const;
  bool have_all_begun();
  caf::result<topic_ptr> resolve(const std::string& topic_name);
  [[nodiscard]] failure unknown(const std::string& topic_name) const;
  [[nodiscard]] std::string clients_of(const std::string& node_name) const;
  /// Whether other nodes live, as far as is known, and this one reaches none of them.
  [[nodiscard]] bool is_cut_off() const;
  topic_ptr view_of(topic& t);
  topic_list list();
  void down(const caf::down_msg& down);
  caf::result<done> stop();

  // ---- Topics (supervisor_topics.cpp)
  // ---------------------------------------------------------------------------------------------
  void topics_changed(versioned_list records, bool is_all);
  void take_topic(const std::string& topic_name, const topic_record& record);
  void begin_topic(topic& t);
  [[nodiscard]] topic* topic_of(partition_id id);
  void set_record(topic& t, const topic_record& now);
  void erase_topic(const std::string& topic_name);
  void look_at_gauges();
  [[nodiscard]] std::optional<failure> check_create(const std::string& topic_name,
                                                    const topic_wish& wish) const;
  [[nodiscard]] std::optional<failure> check_replicas(const topic_wish& wish) const;
  caf::result<done> create(const std::string& topic_name, topic_wish wish);
  void write_partitions(const std::string& topic_name, const topic_record& record,
                        std::uint32_t replicas);
  void write_topic(const std::string& topic_name, const topic_record& record);
  void give_up_creating(const std::string& topic_name, const failure& why);
  void answer_creators(topic& t);
  caf::result<done> remove(const std::string& topic_name);
  void write_record(const std::string& key, const std::string& value, std::function<void()> then);
  void end_children(topic& t);
  void end_copies(topic& t);
  void copies_ended(topic& t);
  void topic_gone(const std::string& topic_name);
  void forget(topic& t);

  // ---- What people change of a topic (supervisor_replicas.cpp)
  // ---------------------------------------------------------------------------------------------
  /// What the coordinator has of the topic now, changed; again if somebody else was faster.
  void change_record(const std::string& topic_name, topic_id id,
                     std::function<void(topic_record&)> change,
                     std::function<void(const failure*)> then);
  caf::result<done> set_topic(const std::string& topic_name, const topic_update& change);
  [[nodiscard]] std::optional<failure> check_replicas(const std::string& topic_name,
                                                      const topic_update& change) const;
  void place_replicas(const std::string& topic_name, caf::typed_response_promise<done> answer);
  [[nodiscard]] std::vector<std::string> awaited_nodes() const;

  // ---- Records that the coordinator has lost (supervisor_strays.cpp)
  // ---------------------------------------------------------------------------------------------
  void remember(topic& t, const std::vector<std::string>& replicas);
  [[nodiscard]] bool was_deleted(topic_id id) const;
  void delete_again(topic& t);
  void tell_strangers();
  void tell_stranger(topic_id id, const std::string& known_as);
  void is_no_stranger(const topic& t);
  void recall_topic(topic_id id);
  void write_back_topic(topic_id id);
  void recall_later(topic_id id);
  void lose_name(topic& t, const topic_record& other);
  void await_record(partition_id id);

  // ---- Copies that nobody serves, taken in again (supervisor_adoption.cpp)
  // ---------------------------------------------------------------------------------------------
  [[nodiscard]] bool is_stray(partition_id id) const;
  stray_copies strays() const;
  struct adopting;
  using adopting_ptr = std::shared_ptr<adopting>;
  caf::result<adoption_ptr> adopt(const adopt_wish& wish);
  void read_for_adoption(const adopting_ptr& run);
  void plan_adopting(const adopting_ptr& run);
  void write_adopted(const adopting_ptr& run, std::size_t which);
  void write_adopted_topic(const adopting_ptr& run, std::size_t which);
  [[nodiscard]] topic_record record_to_adopt(const adopting& run, const adopted_topic& topic) const;
  void adopted(const adopting_ptr& run);

  // ---- Audits that nobody asks for (supervisor_audits.cpp)
  // ---------------------------------------------------------------------------------------------
  void look_at_books();
  void audit_one(partition_id id, const std::vector<std::string>& replicas);
  void audit_on(partition_id id, const std::string& on, std::uint64_t number);
  void audited(partition_id id, const std::string& on, const std::optional<failure>& why);
  void arm_audit();

  // ---- This node's copies: following, claiming, leading (supervisor_copies.cpp)
  // ---------------------------------------------------------------------------------------------
  [[nodiscard]] own_copy* own_of(partition_id id);
  [[nodiscard]] std::string subject_of(partition_id id); ///< for people
  [[nodiscard]] std::string name_for_alarms(partition_id id);
  void begin_partition(partition_id id, const versioned_record& found);
  void ask_for_copy(partition_id id);
  void copy_begun(partition_id id, copy_id copy);
  void begin_follower(partition_id id);
  void look(partition_id id);
  void take_record(partition_id id, const versioned_record& found);
  void judge(partition_id id);
  [[nodiscard]] member_record self_as_member(const own_copy& own) const;
  [[nodiscard]] std::pair<leader_sight, milliseconds> sight_of(const member_record& leader) const;
  [[nodiscard]] candidate candidate_of(const topic& t, const own_copy& own, partition_id id) const;
  void claim(partition_id id);
  [[nodiscard]] partition_record claimed(const topic& t, const own_copy& own,
                                         partition_id id) const;
  void write_claim(partition_id id, const partition_record& next);
  void claim_answered(partition_id id, const partition_record& next, const versioned_record& found);
  void won(partition_id id, const partition_record& next, std::uint64_t version);
  void lead(partition_id id, const log_position& lacking, const snapshot_ptr& applied);
  void answer_asked(own_copy& own, const std::optional<failure>& why);
  void leads_now(partition_id id, epoch since);

  // ---- Who of them has ended (supervisor_ends.cpp)
  // ---------------------------------------------------------------------------------------------
  void offline(partition_id id, const failure& why);
  void leader_down(partition_id id, const failure& why);
  void leader_damaged(partition_id id, const failure& why);
  void follower_down(partition_id id, const failure& why);
  void again_later(partition_id id, const failure& why);
  void renew_copy(partition_id id, const failure& why);
  void tell_missing(partition_id id, const failure& why);

  // ---- Whether another member's log is longer (supervisor_log_ends.cpp)
  // ---------------------------------------------------------------------------------------------
  void add_log_ends(const own_copy& own, partition_id id, candidate& c) const;
  void ask_what_is_committed(partition_id id);
  void told(partition_id id, std::uint64_t session, log_index committed);
  void ask_for_ends(partition_id id);
  void ask_to_claim(partition_id id, const replica_name& who);
  caf::result<replica_end> end_of_log(partition_id id);
  void tell_lacking_word(partition_id id, const candidate& c);

  // ---- Who shall have replicas, and leaders by force (supervisor_moves.cpp)
  // ---------------------------------------------------------------------------------------------
  [[nodiscard]] node_list list_nodes() const;
  [[nodiscard]] result<partition_id> find_partition(const std::string& topic_name,
                                                    std::uint32_t number) const;
  [[nodiscard]] std::optional<failure> check_move(const move_wish& wish,
                                                  const partition_record& now) const;
  caf::result<done> move(const move_wish& wish);
  void write_replicas(partition_id id, const move_wish& wish,
                      caf::typed_response_promise<done> answer);
  void tell_of_replicas(partition_id id, const partition_record& before,
                        const std::vector<std::string>& now);
  void record_changed(partition_id id);
  void end_copy(partition_id id);
  void delete_copy(partition_id id, const versioned_record& found);
  caf::result<forced_leader> force(const std::string& topic_name, std::uint32_t number,
                                   const std::string& on);
  caf::result<forced_leader> force_here(partition_id id);
  void claim_by_force(partition_id id, const versioned_record& found);
  void list_forced(partition_id id, const forced_leader& how);
  void begin_anew(partition_id id, const std::vector<epoch_begin>& written);
  void replace_given_up(partition_id id, const std::vector<epoch_begin>& written);

  // ---- Other nodes (supervisor_peers.cpp)
  // ---------------------------------------------------------------------------------------------
  void nodes_changed(const versioned_list& records, bool is_all);
  void peer(const peer_news& news);
  void leads(const std::string& from, const std::vector<led_partition>& what);
  void set_leader(partition_id id, const partition_led& now);
  void no_leader(partition_id id, const failure& why);
  /// Whoever changes `leading` calls it.
  void count_copy(partition_id id);
  /// In a cluster: if none begins soon, people are told.
  void await_leader(partition_id id);
  void look_at_leaderless(partition_id id);
  /// Its record says who could lead it; where there is none, what is known already is told.
  void tell_leaderless(partition_id id, const versioned_record& found);
  void tell_offline(partition_id id);
  /// Its leader is there, and cannot begin.
  void leader_waits(partition_id id, const std::string& why);
  void announce(const led_partition& what);
  caf::result<following> follow(const follow_request& what);
  caf::result<done> claim_asked(partition_id id, epoch now);
  caf::result<verify_result> verify_here(partition_id id, message_offset offset,
                                         const log_position& at);
  caf::result<verify_result> verify(const std::string& topic_name, std::uint32_t number,
                                    message_offset offset, const log_position& at);
  /// @param lost_node empty: all that have none
  void look_for_leaders(const std::string& lost_node);
};

} // namespace waybill
