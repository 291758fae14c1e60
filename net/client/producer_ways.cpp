// The connections that a producer uses: the client's own, and those to the nodes that lead its
// partitions. Why a change of ways neither doubles nor loses: producer_impl.hpp.
#include "net/client/producer_impl.hpp"

#include "net/client/node_links.hpp"
#include "net/client/wire_values.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

using client_parts::steady_clock;

namespace {

/// The least pause between two questions for the leaders; it grows while the answers are useless.
constexpr backoff find_pauses{milliseconds{100}, milliseconds{60'000}};
/// The longest pause while a lane's node knows no leader for it.
constexpr milliseconds find_pause_searching{1'000};

} // namespace

void producer::impl::way::session_up() {
  if (const auto producer = owner.lock())
    producer->way_up(*this);
}
void producer::impl::way::session_down(const failure& why) {
  if (const auto producer = owner.lock())
    producer->way_down(*this, why);
}
void producer::impl::way::refused(const failure& why) {
  if (const auto producer = owner.lock())
    producer->way_refused(*this, why);
}

void producer::impl::join(client_parts::link& net) {
  waker_ =
      std::make_unique<client_parts::waker>(net.timer(), net.tasks(), [weak = weak_from_this()] {
        if (const auto self = weak.lock())
          self->pump();
      });
  decision_waker_ =
      std::make_unique<client_parts::waker>(net.timer(), net.tasks(), [weak = weak_from_this()] {
        if (const auto self = weak.lock())
          self->pump_all_decisions();
      });
  home_ = std::make_shared<way>(weak_from_this(), net);
  net.add(home_);
}

// ---- Ways come and go ---------------------------------------------------------------------------

void producer::impl::way_up(const way& w) {
  if (is_finished_)
    return;
  find_at_ = {};
  find_pause_ = find_pauses.first;
  if (&w == home_.get()) { // perhaps at another node than before
    first_opening_ = {};
    opening again{.over = home_}, first{.over = home_, .take_over = true};
    for (std::uint32_t p = 0; p < lanes_.size(); ++p) {
      auto& l = lanes_[p];
      if (l.to_leader == home_)
        l.to_leader.reset();
      if (!l.holder)
        l.opening = {};
      if (l.out_of_service)
        (l.was_open ? again : first).lanes.emplace(p, l.confirmed);
    }
    for (auto* each : {&again, &first})
      if (!each->lanes.empty())
        ask_to_open(std::move(*each));
    const std::lock_guard lock{mutex_};
    limits_ = home_->net->limits();
  }
  pump_soon();
}

void producer::impl::way_down(const way& w, const failure& why) {
  if (is_finished_)
    return;
  for (auto& l : lanes_) {
    if (l.over.get() != &w)
      continue;
    for (auto& b : l.queue)
      if (b->current_send != 0)
        b->last_error = why;
    close(l);
  }
  leave(w);
  pump_soon();
}

void producer::impl::way_refused(const way& w, const failure& why) {
  if (&w == home_.get())
    return fail_all(why);
  leave(w);
  pump_soon();
}

/// The lane is opened anew, on any way, before it sends more.
void producer::impl::close(lane& l) {
  l.holder.reset();
  l.streamed = {};
  l.over.reset();
  l.opening = {};
  rewind(l, 0, {});
}

/// Sends nothing to this partition until a node has told its last batch again.
void producer::impl::reopen(lane& l) {
  close(l);
  pump_soon();
}

/// Leaves a way to a single node. The client's own connection reconnects by itself.
void producer::impl::leave(const way& w) {
  const auto found =
      std::ranges::find_if(direct_, [&w](const auto& each) { return each.second.get() == &w; });
  if (found == direct_.end())
    return;
  const auto gone = found->second;
  direct_.erase(found);
  for (auto& l : lanes_) {
    if (l.to_leader == gone)
      l.to_leader.reset();
    if (l.over == gone)
      close(l);
  }
  if (auto* net = std::exchange(gone->net, nullptr))
    net->remove(*gone);
}

void producer::impl::leave_all() {
  while (!direct_.empty())
    leave(*direct_.begin()->second);
  for (auto& l : lanes_)
    close(l);
  if (auto* net = home_ ? std::exchange(home_->net, nullptr) : nullptr)
    net->remove(*home_);
}

producer::impl::way_handle producer::impl::any_way() const {
  if (home_->is_up())
    return home_;
  const auto found =
      std::ranges::find_if(direct_, [](const auto& each) { return each.second->is_up(); });
  return found == direct_.end() ? nullptr : found->second;
}

/// Null: no way is up now.
producer::impl::way_handle producer::impl::way_for(const lane& l) const {
  if (l.to_leader && l.to_leader->is_up())
    return l.to_leader;
  return l.holder ? l.over : any_way();
}

// ---- To the leaders ---------------------------------------------------------------------------

/// The lane's node knows no leader. Only that node may be cut off from the leader, so others are
/// asked.
void producer::impl::look_for_leader(lane& l) {
  l.is_elsewhere = true;
  set_leaderless(static_cast<std::uint32_t>(&l - lanes_.data()), true);
  find_at_ = std::min(find_at_, steady_clock::now() + find_pause_searching);
  find_leaders();
}

/// The lane's node forwards its batches to another leader.
void producer::impl::told_elsewhere(lane& l) {
  if (l.to_leader && l.to_leader != l.over)
    return; // the lane is moving there already
  l.is_elsewhere = true;
  find_leaders();
}

/// Each connection in turn: not every node knows every leader.
producer::impl::way_handle producer::impl::next_way() {
  std::vector<way_handle> up;
  if (home_->is_up())
    up.push_back(home_);
  for (const auto& [name, each] : direct_)
    if (each->is_up())
      up.push_back(each);
  return up.empty() ? nullptr : up[finds_++ % up.size()];
}

/// For lanes whose last confirm said that another node leads them, and those without a leader.
void producer::impl::find_leaders() {
  auto* net = core_->net();
  if (is_finding_ || find_at_ > steady_clock::now() || !net)
    return;
  const auto over = next_way();
  if (!over)
    return;
  is_finding_ = true;
  auto request = over->net->session().findLeadersRequest();
  request.setTopic(topic_);
  const auto answered = [self = shared_from_this()] {
    self->is_finding_ = false;
    self->find_pause_ = find_pauses.after(self->find_pause_);
    self->find_at_ = steady_clock::now() + self->find_pause_;
  };
  net->tasks().add(
      net->timer()
          .timeoutAfter(client_parts::to_kj(options_.retry.attempt_timeout), request.send())
          .then(
              [self = shared_from_this(), over, answered](auto&& response) {
                over->heard();
                answered();
                const wire::LeadersOutcome::Reader outcome = response.getOutcome();
                if (outcome.which() == wire::LeadersOutcome::OK && !self->is_finished_)
                  self->found_leaders(outcome.getOk());
              },
              [answered](kj::Exception&&) { answered(); }));
}

void producer::impl::found_leaders(wire::LeadersOutcome::Ok::Reader ok) {
  if (topic_id_ != 0 && topic_id_ != ok.getTopicId())
    return; // the topic was deleted and made anew: the next publish is told so
  topic_id_ = ok.getTopicId();
  for (const auto node : ok.getNodes()) {
    std::optional<way_handle> there;
    for (const auto partition : node.getPartitions()) {
      if (partition >= lanes_.size() || !std::exchange(lanes_[partition].is_elsewhere, false))
        continue;
      if (!there)
        there = way_to(node);
      auto& l = lanes_[partition];
      l.to_leader = *there;
      if (l.to_leader && l.to_leader != l.over)
        find_pause_ = find_pauses.first;
    }
  }
  find_at_ = steady_clock::now() + find_pause_;
  std::set<way_handle> used;
  for (const auto& l : lanes_)
    used.insert({l.over, l.to_leader});
  for (const auto& [name, each] : std::map{direct_})
    if (!used.contains(each))
      leave(*each);
  pump_soon();
}

/// Null: the node cannot be reached directly.
producer::impl::way_handle producer::impl::way_to(wire::LeadingNode::Reader node) {
  const auto name = client_parts::to_text(node.getName());
  if (home_->is_up() && home_->net->node() == name)
    return home_;
  if (const auto known = direct_.find(name); known != direct_.end())
    return known->second;
  const auto address = client_parts::to_text(node.getAddress());
  auto* net = core_->nodes() ? core_->nodes()->find(name, address) : nullptr;
  if (!net)
    return nullptr;
  const auto made = std::make_shared<way>(weak_from_this(), *net);
  made->address = address;
  direct_.emplace(name, made);
  net->add(made);
  return made;
}

} // namespace waybill
