// Pairs answers with calls, and keeps the gateway's one admin session.
#include "net/amqp/bridge.hpp"

#include "net/rpc/let_go.hpp"

namespace waybill::amqp {

namespace {

constexpr milliseconds repeat_first{5}, repeat_max{200};

} // namespace

/// Any thread. The bridge is touched only by work that has reached the loop.
class bridge::own_port final : public client_port {
public:
  own_port(loop::poster way, bridge& to) : post_{std::move(way)}, to_{&to} {}

  void answer(call_id call, client_answer what) override {
    post_(
        [to = to_, call, what = std::move(what)]() mutable { to->answer(call, std::move(what)); });
  }
  void deliver(subscription_id which, chunks what) override {
    tell(which, [what = std::move(what)](auto& who) mutable { who.delivered(std::move(what)); });
  }
  void settled(subscription_id which, std::uint32_t partition,
               std::vector<offset_range> messages) override {
    tell(which, [partition, messages = std::move(messages)](auto& who) {
      who.settled(partition, messages);
    });
  }
  void leases_ended(subscription_id which, std::uint32_t partition) override {
    tell(which, [partition](auto& who) { who.leases_ended(partition); });
  }
  void session_ended(caf::actor_addr session, failure why) override {
    post_([to = to_, session = std::move(session), why = std::move(why)] {
      to->session_ended(session, why);
    });
  }

private:
  template <class News>
  void tell(subscription_id which, News news) {
    post_([to = to_, which, news = std::move(news)]() mutable {
      if (auto* const who = to->listener_of(which))
        news(*who);
    });
  }

  const loop::poster post_;
  bridge* const to_;
};

bridge::bridge(loop& on, caf::actor_system& system, context_ptr node)
    : loop_{on}, system_{system}, node_{std::move(node)}, port_{std::make_shared<own_port>(
                                                              on.way_in(), *this)} {}

bridge::~bridge() {
  if (admin_)
    caf::anon_send(admin_, atom::vanished_v);
}

milliseconds bridge::deadline() const { return loop_.now() + node_->bounds.amqp.confirm_timeout; }

pending<bool> bridge::sleep(milliseconds span) const {
  const pending<bool> over{loop_};
  loop_.after(span, [over] { over.give(true); });
  return over;
}

// ---- Calls --------------------------------------------------------------------------------------

call_id bridge::expect(reply_to then, caf::actor_addr by, milliseconds deadline) {
  const call_id call{++last_number_};
  if (by)
    owed_.emplace(by, call);
  calls_.emplace_hint(calls_.end(), call, open_call{std::move(then), std::move(by), deadline});
  return call;
}

bridge::reply_to bridge::take_call(call_id call) {
  const auto found = calls_.extract(call);
  if (!found)
    return {};
  owed_.erase({found.mapped().by, call});
  return std::move(found.mapped().then);
}

void bridge::answer(call_id call, client_answer what) {
  if (const auto then = take_call(call))
    then(std::move(what));
  else
    rpc::let_go(what);
}

void bridge::tick() {
  std::vector<call_id> late;
  for (const auto& [call, each] : calls_)
    if (each.deadline <= loop_.now())
      late.push_back(call);
  for (const auto call : late)
    answer(call,
           failure{ec::timed_out, "the queue did not respond within amqp.confirm-timeout: check "
                                  "that enough of its replicas are in sync, and try again"});
}

void bridge::session_ended(const caf::actor_addr& session, const failure& why) {
  if (const auto found = sessions_.extract(session))
    found.mapped()->ended(why);
  std::vector<call_id> owed;
  for (auto at = owed_.lower_bound({session, {}}); at != owed_.end() && at->first == session; ++at)
    owed.push_back(at->second);
  for (const auto call : owed)
    answer(call, why);
}

subscription_id bridge::listen(session_listener& who) {
  const subscription_id which{++last_number_};
  subscriptions_.emplace(which, &who);
  return which;
}

session_listener* bridge::listener_of(subscription_id which) const {
  const auto found = subscriptions_.find(which);
  return found == subscriptions_.end() ? nullptr : found->second;
}

// ---- The admin session --------------------------------------------------------------------------

void bridge::ask_admin(admin_call what, reply_to then) {
  if (admin_)
    return caf::anon_send(admin_, atom::admin_v,
                          expect(std::move(then), admin_.address(), deadline()), std::move(what));
  before_login_.emplace_back(std::move(what), std::move(then));
  if (before_login_.size() == 1)
    ask_supervisor([this](const client_answer& told) { logged_in_as(told); }, atom::login_v);
}

void bridge::logged_in_as(const client_answer& what) {
  if (const auto* const in = std::get_if<logged_in>(&what)) {
    admin_ = in->session;
    watch(admin_.address(), *this);
  }
  for (auto& [call, then] : std::exchange(before_login_, {}))
    if (admin_)
      ask_admin(std::move(call), std::move(then));
    else
      then(what);
}

void bridge::ended(const failure& /*why*/) { admin_ = admin_session_actor{}; }

pending<client_answer> bridge::ask(admin_call what) {
  const pending<client_answer> told{loop_};
  ask_admin(std::move(what), [told](client_answer answer) { told.give(std::move(answer)); });
  return told;
}

task<client_answer> bridge::persist(admin_call what) {
  const auto until = deadline();
  for (auto pause = repeat_first;; pause = std::min(pause * 2, repeat_max)) {
    auto told = co_await ask(what);
    const auto* const why = failure_in(told);
    if (!why || !retry_can_help(why->code) || loop_.now() >= until)
      co_return told;
    co_await sleep(pause);
  }
}

} // namespace waybill::amqp
