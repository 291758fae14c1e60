// The loop that watches a cluster's processes and answers its control socket.
#include "apps/waybill/cluster/supervisor.hpp"

#include "apps/waybill/common/text.hpp"

#include <algorithm>
#include <utility>

namespace waybill::cli::cluster {

namespace {

constexpr std::uint32_t failed_starts_max = 3;

instant now() { return std::chrono::steady_clock::now(); }

json row(const member& m) {
  const auto& how = m.plan();
  json made{{"name", how.name},         {"state", name_of(m.state())},
            {"pid", nullptr},           {"address", loopback(how.port)},
            {"nodes_address", nullptr}, {"http_address", nullptr},
            {"restarts", m.restarts()}, {"data", how.data.string()},
            {"log", how.log.string()},  {"amqp", nullptr},
            {"kafka", nullptr}};
  if (const auto pid = m.pid())
    made["pid"] = *pid;
  if (how.nodes_port != 0)
    made["nodes_address"] = loopback(how.nodes_port);
  if (how.http_port != 0)
    made["http_address"] = loopback(how.http_port);
  if (how.amqp_port != 0)
    made["amqp"] = loopback(how.amqp_port);
  if (how.kafka_port != 0)
    made["kafka"] = loopback(how.kafka_port);
  return made;
}

enum class progress : std::uint8_t { done, under_way, failed };

/// How far a begun request has come, judged by the state of its process.
progress progress_of(const std::string& action, member_state s) {
  using enum member_state;
  if (s == ending)
    return action == "kill" || action == "stop" ? progress::under_way : progress::failed;
  if (s == starting)
    return action == "start" || action == "resume" ? progress::under_way : progress::failed;
  const bool done = action == "kill"    ? s == restarting || s == stopped
                    : action == "pause" ? s == paused
                    : action == "stop"  ? s == stopped
                                        : s == running;
  return done ? progress::done : progress::failed;
}

/// `Node 2 is stopped.`
std::string standing(const member& m) {
  auto text = title(m.plan().name) + " is " + name_of(m.state());
  if (m.state() == member_state::restarting)
    text += ", because it has exited: " + m.last_end();
  return sentence(std::move(text));
}

} // namespace

supervisor::supervisor(const plan& p, const programs& with, control_server control,
                       std::function<void(const std::string&)> note)
    : control_{std::move(control)}, note_{std::move(note)} {
  members_.emplace_back(plan_of_zookeeper(p, with));
  for (std::uint16_t n = 1; n <= p.nodes; ++n)
    members_.emplace_back(plan_of_node(p, with, n));
  members_.front().start(now());
}

void supervisor::turn(std::initializer_list<int> others, std::optional<instant> until) {
  std::vector<pollfd> watched;
  for (const int other : others)
    watched.push_back({other, POLLIN, 0});
  control_.add_to(watched);
  for (const auto& each : members_) {
    watched.push_back({each.descriptor_of_end(), POLLIN, 0});
    if (const auto its = each.next_look(now()); its && (!until || *its < *until))
      until = its;
  }
  const auto wait = until
                        ? std::max(std::chrono::ceil<milliseconds>(*until - now()), milliseconds{0})
                        : milliseconds{-1};
  // A signal interrupts the poll. The signal's request is readable among `others`.
  ::poll(watched.data(), watched.size(), static_cast<int>(wait.count()));
  look();
}

void supervisor::look() {
  for (auto& each : members_)
    if (const auto news = each.look(now()))
      note_(*news);
  if (!nodes_begun_ && !ending_ && members_.front().state() == member_state::running) {
    nodes_begun_ = true;
    std::for_each(members_.begin() + 1, members_.end(), [](auto& node) { node.start(now()); });
  }
  control_.look();
  answer_callers();
}

void supervisor::answer_callers() {
  for (auto& each : control_.callers())
    if (each.wants)
      if (const auto with = answer(each))
        control_server::answer(each, *with);
  std::erase_if(control_.callers(), [](const auto& each) { return !each.connection; });
}

std::optional<result<json>> supervisor::answer(control_server::caller& to) {
  const auto& what = *to.wants;
  if (what.action == "list") {
    json rows = json::array();
    for (const auto& each : members_)
      rows.push_back(row(each));
    return rows;
  }
  auto* who = find(what.name);
  if (who == nullptr)
    return failure{ec::not_found, "This cluster has no node " + what.name +
                                      ": its nodes are 1 to " +
                                      std::to_string(members_.size() - 1) + "."};
  if (ending_ || !nodes_begun_)
    return failure{ec::not_allowed,
                   ending_ ? "The cluster is shutting down." : "The cluster has not started yet."};
  const bool needs_process = what.action != "stop" && what.action != "start";
  if (!to.begun && needs_process && !who->has_process())
    return failure{ec::not_allowed, standing(*who)};
  if (!std::exchange(to.begun, true))
    begin(what.action, *who);
  const auto now_so = progress_of(what.action, who->state());
  if (now_so == progress::under_way)
    return std::nullopt;
  if (now_so == progress::failed)
    return failure{ec::not_allowed, standing(*who)};
  if (what.action == "stop" && !who->ended_cleanly())
    return failure{ec::not_allowed,
                   sentence(title(what.name) + " has exited abnormally: " + who->last_end())};
  return json::array({row(*who)});
}

void supervisor::begin(const std::string& action, member& who) {
  if (action == "kill")
    who.kill();
  else if (action == "pause")
    who.pause();
  else if (action == "resume")
    who.resume();
  else if (action == "stop")
    who.stop(now());
  else if (action == "start")
    who.start(now());
}

member* supervisor::find(const std::string& name) {
  const auto found =
      std::ranges::find(members_, name, [](const member& each) { return each.plan().name; });
  return found == members_.end() ? nullptr : &*found;
}

bool supervisor::all_listen() const {
  return std::ranges::all_of(
      members_, [](const auto& each) { return each.state() == member_state::running; });
}

const member* supervisor::hopeless() const {
  const auto found = std::ranges::find_if(
      members_, [](const auto& each) { return each.failed_starts() >= failed_starts_max; });
  return found == members_.end() ? nullptr : &*found;
}

std::string supervisor::summary() const {
  std::string text;
  for (const auto& each : members_)
    text += (text.empty() ? "" : ", ") + title(each.plan().name) + " " + name_of(each.state());
  return text;
}

bool supervisor::stop() {
  ending_ = true;
  std::vector<member*> nodes;
  for (auto& each : members_)
    nodes.push_back(&each);
  const std::vector<member*> zookeeper{nodes.front()};
  nodes.erase(nodes.begin());
  const bool clean = end(nodes); // the nodes sign off from ZooKeeper
  return end(zookeeper) && clean;
}

bool supervisor::end(const std::vector<member*>& these) {
  for (auto* each : these)
    each->stop(now());
  while (std::ranges::any_of(these, &member::has_process))
    turn();
  return std::ranges::all_of(these, &member::ended_cleanly);
}

} // namespace waybill::cli::cluster
