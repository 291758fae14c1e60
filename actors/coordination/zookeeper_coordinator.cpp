// The coordinator's session. An expired session is made anew, with everything that depended on it.
#include "actors/coordination/zookeeper_coordinator.hpp"

#include "actors/coordination/zookeeper_coordinator_state.hpp"

namespace waybill {

namespace {

constexpr milliseconds tick_interval{200};
/// A session is given up when it has been disconnected for this many of its time-outs. The servers
/// have ended it by then. Or they have begun anew or from a backup, and refuse for good a client
/// that has seen newer writes.
constexpr int timeouts_max = 2;
/// The pause before repeating a call that ZooKeeper refused, or looking again for servers without
/// an address.
constexpr milliseconds again_after{2'000};
/// The most calls under way. For each call the C client wakes its thread with a byte in a pipe, and
/// a full pipe costs the connection. Also, a server takes at most a thousand calls at a time.
constexpr std::size_t unanswered_max = 4'096;
constexpr std::size_t closing_max = 16; ///< of those calls; nothing waits for the closing
/// After a cut the C client sets all its watches again in one request. A server cuts off a client
/// that sends more than 1 MiB (jute.maxbuffer), at every try.
constexpr std::size_t watched_bytes_max = 900'000;

} // namespace

void zookeeper_coordinator_state::start(context_ptr n, zookeeper_options o) {
  node = std::move(n);
  options = std::move(o);
  lost.emplace(alarms_of(*self), "coordinator-lost", options.servers, alarm_level::critical);
  down_since = now();
  look_for_login();
  open_session();
  self->delayed_send(self, tick_interval, atom::tick_v);
}

void zookeeper_coordinator_state::open_session() {
  session.reset(); // first: the old session's nodes must go before they are written anew
  const auto number = ++session_count;
  auto opened =
      zookeeper_session::open(options, [to = self->address(), number](zookeeper_news_ptr news) {
        if (const auto me = caf::actor_cast<caf::actor>(to))
          caf::anon_send(me, number, std::move(news));
      });
  if (!opened) {
    lost->raise(opened.error().detail);
    down_since = now();
    return;
  }
  session = *std::move(opened);
  session_id = 0;
  waiting.clear();
  gathered.clear();
  writes_under_way = 0;
  for (const auto& each : asked)
    if (!each->over && each->attempt)
      waiting.push_back(each);
  for (const auto& [key, what] : announced)
    unwritten.insert(key);
  later.clear(); // all of it is done anew
  for (const auto& each : readings)
    each->mirror.on_new_session();
  begin_closing();
}

void zookeeper_coordinator_state::take(std::uint64_t of, const zookeeper_news& news) {
  using kind = zookeeper_news::kind;
  if (of != session_count || !session)
    return;
  switch (news.what) {
  case kind::up:
    session_id = news.session;
    session->catch_up(); // this server may lag behind the one that answered before
    set_session(coordinator_session::up);
    break;
  case kind::down:
    set_session(coordinator_session::down);
    if (watched_bytes() > watched_bytes_max)
      open_session();
    break;
  case kind::expired:
    set_session(coordinator_session::down);
    open_session();
    break;
  case kind::refused:
    set_session(coordinator_session::down);
    session.reset();
    down_since = refused_at = now();
    if (!lost->is_raised())
      lost->raise("ZooKeeper (" + options.servers +
                  ") refuses the login with coordinator.user: digest authentication is disabled on "
                  "its servers");
    break;
  case kind::fired:
    for (const auto& each : readings)
      if (!each->once)
        each->mirror.on_fired(key(news.path));
    break;
  case kind::answer:
    session->take(news);
    break;
  }
  pump();
}

std::size_t zookeeper_coordinator_state::watched_bytes() const {
  std::size_t sum = 0;
  for (const auto& each : readings)
    sum += each->mirror.watched_bytes(options.root.size() + 5); // a slash, and a length of 4 bytes
  return sum;
}

void zookeeper_coordinator_state::set_session(coordinator_session next) {
  if (now_is == next)
    return;
  now_is = next;
  down_since = now();
  for (const auto& [address, who] : followers)
    self->send(who, atom::session_v, next);
}

void zookeeper_coordinator_state::pump() {
  const auto may_ask = [this] {
    return now_is == coordinator_session::up && session && session->unanswered() < unanswered_max;
  };
  while (!waiting.empty() && may_ask()) {
    const auto next = std::move(waiting.front());
    waiting.pop_front();
    if (!next->over)
      next->attempt(next);
  }
  if (may_ask())
    write_gathered();
  while (!unwritten.empty() && may_ask())
    write_announced(unwritten.extract(unwritten.begin()).value());
  for (const auto& each : readings)
    if (may_ask())
      for (const auto& what : each->mirror.take_reads(unanswered_max - session->unanswered()))
        read(each, what);
  while (!unclosed.empty() && closing < closing_max && may_ask())
    close_next();
}

void zookeeper_coordinator_state::tick() {
  self->delayed_send(self, tick_interval, atom::tick_v);
  look_for_login();
  const auto time = now();
  for (const auto& each : asked) {
    if (each->deadline > time)
      break;
    answer(each, to_error({ec::timed_out, "ZooKeeper (" + options.servers +
                                              ") did not answer in time; the request may have "
                                              "taken effect, or still will: try again"}));
  }
  std::erase_if(asked, [](const auto& each) { return each->over; });
  std::erase_if(readings, [](const auto& each) { return each->once && each->once->over; });
  if (now_is == coordinator_session::down) // their requests wait again, or are over
    for (const auto& each : std::exchange(gathered, {}))
      each.what({zookeeper_code::lost});
  if (now_is == coordinator_session::down && !lost->is_raised() &&
      time - down_since >= options.session_timeout)
    lost->raise("none of the ZooKeeper servers " + options.servers + " has answered for " +
                std::to_string((time - down_since).count()) +
                " ms: current leaders keep serving, but no new leader can be elected, and "
                "retention pauses");
  const bool is_given_up = session && session_id != 0 && now_is == coordinator_session::down &&
                           time - down_since >= timeouts_max * options.session_timeout;
  if (is_given_up || (!session && time - down_since >= again_after))
    open_session();
  if (time - refused_at >= again_after)
    for (const auto& each : std::exchange(later, {}))
      each();
  if (now_is == coordinator_session::up && lost->is_raised() &&
      time - refused_at >= 2 * again_after)
    lost->take_back("ZooKeeper is reachable again");
  pump();
}

std::string zookeeper_coordinator_state::path(const std::string& key) const {
  return key.empty() ? options.root : options.root + "/" + key;
}

std::string zookeeper_coordinator_state::key(const std::string& path) const {
  return path.size() <= options.root.size() ? std::string{} : path.substr(options.root.size() + 1);
}

static zookeeper_coordinator_actor::behavior_type zookeeper_coordinator(
    zookeeper_coordinator_actor::stateful_pointer<zookeeper_coordinator_state> self,
    context_ptr node, zookeeper_options options) {
  auto& state = self->state;
  state.self = self;
  state.start(std::move(node), std::move(options));
  self->set_down_handler([&state](const caf::down_msg& down) { state.forget(down.source); });
  self->set_exit_handler([self](const caf::exit_msg& m) {
    self->state.end();
    self->quit(m.reason);
  });
  return {
      [&state](atom::get, const std::string& key) { return state.get(key); },
      [&state](atom::put, const std::string& key, std::uint64_t expected, std::string& value) {
        return state.put(key, expected, std::move(value));
      },
      [&state](atom::list, const std::string& prefix) { return state.list(prefix); },
      [&state](atom::follow, const record_follower_actor& who, const std::string& prefix) {
        state.follow(who, prefix);
      },
      [&state](atom::flush, const std::string& prefix) { return state.flush(prefix); },
      [&state](atom::announce, const std::string& key, std::string& value) {
        return state.announce(key, std::move(value));
      },
      [&state](std::uint64_t of, const zookeeper_news_ptr& news) { state.take(of, *news); },
      [&state](atom::flush) { state.tell(); },
      [&state](atom::tick) { state.tick(); },
  };
}

coordinator_actor spawn_zookeeper_coordinator(caf::actor_system& system, context_ptr node,
                                              zookeeper_options options) {
  // On its own thread: making or ending a session blocks while names are looked up.
  return system.spawn<caf::detached>(zookeeper_coordinator, std::move(node), std::move(options));
}

} // namespace waybill
