// Follows whichever actor is the coordinator now, and carries the requests of the node's parts.
#include "actors/metadata/metadata_actor.hpp"

#include "actors/metadata/metadata_state.hpp"
#include "actors/metadata/rows.hpp"
#include "storage/model/assert.hpp"

namespace waybill {

namespace {

using request_kind = metadata_request::kind;

constexpr milliseconds metadata_tick_interval{50};

versioned_list to_versioned(metadata::record_news news) {
  versioned_list all;
  all.reserve(news.size());
  for (auto& [key, each] : news)
    all.emplace_back(std::move(key), versioned_record{each.version, std::move(each.text)});
  return all;
}

} // namespace

metadata_state::metadata_state(metadata_actor::pointer self, context_ptr node, metadata_start start)
    : self_{self}, node_{std::move(node)}, rules_{std::move(start.rules)},
      paused_until_{now_of(*self).steady + (start.paused_until - now_of(*self).wall)},
      pause_line_{std::move(start.pause_line)}, subscribers_{[this](const std::string& prefix) {
        return listing(prefix);
      }},
      leases_{
          self, node_, {rules_, subscribers_, [this] { renew_lease(); }, [this] { publish(); }}},
      routes_lost_{alarms_of(*self), "amqp-routes-lost", node_->node, alarm_level::critical},
      unconfirmed_{alarms_of(*self), "metadata-unconfirmed", node_->node, alarm_level::warning} {
  for (const auto& each : metadata::all_rows())
    prefixes_[std::string{each.prefix}] = false;
  if (is_clustered())
    prefixes_[std::string{node_prefix}] = false;
}

metadata_state::~metadata_state() {
  for (const auto& each : open_)
    each->answer(failure{ec::stopping, "the node is stopping"});
}

void metadata_state::open_request::answer(const result<versioned_record>& with) {
  if (const auto handler = std::exchange(then, nullptr))
    handler(with);
}

// ---- The coordinator ----------------------------------------------------------------------------

void metadata_state::tick() {
  self_->delayed_send(self_, metadata_tick_interval, atom::tick_v);
  find_coordinator();
  const auto now = now_of(*self_).steady;
  for (const auto& each : open_)
    if (each->deadline <= now)
      each->answer(failure{ec::timed_out, (is_clustered() ? "ZooKeeper" : "the node's store") +
                                              std::string{" did not answer in time; the request "
                                                          "may have taken effect, or still will: "
                                                          "try again"}});
  for (auto* const list : {&open_, &held_, &unstored_})
    std::erase_if(*list, [](const request_ptr& each) { return !each->then; });
  if (!pause_line_.empty() && has_room())
    store(std::exchange(pause_line_, {}), [] {});
  publish();
  look_at_alarms();
  if (has_work() || rules_.has_new_covers() || (records().has_unstored() && has_room()))
    begin_step();
}

/// A coordinator that was started again knows no followers and no announcements.
void metadata_state::find_coordinator() {
  const auto found = find_role<coordinator_actor>(self_->system(), role::coordinator);
  if (!found || found == coordinator_)
    return;
  interrupt();
  coordinator_ = found;
  self_->monitor(found);
  for (const auto& [prefix, is_listed] : std::exchange(prefixes_, {}))
    subscribe_to(prefix);
  for (const auto& [key, value] : std::exchange(announced_, {}))
    announce(key, value);
}

void metadata_state::subscribe_to(const std::string& prefix) {
  if (prefix != doubt_prefix && prefixes_.try_emplace(prefix, false).second && coordinator_)
    self_->send(coordinator_, atom::follow_v, caf::actor_cast<record_follower_actor>(self_),
                prefix);
}

void metadata_state::announce(const std::string& key, std::string value) {
  announced_[key] = value;
  if (coordinator_) // it waits for ZooKeeper as long as it takes
    when_answered<void>(
        self_->request(coordinator_, caf::infinite, atom::announce_v, key, std::move(value)),
        [](const result<void>&) {});
}

void metadata_state::lose(const caf::actor_addr& who) {
  if (coordinator_ && who == coordinator_.address())
    return interrupt();
  followers_.erase(who);
  subscribers_.remove(who);
}

void metadata_state::interrupt() {
  ++interruptions_;
  is_repaired_ = false;
  rules_.interrupt();
  leases_.interrupt();
  for (auto* const list : {&unstored_, &storing_})
    for (const auto& each : std::exchange(*list, {}))
      each->answer(failure{ec::timed_out, "the coordinator has not confirmed the change"});
}

void metadata_state::session(coordinator_session now) {
  is_up_ = now == coordinator_session::up;
  if (is_up_)
    leases_.connect();
  else
    interrupt();
  for (const auto& [address, who] : followers_)
    self_->send(who, atom::session_v, now);
  publish();
  begin_step();
}

void metadata_state::changed(const std::string& prefix, versioned_list changes) {
  if (self_->current_sender() != caf::actor_cast<caf::strong_actor_ptr>(coordinator_))
    return;
  const bool is_listing = !std::exchange(prefixes_[prefix], true);
  if (!records().row_of(prefix)) {
    if (is_listing)
      changes = relayed_.take_listing(prefix, std::move(changes));
    else
      relayed_.take(changes);
    if (prefix == node_prefix)
      note_running();
    return publish(std::move(changes));
  }
  metadata::record_news news;
  for (auto& [key, each] : changes)
    news.emplace_back(std::move(key),
                      metadata::coordinator_record{each.version, std::move(each.value)});
  if (is_listing)
    rules_.take_listing(prefix, std::move(news));
  else
    rules_.take(news);
  publish();
  if (!is_step_due_ && has_work())
    begin_step();
}

void metadata_state::note_running() {
  auto found = metadata::running_peers::none;
  const auto running = relayed_.list(std::string{node_prefix}).value_or(versioned_list{});
  leases_.set_running(running);
  for (const auto& [key, each] : running)
    if (const auto record = parse_node_record(each.value); record && key != node_key(node_->node))
      found = metadata::running_peers::some;
  rules_.set_running(found);
}

// ---- Subscribers --------------------------------------------------------------------------------

metadata_status metadata_state::status() const {
  const auto found = rules_.status();
  return {found, is_up_, found.is_confirmed && now_of(*self_).steady >= paused_until_};
}

std::optional<versioned_list> metadata_state::listing(const std::string& prefix) const {
  if (prefix == doubt_prefix)
    return could_discard_ ? versioned_list{} : versioned_list{{std::string{doubt_key}, {1, "1"}}};
  const auto* const of = rules_.records().row_of(prefix);
  if (!of)
    return relayed_.list(prefix);
  if (!is_listed_ || (of->is_frozen_in_recovery && !rules_.records().is_in_step()))
    return std::nullopt;
  return to_versioned(rules_.records().list(prefix));
}

/// A pause of discards ends only after the changes that come with its end.
void metadata_state::publish(versioned_list changes) {
  const auto now = status();
  for (auto& each : to_versioned(leases_.take_news()))
    changes.push_back(std::move(each));
  subscribers_.send(changes, now);
  if (std::exchange(could_discard_, now.may_discard) != now.may_discard)
    subscribers_.send({{std::string{doubt_key}, {now.may_discard ? 0u : 1u, "1"}}}, now);
  leases_.work();
}

/// A user's record from another node goes to the disk at once, as one's own does.
void metadata_state::receive(const std::string& bytes) {
  leases_.receive(bytes);
  if (is_up_ || !has_room())
    return;
  if (auto lines = records().take_urgent(); !lines.empty())
    store(std::move(lines), [] {});
}

void metadata_state::follow(const record_follower_actor& who, const std::string& prefix) {
  if (followers_.try_emplace(who.address(), who).second) {
    self_->monitor(who);
    self_->send(who, atom::session_v, is_up_ ? coordinator_session::up : coordinator_session::down);
  }
  subscribe_to(prefix);
  subscribers_.add(
      prefix,
      [this, who, prefix](metadata_news news) {
        self_->send(who, atom::changed_v, prefix, std::move(news.records));
      },
      who.address());
  publish();
}

// ---- Requests -----------------------------------------------------------------------------------

void metadata_state::call(const metadata_call& what) {
  if (what.news) {
    subscribe_to(what.request.key);
    subscribers_.add(what.request.key, what.news);
    return publish();
  }
  if (what.resume)
    return what.resume();
  if (what.request.what == request_kind::propagate)
    return leases_.propagate(what.then);
  if (what.request.what == request_kind::lease)
    return leases_.await_lease(what.then);
  if (what.request.what == request_kind::resign) {
    leases_.resign();
    return what.then(versioned_record{});
  }
  if (is_up_)
    return ask(what.request, what.then);
  what.then(failure{ec::unreachable, "this node cannot reach the coordinator, which stores users, "
                                     "exchanges and queues; try again"});
}

void metadata_state::ask(const metadata_request& request, answer_to<versioned_record> then) {
  const auto open = open_.emplace_back(std::make_shared<open_request>(
      open_request{request, std::move(then), now_of(*self_).steady + request.timeout}));
  // On a single node a repair may wait for disk space, which a deletion is about to make.
  if (is_repaired_ || (!is_clustered() && is_listed_))
    run(open);
  else
    held_.push_back(open);
}

void metadata_state::run(const request_ptr& open) {
  const auto& request = open->request;
  if (!open->then)
    return;
  switch (request.what) {
  case request_kind::get:
    if (records().is_deleted(metadata::id_in_evidence_key(request.key)))
      return open->answer(versioned_record{1, "deleted"});
    return when_answered<versioned_record>(
        self_->request(coordinator_, request.timeout, atom::get_v, request.key),
        [open](const result<versioned_record>& found) { open->answer(found); });
  case request_kind::put:
    return put(open);
  case request_kind::flush:
    return when_answered<void>(
        self_->request(coordinator_, request.timeout, atom::flush_v, request.key),
        [open](const result<void>& flushed) {
          open->answer(flushed ? result<versioned_record>{versioned_record{}} : flushed.error());
        });
  default:
    WAYBILL_ASSERT(request.what == request_kind::store);
    unstored_.push_back(open);
    return begin_step();
  }
}

void metadata_state::put(const request_ptr& open) {
  const auto& [what, key, over, timeout] = open->request;
  auto text = records().stamped(key, over.value, now_of(*self_).wall);
  const auto written = [this, open, text](const result<versioned_record>& after) {
    if (!after || after->value != text)
      return open->answer(after);
    records().offer(open->request.key, text);
    publish();
    const versioned_record as_asked{after->version, open->request.over.value};
    const auto* const of = records().row_of(open->request.key);
    if (!of || of->missing == metadata::absence::deletion || !has_room())
      return open->answer(as_asked);
    store(records().take_urgent(), [open, as_asked] { open->answer(as_asked); });
  };
  when_answered<versioned_record>(
      self_->request(coordinator_, timeout, atom::put_v, key, over.version, std::move(text)),
      written);
}

void metadata_state::list(const std::string& prefix, answer_to<versioned_list> then) {
  if (!records().row_of(prefix))
    return when_answered<versioned_list>(
        self_->request(coordinator_, step_timeout(), atom::list_v, prefix), std::move(then));
  ask({request_kind::flush, prefix, {}, request_timeout()},
      [this, prefix, then = std::move(then)](const result<versioned_record>& flushed) {
        if (!flushed)
          return then(flushed.error());
        if (auto all = listing(prefix))
          return then(*std::move(all));
        then(failure{ec::overloaded, "the nodes are restoring what ZooKeeper has lost; try again"});
      });
}

namespace {

metadata_actor::behavior_type
serve_metadata(metadata_actor::stateful_pointer<state_holder<metadata_state>> self,
               context_ptr node, const std::shared_ptr<metadata_start>& start) {
  auto& state = self->state.held.emplace(self, std::move(node), std::move(*start));
  self->set_down_handler([&state](const caf::down_msg& down) { state.lose(down.source); });
  state.tick();
  const auto ask = [self, &state](metadata_request request) {
    request.timeout = state.request_timeout();
    return answer_later<versioned_record>(self, [&](auto answer) { state.ask(request, answer); });
  };
  return {
      [ask](atom::get, const std::string& key) {
        return ask({request_kind::get, key});
      },
      [ask](atom::put, const std::string& key, std::uint64_t over, const std::string& value) {
        return ask({request_kind::put, key, {over, value}});
      },
      [self, &state](atom::list, const std::string& prefix) {
        return answer_later<versioned_list>(self, [&](auto answer) { state.list(prefix, answer); });
      },
      [&state](atom::follow, const record_follower_actor& who, const std::string& prefix) {
        state.follow(who, prefix);
      },
      [self, &state](atom::flush, const std::string& prefix) {
        return answer_later<void>(self, [&](const answer_to<void>& answer) {
          state.ask({request_kind::flush, prefix, {}, state.request_timeout()},
                    [answer](const auto& got) { answer(got ? result<void>{} : got.error()); });
        });
      },
      [&state](atom::announce, const std::string& key, std::string& value) {
        state.announce(key, std::move(value));
        return done{};
      },
      [&state](atom::changed, const std::string& prefix, versioned_list& records) {
        state.changed(prefix, std::move(records));
      },
      [&state](atom::session, coordinator_session now) { state.session(now); },
      [&state](const metadata_call_ptr& what) { state.call(*what); },
      [&state](atom::deliver, const std::string& bytes) { state.receive(bytes); },
      [&state](atom::tick) { state.tick(); },
      [&state](atom::replay) { state.begin_step(); },
  };
}

} // namespace

metadata_actor spawn_metadata_actor(caf::actor_system& system, context_ptr node) {
  const auto start = std::make_shared<metadata_start>(read_metadata(*node));
  node->restored = start->restored;
  if (node->cluster.is_clustered && node->has_version(cluster_version_0_4))
    node->serves_until = milliseconds{};
  return system.spawn<caf::detached>(serve_metadata, std::move(node), start);
}

struct metadata_client::replica {
  caf::actor actor;
};

metadata_client::metadata_client(caf::actor_system& system)
    : replica_{std::make_shared<const replica>(
          replica{find_role<caf::actor>(system, role::metadata)})} {}

void metadata_client::subscribe(std::string_view prefix, news_handler handler) const {
  caf::anon_send(replica_->actor, std::make_shared<const metadata_call>(metadata_call{
                                      {.key = std::string{prefix}}, {}, std::move(handler)}));
}

void metadata_client::ask(metadata_request request, answer_handler then) const {
  caf::anon_send(replica_->actor, std::make_shared<const metadata_call>(
                                      metadata_call{std::move(request), std::move(then)}));
}

} // namespace waybill
