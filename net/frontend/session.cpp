// Pairs a session's answers with its calls. This is the only `client_port` of the product.
#include "net/frontend/session.hpp"

#include "storage/model/assert.hpp"

namespace waybill::frontend {

namespace {

constexpr call_id opening_call{1};
/// For the calls of a detached session that have no timeout of their own.
constexpr milliseconds detached_call_timeout{60'000};

failure node_not_serving() { return {ec::stopping, "the node is starting or stopping; try again"}; }

session_supervisor_actor current_supervisor(const loop& on) {
  return find_role<session_supervisor_actor>(on.node().system, role::session_supervisor);
}

/// Empty: the answer opens no session.
caf::actor session_in(const client_answer& answer) {
  if (const auto* const admin = std::get_if<logged_in>(&answer))
    return caf::actor_cast<caf::actor>(admin->session);
  if (const auto* const opened = std::get_if<opened_producer>(&answer))
    return caf::actor_cast<caf::actor>(opened->session);
  if (const auto* const joined = std::get_if<subscribed>(&answer))
    return caf::actor_cast<caf::actor>(joined->session);
  return {};
}

/// A session that has opened too late would hold its resources for ever. No client has seen its
/// deliveries, so they count no attempt.
void end_unwanted(const client_answer& answer) {
  if (const auto* const joined = std::get_if<subscribed>(&answer))
    caf::anon_send(joined->session, atom::close_v, call_id{});
  else if (const auto opened = session_in(answer))
    caf::anon_send(opened, atom::vanished_v);
}

} // namespace

/// Any thread. The session is touched only by work that has reached its loop.
class session::port final : public client_port {
public:
  explicit port(session& to) : post_{to.loop_.make_poster()}, to_{to.weak_from_this()} {}

  void answer(call_id call, client_answer what) override {
    if (call == call_id{}) // nobody waits for it
      return;
    post_([to = to_, call, what = std::move(what)]() mutable {
      if (const auto found = to.lock())
        found->answer(call, std::move(what));
      else
        end_unwanted(what);
    });
  }
  void deliver(subscription_id /*to*/, chunks what) override {
    post_([to = to_, what = std::move(what)]() mutable {
      if (const auto found = to.lock(); is_heard(found))
        found->owner_->delivered(std::move(what));
    });
  }
  void settled(subscription_id /*to*/, std::uint32_t partition,
               std::vector<offset_range> messages) override {
    post_([to = to_, partition, messages = std::move(messages)] {
      if (const auto found = to.lock(); is_heard(found))
        found->owner_->settled(partition, messages);
    });
  }
  void leases_ended(subscription_id /*to*/, std::uint32_t partition) override {
    post_([to = to_, partition] {
      if (const auto found = to.lock(); is_heard(found))
        found->owner_->leases_ended(partition);
    });
  }
  void group_created(subscription_id /*to*/, std::uint32_t partition) override {
    post_([to = to_, partition] {
      if (const auto found = to.lock(); is_heard(found))
        found->owner_->group_created(partition);
    });
  }
  void session_ended(caf::actor_addr /*session*/, failure why) override {
    post_([to = to_, why = std::move(why)] {
      if (const auto found = to.lock())
        found->end(why);
    });
  }

private:
  static bool is_heard(const std::shared_ptr<session>& which) { return which && which->is_open(); }

  const loop::poster post_;
  const std::weak_ptr<session> to_;
};

// ---- Pending calls ------------------------------------------------------------------------------

const port_ptr& session::own_port() {
  if (!port_)
    port_ = std::make_shared<port>(*this);
  return port_;
}

void session::need_ticks() {
  if (!std::exchange(is_watched_, true))
    loop_.watch(shared_from_this());
}

call_id session::expect(reply then) {
  if (!then)
    return {};
  ++last_call_.value;
  auto deadline = milliseconds::max();
  if (timeout_.is_set()) {
    deadline = loop_.now() + timeout_.duration;
    need_ticks();
  }
  calls_.emplace_hint(calls_.end(), last_call_, pending_call{std::move(then), deadline});
  return last_call_;
}

bool session::may_send(call_id call) {
  if (!actor_)
    own_port()->answer(call, ended_.value_or(failure{ec::stopping, "the session is not open yet"}));
  return is_open();
}

void session::answer(call_id call, client_answer what) {
  const auto found = calls_.extract(call);
  if (!found)
    return end_unwanted(what);
  if (call == opening_call) {
    supervisor_ = {};
    if (ended_) {
      end_unwanted(what);
      what = *ended_;
    } else if (const auto* const why = failure_in(what)) {
      ended_ = *why;
    }
    actor_ = session_in(what);
  }
  if (calls_.empty())
    detached_.reset(); // the caller holds the session too
  found.mapped().then(std::move(what));
}

void session::end(const failure& why) {
  if (std::exchange(actor_, caf::actor{})) {
    ended_ = why;
    owner_->ended(why);
  }
  for (const auto last = last_call_; !calls_.empty() && calls_.begin()->first <= last;)
    answer(calls_.begin()->first, why);
}

bool session::tick() {
  // A supervisor that has ended never answers what was in its mailbox.
  if (supervisor_ && supervisor_ != current_supervisor(loop_).address())
    answer(opening_call, node_not_serving());
  while (!calls_.empty() && calls_.begin()->second.deadline <= loop_.now())
    answer(calls_.begin()->first, failure{ec::timed_out, timeout_.detail});
  is_watched_ = !calls_.empty() && (supervisor_ || timeout_.is_set() || detached_);
  return is_watched_;
}

// ---- Opening ------------------------------------------------------------------------------------

void session::begin(reply then) {
  const auto call = expect(std::move(then));
  WAYBILL_ASSERT(call == opening_call);
}

void session::refuse(const failure& why) { own_port()->answer(opening_call, why); }

session_supervisor_actor session::supervisor_for_opening() {
  if (!calls_.contains(opening_call))
    return {};
  auto found = ended_ ? session_supervisor_actor{} : current_supervisor(loop_);
  if (!found)
    refuse(node_not_serving());
  supervisor_ = found.address();
  need_ticks();
  return found;
}

void session::open_admin() {
  if (const auto to = supervisor_for_opening())
    caf::anon_send(to, atom::login_v, own_port(), opening_call);
}

void session::open(open_producer_call request) {
  if (const auto to = supervisor_for_opening())
    caf::anon_send(to, atom::open_v, own_port(), opening_call, std::move(request));
}

void session::open(subscribe_call request) {
  if (const auto to = supervisor_for_opening())
    caf::anon_send(to, atom::subscribe_v, own_port(), opening_call, std::move(request));
}

// ---- Calls --------------------------------------------------------------------------------------

void session::publish(std::uint32_t partition, batch_number number, batch_number previous,
                      shared_bytes batch, reply then) {
  if (const auto call = expect(std::move(then)); may_send(call))
    caf::anon_send(caf::actor_cast<producer_session_actor>(actor_), atom::publish_v, call,
                   partition, number, previous, std::move(batch));
}

void session::prepare(std::uint32_t partition, batch_number number, batch_number previous,
                      shared_bytes batch, reply then) {
  if (const auto call = expect(std::move(then)); may_send(call))
    caf::anon_send(caf::actor_cast<producer_session_actor>(actor_), atom::prepare_v, call,
                   partition, number, previous, std::move(batch));
}

void session::settle(std::uint32_t partition, settle_request request, reply then) {
  if (const auto call = expect(std::move(then)); may_send(call))
    caf::anon_send(caf::actor_cast<consumer_session_actor>(actor_), atom::settle_v, call, partition,
                   std::move(request));
}

void session::set_credit(std::uint32_t messages, std::uint64_t bytes, reply then) {
  if (const auto call = expect(std::move(then)); may_send(call))
    caf::anon_send(caf::actor_cast<consumer_session_actor>(actor_), atom::credit_v, call, messages,
                   bytes);
}

void session::pause(reply then) {
  if (const auto call = expect(std::move(then)); may_send(call))
    caf::anon_send(caf::actor_cast<consumer_session_actor>(actor_), atom::pause_v, call);
}

void session::take(reply then) {
  if (const auto call = expect(std::move(then)); may_send(call))
    caf::anon_send(caf::actor_cast<consumer_session_actor>(actor_), atom::take_v, call);
}

void session::fail(const failure& why, reply then) {
  own_port()->answer(expect(std::move(then)), why);
}

// ---- The end ------------------------------------------------------------------------------------

void session::close(const failure& why, reply then) {
  const auto call = expect(std::move(then));
  if (const auto gone = std::exchange(actor_, caf::actor{}))
    caf::anon_send(gone, atom::close_v, call);
  else
    own_port()->answer(call, done{});
  if (!ended_)
    ended_ = why;
}

void session::vanish(const failure& why) {
  if (const auto gone = std::exchange(actor_, caf::actor{}))
    caf::anon_send(gone, atom::vanished_v);
  if (!ended_)
    ended_ = why;
}

void session::abandon() {
  vanish({ec::stopping, "the connection was closed"});
  supervisor_ = {};
  // Last, because the callbacks may hold whoever holds this session.
  const auto self = std::move(detached_);
  std::exchange(calls_, {}).clear();
}

void session::detach() {
  vanish({ec::stopping, "the connection was closed"});
  supervisor_ = {};
  calls_.erase(opening_call);
  if (calls_.empty())
    return;
  detached_ = shared_from_this();
  for (auto& [call, each] : calls_)
    each.deadline = std::min(each.deadline, loop_.now() + detached_call_timeout);
  need_ticks();
}

} // namespace waybill::frontend
