// A home, an input and two outputs, with their leaders and the network between them. Replication is
// assumed: each partition has one log, whose tail a failover may lose.
#pragma once

#include "actors/rules/backup/cut.hpp"
#include "actors/rules/delivery/transaction_table.hpp"
#include "transaction_history.hpp"
#include "transaction_leader.hpp"

namespace waybill::simulation {

inline constexpr partition_id home_partition{{1}}, input_partition{{2}}, first_output{{3}},
    second_output{{4}};
inline constexpr std::array output_partitions{first_output, second_output};
/// The first exists in the input and the outputs, and the second in the input.
inline const std::string lease_group = "leases", offset_group = "offsets";

struct transaction_plan {
  transaction_mistake planted = transaction_mistake::none;
  milliseconds step{5};             ///< of a hop; other durations are multiples of it
  std::uint64_t lost = 0, late = 0; ///< of 1,000 messages
  std::uint64_t late_steps_max = 50;
  std::uint64_t attempts_max = 16;
  bool is_ordered = false;
  milliseconds broadcast_grace{};
  bool has_version_0_4 = true;
};

/// What outlives a partition's leaders.
struct simulated_partition {
  partition_id id;
  replicated_state follower; ///< has applied all committed entries, and never read a checkpoint
  entries log{};
  std::optional<partition_snapshot> checkpointed{};
  epoch current{}, forced{};
  retention_settings retention{};
  transaction_leader *leader = nullptr, *deposed = nullptr;
  std::map<message_offset, std::uint32_t> acks{}; ///< how often `lease_group` has settled each so
  bool has_reader = false;         ///< a consumer of `lease_group` acknowledges all that it gets
  milliseconds loses_ends_until{}; ///< only the calls that end its parts are lost
  bool is_full = false, is_deleted = false;
  topic_layout layout{};

  [[nodiscard]] const transaction_table& table() const { return follower.groups().transactions(); }
  [[nodiscard]] bool is_led() const { return leader != nullptr && leader->rules().is_leading(); }
};

/// What becomes of a leader that is replaced.
enum class leader_fate : std::uint8_t { dies, steps_down, lives_on };

class transaction_cluster {
public:
  template <class T>
  using service = std::function<void(transaction_leader&, const answer_to<T>&)>;

  transaction_cluster(const transaction_plan& how, world chance, history_outcome& outcome);

  /// Returns when the groups exist, and the input has this batch.
  void start(const std::string& inputs);
  /// Begins with these parts of another cluster's logs.
  void restore(const transaction_cluster& from, const last_entries& ends);
  /// The log keeps so many uncommitted entries. @pre the partition has a leader
  void depose(partition_id which, leader_fate fate, std::size_t kept);
  void elect(partition_id which);
  /// Elects a leader whose log ends there, whatever was committed.
  void force(partition_id which, log_index end);
  void commit(simulated_partition& of, log_index up_to);

  /// The message may be lost or late.
  void carry(std::function<void()> arrives);
  /// Has a leader serve a call. Answers once and later, perhaps with `timed_out`.
  template <class T>
  void ask(partition_id to, service<T> serve, answer_to<T> then) {
    carry([this, to, serve = std::move(serve), back = way_back<T>(steps(12), std::move(then))] {
      if (auto* const found = route(to))
        serve(*found, back);
      else
        back(failure{ec::partition_offline, {}});
    });
  }
  /// Carries an answer to a caller who waits for so long from now on.
  template <class T>
  answer_to<T> way_back(milliseconds timeout, answer_to<T> then) {
    const auto waiting = std::make_shared<answer_to<T>>(std::move(then));
    const auto give = [waiting](const result<T>& told) {
      if (const auto first = std::exchange(*waiting, nullptr))
        first(told);
    };
    time.after(timeout, [give] { give(failure{ec::timed_out, {}}); });
    return [this, give](const result<T>& told) { carry([give, told] { give(told); }); };
  }
  void transact(partition_id to, const transaction_request& request,
                answer_to<transaction_response> then);

  void pass(milliseconds duration);
  /// @throws `broken`, if it does not come about within two minutes
  void pass_until(const std::function<bool()>& is_over, const char* otherwise);
  /// All partitions are led, and no message or entry is under way.
  [[nodiscard]] bool is_quiet() const;
  [[nodiscard]] bool has_transactions() const;

  [[nodiscard]] simulated_partition& at(partition_id id) {
    return *std::ranges::find(partitions, id, &simulated_partition::id);
  }
  [[nodiscard]] moment now() const { return {time.now(), began_ + time.now()}; }
  [[nodiscard]] milliseconds steps(std::uint64_t count) const {
    return plan.step * static_cast<milliseconds::rep>(count);
  }
  [[nodiscard]] milliseconds steps_up_to(std::uint64_t most) { return steps(1 + time.below(most)); }
  [[nodiscard]] bool makes(transaction_mistake which) const { return plan.planted == which; }
  void saw(const char* what) { ++outcome_.sightings[what]; }

  transaction_plan plan;
  world time;
  limits bounds;
  restored_directory restored;
  std::deque<simulated_partition> partitions;
  // For a `topic_world`; both may be empty.
  std::function<std::shared_ptr<transaction_leader>(simulated_partition&)> make_leader;
  std::function<void(simulated_partition&, const entry&, const applied_entry&)> on_commit;

private:
  [[nodiscard]] transaction_leader* route(partition_id to);
  void witness(const transaction_step& step);

  history_outcome& outcome_;
  wall_time began_{std::chrono::years{50}};
  std::vector<std::shared_ptr<transaction_leader>> leaders_; ///< also those that have ended
  std::size_t under_way_ = 0;
  bool is_forced_ = false; ///< so atomicity is not promised
};

/// A batch of so many messages. The first has these spans, if any is set.
[[nodiscard]] std::string batch_with(std::size_t messages, const message_spans& first = {});
/// The request that a session makes of it. It is prepared if its producer writes parts.
[[nodiscard]] publish_request request_for(const publish_body& body);

} // namespace waybill::simulation
