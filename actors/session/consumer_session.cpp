// The consumer session: joining, deliveries, credit, leaders that end, and leaving.
#include "actors/session/consumer_session.hpp"

#include "actors/session/consumer_checks.hpp"
#include "actors/session/consumer_partitions.hpp"
#include "actors/session/filter_checks.hpp"
#include "config/lent_thread.hpp"
#include "storage/model/assert.hpp"
#include "storage/model/backoff.hpp"

#include <algorithm>

namespace waybill {

namespace {

constexpr milliseconds rebalance_interval{50};
/// The interval after a credit smaller than the number of partitions has gone round in vain.
constexpr milliseconds idle_rebalance_interval{250};
/// How long a subscription with group settings waits for leaders that have not created its group.
constexpr milliseconds group_creation_timeout{5'000};
constexpr milliseconds look_up_pause_max{1'000};
/// Until a broadcast's group exists in a partition, other groups may settle its messages there.
constexpr milliseconds broadcast_look_up_pause_max{100};

} // namespace

struct consumer_session_state : consumer_partitions {
  static inline const char* name = "consumer-session";

  // ---- The beginning ----------------------------------------------------------------------------

  void start(consumer_session_args a) {
    args = std::move(a);
    is_paused = what().is_paused;
    if (const auto why = bad_subscription(what(), args.node->bounds.delivery))
      return refuse(*why);
    if (const auto why = bad_filter(what().settings.filter))
      return refuse(*why);
    look_up_topic(self, args.node, what().topic,
                  [this](const topic_ptr& found, const failure* why) {
                    if (why)
                      refuse(*why);
                    else
                      join_everywhere(*found);
                  });
  }

  void refuse(const failure& why) {
    if (!opening)
      return;
    opening = false;
    // Once leaders have been asked, one of them may have created the group.
    args.port->respond(args.opening, awaited_count == 0 ? why : perhaps_applied(why));
    self->quit(); // the joined leaders see the session end
  }

  void join_everywhere(const topic_view& found) {
    topic = found.id;
    places.resize(found.partitions.size());
    if (what().settings.is_broadcast)
      broadcast.emplace(places.size());
    granted = what().credit_messages;
    shares.emplace(places.size(), granted, what().credit_bytes);
    if (const auto* why = not_ready(found))
      return refuse(*why);
    opening_since = now_of(*self).steady;
    opens_by = opening_since + leader_wait;
    for (std::uint32_t number = 0; number < places.size(); ++number) {
      const auto& partition = found.partitions[number];
      awaited_count += partition.leader || !partition.out_of_service;
      if (partition.leader)
        join(number, partition.leader);
      else
        look_up_soon();
    }
    arm_tick();
  }

  void join(std::uint32_t number, const partition_leader_actor& leader) {
    WAYBILL_ASSERT(!places[number].leader && !places[number].joined); // one leader at a time
    places[number].leader = leader;
    numbers[leader.address()] = number;
    watch.add(*self, number, leader);
    ask_to_join(number);
  }

  void ask_to_join(std::uint32_t number) {
    const auto leader = places[number].leader;
    const auto share = is_paused ? credit_share{} : shares->share(number);
    auto request = join_request_of(what(), args.consumer);
    request.credit_messages = share.messages;
    request.credit_bytes = share.bytes;
    request.lease_min = lease;
    request.routed_by = static_cast<std::uint32_t>(places.size());
    request.is_sole = what().is_sole && !is_paused;
    if (broadcast)
      broadcast->prepare(number, request, now_of(*self).steady);
    const auto receiver = caf::actor_cast<receiver_actor>(self);
    const auto on_joined = [this, number, leader](const join_result& told) {
      group_age = std::min(group_age.value_or(told.age), told.age);
      history_left += told.history;
      const bool is_reported = told.created && what().settings.any();
      if (is_reported && opening)
        created.insert(number);
      else if (is_reported)
        args.port->group_created(what().subscription, number);
      if (places[number].leader == leader) // else the leader has ended meanwhile
        joined(number, told);
    };
    const auto on_error = [this, number, leader](const caf::error& error) {
      if (places[number].leader == leader)
        not_joined(number, to_failure(error));
    };
    self->request(leader, patience(), atom::subscribe_v, receiver, request)
        .then(on_joined, on_error);
  }

  void create_where_missing() {
    for (const auto number : broadcast->stop_asking())
      ask_to_join(number);
  }

  void create_unless_asking() {
    if (broadcast && !broadcast->awaits_answers())
      create_where_missing();
  }

  void joined(std::uint32_t number, const join_result& told) {
    if (broadcast)
      broadcast->joined(number, told, now_of(*self).steady);
    create_unless_asking();
    joined_count += !std::exchange(places[number].joined, true);
    if (opening) // the leaders differ while the policy changes, and each grants at least this
      lease = lease > milliseconds{0} ? std::min(lease, told.lease) : told.lease;
    if (!opening)
      tell(number, shares->share(number)); // the share may have changed by now
    else if (joined_count >= awaited_count)
      open_unless_awaited(now_of(*self).steady);
  }

  /// A group with settings must exist wherever there is a leader: a broadcast would miss what is
  /// published there after the opening.
  void open_unless_awaited(milliseconds now) {
    if (broadcast)
      create_where_missing();
    const auto awaited =
        std::ranges::find_if(places, [](const place& p) { return p.leader && !p.joined; });
    if (what().settings.any() && awaited != places.end()) {
      if (now - opening_since >= group_creation_timeout)
        return refuse(not_created(what(), static_cast<std::uint32_t>(awaited - places.begin())));
      opens_by = now + look_up_again;
    } else if (joined_count > 0 && awaited != places.end() && now < silence_noticed_at()) {
      opens_by = silence_noticed_at();
    } else if (joined_count == 0) {
      refuse(last_refusal.value_or(
          failure{ec::not_leader, "no leader of \"" + what().topic + "\" responds; try again"}));
    } else {
      open();
    }
  }

  /// Opens with the partitions that have a leader. The rest are joined as soon as they have one.
  void open() {
    if (!std::exchange(opening, false))
      return;
    opens_by.reset();
    if (broadcast)
      broadcast->began(opening_since);
    args.port->opened(args.opening, caf::actor_cast<caf::actor>(self),
                      subscription_info{lease,
                                        static_cast<std::uint32_t>(places.size()),
                                        topic,
                                        {created.begin(), created.end()},
                                        history_left});
    for (auto& early : waiting)
      args.port->deliver(what().subscription, std::move(early));
    waiting.clear();
    arm_tick(); // with less credit than partitions, some have none yet
  }

  void not_joined(std::uint32_t number, const failure& why) {
    if (broadcast && opening && why.code == ec::unknown_group) {
      broadcast->is_missing(number);
      return create_unless_asking();
    }
    if (why.code == ec::limit_reached || why.code == ec::unknown_topic ||
        why.code == ec::bad_argument || (opening && !is_of_one_partition(why)))
      return give_up(why);
    last_refusal = why;
    if (why.code == ec::timed_out)
      await_notice_of_loss();
    lost(number);
  }

  // ---- Deliveries and their settlement ----------------------------------------------------------

  void deliver(chunks& what_came) {
    for (auto& c : what_came) {
      if (!what().accepts_compressed)
        make_plain(c);
      const auto taken = places[c.partition].held.add(c.messages);
      shares->delivered(c.partition, taken.messages, taken.bytes);
    }
    if (opening)
      waiting.push_back(std::move(what_came));
    else
      args.port->deliver(what().subscription, std::move(what_came));
    fruitless_rounds = 0;
    arm_tick();
  }

  void settle(call_id call, std::uint32_t partition, settle_request& request) {
    heard();
    if (partition >= places.size())
      return args.port->respond(call, beyond_partitions(what().topic, places.size(), partition));
    if (const auto why = bad_settlement(request, args.node->bounds.delivery))
      return args.port->respond(call, *why);
    auto& p = places[partition];
    if (!p.joined || ending || request.ranges.empty()) // a leader that was left does not answer
      return args.port->respond(call, settle_outcome{0, {ec::none, {}}, request.ranges});
    WAYBILL_ASSERT(p.leader); // a joined partition has a leader to answer the call
    request.question = next_question++;
    request.consumer = args.consumer;
    const bool releases = request.kind != settle_kind::extend;
    unanswered.emplace(request.question, asked{call, partition, request.ranges, releases});
    if (releases) // now, since the answer is slow if a partition waits for replicas
      release(partition, request.ranges);
    self->send(p.leader, atom::settle_v, std::move(request));
  }

  void settled(settle_outcomes& outcomes) {
    for (auto& outcome : outcomes)
      if (outcome.question == 0) {
        ran_out(outcome.lost);
      } else if (const auto found = unanswered.extract(outcome.question)) {
        const auto& a = found.mapped();
        if (a.releases)
          settled_at(a.partition, a.ranges, outcome.lost);
        args.port->respond(a.call, std::move(outcome));
      }
    end_if_idle();
    arm_tick();
  }

  // ---- Credit -----------------------------------------------------------------------------------

  void credit(call_id call, std::uint32_t messages, std::uint64_t bytes) {
    if (const auto why = bad_credit(messages, bytes, args.node->bounds.delivery))
      return args.port->respond(call, *why);
    heard();
    granted = messages;
    shares->resize(messages, bytes);
    if (std::exchange(is_paused, false) || places.size() == 1)
      for (std::uint32_t number = 0; number < places.size(); ++number)
        tell(number, shares->share(number));
    rebalance();
    arm_tick();
    args.port->respond(call, done{});
  }

  void pause(call_id call) {
    is_paused = true;
    ask_every_leader([this, call] { args.port->respond(call, done{}); }, atom::credit_v,
                     args.consumer, std::uint32_t{0}, std::uint64_t{0});
  }

  /// Asks one partition after the other, until one has a message.
  /// @param none the answer if none has: "no message" holds only if every leader says so
  void take(call_id call, std::size_t left, session_answer none) {
    if (left == 0)
      return args.port->respond(call, std::move(none));
    const auto number = (what().first_asked + takes_from++) % places.size();
    const auto& p = places[number];
    if (!p.joined || ending)
      return take(call, left - 1,
                  failure{ec::not_leader,
                          "a partition of \"" + what().topic + "\" has no leader now; try again"});
    self->request(p.leader, patience(), atom::take_v, args.consumer)
        .then(
            [this, call, left, none](const taken_message& told) {
              if (told.offset)
                args.port->respond(call, told);
              else
                take(call, left - 1, none);
            },
            [this, call](const caf::error& why) { args.port->respond(call, to_failure(why)); });
  }

  /// One tick serves all deadlines.
  void arm_tick() {
    if (ending)
      return;
    if (!rebalances_at && !opening && !is_paused && places.size() > 1 && shares->wanting())
      rebalances_at = now_of(*self).steady + (fruitless_rounds * granted > 4 * places.size()
                                                  ? idle_rebalance_interval
                                                  : rebalance_interval);
    std::optional<milliseconds> next;
    for (const auto& each : {rebalances_at, looks_at, opens_by})
      if (each && (!next || *each < *next))
        next = each;
    if (!next || (ticks_at && *ticks_at <= *next))
      return;
    ticks_at = next;
    self->delayed_send(self, std::max(milliseconds{0}, *next - now_of(*self).steady), atom::tick_v);
  }

  void tick() {
    const auto now = now_of(*self).steady;
    if (!ticks_at || now < *ticks_at)
      return; // another tick will come
    ticks_at.reset();
    if (opens_by && *opens_by <= now) {
      opens_by.reset();
      if (opening)
        open_unless_awaited(now);
    }
    if (looks_at && *looks_at <= now) {
      looks_at.reset();
      look_up_lost();
    }
    if (rebalances_at && *rebalances_at <= now) {
      rebalances_at.reset();
      ++fruitless_rounds;
      rebalance();
    }
    arm_tick();
  }

  // ---- Leaders that end -------------------------------------------------------------------------

  void leader_down(const caf::down_msg& down) {
    if (const auto found = numbers.find(down.source); found != numbers.end()) {
      look_up_pause = look_up_again; // the next leader begins soon
      looks_at.reset();
      await_notice_of_loss();
      lost(found->second);
    }
  }

  /// The new leader redelivers the messages that were out here, so none can be settled any more.
  void lost(std::uint32_t number) {
    auto& p = places[number];
    const bool had_some =
        !p.held.empty() || std::ranges::any_of(unanswered, [number](const auto& each) {
          return each.second.partition == number && each.second.releases;
        });
    if (opening)
      for (auto& early : waiting)
        std::erase_if(early, [number](const chunk& each) { return each.partition == number; });
    else if (had_some)
      args.port->leases_ended(what().subscription, number);
    numbers.erase(p.leader.address());
    p.leader = partition_leader_actor{};
    joined_count -= std::exchange(p.joined, false);
    if (broadcast)
      broadcast->lost_leader(number);
    create_unless_asking();
    p.held.clear();
    lapsed.erase(number);
    shares->forgotten(number);
    std::erase_if(unanswered, [&](const auto& each) {
      const auto& a = each.second;
      if (a.partition == number)
        args.port->respond(a.call, settle_outcome{0, {ec::none, {}}, a.ranges});
      return a.partition == number;
    });
    look_up_soon();
    arm_tick();
    end_if_idle();
  }

  /// Looks up the partitions without a leader, as long as there are any. Even a partition with a
  /// damaged copy may get another leader.
  void look_up_lost() {
    if (ending || (numbers.size() == places.size() && !has_grown))
      return;
    look_up_topic(
        self, args.node, what().topic, [this](const topic_ptr& found, const failure* why) {
          if ((why && why->code == ec::unknown_topic) || (found && found->id != topic))
            return give_up({ec::unknown_topic, "the topic \"" + what().topic + "\" was deleted"});
          if (found)
            for (const auto& each : found->partitions)
              if (is_known_elsewhere(each))
                return give_up(each.why);
          if (found)
            add_places(found->partitions.size());
          for (std::uint32_t number = 0; found && number < places.size(); ++number)
            if (!places[number].leader && found->partitions[number].leader)
              join(number, found->partitions[number].leader);
          if (numbers.size() == places.size() && !has_grown)
            return arm_tick();
          const bool hurries = broadcast && broadcast->is_incomplete();
          const backoff pauses{look_up_again,
                               hurries ? broadcast_look_up_pause_max : look_up_pause_max};
          look_up_pause = pauses.after(look_up_pause);
          look_up_soon();
          arm_tick();
        });
  }

  /// Open calls get this answer too, and their leaders may still apply them.
  void give_up(const failure& why) {
    if (opening)
      return refuse(why);
    self->quit(to_error(unanswered.empty() ? why : perhaps_applied(why)));
  }

  // ---- The end ----------------------------------------------------------------------------------

  void leave(leaving how, std::function<void()> then) {
    ending = true;
    ask_every_leader(std::move(then), atom::leave_v, args.consumer, how);
  }

  /// The client's last call; its earlier calls are answered first.
  void close(call_id call) {
    closing = call;
    leave_closed();
  }

  void leave_closed() {
    leave(leaving::closed, [this] {
      has_left = true;
      end_if_idle();
    });
  }

  /// Earlier acks are answered first; otherwise the client would take them for lost.
  void end_if_idle() {
    if (!has_left || !unanswered.empty())
      return;
    if (closing)
      args.port->respond(*closing, done{});
    const failure stops{ec::stopping, "the node is stopping; try another node, or try again later"};
    self->quit(closing ? caf::error{} : to_error(stops));
  }

  /// The client has gone, but its gateway may wait for the answers to its last calls.
  void vanish() {
    leave(leaving::vanished, [this] {
      for (const auto& [question, each] : unanswered)
        args.port->respond(each.call, failure{ec::timed_out, "the consumer has disconnected"});
      self->quit();
    });
  }

  void stop() {
    if (opening)
      return refuse({ec::stopping, "the node is stopping; try another node, or try again later"});
    leave_closed();
  }
};

static consumer_session_actor::behavior_type
consumer_session(consumer_session_actor::stateful_pointer<consumer_session_state> self,
                 consumer_session_args args) {
  auto& state = self->state;
  state.self = self;
  lent_thread::admit(*self);
  self->set_down_handler([&state](const caf::down_msg& down) { state.leader_down(down); });
  self->set_exit_handler([&state, self](const caf::exit_msg& m) {
    if (to_failure(m.reason).code == ec::stopping)
      return state.stop();
    self->quit(m.reason);
  });
  state.start(std::move(args));
  return {
      [&state](atom::deliver, chunks& what) { state.deliver(what); },
      [&state](atom::settled, settle_outcomes& outcomes) { state.settled(outcomes); },
      [&state](atom::ended, std::uint32_t, const caf::error& e) { state.give_up(to_failure(e)); },
      [&state](atom::settle, call_id call, std::uint32_t partition, settle_request& request) {
        state.settle(call, partition, request);
      },
      [&state](atom::credit, call_id call, std::uint32_t messages, std::uint64_t bytes) {
        state.credit(call, messages, bytes);
      },
      [&state](atom::pause, call_id call) { state.pause(call); },
      [&state](atom::take, call_id call) {
        state.take(call, state.places.size(), taken_message{});
      },
      [&state](atom::close, call_id call) { state.close(call); },
      [&state](atom::vanished) { state.vanish(); },
      [&state](atom::changed, topic_id which) {
        state.has_grown |= which == state.topic;
        state.look_up_lost();
      },
      [&state](atom::tick) { state.tick(); },
  };
}

consumer_session_actor spawn_consumer_session(caf::actor_system& system,
                                              consumer_session_args args) {
  return system.spawn(consumer_session, std::move(args));
}

} // namespace waybill
