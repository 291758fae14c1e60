// Adds, removes and copies the entries under one lock.
#include "actors/figures/connection_registry.hpp"

#include <algorithm>
#include <chrono>

namespace waybill {

namespace {

constexpr std::size_t client_text_bytes_max = 200;

} // namespace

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

std::vector<consumer_info> connection_registry::consumers() const {
  const std::lock_guard lock{guard_};
  std::vector<consumer_info> all;
  for (const auto& [id, each] : entries_)
    for (const auto& [key, consumer] : each.subscriptions) {
      all.push_back(consumer);
      all.back().connection = each.info;
    }
  for (const auto& [group, each] : members_)
    all.insert(all.end(), each.listed.begin(), each.listed.end());
  return all;
}

void connection_registry::set_members(const std::string& group, group_members members) {
  const std::lock_guard lock{guard_};
  if (members.counts.empty())
    members_.erase(group);
  else
    members_[group] = std::move(members);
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
  registry_->entries_.emplace(id_, connection_registry::entry{std::move(info)});
}

registered_connection::~registered_connection() {
  const std::lock_guard lock{registry_->guard_};
  registry_->entries_.erase(id_);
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
