// Conclusions from the news of other nodes.
#include "actors/rules/replication/cluster_view.hpp"

namespace waybill {

void cluster_view::hear(const peer_sight& peer, milliseconds now) {
  const bool is_gone_already = peers_.contains(peer.node) && is_gone(peer.node);
  peers_.insert_or_assign(peer.node, peer);
  if (peer.now == peer_state::gone && !is_gone_already)
    ended_[peer.node] = {peer.process, now};
  if (peer.now == peer_state::up)
    silent_since_.erase(peer.node);
  else // a link gives a silent connection up in half of the session's time-out
    silent_since_.try_emplace(peer.node, now - pace_.session_timeout / 2);
}

std::vector<peer_sight> cluster_view::peers() const {
  std::vector<peer_sight> all;
  all.reserve(peers_.size());
  for (const auto& [name, each] : peers_)
    all.push_back(each);
  return all;
}

process_id cluster_view::process_of(const std::string& node) const {
  const auto found = peers_.find(node);
  return found == peers_.end() ? process_id{} : found->second.process;
}

bool cluster_view::is_up(const std::string& node) const {
  const auto found = peers_.find(node);
  return found != peers_.end() && found->second.now == peer_state::up;
}

bool cluster_view::is_gone(const std::string& node) const {
  const auto found = peers_.find(node);
  return found == peers_.end() ? !is_listed(node) : found->second.now == peer_state::gone;
}

bool cluster_view::is_listed(const std::string& node) const {
  return !listed_ || listed_->contains(node);
}

std::pair<leader_sight, milliseconds> cluster_view::sight_of(const member_record& leader,
                                                             milliseconds now) const {
  if (leader.node == node_)
    return {leader_sight::gone, {}}; // a copy that leads does not ask
  const auto found = peers_.find(leader.node);
  if (found == peers_.end() || found->second.now == peer_state::lost) {
    if (!is_listed(leader.node))
      return {leader_sight::gone, {}}; // the silence before must not use up the members' turns
    const auto since = silent_since_.find(leader.node);
    return {leader_sight::silent, now - (since == silent_since_.end() ? began_ : since->second)};
  }
  const bool is_heard = found->second.process == leader.process && is_up(leader.node);
  if (is_heard)
    return {leader_sight::heard, {}};
  const auto ended = ended_.find(leader.node);
  const bool is_known = ended != ended_.end() && ended->second.first == leader.process;
  return {leader_sight::gone, is_known ? now - ended->second.second : milliseconds{}};
}

} // namespace waybill
