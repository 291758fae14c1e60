// Joins, assignments and timeouts.
#include "net/kafka/rules/group_coordinator.hpp"

#include "storage/amqp/names.hpp"

#include <algorithm>
#include <utility>

namespace waybill::kafka {

group_coordinator::group_coordinator(group_state recorded, coordinator_options options,
                                     milliseconds now)
    : state_{std::move(recorded)}, options_{std::move(options)} {
  for (const auto& [id, each] : state_.members)
    sessions_[id].heard = now;
  if (state_.members.empty())
    state_.phase = group_phase::empty;
  else if (state_.phase != group_phase::stable)
    state_.phase = group_phase::preparing;
  deadline_ = now + rebalance_timeout();
}

std::string group_coordinator::id_of_instance(const std::string& instance) const {
  if (!instance.empty())
    for (const auto& [id, each] : state_.members)
      if (each.instance == instance)
        return id;
  return {};
}

error group_coordinator::identify(const member_identity& who) const {
  const auto found = state_.members.find(who.id);
  if (found != state_.members.end() &&
      (who.instance.empty() || who.instance == found->second.instance))
    return error::none;
  // librdkafka forgets its id when its session times out, yet heartbeats until the next poll.
  // Fencing is fatal to it.
  return who.id.empty() || id_of_instance(who.instance).empty() ? error::unknown_member_id
                                                                : error::fenced_instance_id;
}

error group_coordinator::hear(const member_identity& from, milliseconds now) {
  if (const auto code = identify(from); code != error::none)
    return code;
  if (from.generation != state_.generation)
    return error::illegal_generation;
  sessions_.at(from.id).heard = now;
  return error::none;
}

bool group_coordinator::all_offer(const std::string& protocol, const std::string& except) const {
  return std::ranges::all_of(state_.members, [&](const auto& each) {
    return each.first == except || each.second.metadata(protocol);
  });
}

error group_coordinator::check_join(const member_request& request,
                                    const std::string& previous) const {
  const auto& joining = request.joining;
  if (joining.session_timeout < session_timeout_min ||
      joining.session_timeout > session_timeout_max)
    return error::invalid_session_timeout;
  const bool is_offered = request.from.instance.empty() && offered_ids_.contains(request.from.id);
  if (!request.from.id.empty() && !is_offered)
    if (const auto code = identify(request.from); code != error::none)
      return code;
  if (request.protocol_type.empty() || joining.protocols.size() > member_protocols_max ||
      (!state_.members.empty() && request.protocol_type != state_.protocol_type) ||
      std::ranges::none_of(joining.protocols,
                           [&](const named_bytes& each) { return all_offer(each.name, previous); }))
    return error::inconsistent_group_protocol;
  auto bytes = state_.bytes() + joining.bytes();
  if (const auto known = state_.members.find(previous); known != state_.members.end())
    bytes -= known->second.bytes() - known->second.assignment.size();
  else if (state_.members.size() + (is_offered ? 0 : offered_ids_.size()) >= options_.members_max)
    return error::group_max_size_reached;
  return bytes > group_bytes_max ? error::group_max_size_reached : error::none;
}

bool group_coordinator::keeps_generation(const member_request& request,
                                         const std::string& previous) const {
  const auto known = state_.members.find(previous);
  if (known == state_.members.end() || state_.phase == group_phase::preparing)
    return false;
  // The leader of a stable group joins again when it wants to assign anew.
  if (!request.from.id.empty())
    return known->second.protocols == request.joining.protocols &&
           (state_.phase == group_phase::completing || previous != state_.leader);
  // A restarted static member has forgotten what it owned, so only its topics are compared.
  const auto* const before = known->second.metadata(state_.protocol);
  const auto* const after = request.joining.metadata(state_.protocol);
  return state_.phase == group_phase::stable && before && after &&
         (state_.protocol_type != consumer_protocol ||
          topics_named_in(*before) == topics_named_in(*after));
}

void group_coordinator::join(member_request request, milliseconds now, responder respond) {
  auto id = request.from.id;
  auto& joining = request.joining;
  joining.instance = request.from.instance;
  const auto previous = id.empty() ? id_of_instance(joining.instance) : id;
  if (const auto code = check_join(request, previous); code != error::none)
    return respond({code, id});
  if (id.empty()) {
    id = (joining.instance.empty() ? joining.client_id : joining.instance).substr(0, 256) + "-" +
         amqp::digest_text(options_.id_seed + "/" + std::to_string(++last_id_));
    if (joining.instance.empty() && request.accepts_id_first) {
      offered_ids_[id] = now + joining.session_timeout;
      return respond({error::member_id_required, id});
    }
  }
  offered_ids_.erase(id);
  const bool is_settled = keeps_generation(request, previous);
  if (const auto known = state_.members.find(previous); known != state_.members.end()) {
    joining.assignment = std::move(known->second.assignment);
    joining.instance = known->second.instance;
    remove(previous, id == previous ? error::rebalance_in_progress : error::fenced_instance_id,
           now);
    if (state_.leader == previous)
      state_.leader = id;
  } else if (state_.phase == group_phase::empty || now < gathers_until_) {
    gathers_until_ = now + options_.rebalance_delay;
  }
  // Unless a static member's new id is recorded, the next coordinator would fence it.
  if (id != previous && !joining.instance.empty())
    ++revision_;
  state_.protocol_type = request.protocol_type;
  state_.members[id] = std::move(joining);
  sessions_[id].heard = now;
  if (!is_settled) {
    rebalance(now);
    sessions_[id].waiting = std::move(respond);
    return complete_join(now);
  }
  auto response = response_for(id);
  if (id != previous && id == state_.leader) { // a stable group would ignore its assignment
    response.skips_assignment = request.can_skip_assignment;
    if (!request.can_skip_assignment) {
      response.leader = previous;
      response.members.clear();
    }
  }
  respond(std::move(response));
}

member_response group_coordinator::response_for(const std::string& id) const {
  member_response response{error::none,     id,           state_.generation, state_.protocol_type,
                           state_.protocol, state_.leader};
  response.assignment = state_.members.at(id).assignment;
  if (id == state_.leader)
    for (const auto& [peer, each] : state_.members)
      if (const auto* const metadata = each.metadata(state_.protocol))
        response.members.push_back({peer, each.instance, *metadata});
  return response;
}

void group_coordinator::answer(const std::string& id, member_response response, milliseconds now) {
  auto& session = sessions_.at(id);
  if (const auto respond = std::exchange(session.waiting, {})) {
    session.heard = now;
    respond(std::move(response));
  }
}

void group_coordinator::refuse_waiting(error code, milliseconds now) {
  for (const auto& [id, each] : state_.members)
    answer(id, {code, id}, now);
}

void group_coordinator::remove(const std::string& id, error code, milliseconds now) {
  answer(id, {code, id}, now);
  sessions_.erase(id);
  state_.members.erase(id);
}

milliseconds group_coordinator::rebalance_timeout() const {
  auto longest = session_timeout_min;
  for (const auto& [id, each] : state_.members)
    longest = std::max(longest, each.rebalance_timeout);
  return longest;
}

void group_coordinator::rebalance(milliseconds now) {
  if (state_.phase == group_phase::preparing)
    return;
  refuse_waiting(error::rebalance_in_progress, now);
  state_.phase = group_phase::preparing;
  deadline_ = now + rebalance_timeout();
}

/// Each member votes for the first of its protocols that all offer.
std::string group_coordinator::elect_protocol() const {
  std::map<std::string, std::size_t> votes;
  const auto& candidates = state_.members.at(state_.leader).protocols;
  for (const auto& each : candidates)
    if (all_offer(each.name, {}))
      votes[each.name] = 0;
  for (const auto& [id, member] : state_.members)
    for (const auto& each : member.protocols)
      if (const auto found = votes.find(each.name); found != votes.end()) {
        ++found->second;
        break;
      }
  return std::ranges::max(candidates, {}, [&](const auto& each) { return votes[each.name]; }).name;
}

void group_coordinator::complete_join(milliseconds now) {
  if (state_.phase != group_phase::preparing)
    return;
  const auto has_joined = [](const auto& each) { return each.second.waiting != nullptr; };
  const auto first = std::ranges::find_if(sessions_, has_joined);
  const bool is_due =
      now >= deadline_ || (now >= gathers_until_ && std::ranges::all_of(sessions_, has_joined));
  if (!sessions_.empty() && (!is_due || first == sessions_.end()))
    return;
  state_.generation = state_.generation % INT32_MAX + 1;
  gathers_until_ = {};
  if (sessions_.empty()) {
    state_.phase = group_phase::empty;
    state_.protocol.clear();
    state_.leader.clear();
    ++revision_;
    return;
  }
  if (const auto led = sessions_.find(state_.leader); led == sessions_.end() || !has_joined(*led))
    state_.leader = first->first;
  state_.protocol = elect_protocol();
  state_.phase = group_phase::completing;
  deadline_ = now + rebalance_timeout();
  for (auto& [id, each] : state_.members) {
    each.assignment.clear();
    answer(id, response_for(id), now);
  }
}

void group_coordinator::sync(const member_request& request, milliseconds now, responder respond) {
  const auto& id = request.from.id;
  if (const auto code = hear(request.from, now); code != error::none)
    return respond({code});
  if ((!request.protocol_type.empty() && request.protocol_type != state_.protocol_type) ||
      (!request.protocol.empty() && request.protocol != state_.protocol))
    return respond({error::inconsistent_group_protocol});
  if (state_.phase == group_phase::preparing)
    return respond({error::rebalance_in_progress});
  if (state_.phase == group_phase::stable)
    return respond(response_for(id));
  answer(id, {error::rebalance_in_progress}, now);
  sessions_.at(id).waiting = std::move(respond);
  if (id == state_.leader)
    assign(request.assignments, now);
}

void group_coordinator::assign(const std::vector<named_bytes>& assignments, milliseconds now) {
  auto bytes = state_.bytes();
  for (const auto& each : assignments)
    bytes += each.bytes.size();
  if (bytes > group_bytes_max) {
    refuse_waiting(error::group_max_size_reached, now);
    return rebalance(now);
  }
  for (const auto& each : assignments)
    if (const auto found = state_.members.find(each.name); found != state_.members.end())
      found->second.assignment = each.bytes;
  state_.phase = group_phase::stable;
  ++revision_;
  for (const auto& [id, each] : state_.members)
    answer(id, response_for(id), now);
}

error group_coordinator::heartbeat(const member_identity& from, milliseconds now) {
  if (const auto code = hear(from, now); code != error::none)
    return code;
  return state_.phase == group_phase::preparing ? error::rebalance_in_progress : error::none;
}

error group_coordinator::admit_commit(const member_identity& from, milliseconds now) {
  if (from.generation < 0 && state_.members.empty())
    return error::none;
  if (const auto code = hear(from, now); code != error::none)
    return code;
  return state_.phase == group_phase::completing ? error::rebalance_in_progress : error::none;
}

/// Older producers name no member, and rely on their transactional ids for fencing. An
/// instance alone is a member that has lost its place, unless the partitions are assigned by hand.
error group_coordinator::admit_hold(const member_identity& from, milliseconds now) {
  if (from.generation < 0 && from.id.empty() && (from.instance.empty() || state_.members.empty()))
    return error::none;
  return hear(from, now);
}

error group_coordinator::leave(member_identity who, milliseconds now) {
  if (offered_ids_.erase(who.id) > 0)
    return error::none;
  if (who.id.empty())
    who.id = id_of_instance(who.instance);
  if (const auto code = identify(who); code != error::none)
    return code;
  remove(who.id, error::unknown_member_id, now);
  ++revision_; // or the next coordinator would wait for it
  rebalance(now);
  complete_join(now);
  return error::none;
}

void group_coordinator::tick(milliseconds now) {
  std::erase_if(offered_ids_, [now](const auto& each) { return now >= each.second; });
  std::vector<std::string> expired;
  for (const auto& [id, each] : state_.members) {
    const auto& session = sessions_.at(id);
    // A static member that misses the join keeps its place until its session ends.
    const bool is_awaited = state_.phase == group_phase::completing ||
                            (state_.phase == group_phase::preparing && each.instance.empty());
    if (!session.waiting &&
        (now >= session.heard + each.session_timeout || (is_awaited && now >= deadline_)))
      expired.push_back(id);
  }
  for (const auto& id : expired)
    remove(id, error::unknown_member_id, now);
  if (!expired.empty()) {
    ++revision_;
    rebalance(now);
  }
  complete_join(now);
}

void group_coordinator::reassign(milliseconds now) {
  if (state_.phase == group_phase::stable)
    rebalance(now);
}

bool group_coordinator::note_log(const std::string& topic, std::uint64_t log, milliseconds now) {
  const auto before = state_.topics.contains(topic) ? std::exchange(state_.logs[topic], log) : log;
  if (before == log)
    return false;
  ++revision_;
  if (before == 0 || state_.members.empty())
    return false;
  while (!state_.members.empty())
    remove(std::string{state_.members.begin()->first}, error::unknown_member_id, now);
  rebalance(now);
  complete_join(now);
  return true;
}

bool group_coordinator::add_topic(const std::string& name, std::uint64_t log) {
  if (state_.topics.contains(name))
    return true;
  auto bytes = name.size();
  for (const auto& each : state_.topics)
    bytes += 2 + each.size();
  if (bytes > group_topic_bytes_max)
    return false;
  state_.topics.insert(name);
  if (log > 0)
    state_.logs[name] = log;
  ++revision_;
  return true;
}

void group_coordinator::remove_topic(const std::string& name) {
  state_.logs.erase(name);
  revision_ += state_.topics.erase(name);
}

topic_names group_coordinator::topics_in_use() const {
  topic_names all;
  if (state_.protocol_type == consumer_protocol)
    for (const auto& [id, each] : state_.members)
      all.merge(each.topics());
  return all;
}

} // namespace waybill::kafka
