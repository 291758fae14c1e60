// Pairs a session's answers with its calls. This is the only `session_port` of the product.
#include "net/frontend/session.hpp"

#include "actors/admin/admin_session.hpp"
#include "config/lent_thread.hpp"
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

/// A session that has opened too late would hold its resources for ever. No client has seen its
/// deliveries, so they count no attempt.
void end_unwanted(const caf::actor& opened, const session_answer& answer) {
  if (std::holds_alternative<subscription_info>(answer))
    caf::anon_send(opened, atom::close_v, call_id{});
  else
    caf::anon_send(opened, atom::vanished_v);
}

} // namespace

struct session::handles {
  caf::actor actor;           ///< while the session is open
  caf::actor_addr supervisor; ///< while it owes the answer to the opening
};

/// Any thread. The session is touched only by work that has reached its loop.
class session::port final : public session_port {
public:
  explicit port(session& to) : post_{to.loop_.make_poster()}, to_{to.weak_from_this()} {}

  void respond(call_id call, session_answer what) override {
    if (call == call_id{}) // nobody waits for it
      return;
    post_([to = to_, call, what = std::move(what)]() mutable {
      if (const auto found = to.lock())
        found->answer(call, std::move(what));
    });
  }
  void opened(call_id call, caf::actor actor, session_answer what) override {
    post_([to = to_, call, actor = std::move(actor), what = std::move(what)]() mutable {
      const auto found = to.lock();
      if (found && !found->ended_ && found->calls_.contains(call)) {
        found->handles_->actor = std::move(actor);
        found->is_open_ = true;
      } else {
        end_unwanted(actor, what);
      }
      if (found)
        found->answer(call, std::move(what));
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

session::session(loop& on, call_timeout timeout, listener& owner)
    : loop_{on}, timeout_{timeout}, owner_{&owner}, handles_{std::make_unique<handles>()} {}

session::~session() = default;

// ---- Pending calls ------------------------------------------------------------------------------

const std::shared_ptr<session::port>& session::own_port() {
  if (!port_)
    port_ = std::make_shared<port>(*this);
  return port_;
}

void session::need_ticks() {
  if (!std::exchange(is_watched_, true))
    loop_.watch(shared_from_this());
}

call_id session::expect(reply then, memory_reservation memory) {
  if (!then)
    return {};
  ++last_call_.value;
  auto deadline = milliseconds::max();
  if (timeout_.is_set()) {
    deadline = loop_.now() + timeout_.duration;
    need_ticks();
  }
  spare_.insert(calls_, last_call_, {std::move(then), deadline, std::move(memory)});
  return last_call_;
}

bool session::may_send(call_id call) {
  if (!is_open())
    own_port()->respond(
        call, not_applied(ended_.value_or(failure{ec::stopping, "the session is not open yet"})));
  return is_open();
}

void session::answer(call_id call, session_answer&& what) {
  const auto found = calls_.find(call);
  if (found == calls_.end())
    return;
  const auto then = spare_.take(calls_, found).then;
  if (call == opening_call) {
    handles_->supervisor = {};
    if (ended_)
      what = *ended_;
    else if (const auto* const why = failure_in(what))
      ended_ = *why;
  }
  if (calls_.empty())
    detached_.reset(); // the caller holds the session too
  then(std::move(what));
}

void session::end(const failure& why) {
  if (std::exchange(is_open_, false)) {
    handles_->actor = {};
    ended_ = why;
    owner_->ended(why);
  }
  for (const auto last = last_call_; !calls_.empty() && calls_.begin()->first <= last;)
    answer(calls_.begin()->first, why);
}

bool session::tick() {
  // A supervisor that has ended never answers what was in its mailbox.
  if (handles_->supervisor && handles_->supervisor != current_supervisor(loop_).address())
    answer(opening_call, node_not_serving());
  while (!calls_.empty() && calls_.begin()->second.deadline <= loop_.now())
    answer(calls_.begin()->first, failure{ec::timed_out, timeout_.detail});
  is_watched_ = !calls_.empty() && (handles_->supervisor || timeout_.is_set() || detached_);
  return is_watched_;
}

// ---- Opening ------------------------------------------------------------------------------------

void session::begin(reply then) {
  const auto call = expect(std::move(then));
  WAYBILL_ASSERT(call == opening_call);
}

void session::refuse(const failure& why) { own_port()->respond(opening_call, why); }

template <class Verb, class... Request>
void session::ask_supervisor(Verb verb, Request... request) {
  if (!calls_.contains(opening_call))
    return;
  const auto found = ended_ ? session_supervisor_actor{} : current_supervisor(loop_);
  handles_->supervisor = found.address();
  need_ticks();
  if (found)
    caf::anon_send(found, verb, session_port_ptr{own_port()}, opening_call, std::move(request)...);
  else
    refuse(node_not_serving());
}

void session::open_admin() { ask_supervisor(atom::login_v); }

void session::open(open_producer_call request) { ask_supervisor(atom::open_v, std::move(request)); }

void session::open(subscribe_call request) {
  ask_supervisor(atom::subscribe_v, std::move(request));
}

// ---- Calls --------------------------------------------------------------------------------------

void session::ask(admin_request request, reply then) {
  std::optional<lent_thread> here;
  if (request.inline_bytes)
    here.emplace(*request.inline_bytes);
  if (const auto call = expect(std::move(then)); may_send(call))
    caf::anon_send(caf::actor_cast<admin_actor>(handles_->actor), atom::admin_v, call,
                   std::make_shared<const admin_request>(std::move(request)));
}

void session::publish(routed_batch batch, reply then, memory_reservation memory) {
  if (const auto call = expect(std::move(then), std::move(memory)); may_send(call))
    caf::anon_send(caf::actor_cast<producer_session_actor>(handles_->actor), atom::publish_v, call,
                   std::move(batch));
}

void session::write_part(const transaction_id& id, routed_batch batch, reply then) {
  if (const auto call = expect(std::move(then)); may_send(call))
    caf::anon_send(caf::actor_cast<producer_session_actor>(handles_->actor), atom::prepare_v, call,
                   id, std::move(batch));
}

void session::settle(std::uint32_t partition, settle_request request, reply then) {
  if (const auto call = expect(std::move(then)); may_send(call))
    caf::anon_send(caf::actor_cast<consumer_session_actor>(handles_->actor), atom::settle_v, call,
                   partition, std::move(request));
}

void session::set_credit(std::uint32_t messages, std::uint64_t bytes, reply then) {
  if (const auto call = expect(std::move(then)); may_send(call))
    caf::anon_send(caf::actor_cast<consumer_session_actor>(handles_->actor), atom::credit_v, call,
                   messages, bytes);
}

void session::pause(reply then) {
  if (const auto call = expect(std::move(then)); may_send(call))
    caf::anon_send(caf::actor_cast<consumer_session_actor>(handles_->actor), atom::pause_v, call);
}

void session::take(reply then) {
  if (const auto call = expect(std::move(then)); may_send(call))
    caf::anon_send(caf::actor_cast<consumer_session_actor>(handles_->actor), atom::take_v, call);
}

void session::fail(const failure& why, reply then) {
  own_port()->respond(expect(std::move(then)), why);
}

// ---- The end ------------------------------------------------------------------------------------

template <class... Message>
bool session::part_with(Message... message) {
  if (!std::exchange(is_open_, false))
    return false;
  caf::anon_send(std::exchange(handles_->actor, {}), message...);
  return true;
}

void session::close(const failure& why, reply then) {
  if (const auto call = expect(std::move(then)); !part_with(atom::close_v, call))
    own_port()->respond(call, done{});
  if (!ended_)
    ended_ = why;
}

void session::vanish(const failure& why) {
  part_with(atom::vanished_v);
  if (!ended_)
    ended_ = why;
}

void session::abandon() {
  vanish({ec::stopping, "the connection was closed"});
  handles_->supervisor = {};
  // Last, because the callbacks may hold whoever holds this session.
  const auto self = std::move(detached_);
  std::exchange(calls_, {}).clear();
}

void session::detach() {
  vanish({ec::stopping, "the connection was closed"});
  handles_->supervisor = {};
  calls_.erase(opening_call);
  if (calls_.empty())
    return;
  detached_ = shared_from_this();
  for (auto& [call, each] : calls_)
    each.deadline = std::min(each.deadline, loop_.now() + detached_call_timeout);
  need_ticks();
}

} // namespace waybill::frontend
