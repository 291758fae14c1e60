// A short-lived actor that gathers the in-sync sets and the reachable nodes, and judges a stop.
#include "actors/figures/stop_survey.hpp"

#include "actors/rules/replication/can_stop.hpp"

namespace waybill {

namespace {

struct stop_survey_state {
  static inline const char* name = "stop-survey";

  caf::stateful_actor<stop_survey_state>* self = nullptr;
  context_ptr node;
  milliseconds patience{};
  std::function<void(stop_verdict)> then;
  std::set<std::string> away;
  std::vector<replica_standing> standings;
  std::size_t unread = 0; ///< topics

  /// The caller gets an answer, however the survey ends.
  ~stop_survey_state() {
    if (then)
      then({false, "Unknown: the node is stopping, or one of its components failed. Try again.\n"});
  }

  void answer(stop_verdict what) {
    std::exchange(then, nullptr)(std::move(what));
    self->quit();
  }
  void fail(const caf::error& why) {
    if (then)
      answer({false, "Unknown: " + to_failure(why).detail + ".\n"});
  }

  void start() {
    const auto partitions =
        find_role<partition_supervisor_actor>(self->system(), role::partition_supervisor);
    const auto failed = [this](const caf::error& why) { fail(why); };
    self->request(partitions, patience, atom::nodes_v)
        .then(
            [this, partitions, failed](const node_list& all) {
              for (const auto& each : all)
                if (!each.reachable)
                  away.insert(each.name);
              self->request(partitions, patience, atom::list_v)
                  .then([this](const topic_list& topics) { read(topics); }, failed);
            },
            failed);
  }

  /// A single node has the only replica of every partition.
  void read(const topic_list& topics) {
    if (!node->cluster.is_clustered) {
      for (const auto& topic : topics)
        for (std::uint32_t number = 0; number < topic->partitions.size(); ++number)
          standings.push_back({topic->name + "/" + std::to_string(number), {node->node}, 1, true});
      return judge();
    }
    unread = topics.size();
    const auto coordinator = find_role<coordinator_actor>(self->system(), role::coordinator);
    for (const auto& topic : topics)
      self->request(coordinator, patience, atom::list_v, partition_prefix(topic->id))
          .then([this, topic](const versioned_list& records) { take(*topic, records); },
                [this](const caf::error& why) { fail(why); });
    if (unread == 0)
      judge();
  }

  void take(const topic_view& topic, const versioned_list& records) {
    for (const auto& [key, stored] : records) {
      const auto record = parse_partition_record(stored.value);
      if (stored.version == 0 || !record)
        continue;
      const auto number = key.substr(partition_prefix(topic.id).size());
      replica_standing each{
          topic.name + "/" + number, {}, topic.min_in_sync, record->replicas.size() == 1};
      for (const auto& member : record->in_sync)
        each.in_sync.push_back(member.node);
      standings.push_back(std::move(each));
    }
    if (--unread == 0 && then)
      judge();
  }

  void judge() {
    const auto waiting = waiting_without(node->node, standings, away);
    answer({waiting.empty(), to_text(node->node, waiting)});
  }
};

} // namespace

void survey_stop(caf::actor_system& system, context_ptr node, milliseconds patience,
                 std::function<void(stop_verdict)> then) {
  // The function takes an argument because CAF reads the arguments even if there are none, and a
  // sanitizer objects.
  const auto survey = [patience, then](caf::stateful_actor<stop_survey_state>* self,
                                       const context_ptr& here) -> caf::behavior {
    auto& state = self->state;
    state.self = self;
    state.node = here;
    state.patience = patience;
    state.then = then;
    state.start();
    return {[](atom::stop) {}};
  };
  system.spawn(survey, std::move(node));
}

} // namespace waybill
