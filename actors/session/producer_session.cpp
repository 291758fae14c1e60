// The producer session: opening, checking batches, interceptors, leaders that end, and closing.
#include "actors/session/producer_session.hpp"

#include "actors/rules/delivery/group.hpp"
#include "actors/rules/serving/opening_wait.hpp"
#include "actors/session/interceptor_failures.hpp"
#include "actors/session/kafka_intake.hpp"
#include "actors/session/producer_checks.hpp"
#include "actors/topic_leaders.hpp"
#include "config/lent_thread.hpp"
#include "storage/model/assert.hpp"
#include "storage/model/spare_node.hpp"
#include "storage/model/transaction_entries.hpp"

#include <algorithm>
#include <deque>
#include <type_traits>

namespace waybill {

struct producer_session_state {
  static inline const char* name = "producer-session";

  struct place {
    partition_leader_actor leader; ///< none: it is being looked up
    opened_here told;              ///< by the latest opening
    bool open = false;
    bool is_asked_for = true;
    failure closed{ec::none, {}};       ///< why the partition is not open, and will not be
    std::optional<failure> elsewhere{}; ///< why to ask another node, while there is no leader
  };

  producer_session_actor::stateful_pointer<producer_session_state> self;
  producer_session_args args;
  net_limits limits; ///< of this producer
  topic_id topic;
  durability confirms = durability::replicated;
  producer_info info; ///< until the opening is answered
  std::vector<place> places;
  leader_watch watch;
  struct asked {
    call_id call;
    std::uint32_t partition = 0, messages = 0;
    std::chrono::steady_clock::time_point since = std::chrono::steady_clock::now();
    ticket_ptr ticket{}; ///< of a Kafka client's batch, until the leader has it
  };
  std::map<std::uint64_t, asked> unanswered; ///< by question
  spare_node<decltype(unanswered)> spare;
  /// A batch that an interceptor is asked about. It goes to the leader after all earlier batches.
  struct offered {
    publish_request request; ///< without its body
    shared_bytes batch;      ///< as it was sent
    shared_bytes plain;      ///< `batch`, decompressed if need be; none: it was not shown
    offered_ptr shown;       ///< counted as long as `plain` is needed
    std::optional<interception> answer{};
  };
  extension_slot* interceptor = nullptr;               ///< of the topic; null: none
  std::map<std::uint32_t, std::deque<offered>> offers; ///< by partition, in the order of arrival
  std::uint64_t offered_bytes = 0;                     ///< of `offers`, decompressed
  std::uint64_t next_question = 1;
  bool opening = true, ending = false;
  std::size_t settled_once = 0;   ///< earlier places were settled, so no answer scans them all
  std::optional<call_id> closing; ///< the client's call that ends the session
  bool looking = false;
  milliseconds opening_since{};
  std::optional<failure> last_refusal;
  std::optional<kafka_intake> intake; ///< for a Kafka client, once it is open
  bool is_retry_scheduled = false;

  [[nodiscard]] const std::string& topic_name() const { return args.producer.topic; }
  [[nodiscard]] bool is_kafka() const { return args.producer.name == kafka_producer; }
  [[nodiscard]] bool needs_opening() const { return !is_kafka() && !args.producer.is_for_parts; }

  void start(producer_session_args a) {
    args = std::move(a);
    limits = limits_of_session(args.node->bounds, args.producer.name);
    interceptor = args.node->extensions.interceptor_of(topic_name());
    if (const auto why = bad_opening(args.producer))
      return refuse(*why);
    look_up_topic(self, args.node, topic_name(),
                  [this](const topic_ptr& found, const failure* why) {
                    return why != nullptr ? refuse(*why) : open_everywhere(*found);
                  });
  }

  /// The producer was never open: answers the call, and ends the session.
  void refuse(const failure& why) {
    if (!opening)
      return;
    opening = false;
    args.port->respond(args.opening, why);
    self->quit();
  }

  void open_everywhere(const topic_view& found) {
    topic = found.id;
    confirms = found.confirms;
    info = {{}, topic, found.kafka.partitioner};
    info.first_count = first_count_of(found);
    places.resize(found.partitions.size());
    if (is_kafka())
      intake.emplace(*args.node, topic, args.producer.sender);
    if (args.producer.id != topic_id{} && args.producer.id != topic)
      return refuse({ec::unknown_topic, "the topic \"" + topic_name() +
                                            "\" on this node is not the one that was requested"});
    if (!choose_places())
      return refuse({ec::unknown_partition, "topic \"" + topic_name() + "\" has partitions 0 to " +
                                                std::to_string(places.size() - 1) + " only"});
    if (const auto* why = not_ready(found); why && is_whole() && needs_opening())
      return refuse(*why);
    opening_since = now_of(*self).steady;
    for (std::uint32_t number = 0; number < places.size(); ++number)
      if (places[number].is_asked_for)
        open_first(number, found.partitions[number]);
    if (is_whole() || (args.producer.wait_max && args.producer.partitions.size() > 1))
      look_up_later();
    answer_if_settled();
  }

  void open_first(std::uint32_t number, const topic_view::place& partition) {
    if (!needs_opening()) {
      places[number].open = true;
      return take_place(number, partition);
    }
    if (!partition.leader) {
      const bool is_told_why = partition.out_of_service || is_known_elsewhere(partition);
      if (is_told_why || !is_whole())
        not_opened(number, is_told_why ? partition.why : without_leader(topic_name(), number));
      return;
    }
    bind(number, partition.leader);
    self->request(partition.leader, args.node->bounds.storage.request_timeout, atom::open_v,
                  args.producer.name, args.producer.instance, args.producer.take_over,
                  args.producer.named, args.producer.user)
        .then(
            [this, number](const opened_here& opened) { opened_at(number, opened); },
            [this, number](const caf::error& error) { not_opened_at(number, to_failure(error)); });
  }

  /// Partitions that are not open yet may still come.
  void go_on_opening(const topic_ptr& found) {
    const auto step = next_step({now_of(*self).steady - opening_since, args.producer.wait_max,
                                 is_whole(), std::ranges::any_of(places, &place::open)});
    if (step == opening_step::refuse)
      return refuse(last_refusal.value_or(without_leader(topic_name(), 0)));
    if (step == opening_step::answer) {
      for (std::uint32_t number = 0; number < places.size(); ++number)
        if (!is_settled(places[number]))
          not_opened(number, places[number].leader ? without_answer(topic_name(), number)
                                                   : without_leader(topic_name(), number));
      return answer_if_settled();
    }
    for (std::uint32_t number = 0; found && number < places.size(); ++number)
      if (!is_settled(places[number]) && !places[number].leader)
        open_first(number, found->partitions[number]);
    answer_if_settled();
    if (opening)
      look_up_later();
  }

  /// Whether the producer is to be open in every partition. Then a leaderless one is worth waiting
  /// for.
  [[nodiscard]] bool is_whole() const { return args.producer.partitions.empty(); }

  /// @returns false: the client asks for partitions that do not exist
  [[nodiscard]] bool choose_places() {
    if (is_whole())
      return true;
    for (auto& each : places) {
      each.is_asked_for = false;
      each.closed = {ec::bad_argument, "this producer was not opened for that partition"};
    }
    for (const auto number : args.producer.partitions) {
      if (number >= places.size())
        return false;
      places[number].is_asked_for = true;
      places[number].closed = {ec::none, {}};
    }
    return true;
  }

  /// The other partitions are open all the same, and the client asks for this one again.
  void not_opened(std::uint32_t number, const failure& why) {
    places[number].leader = partition_leader_actor{};
    places[number].open = false;
    places[number].closed = why;
  }

  void not_opened_at(std::uint32_t number, const failure& why) {
    if (!is_of_one_partition(why))
      return refuse(why);
    if (!opening || is_closed(places[number]))
      return; // the leader's end was heard of before, or the answer came too late
    last_refusal = why;
    if (is_whole()) {
      places[number].leader = partition_leader_actor{}; // the leader is looked up again
      return;
    }
    not_opened(number, without_leader(topic_name(), number));
    answer_if_settled();
  }

  void bind(std::uint32_t number, const partition_leader_actor& leader) {
    places[number].leader = leader;
    watch.add(*self, number, leader);
  }

  void opened_at(std::uint32_t number, const opened_here& opened) {
    auto& p = places[number];
    if (is_closed(p))
      return; // the client was told so, and asks for the partition again
    p.told = opened;
    p.open = true;
    answer_if_settled();
  }

  void answer_if_settled() {
    while (settled_once < places.size() && is_settled(places[settled_once]))
      ++settled_once;
    if (!opening || settled_once < places.size() || !std::ranges::all_of(places, is_settled))
      return;
    for (const auto& each : places)
      info.partitions.push_back({each.told.last,
                                 each.is_asked_for ? each.closed : failure{ec::none, {}},
                                 each.told.since, each.told.first_count});
    if (const auto why = pin_count(info, args.producer))
      return refuse(*why);
    opening = false;
    args.port->opened(args.opening, caf::actor_cast<caf::actor>(self), std::move(info));
  }

  [[nodiscard]] static bool is_closed(const place& p) { return p.closed.code != ec::none; }
  [[nodiscard]] static bool is_settled(const place& p) { return p.open || is_closed(p); }

  // ---- Batches ----------------------------------------------------------------------------------

  [[nodiscard]] std::optional<failure> refusal(std::uint32_t partition,
                                               const shared_bytes& batch) const {
    if (ending)
      return failure{ec::stopping, "the node is stopping; try another node, or try again later"};
    if (partition >= places.size())
      return failure{ec::unknown_partition, "topic \"" + topic_name() + "\" has partitions 0 to " +
                                                std::to_string(places.size() - 1) + ", not " +
                                                std::to_string(partition)};
    if (is_closed(places[partition]))
      return places[partition].closed;
    if (!places[partition].leader && places[partition].elsewhere)
      return places[partition].elsewhere;
    if (!places[partition].leader)
      return failure{ec::partition_offline,
                     partition_text(topic_name(), partition) + " has no leader now; try again"};
    if (is_kafka() && places[partition].leader.node() != self->node())
      return failure{ec::partition_offline, "another node leads the partition; send it there"};
    return beyond_limits(batch, args.producer.is_for_parts ? 0 : unanswered.size(), limits);
  }

  void turn_away(call_id call, const failure& why) const {
    ++args.node->figures->refused[static_cast<std::size_t>(why.code)];
    args.port->respond(call, why);
  }

  void publish(call_id call, routed_batch sent) {
    auto& [partition, number, previous, batch, is_prepared, routed_by] = sent;
    auto why = refusal(partition, batch);
    if (!why && is_prepared)
      why = bad_prepare(topic_name(), confirms);
    if (why)
      return turn_away(call, *why);
    if (intake) {
      const auto options = kafka::batch_options::from(number, previous);
      intake->add({call, partition, std::move(batch), options, now_of(*self).steady});
      return admit_waiting();
    }
    const auto opened = places[partition].told.opened;
    publish_request request{next_question++, args.producer.name, opened, number, previous};
    check_and_forward(call, std::move(request), std::move(sent));
  }

  void write_part(call_id call, const transaction_id& id, routed_batch sent) {
    if (const auto why = refusal(sent.partition, sent.bytes))
      return turn_away(call, not_applied(*why));
    publish_request request{next_question++, to_string(id), {id.home.topic.value}, {}, {}};
    check_and_forward(call, std::move(request), std::move(sent));
  }

  void check_and_forward(call_id call, publish_request&& request, routed_batch sent) {
    auto& batch = sent.bytes;
    request.is_prepared = sent.is_prepared;
    request.routed_by = sent.routed_by;
    if (const auto fine = complete_request(request, batch, limits, args.producer); !fine)
      return turn_away(call, fine.error());
    if (interceptor &&
        offered_bytes + plain_bytes_of(batch.view()) > args.node->bounds.net.connection_bytes_max)
      return turn_away(call,
                       {ec::overloaded,
                        "the batches that are waiting for the " + interceptor->title() +
                            " have reached what net.connection-bytes-max allows; try again later"});
    forward({call, sent.partition, request.messages}, std::move(request), std::move(batch));
  }

  void admit_waiting() {
    const auto now = now_of(*self).steady;
    while (offered_bytes < args.node->bounds.net.connection_bytes_max) {
      auto next = intake->take(now);
      if (!next)
        break;
      auto& [what, refused, request, ticket] = *next;
      if (const auto why =
              refused ? refused : refusal(what.partition, {})) { // the leader may be gone
        turn_away(what.call, *why);
        continue;
      }
      request.question = next_question++;
      asked waiting{what.call, what.partition, request.messages};
      waiting.ticket = std::move(ticket);
      forward(std::move(waiting), std::move(request), std::move(what.bytes));
    }
    if (const auto delay = intake->retry_delay(now);
        delay && !std::exchange(is_retry_scheduled, true))
      self->delayed_send(self, *delay, atom::publish_v);
  }

  void forward(asked waiting, publish_request&& request, shared_bytes batch) {
    const auto partition = waiting.partition;
    spare.insert(unanswered, request.question, std::move(waiting));
    if (interceptor)
      return offer(partition, std::move(request), batch);
    request.body = body_of(args.producer, request, std::move(batch), std::nullopt);
    pass_on(places[partition], std::move(request));
  }

  void pass_on(const place& to, publish_request&& request) {
    WAYBILL_ASSERT(to.leader && unanswered.contains(request.question)); // a call awaits the answer
    const auto from = caf::actor_cast<publisher_actor>(self);
    if (auto ticket = intake ? std::move(unanswered.at(request.question).ticket) : nullptr)
      return self->send(to.leader, atom::publish_v, from, std::move(request), std::move(ticket));
    self->send(to.leader, atom::publish_v, from, std::move(request));
  }

  // ---- Interceptors -----------------------------------------------------------------------------

  void offer(std::uint32_t partition, publish_request request, const shared_bytes& batch) {
    const auto plain = plain_batch(batch);
    WAYBILL_ASSERT(plain); // it was checked
    auto messages = read_batch(plain->view());
    WAYBILL_ASSERT(messages);
    const auto weight = parsed_weight(*messages) + plain->size();
    const auto what = interceptor->in_hand.hold(
        std::make_shared<const offered_batch>(topic_name(), partition, args.producer.name, *plain,
                                              *std::move(messages)),
        weight);
    const auto question = request.question;
    if (!what) {
      offers[partition].push_back({std::move(request), batch, {}, {}});
      return judged(partition, question, interceptor_is_full(*interceptor, topic_name()));
    }
    offered_bytes += plain->size();
    offers[partition].push_back({std::move(request), batch, *plain, what});
    const auto judge = interceptor->find<interceptor_actor>();
    if (!judge)
      return judged(partition, question, unjudged(*interceptor, topic_name(), "is restarting"));
    self->request(judge, args.node->bounds.extensions.interceptor_timeout, atom::intercept_v, what)
        .then(
            [this, partition, question](interception& answer) {
              tell_late(*self, *interceptor, args.node->bounds, timeliness::in_time);
              judged(partition, question, std::move(answer));
            },
            [this, partition, question](const caf::error& why) {
              const bool late = why == caf::sec::request_timeout;
              if (late)
                tell_late(*self, *interceptor, args.node->bounds, timeliness::late);
              judged(partition, question,
                     unjudged(*interceptor, topic_name(),
                              late ? "did not answer within extensions.interceptor-timeout"
                                   : "failed (" + to_failure(why).detail + ")"));
            });
  }

  template <class Answer>
  void judged(std::uint32_t partition, std::uint64_t question, Answer answer) {
    auto& queue = offers[partition];
    const auto found = std::ranges::find_if(
        queue, [question](const offered& each) { return each.request.question == question; });
    WAYBILL_ASSERT(found != queue.end() && !found->answer); // each offer is judged once
    if constexpr (std::is_same_v<Answer, failure>) {
      found->answer = interception::accept();
      found->request.refused = std::move(answer);
    } else {
      found->answer = std::move(answer);
    }
    while (!queue.empty() && queue.front().answer) {
      auto next = std::move(queue.front());
      queue.pop_front();
      WAYBILL_ASSERT(offered_bytes >= next.plain.size()); // the offer was counted
      offered_bytes -= next.plain.size();
      go_on(partition, next);
    }
    end_if_idle();
  }

  /// A refused batch goes to the leader too: it may repeat a batch that was taken before.
  void go_on(std::uint32_t partition, offered& what) {
    if (!unanswered.contains(what.request.question))
      return; // the leader has ended meanwhile, and the client knows
    const auto& p = places[partition];
    if (!p.leader) {
      const auto asked = unanswered.extract(what.request.question);
      return args.port->respond(
          asked.mapped().call,
          failure{ec::partition_offline,
                  partition_text(topic_name(), partition) + " has no leader now; try again"});
    }
    if (what.request.refused.code == ec::none)
      what.request.refused = carry_out(what);
    pass_on(p, std::move(what.request));
  }

  /// @returns why the batch is refused, if it is
  failure carry_out(offered& what) const {
    using verdict = interception::verdict;
    const auto& answer = *what.answer;
    switch (answer.what) {
    case verdict::accept:
      what.request.body = body_of(args.producer, what.request, what.batch, std::nullopt);
      return {ec::none, {}};
    case verdict::reject:
      return rejected_by(*interceptor, topic_name(),
                         cut_reason(answer.reason, args.node->bounds.delivery.reason_bytes_max));
    case verdict::change:
      break;
    }
    const auto kind = kind_of(what.request);
    auto changed = changed_batch(what.plain.view(), answer, kind, limits);
    if (!changed)
      return bad_change(*interceptor, topic_name(), changed.error());
    what.request.body =
        body_of(args.producer, what.request, shared_bytes{*std::move(changed)}, what.request.hash);
    return {ec::none, {}};
  }

  void count(const publish_outcome& outcome, const asked& what) const {
    auto& figures = *args.node->figures;
    if (const auto code = outcome.why.code; code != ec::none)
      figures.refused[static_cast<std::size_t>(code)] += code == ec::partitions_changed ? 0 : 1;
    else
      figures.confirmed(
          topic_name(), what.partition, outcome.first,
          std::chrono::duration_cast<microseconds>(std::chrono::steady_clock::now() - what.since));
  }

  void published(publish_outcomes& outcomes) {
    for (auto& outcome : outcomes)
      if (const auto found = unanswered.find(outcome.question); found != unanswered.end()) {
        const auto what = spare.take(unanswered, found);
        const auto& leader = places[what.partition].leader;
        outcome.elsewhere = leader && leader.node() != self->system().node();
        outcome.messages = outcome.why.code == ec::none ? what.messages : 0;
        count(outcome, what);
        args.port->respond(what.call, std::move(outcome));
      }
    end_if_idle();
  }

  // ---- Leaders that end -------------------------------------------------------------------------

  void leader_down(const caf::down_msg& down) {
    for (std::uint32_t number = 0; number < places.size(); ++number) {
      auto& p = places[number];
      if (p.leader.address() != down.source)
        continue;
      p.leader = partition_leader_actor{};
      if (opening && is_whole()) {
        p.open = false; // the next leader is looked up
        continue;
      }
      if (opening) {
        not_opened(number, without_leader(topic_name(), number));
        answer_if_settled();
        continue;
      }
      answer_for(number, {ec::not_leader, "the leader of " + partition_text(topic_name(), number) +
                                              " stopped before it responded; try again"});
    }
    end_if_idle();
    look_up_later();
  }

  void answer_for(std::uint32_t number, const failure& why) {
    std::erase_if(unanswered, [&](const auto& each) {
      if (each.second.partition == number)
        args.port->respond(each.second.call, why);
      return each.second.partition == number;
    });
  }

  void look_up_later() {
    if (!ending && !std::exchange(looking, true))
      self->delayed_send(self, look_up_again, atom::tick_v);
  }

  /// The new leader has this producer's opening in its log: nothing is opened again.
  void look_up() {
    const auto has_leader = [](const place& p) { return p.leader || is_closed(p); };
    if (!opening && std::ranges::all_of(places, has_leader)) {
      looking = false;
      return;
    }
    look_up_topic(
        self, args.node, topic_name(),
        [this, has_leader](const topic_ptr& found, const failure* why) {
          looking = false;
          if ((why && why->code == ec::unknown_topic) || (found && found->id != topic)) {
            const failure gone{ec::unknown_topic, "the topic \"" + topic_name() + "\" was deleted"};
            // Open calls get this answer too, and another partition's leader may still store them.
            return opening
                       ? refuse(gone)
                       : self->quit(to_error(unanswered.empty() ? gone : perhaps_applied(gone)));
          }
          if (opening)
            return go_on_opening(found);
          if (found)
            for (std::uint32_t number = 0; number < places.size(); ++number)
              take_place(number, found->partitions[number]);
          if (!std::ranges::all_of(places, has_leader))
            look_up_later();
        });
  }

  void take_place(std::uint32_t number, const topic_view::place& found) {
    auto& p = places[number];
    if (p.leader || !p.open)
      return;
    p.elsewhere =
        is_known_elsewhere(found) && !is_kafka() ? std::optional{found.why} : std::nullopt;
    if (found.leader)
      bind(number, found.leader);
    else if (found.out_of_service && needs_opening())
      p.closed = found.why;
  }

  // ---- The end ----------------------------------------------------------------------------------

  /// The batches that leaders have are still answered; then the session ends.
  void end() {
    if (opening)
      return refuse({ec::stopping, "the node is stopping; try another node, or try again later"});
    ending = true;
    end_if_idle();
  }

  /// The client's last call; its earlier calls are answered first.
  void close(call_id call) {
    closing = call;
    ending = true;
    end_if_idle();
  }

  void end_if_idle() {
    if (!ending || !unanswered.empty() || (intake && intake->retry_delay({})))
      return;
    if (closing)
      args.port->respond(*closing, done{});
    const failure stops{ec::stopping, "the node is stopping; try another node, or try again later"};
    self->quit(closing ? caf::error{} : to_error(stops));
  }
};

static producer_session_actor::behavior_type
producer_session(producer_session_actor::stateful_pointer<producer_session_state> self,
                 producer_session_args args) {
  auto& state = self->state;
  state.self = self;
  lent_thread::admit(*self);
  self->set_down_handler([&state](const caf::down_msg& down) { state.leader_down(down); });
  self->set_exit_handler([&state, self](const caf::exit_msg& m) {
    if (to_failure(m.reason).code == ec::stopping)
      return state.end();
    self->quit(m.reason);
  });
  state.start(std::move(args));
  return {
      [&state](atom::published, publish_outcomes& outcomes) { state.published(outcomes); },
      [&state](atom::publish, call_id call, std::uint32_t partition, batch_number number,
               batch_number previous, shared_bytes& batch) {
        state.publish(call, {partition, number, previous, std::move(batch)});
      },
      [&state](atom::prepare, call_id call, std::uint32_t partition, batch_number number,
               batch_number previous, shared_bytes& batch) {
        state.publish(call, {partition, number, previous, std::move(batch), true});
      },
      [&state](atom::publish, call_id call, routed_batch& sent) {
        state.publish(call, std::move(sent));
      },
      [&state](atom::prepare, call_id call, const transaction_id& id, routed_batch& sent) {
        state.write_part(call, id, std::move(sent));
      },
      [&state](atom::close, call_id call) { state.close(call); },
      [self](atom::vanished) { self->quit(); },
      [&state](atom::tick) { state.look_up(); },
      [&state](atom::publish) {
        state.is_retry_scheduled = false;
        state.admit_waiting();
        state.end_if_idle();
      },
  };
}

producer_session_actor spawn_producer_session(caf::actor_system& system,
                                              producer_session_args args) {
  return system.spawn(producer_session, std::move(args));
}

} // namespace waybill
