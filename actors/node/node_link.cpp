// Dials and greets another node, pings it, and watches its clock.
#include "actors/node/node_link.hpp"

#include "actors/figures/figures_board.hpp"
#include "actors/limit_gauge.hpp"
#include "actors/node/link_supervisor.hpp"
#include "actors/rules/replication/upgrade.hpp"
#include "storage/model/backoff.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

namespace {

constexpr milliseconds dial_patience{500};
constexpr backoff pauses{milliseconds{50}, milliseconds{1'000}}; ///< between two attempts
constexpr milliseconds first_ping_after{200}, ping_interval{2'000};
constexpr milliseconds skew_max{2'000}; ///< of two nodes' clocks

} // namespace

struct node_link_state {
  static inline const char* name = "node-link";

  node_link_actor::stateful_pointer<node_link_state> self;
  node_link_args args;
  link_door_actor peer;   ///< of the other node, while this one has connected to it
  std::uint64_t line = 0; ///< the connection to the other node
  bool is_plain = false;  ///< that connection has no TLS
  /// Counts the tries to connect, successful or not. News of an earlier try is ignored.
  std::uint64_t attempt = 0;
  bool is_up = false;
  bool is_gone = false;            ///< as the supervisor was told
  std::optional<milliseconds> due; ///< the next step
  milliseconds pause = pauses.first;
  std::optional<standing_alarm> skew, refused, plain;

  ~node_link_state() {
    if (args.hub && peer)
      args.hub->end(line);
  }

  void start(node_link_args a) {
    args = std::move(a);
    skew.emplace(alarms_of(*self), "clock-skew", args.peer, alarm_level::warning);
    refused.emplace(alarms_of(*self), "peer-refused", args.peer, alarm_level::critical);
    plain.emplace(alarms_of(*self), "link-plain", args.peer, alarm_level::warning);
    next_step_after(milliseconds{0});
  }

  void tell(peer_news::state now, const peer_actor& partitions = {}) {
    is_gone = now == peer_news::state::gone;
    self->send(args.parent, atom::peer_v,
               peer_news{args.peer, args.record.process, now, partitions});
  }

  /// Replaces the step that was due next.
  void next_step_after(milliseconds span) {
    due = now_of(*self).steady + span;
    self->delayed_send(self, span, atom::tick_v);
  }

  void tick() {
    if (!due || now_of(*self).steady < *due)
      return;
    due.reset();
    if (is_up)
      return ping();
    auto called = dial(args.record.actors, dial_patience);
    if (called.state == port_state::refused && !is_gone)
      tell(peer_news::state::gone);
    if (!version()) // both nodes see this, whichever would connect
      refuse("node " + args.node->node + " uses cluster version " +
             std::to_string(args.node->cluster_version) + ", and node " + args.peer + " version " +
             std::to_string(args.record.protocol) +
             ": upgrade the older one to a release that supports its cluster's version");
    else if (auto why = args.terms.why_banned(args.peer))
      refuse(*std::move(why));
    else if (called.state == port_state::open && connects_to(args.node->node, args.peer))
      return connect(std::move(called.line));
    later();
  }

  [[nodiscard]] std::optional<std::uint32_t> version() const {
    return link_version({args.node->cluster_version, newest_cluster_version},
                        versions_of(args.record));
  }

  [[nodiscard]] result<far_door> greet(std::unique_ptr<link_stream> to) const {
    return args.hub->greet(std::move(to), args.peer,
                           self->system().message_types<link_door_actor>(), version().value_or(0));
  }

  /// @errors as `link_hub::greet`; `not_found`: the other node has no certificate
  [[nodiscard]] result<far_door> greet_over_tls(std::unique_ptr<link_stream> to) const {
    if (to->secure(args.terms.context(), args.peer, args.node->bounds.links.greeting_timeout))
      return greet(std::move(to));
    const auto code = to->has_found_no_tls()  ? ec::not_found
                      : to->refusal().empty() ? ec::unreachable
                                              : ec::version_unsupported;
    return failure{code, "node " + args.peer + ": " + to->refusal()};
  }

  /// A plain link ends as soon as a link with TLS stands. @returns whether that has happened
  bool change_to_tls() {
    if (!is_plain || !args.terms.context())
      return false;
    auto called = dial(args.record.actors, dial_patience);
    const auto found = called.line ? greet_over_tls(std::move(called.line)) : failure{};
    if (!found)
      return false;
    let_go();
    tell(peer_news::state::lost);
    is_up = is_plain = false;
    say_hello(*found);
    return true;
  }

  void refuse(std::string why) {
    if (!refused->is_raised())
      refused->raise(std::move(why));
  }

  void later() {
    next_step_after(pause);
    pause = pauses.after(pause);
  }

  /// @returns whether the number is that of the current connection
  [[nodiscard]] bool is_current(std::uint64_t number) const { return number == attempt; }

  void connect(std::unique_ptr<link_stream> to) {
    const bool has_keys = args.terms.context() != nullptr;
    const bool may_be_plain = args.terms.takes_plain || to->is_here();
    is_plain = !has_keys;
    auto found = has_keys ? greet_over_tls(std::move(to)) : greet(std::move(to));
    if (!found && has_keys && may_be_plain &&
        (found.error().code == ec::not_found ||
         (args.terms.takes_plain && found.error().code != ec::unreachable)))
      if (auto again = dial(args.record.actors, dial_patience); again.line) {
        is_plain = true;
        found = greet(std::move(again.line));
      }
    if (found)
      return say_hello(*found);
    if (found.error().code == ec::version_unsupported || found.error().code == ec::not_found)
      refuse(found.error().detail);
    later();
  }

  void say_hello(const far_door& found) {
    peer = caf::actor_cast<link_door_actor>(found.actor);
    line = found.link;
    ++attempt;
    self->monitor(peer);
    self->request(peer, args.node->cluster.session_timeout / 4, atom::hello_v,
                  greeting_of(*args.node, *self))
        .then(
            [this, number = attempt](const node_greeting& other) {
              if (!is_current(number))
                return;
              if (other.partitions)
                met(other);
              else
                greet_again(); // its partitions are starting, or the way to them broke
            },
            [this, number = attempt](const caf::error& why) {
              if (!is_current(number))
                return;
              if (const auto told = to_failure(why); told.code == ec::version_unsupported)
                refuse(told.detail);
              greet_again();
            });
  }

  void let_go() {
    ++attempt;
    if (const auto gone = std::exchange(peer, link_door_actor{})) {
      self->demonitor(gone.address());
      args.hub->end(line);
    }
  }

  void greet_again() {
    let_go();
    later();
  }

  void met(const node_greeting& other) {
    is_up = true;
    pause = pauses.first;
    args.record.process = other.process;
    if (refused->is_raised())
      refused->take_back("node " + args.peer + " and this node are compatible now");
    if (is_plain && args.terms.takes_plain && !plain->is_raised())
      plain->raise("the link to node " + args.peer + " has no TLS");
    else if (!is_plain && plain->is_raised())
      plain->take_back("the link to node " + args.peer + " has TLS now");
    tell(peer_news::state::up, other.partitions);
    if (args.relay)
      caf::send_as(args.relay, caf::actor_cast<link_supervisor_actor>(peer), atom::join_v,
                   args.node->node, args.node->process.value);
    next_step_after(first_ping_after);
  }

  /// Checks that the other node knows this connection too, and reads its clock. A late answer is
  /// ignored: the hub notices silence, and ends the connection.
  void ping() {
    if (!peer)
      return; // the other node has connected, and pings
    if (change_to_tls())
      return;
    const auto asked = now_of(*self).wall;
    self->request(peer, args.node->cluster.session_timeout, atom::ping_v)
        .then(
            [this, asked, number = attempt](std::int64_t theirs) {
              if (!is_current(number))
                return;
              const auto took = now_of(*self).wall - asked;
              if (took < skew_max) // else the time of the answer is unknown
                look_at_skew(wall_time{milliseconds{theirs}} - (asked + took / 2));
              next_step_after(ping_interval);
            },
            [this, number = attempt](const caf::error& why) {
              if (!is_current(number))
                return;
              if (why == caf::sec::request_timeout)
                next_step_after(ping_interval); // a slow line is busy
              else
                down();
            });
  }

  void look_at_skew(milliseconds ahead) {
    args.node->figures->tell_clock(args.peer, ahead);
    const bool is_off = std::chrono::abs(ahead) > skew_max;
    if (is_off && !skew->is_raised())
      skew->raise("the clock of node " + args.peer + " is " + std::to_string(ahead.count()) +
                  " ms ahead of this node's");
    else if (!is_off && skew->is_raised())
      skew->take_back("the clocks of node " + args.peer + " and this one agree again");
  }

  void down() {
    let_go();
    if (is_up)
      tell(peer_news::state::lost);
    lost();
  }

  void lost() {
    is_up = false;
    pause = pauses.first;
    next_step_after(milliseconds{0}); // the node's port shows whether its process has ended
  }

  /// News of a node that connects to this one. The supervisor knows it already, and an echo could
  /// overtake the news of a new connection.
  void heard(const peer_news& news) {
    if (news.now != peer_news::state::up)
      return lost();
    is_up = true;
    is_gone = false;
    if (refused->is_raised())
      refused->take_back("node " + args.peer + " has connected to this one");
  }
};

static node_link_actor::behavior_type
node_link(node_link_actor::stateful_pointer<node_link_state> self, node_link_args args) {
  auto& state = self->state;
  state.self = self;
  self->set_down_handler([&state](const caf::down_msg& down) {
    if (state.peer.address() == down.source)
      state.down();
  });
  state.start(std::move(args));
  return {
      [&state](atom::peer, const peer_news& news) { state.heard(news); },
      [&state](atom::hello, const node_greeting& other) {
        state.tell(peer_news::state::up, other.partitions);
      },
      [&state](atom::tick) { state.tick(); },
  };
}

node_link_actor spawn_node_link(caf::actor_system& system, node_link_args args) {
  return system.spawn<caf::detached>(node_link, std::move(args));
}

} // namespace waybill
