// Opens the hub, keeps a link to each node that the coordinator names, and answers greetings.
#include "actors/node/link_supervisor.hpp"

#include "actors/links/link_hub.hpp"
#include "actors/metadata/node_states.hpp"
#include "actors/node/node_link.hpp"
#include "actors/node/peer_relay.hpp"
#include "actors/peer_board.hpp"

#include <algorithm>
#include <map>

namespace waybill {

namespace {

constexpr milliseconds look_interval{100}; ///< for siblings that were started again
/// A node without a session is reported so long after its link was lost, unless it has ended.
constexpr milliseconds unlisted_report_duration{500};

} // namespace

node_greeting greeting_of(const node_context& node, caf::local_actor& self) {
  const auto partitions =
      find_role<partition_supervisor_actor>(self.system(), role::partition_supervisor);
  return {node.cluster_version, node.node, node.process, caf::actor_cast<peer_actor>(partitions)};
}

struct link_supervisor_state {
  static inline const char* name = "link-supervisor";

  struct other {
    node_record record; ///< empty if the node greeted before the coordinator named it
    node_link_actor link;
    peer_news news;         ///< the last
    bool is_listed = false; ///< it has a session with the coordinator
    milliseconds reported_until{};
  };

  link_supervisor_actor::stateful_pointer<link_supervisor_state> self;
  link_supervisor_args args;
  std::shared_ptr<link_hub> hub;
  peer_relay_actor relay;
  std::map<std::string, other> others;
  std::map<caf::actor_addr, std::string> guests; ///< links of nodes that have connected to this one
  caf::actor_addr partitions;                    ///< as it was when last looked at
  coordinator_actor records;
  node_states states;

  ~link_supervisor_state() {
    for (const auto& [peer, each] : others)
      caf::anon_send_exit(each.link, caf::exit_reason::user_shutdown);
    if (relay)
      caf::anon_send_exit(relay, caf::exit_reason::user_shutdown);
    if (hub)
      hub->stop(); // links hold the hub for a while
  }

  void start(link_supervisor_args a) {
    args = std::move(a);
    const auto listen = args.listen.empty() ? args.record.actors : args.listen;
    const auto at = *split_address(listen); // of this node's own configuration
    hub = link_hub::open(self->system(), at, options_of_hub());
    if (!hub)
      return self->quit(to_error(
          {ec::bad_argument, "cannot listen on node.actor-listen = " + listen +
                                 ": the port is in use, or the address is not this machine's"}));
    relay = spawn_peer_relay(self->system(), args.node);
    records = find_role<coordinator_actor>(self->system(), role::metadata);
    for (const auto prefix : {node_prefix, metadata::member_prefix})
      self->send(records, atom::follow_v, caf::actor_cast<record_follower_actor>(self),
                 std::string{prefix});
    announce();
    tick();
  }

  [[nodiscard]] link_hub_options options_of_hub() {
    auto& system = self->system(); // alarms can come while a far actor's handle is held
    return {.protocol = newest_cluster_version,
            .node = args.node->node,
            .cluster = args.cluster,
            .process = args.node->process.value,
            .bounds = args.node->bounds.links,
            .patience = args.node->cluster.session_timeout / 2,
            .door = caf::actor_cast<caf::strong_actor_ptr>(self),
            .interface = system.message_types<link_door_actor>(),
            .types = types_between_nodes(system),
            .alarms = alarms_to_desk(system),
            .terms = args.terms,
            .lowest_protocol = [node = args.node] { return node->cluster_version.load(); }};
  }

  /// A restarted partition supervisor is told the reachable nodes, and those nodes get its handle.
  void tick() {
    self->delayed_send(self, look_interval, atom::tick_v);
    const auto time = now_of(*self).steady;
    args.node->outages.note_running(
        time, time + std::max(2 * look_interval, args.node->cluster.session_timeout / 2));
    if (args.record != with_versions(args.record, *args.node)) // an upgrade has been finalized
      announce();
    end_removed_links();
    const auto now =
        find_role<partition_supervisor_actor>(self->system(), role::partition_supervisor);
    if (now)
      report_unlisted(now, time);
    if (!now || now.address() == partitions)
      return;
    const bool is_first = !partitions;
    partitions = now.address();
    for (auto& [peer, each] : others) {
      self->send(now, atom::peer_v, each.news);
      if (!is_first && each.link && connects_to(args.node->node, peer))
        begin_link(peer, each); // greets again
    }
    for (const auto& [guest, peer] : guests)
      if (const auto link = caf::actor_cast<caf::strong_actor_ptr>(guest))
        self->send(caf::actor_cast<node_link_actor>(link), atom::hello_v,
                   greeting_of(*args.node, *self));
  }

  /// Their consumers still create groups, and a node without a link to them cannot know that.
  void report_unlisted(const partition_supervisor_actor& own, milliseconds now) {
    for (auto& [peer, each] : others) {
      if (each.is_listed || each.news.now == peer_state::gone)
        continue;
      if (each.news.now == peer_state::up)
        each.reported_until = now + unlisted_report_duration;
      if (each.reported_until <= now)
        continue;
      self->send(own, atom::peer_v, peer, each.news.process.value);
      for (const auto& [receiver, link] : others)
        if (receiver != peer && link.news.partitions)
          self->send(link.news.partitions, atom::peer_v, peer, each.news.process.value);
    }
  }

  void announce() {
    args.record = with_versions(args.record, *args.node);
    self->request(records, caf::infinite, atom::announce_v, node_key(args.node->node),
                  to_text(args.record))
        .then([](done) {}, [](const caf::error&) {});
  }

  /// Its address may go to another machine. It is called again if it starts anew.
  void end_removed_links() {
    for (auto& [peer, each] : others)
      if (states.is_removed(peer) && each.link && !each.is_listed &&
          each.news.now != peer_news::state::up)
        self->send_exit(std::exchange(each.link, node_link_actor{}),
                        caf::exit_reason::user_shutdown);
  }

  void changed(const versioned_list& changes) {
    for (const auto& [key, stored] : changes) {
      const auto peer = key.substr(node_prefix.size());
      const auto record = parse_node_record(stored.value);
      if (const auto found = others.find(peer); found != others.end())
        found->second.is_listed = false;
      if (peer == args.node->node || stored.version == 0 || !record)
        continue; // a node that is gone is still called: perhaps only its session ended
      auto& each = others[peer];
      each.is_listed = true;
      if (each.link && each.record.process == record->process &&
          each.record.actors == record->actors)
        continue; // new versions are no reason to break a link
      each.record = *record;
      each.news.node = peer;
      args.node->peers->update(peer, {record->process});
      begin_link(peer, each);
    }
  }

  void begin_link(const std::string& peer, other& o) {
    if (o.link)
      self->send_exit(o.link, caf::exit_reason::user_shutdown);
    o.link =
        spawn_node_link(self->system(), {args.node, self, hub, peer, o.record, args.terms, relay});
    if (o.news.now == peer_news::state::up && o.news.process == o.record.process &&
        !connects_to(args.node->node, peer))
      self->send(o.link, atom::peer_v, o.news); // the node was faster than the coordinator
  }

  caf::result<node_greeting> hello(const node_greeting& from) {
    // Both are empty if the connection broke meanwhile.
    if (!self->current_sender() || !from.partitions)
      return to_error({ec::unreachable, "there is no link back to node " + from.node + " yet"});
    const auto guest = caf::actor_cast<caf::actor_addr>(self->current_sender());
    if (guests.insert_or_assign(guest, from.node).second)
      self->monitor(guest);
    tell({from.node, from.process, peer_news::state::up, from.partitions});
    if (const auto found = others.find(from.node); found != others.end() && found->second.link)
      self->send(found->second.link, atom::peer_v, found->second.news);
    return greeting_of(*args.node, *self);
  }

  /// The end of an old connection may be reported after the node has connected anew. Then this node
  /// has forgotten the guest, which greets again.
  caf::result<std::int64_t> ping() {
    if (!guests.contains(caf::actor_cast<caf::actor_addr>(self->current_sender())))
      return to_error({ec::unreachable, "node " + args.node->node +
                                            " has not received a handshake; send one first"});
    return static_cast<std::int64_t>(now_of(*self).wall.time_since_epoch().count());
  }

  void guest_down(const caf::actor_addr& guest) {
    const auto found = guests.extract(guest);
    if (!found)
      return;
    const auto& peer = found.mapped();
    if (std::ranges::any_of(guests, [&](const auto& each) { return each.second == peer; }))
      return; // the node has connected anew
    auto news = others[peer].news;
    news.now = peer_news::state::lost;
    news.partitions = peer_actor{};
    tell(news);
    if (others[peer].link)
      self->send(others[peer].link, atom::peer_v, news);
  }

  void tell(const peer_news& news) {
    others[news.node].news = news;
    if (news.now == peer_news::state::gone)
      args.node->peers->update(news.node, {news.process, true});
    if (const auto now =
            find_role<partition_supervisor_actor>(self->system(), role::partition_supervisor))
      self->send(now, atom::peer_v, news);
  }
};

static link_supervisor_actor::behavior_type
link_supervisor(link_supervisor_actor::stateful_pointer<link_supervisor_state> self,
                link_supervisor_args args) {
  auto& state = self->state;
  state.self = self;
  self->set_down_handler([&state](const caf::down_msg& down) { state.guest_down(down.source); });
  state.start(std::move(args));
  return {
      [&state](atom::changed, const std::string& prefix, const versioned_list& records) {
        if (prefix == node_prefix)
          state.changed(records);
        else
          state.states.take(records);
      },
      [](atom::session, coordinator_session) {},
      [&state](atom::hello, const node_greeting& from) { return state.hello(from); },
      [&state](atom::ping) { return state.ping(); },
      [&state](atom::join, const std::string& peer, std::uint64_t process) {
        if (const auto from = caf::actor_cast<peer_relay_actor>(state.self->current_sender()))
          caf::send_as(from, state.relay, atom::join_v, peer, process);
      },
      [&state](atom::peer, const peer_news& news) { state.tell(news); },
      [&state](atom::tick) { state.tick(); },
  };
}

link_supervisor_actor spawn_link_supervisor(caf::actor_system& system, link_supervisor_args args) {
  return system.spawn(link_supervisor, std::move(args));
}

} // namespace waybill
