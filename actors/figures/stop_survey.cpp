// A short-lived actor that gathers the in-sync sets and the reachable nodes, and judges a stop.
#include "actors/figures/stop_survey.hpp"

namespace waybill {

namespace {

struct stop_survey_state {
  static inline const char* name = "stop-survey";

  caf::stateful_actor<stop_survey_state>* self = nullptr;
  context_ptr node;
  milliseconds patience{};
  std::function<void(stop_verdict)> then;
  stop_request kind = stop_request::ask;
  std::uint64_t reservation_version = 0;
  stop_facts facts;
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
  /// The coordinator has failed to answer.
  void fail(const caf::error& why) {
    if (then)
      answer(judge_stop(node->node, {.running = to_failure(why)}));
  }

  [[nodiscard]] coordinator_actor coordinator() const {
    return find_role<coordinator_actor>(self->system(), role::coordinator);
  }

  /// The reservation is read first. If it is unchanged when this node takes it, all that was read
  /// after it already shows the effect of the last holder's stop.
  void start() {
    if (!node->cluster.is_clustered) {
      facts.running = running_nodes{{node->node, node->process}};
      return read_topics();
    }
    self->request(coordinator(), patience, atom::get_v, std::string{stop_reservation_key})
        .then([this](const versioned_record& stored) { read_nodes(stored); },
              [this](const caf::error& why) { fail(why); });
  }

  void read_nodes(const versioned_record& reservation) {
    reservation_version = reservation.version;
    const auto held = parse_stop_reservation(reservation.value); // an unreadable one is replaced
    self->request(coordinator(), patience, atom::list_v, std::string{node_prefix})
        .then(
            [this, held](const versioned_list& records) {
              facts.running = running_nodes_in(records);
              if (kind == stop_request::reserve && held &&
                  must_wait_for(*held, node->node, *facts.running, now_of(*self).wall))
                return answer({false, "Not now: node " + held->node + " is about to stop.\n"});
              read_topics();
            },
            [this](const caf::error& why) { fail(why); });
  }

  void read_topics() {
    const auto partitions =
        find_role<partition_supervisor_actor>(self->system(), role::partition_supervisor);
    const auto failed = [this](const caf::error& why) {
      answer({false, "Unknown: " + to_failure(why).detail + ".\n"});
    };
    self->request(partitions, patience, atom::nodes_v)
        .then(
            [this, partitions, failed](const node_list& all) {
              for (const auto& each : all)
                if (!each.reachable)
                  facts.away.insert(each.name);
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
          facts.standings.push_back(
              {topic->name + "/" + std::to_string(number), {node->node}, 1, true});
      return judge();
    }
    unread = topics.size();
    for (const auto& topic : topics)
      self->request(coordinator(), patience, atom::list_v, partition_prefix(topic->id))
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
      facts.standings.push_back(std::move(each));
    }
    if (--unread == 0 && then)
      judge();
  }

  void judge() {
    auto verdict = judge_stop(node->node, facts);
    if (kind == stop_request::reserve && (verdict.can_stop || verdict.is_final) &&
        node->cluster.is_clustered)
      return reserve(std::move(verdict));
    answer(std::move(verdict));
  }

  void reserve(stop_verdict verdict) {
    const auto mine = to_text(stop_reservation{node->node, node->process,
                                               now_of(*self).wall + stop_reservation_duration});
    self->request(coordinator(), patience, atom::put_v, std::string{stop_reservation_key},
                  reservation_version, mine)
        .then(
            [this, mine, verdict = std::move(verdict)](const versioned_record& stored) {
              if (stored.value == mine)
                return answer(verdict);
              answer({false, "Not now: another node is about to stop.\n"});
            },
            [this](const caf::error& why) { fail(why); });
  }
};

} // namespace

running_nodes running_nodes_in(const versioned_list& records) {
  running_nodes running;
  for (const auto& [key, stored] : records)
    if (const auto record = parse_node_record(stored.value))
      running[key.substr(node_prefix.size())] = record->process;
  return running;
}

void survey_stop(caf::actor_system& system, context_ptr node, stop_request kind,
                 milliseconds patience, std::function<void(stop_verdict)> then) {
  // The function takes an argument because CAF reads the arguments even if there are none, and a
  // sanitizer objects.
  const auto survey = [kind, patience, then](caf::stateful_actor<stop_survey_state>* self,
                                             const context_ptr& here) -> caf::behavior {
    auto& state = self->state;
    state.self = self;
    state.node = here;
    state.kind = kind;
    state.patience = patience;
    state.then = then;
    state.start();
    return {[](atom::stop) {}};
  };
  system.spawn(survey, std::move(node));
}

stop_survey_actor spawn_stop_survey(caf::actor_system& system, context_ptr node, stop_request kind,
                                    milliseconds timeout) {
  const auto relay = [kind, timeout](caf::event_based_actor* self,
                                     const context_ptr& here) -> caf::behavior {
    const auto promise = std::make_shared<caf::response_promise>();
    return {[self, here, kind, timeout, promise](atom::verify) {
              *promise = self->make_response_promise();
              survey_stop(self->system(), here, kind, timeout,
                          [to = caf::actor_cast<caf::actor>(self)](stop_verdict found) {
                            caf::anon_send(to, std::move(found));
                          });
            },
            [self, promise](const stop_verdict& found) {
              promise->deliver(found);
              self->quit();
            }};
  };
  return caf::actor_cast<stop_survey_actor>(system.spawn(relay, std::move(node)));
}

} // namespace waybill
