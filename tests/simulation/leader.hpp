// The shell of a replica that leads, in one epoch: as actors/partition/leader_*.cpp, around the
// same rules. Whoever asks it something brings along how it is answered.
#pragma once

#include "actors/rules/books/history.hpp"
#include "actors/rules/replication/follower_stream.hpp"
#include "actors/rules/replication/in_sync_set.hpp"
#include "actors/rules/replication/leader_log.hpp"
#include "actors/rules/replication/replicated_state.hpp"
#include "lifetime.hpp"
#include "messages.hpp"
#include "scene.hpp"

#include <functional>
#include <map>
#include <optional>
#include <set>

namespace waybill::simulation {

struct publish_call {
  batch_claim claim; ///< its name outlives the call
  shared_bytes body;
  std::uint32_t messages = 0;
};
struct publish_answer {
  ec why = ec::none;
  message_offset first;
  log_position entry;
};
struct opening_answer {
  ec why = ec::none;
  producer_epoch opened;
  last_batch last;
};
struct settle_answer {
  ec why = ec::none;
  std::vector<offset_range> lost{};
  epoch leading{};
  log_index entry{};       ///< that settled it; 0: nothing had to be written
  log_index group_since{}; ///< of that name there may be another one by now
};
struct delivered {
  message_offset offset;
  std::uint32_t attempt = 1;
};
/// Told nothing: the subscription has ended.
using receiver = std::function<void(const std::vector<delivered>&)>;
template <class T>
using reply = std::function<void(const T&)>;

class leader : public lifetime {
public:
  leader(scene& s, host& at, const facts& won, log_position lacking,
         std::optional<partition_snapshot> applied);
  void start();
  void tick();
  void step_down(const failure& why);
  void saw_record(const facts& found);
  /// A copy's node has a new session with the coordinator. Answers the commit index once the record
  /// was read; 0: it does not know it yet.
  void tell_committed(reply<log_index> answer);
  [[nodiscard]] epoch leading() const { return leading_; }
  [[nodiscard]] bool is_ready() const { return is_ready_ && !has_ended(); }
  [[nodiscard]] replicated_state& state() { return *state_; }

  // ---- Clients
  void publish(const publish_call& what, reply<publish_answer> answer);
  void open(const std::string& producer, std::uint64_t instance, bool take_over,
            reply<opening_answer> answer);
  /// `is_there`: its connection stands; soon after it does not, it has vanished.
  void join(const std::string& group, consumer_id who, std::uint32_t credit, receiver to,
            std::function<bool()> is_there, reply<ec> answer);
  void leave(consumer_id who, leaving how);
  [[nodiscard]] bool knows(consumer_id who) const { return consumers_.contains(who); }
  enum class settling_kind : std::uint8_t { ack, nack, extend, give_back, bury };
  void settle(consumer_id who, settling_kind kind, offset_range what, reply<settle_answer> answer);

  // ---- People
  void set_group(const std::string& group, const group_policy& policy);
  void remove_group(const std::string& group);
  void seek(const std::string& group, message_offset to);
  void purge(const std::string& group);
  enum class letters_go : std::uint8_t { back, away };
  void redrive(const std::string& group, letters_go where);
  void retain(const retention_settings& settings);
  /// To the follower that has most.
  void hand_over();

private:
  struct waiting {
    std::vector<reply<publish_answer>> publishers{};
    own_entry known{};
    std::function<void(ec)> then{};
  };
  struct follower_place {
    replica_name name{}; ///< of no copy until it has answered
    process_id process{};
    follower_stream stream{{.bytes_max = 4'000, .messages_max = 3}};
    std::uint64_t stream_number = 0;
    bool follows = false, is_filled = false;
    bool begin_anew = false; ///< its copy is damaged, and let go when it is asked to follow
    milliseconds asked{-1'000}, absent_since{};
  };
  struct consumer {
    std::string group;
    receiver to;
    std::function<bool()> is_there;
  };

  // ---- The log
  void begin(const recovered_partition& found);
  log_index append(entry_kind kind, std::uint32_t messages, shared_bytes body, waiting who);
  void stored(log_index up_to);
  void committed();
  void replay();
  void commit();
  void apply(const entry& e, const waiting& who);
  void checkpoint_if_due();
  void let_go_of_skipped(wall_time now);
  void write_lives();
  void turn();
  void propose();
  void fill_letters(delivery_record& record);
  void deliver();
  [[nodiscard]] std::optional<entry> entry_with(message_offset offset);
  [[nodiscard]] std::optional<ec> refusal() const;
  [[nodiscard]] std::vector<dead_letter> letters_of(const std::string& group) const;

  // ---- Followers (leader_replicas.cpp)
  void meet_followers();
  void ask_to_follow(std::uint64_t node);
  void follows(std::uint64_t node, const following& how);
  void match(std::uint64_t node, const log_position& last, const log_position& known);
  [[nodiscard]] std::optional<log_position> position_at(log_index index) const;
  void replicate();
  void replicate(std::uint64_t node);
  void send(std::uint64_t node, const log_position& after, std::vector<entry> what);
  void answered(std::uint64_t node, const replica_answer& answer);
  void install(std::uint64_t node);
  void cannot_send(const failure& why);
  void lose(follower_place& f);
  void tell_commit();
  [[nodiscard]] log_index committed_index() const;

  // ---- The in-sync set (leader_replicas.cpp)
  [[nodiscard]] set_question question_of_set();
  void look_at_set();
  void propose_set(const std::vector<replica_name>& next);
  void write_set();

  scene& scene_;
  host& at_;
  epoch leading_;
  replica_name self_;
  facts record_;
  log_position lacking_; ///< committed, when it claimed
  std::optional<partition_snapshot> applied_;
  std::size_t min_in_sync_;

  std::optional<leader_log> log_;
  std::optional<commit_rule> commits_;
  std::optional<replicated_state> state_;
  std::optional<recorded_set> set_;
  std::optional<waybill::history> lives_; ///< what it sees of its messages' lives
  log_index start_;
  bool is_ready_ = false, is_writing_set_ = false, is_checkpointing_ = false;
  milliseconds heard_at_{};
  std::map<std::uint64_t, follower_place> places_; ///< by node
  std::map<log_index, waiting> waits_;
  std::multimap<proposal_number, std::pair<reply<settle_answer>, settle_answer>> settles_;
  std::map<consumer_id, consumer> consumers_;
  std::map<message_offset, entry> read_; ///< by first offset: what was delivered from
  std::size_t proposals_ = 0;            ///< appended and not committed
  bool is_retaining_ = false;
  bool is_letting_go_ = false;
};

} // namespace waybill::simulation
