// A consumer subscribes at the node that leads the whole topic, or else over the client's own
// connection. The way is chosen anew for each subscription, when no held message can be lost by a
// change.
#include "net/client/consumer_impl.hpp"

#include "net/client/node_links.hpp"

#include <utility>

namespace waybill {

namespace {

/// How long a subscription waits to learn the leader, and to connect to it. Shorter than for other
/// servers, because there is another way.
kj::Duration way_patience(const client_options& options) {
  return client_parts::to_kj(options.connect_timeout / 4);
}

} // namespace

void consumer::impl::way::session_up() {
  if (const auto consumer = owner.lock())
    consumer->way_up(*this);
}
void consumer::impl::way::session_down(const failure&) {
  if (const auto consumer = owner.lock())
    consumer->way_down(*this);
}
void consumer::impl::way::refused(const failure& why) { session_down(why); }

void consumer::impl::join(client_parts::link& net) {
  waker_ =
      std::make_unique<client_parts::waker>(net.timer(), net.tasks(), [weak = weak_from_this()] {
        if (const auto self = weak.lock())
          self->tick();
      });
  net.add(shared_from_this());
}

/// The connection that the subscription is made over; null: there is none now.
client_parts::link* consumer::impl::over() const {
  if (to_leader_ && to_leader_->net.is_up())
    return &to_leader_->net;
  auto* home = core_->net();
  return home && home->is_up() ? home : nullptr;
}

/// Acks sent over the previous connection will get no answer, or a useless one.
void consumer::impl::begin_session() {
  ++session_;
  acking_.clear();
  acks_stall_ = false;
  pause_ = pause_first;
}

void consumer::impl::find_way() {
  auto* net = core_->net();
  if (is_finished_ || !net)
    return;
  subscription_gone();
  leave_way();
  if (!net->is_up())
    return; // `session_up` comes
  auto request = net->session().findLeadersRequest();
  request.setTopic(topic_);
  const auto subscribe = [self = shared_from_this(),
                          id = asked_](wire::LeadersOutcome::Reader* found) {
    if (id == self->asked_ && (!found || !self->go_to_leader(*found)))
      self->subscribe_now();
  };
  net->tasks().add(net->timer()
                       .timeoutAfter(way_patience(core_->options), request.send())
                       .then(
                           [subscribe](auto&& response) {
                             auto outcome = response.getOutcome();
                             subscribe(&outcome);
                           },
                           [subscribe](kj::Exception&&) { subscribe(nullptr); }));
}

/// @returns false: the client's own connection is the best known way
bool consumer::impl::go_to_leader(wire::LeadersOutcome::Reader found) {
  auto* home = core_->net();
  if (found.which() != wire::LeadersOutcome::OK || !home || !home->is_up())
    return false;
  const auto nodes = found.getOk().getNodes();
  if (nodes.size() != 1 || client_parts::to_text(nodes[0].getName()) == home->node())
    return false;
  const auto address = client_parts::to_text(nodes[0].getAddress());
  auto* net = core_->nodes()->find(client_parts::to_text(nodes[0].getName()), address);
  if (!net)
    return false;
  to_leader_ = std::make_shared<way>(weak_from_this(), *net, address, found.getOk().getTopicId());
  net->add(to_leader_);
  home->tasks().add(home->timer()
                        .afterDelay(way_patience(core_->options))
                        .then([weak = weak_from_this(), id = asked_] {
                          const auto self = weak.lock();
                          if (!self || id != self->asked_)
                            return; // the consumer has subscribed there
                          self->leave_way();
                          self->subscribe_now();
                        }));
  return true;
}

/// Perhaps the address led to a node of that name in another cluster, with a topic of that name.
void consumer::impl::way_up(const way& w) {
  if (is_finished_ || to_leader_.get() != &w)
    return;
  auto request = w.net.session().findLeadersRequest();
  request.setTopic(topic_);
  const auto answered = [self = shared_from_this(), there = to_leader_,
                         id = asked_](std::uint64_t topic) {
    if (id != self->asked_ || self->to_leader_ != there)
      return;
    if (topic != there->topic_id) {
      self->core_->nodes()->avoid(there->address, "it does not have this topic");
      self->leave_way();
    }
    self->begin_session();
    self->subscribe_now();
  };
  core_->net()->tasks().add(request.send().then(
      [answered](auto&& response) {
        const wire::LeadersOutcome::Reader outcome = response.getOutcome();
        answered(outcome.isOk() ? outcome.getOk().getTopicId() : 0);
      },
      [answered](kj::Exception&&) { answered(0); }));
}

void consumer::impl::way_down(const way& w) {
  if (is_finished_ || to_leader_.get() != &w)
    return;
  begin_session();
  find_way();
}

void consumer::impl::leave_way() {
  if (const auto gone = std::exchange(to_leader_, nullptr))
    gone->net.remove(*gone);
}

} // namespace waybill
