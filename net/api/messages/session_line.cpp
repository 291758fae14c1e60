// The port that a session answers to, and the waiting for its answers.
#include "net/api/messages/session_line.hpp"

namespace waybill::api {

namespace {

failure node_is_not_serving() {
  return {ec::stopping, "the node is starting or stopping; try again"};
}

/// The session of an opening that nobody waits for any more would stay for ever.
void close_unwanted(const client_answer& what) {
  if (const auto* const opened = std::get_if<opened_producer>(&what))
    caf::anon_send(opened->session, atom::close_v, call_id{});
  if (const auto* const joined = std::get_if<subscribed>(&what))
    caf::anon_send(joined->session, atom::close_v, call_id{});
}

} // namespace

result<topic_ptr> find_topic(const node_parts& node, const std::string& name) {
  const auto partitions =
      find_role<partition_supervisor_actor>(node.system, role::partition_supervisor);
  result<topic_ptr> found = node_is_not_serving();
  if (partitions)
    caf::scoped_actor {
      node.system
      } -> request(partitions, commit_patience, atom::resolve_v, name)
          .receive([&](const topic_ptr& topic) { found = topic; },
                   [&](const caf::error& why) { found = to_failure(why); });
  return found;
}

/// Any thread. It outlives its line as long as the session does.
struct session_line::port final : client_port {
  std::mutex guard;
  std::condition_variable changed;
  std::map<call_id, client_answer> answers;
  arrivals arrived;
  std::uint64_t bytes = 0;
  std::optional<failure> ended;
  bool is_heard = true;

  void answer(call_id call, client_answer what) override {
    const std::lock_guard lock{guard};
    if (!is_heard)
      return close_unwanted(what);
    answers.emplace(call, std::move(what));
    changed.notify_one();
  }
  void deliver(subscription_id /*to*/, chunks what) override {
    const std::lock_guard lock{guard};
    for (auto& each : what) {
      const auto shared = std::make_shared<const chunk>(std::move(each));
      for (const auto& one : shared->messages) {
        arrived.insert_or_assign({shared->partition, one.offset}, delivery{shared, one});
        bytes += one.bytes;
      }
    }
    changed.notify_one();
  }
  // The leader says what is still held, when it is asked to lend it.
  void settled(subscription_id /*to*/, std::uint32_t /*partition*/,
               std::vector<offset_range> /*messages*/) override {}
  void leases_ended(subscription_id /*to*/, std::uint32_t /*partition*/) override {}
  void session_ended(caf::actor_addr /*session*/, failure why) override {
    const std::lock_guard lock{guard};
    ended = std::move(why);
    changed.notify_one();
  }
};

session_line::session_line(const node_parts& node) : node_{node}, port_{std::make_shared<port>()} {}

session_line::~session_line() {
  if (session_ && is_producer_) // a closing would wait for batches that may never commit
    caf::anon_send(session_, atom::vanished_v);
  else if (session_)
    send(atom::close_v);
  const std::lock_guard lock{port_->guard};
  port_->is_heard = false;
  for (const auto& [call, what] : std::exchange(port_->answers, {}))
    close_unwanted(what);
}

template <class Opened, class Word, class Call>
result<Opened> session_line::begin(Word first, Call what, due_time until) {
  const auto sessions = find_role<session_supervisor_actor>(node_.system, role::session_supervisor);
  if (!sessions)
    return node_is_not_serving();
  caf::anon_send(sessions, first, port_ptr{port_}, next_call(), std::move(what));
  auto opened = await<Opened>(last_call_, until);
  if (opened)
    session_ = caf::actor_cast<caf::actor>(opened->session);
  return opened;
}

result<opened_producer> session_line::open(open_producer_call what, due_time until) {
  is_producer_ = true;
  return begin<opened_producer>(atom::open_v, std::move(what), until);
}

result<subscribed> session_line::subscribe(subscribe_call what, due_time until) {
  return begin<subscribed>(atom::subscribe_v, std::move(what), until);
}

client_answer session_line::answer_of(call_id call, due_time until) {
  std::unique_lock lock{port_->guard};
  port_->changed.wait_until(lock, until,
                            [&] { return port_->ended || port_->answers.contains(call); });
  if (const auto found = port_->answers.extract(call))
    return std::move(found.mapped());
  if (port_->ended)
    return *port_->ended;
  return failure{ec::timed_out, "a partition did not respond in time: check that enough of its "
                                "replicas are in sync, and try again"};
}

result<bool> session_line::await_arrival(due_time until) {
  std::unique_lock lock{port_->guard};
  port_->changed.wait_until(lock, until, [&] { return port_->ended || !port_->arrived.empty(); });
  if (port_->ended)
    return *port_->ended;
  return !port_->arrived.empty();
}

session_line::arrivals session_line::arrived() const {
  const std::lock_guard lock{port_->guard};
  return port_->arrived;
}

std::uint64_t session_line::bytes_arrived() const {
  const std::lock_guard lock{port_->guard};
  return port_->bytes;
}

} // namespace waybill::api
