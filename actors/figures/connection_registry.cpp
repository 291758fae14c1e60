// Adds, removes and copies the entries under one lock.
#include "actors/figures/connection_registry.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace waybill {

namespace {

constexpr std::size_t client_text_bytes_max = 200;
constexpr std::chrono::seconds traffic_sample_interval{2};

} // namespace

/// Each start begins elsewhere, so that an id from before a restart closes no other client.
connection_registry::connection_registry()
    : last_id_{static_cast<std::uint64_t>(std::chrono::system_clock::now().time_since_epoch() /
                                          std::chrono::milliseconds{100} % 1'000'000)} {}

std::vector<connection_info> connection_registry::connections() const {
  const std::lock_guard lock{guard_};
  std::vector<connection_info> all;
  all.reserve(entries_.size());
  for (const auto& [id, each] : entries_) {
    all.push_back(each.info);
    all.back().consumers = static_cast<std::uint32_t>(each.subscriptions.size());
  }
  return all;
}

void connection_registry::add_traffic(std::vector<connection_info>& to, wall_time now) {
  for (auto& each : to) {
    const std::lock_guard lock{guard_}; // no loop waits for more than one system call
    const auto found = entries_.find(each.id);
    if (found == entries_.end() || !found->second.controls.count_bytes)
      continue;
    auto& known = found->second;
    const auto bytes = known.controls.count_bytes();
    if (!bytes)
      continue;
    const auto [received, sent] = *bytes;
    if (now - known.newer.at >= traffic_sample_interval)
      known.older = std::exchange(known.newer, {now, received, sent});
    const auto seconds = std::max(std::chrono::duration<double>(now - known.older.at).count(), 1.0);
    each.traffic = {received, sent, static_cast<double>(received - known.older.received) / seconds,
                    static_cast<double>(sent - known.older.sent) / seconds};
  }
}

bool connection_registry::add_channels(std::vector<connection_info>& to, std::size_t most) const {
  const std::lock_guard lock{guard_};
  for (auto& each : to)
    if (const auto found = entries_.find(each.id); found != entries_.end() && each.amqp) {
      if (found->second.channels.size() > most)
        return false;
      each.amqp->channels = found->second.channels;
      most -= each.amqp->channels.size();
    }
  return true;
}

std::pair<std::uint64_t, std::uint64_t> connection_registry::count_amqp() const {
  const std::lock_guard lock{guard_};
  std::pair<std::uint64_t, std::uint64_t> counts{};
  for (const auto& [id, each] : entries_) {
    counts.first += each.info.amqp ? 1 : 0;
    counts.second += each.channels.size();
  }
  return counts;
}

std::optional<connection_info> connection_registry::close(std::uint64_t id,
                                                          const std::string& reason) {
  const std::lock_guard lock{guard_};
  const auto found = entries_.find(id);
  if (found == entries_.end())
    return std::nullopt;
  if (found->second.controls.close)
    found->second.controls.close(reason);
  return found->second.info;
}

std::vector<consumer_info> connection_registry::consumers() const {
  const std::lock_guard lock{guard_};
  std::vector<consumer_info> all;
  for (const auto& [id, each] : entries_)
    for (const auto& [key, consumer] : each.subscriptions) {
      all.push_back(consumer);
      all.back().connection = each.info;
    }
  for (const auto& [group, each] : members_)
    for (const auto& member : each.listed)
      all.emplace_back(member).group_state = each.state;
  return all;
}

void connection_registry::set_members(const std::string& group, group_members members) {
  const std::lock_guard lock{guard_};
  if (members.counts.empty())
    members_.erase(group);
  else
    members_[group] = std::move(members);
}

void connection_registry::set_group_state(const std::string& group, std::string_view state) {
  const std::lock_guard lock{guard_};
  if (const auto found = members_.find(group); found != members_.end())
    found->second.state = state;
}

std::vector<std::string> connection_registry::groups_with_members(const std::string& topic) const {
  const std::lock_guard lock{guard_};
  std::vector<std::string> names;
  for (const auto& [group, each] : members_)
    if (each.counts.contains(topic))
      names.push_back(group);
  return names;
}

std::uint32_t connection_registry::member_count(const std::string& topic,
                                                const std::string& group) const {
  const std::lock_guard lock{guard_};
  const auto found = members_.find(group);
  if (found == members_.end() || !found->second.counts.contains(topic))
    return 0;
  return found->second.counts.at(topic);
}

std::uint64_t connection_registry::size() const {
  const std::lock_guard lock{guard_};
  return entries_.size();
}

registered_connection::registered_connection(std::shared_ptr<connection_registry> registry,
                                             connection_info info)
    : registry_{std::move(registry)} {
  info.client.resize(std::min(info.client.size(), client_text_bytes_max));
  info.opened =
      std::chrono::time_point_cast<std::chrono::milliseconds>(std::chrono::system_clock::now());
  const std::lock_guard lock{registry_->guard_};
  id_ = ++registry_->last_id_;
  info.id = id_;
  const connection_registry::traffic_sample start{info.opened};
  registry_->entries_.emplace(id_, connection_registry::entry{std::move(info), start, start});
}

registered_connection::~registered_connection() {
  const std::lock_guard lock{registry_->guard_};
  registry_->entries_.erase(id_);
}

void registered_connection::set_controls(connection_controls controls) {
  const std::lock_guard lock{registry_->guard_};
  auto& own = registry_->entries_.at(id_);
  own.info.can_close = controls.close != nullptr;
  own.controls = std::move(controls);
}

void registered_connection::set_login(std::string login) {
  const std::lock_guard lock{registry_->guard_};
  registry_->entries_.at(id_).info.login = std::move(login);
}

void registered_connection::set_amqp(amqp_connection_info amqp) {
  amqp.channel_count = static_cast<std::uint32_t>(amqp.channels.size());
  const std::lock_guard lock{registry_->guard_};
  auto& own = registry_->entries_.at(id_);
  own.channels = std::exchange(amqp.channels, {});
  own.info.amqp = std::move(amqp);
}

void registered_connection::subscribe(std::uint64_t key, consumer_info consumer) {
  consumer.subscriptions = 1;
  const std::lock_guard lock{registry_->guard_};
  registry_->entries_.at(id_).subscriptions.insert_or_assign(key, std::move(consumer));
}

void registered_connection::unsubscribe(std::uint64_t key) {
  const std::lock_guard lock{registry_->guard_};
  registry_->entries_.at(id_).subscriptions.erase(key);
}

} // namespace waybill
