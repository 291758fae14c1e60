// A partition supervisor's requests to the coordinator, and the restarts of its leaders.
#include "actors/partition/supervising/supervisor_scope.hpp"

#include "actors/rules/metadata/marker.hpp"

namespace waybill {

namespace {

// Enough for ZooKeeper to sync many writes at once. CAF searches an actor's open requests one by
// one for each answer, so thousands of them cost their square.
constexpr std::size_t record_requests_max = 128;
constexpr std::size_t questions_max = 128; ///< to one node; they stand in line with its claims

} // namespace

supervisor_scope::supervisor_scope(supervisor_pointer actor, context_ptr of)
    : self{actor}, node{std::move(of)}, writer{find_role<storage_writer_actor>(
                                            actor->system(), role::storage_writer)},
      intensity_{node->bounds.supervision}, elections_{record_requests_max} {}

request_window& supervisor_scope::questions_to(const std::string& other) {
  return questions_.try_emplace(other, questions_max).first->second;
}

coordinator_actor supervisor_scope::source_of(std::string_view key) const {
  const bool is_direct = key.starts_with("partitions/") || key.starts_with(metadata::marker_prefix);
  return find_role<coordinator_actor>(self->system(),
                                      is_direct ? role::coordinator : role::metadata);
}

void supervisor_scope::follow(std::string_view prefix) const {
  self->send(source_of(prefix), atom::follow_v, caf::actor_cast<record_follower_actor>(self),
             std::string{prefix});
}

void supervisor_scope::get(const std::string& key, answer_to<versioned_record> then) const {
  when_answered<versioned_record>(self->request(source_of(key), patience(), atom::get_v, key),
                                  std::move(then));
}

void supervisor_scope::put(const std::string& key, std::uint64_t version, const std::string& value,
                           answer_to<versioned_record> then) const {
  when_answered<versioned_record>(
      self->request(source_of(key), patience(), atom::put_v, key, version, value), std::move(then));
}

void supervisor_scope::list(const std::string& prefix, answer_to<versioned_list> then) const {
  when_answered<versioned_list>(self->request(source_of(prefix), patience(), atom::list_v, prefix),
                                std::move(then));
}

void supervisor_scope::end_copy(partition_id id, std::function<void()> then) const {
  when_answered<void>(self->request(writer, caf::infinite, atom::end_copy_v, id),
                      [then](const result<void>& ended) {
                        if (ended)
                          then();
                      });
}

void supervisor_scope::watch(const caf::actor_addr& child, partition_id id) {
  self->monitor(caf::actor_cast<caf::strong_actor_ptr>(child));
  children_[child] = id;
}

std::optional<partition_id> supervisor_scope::forget(const caf::actor_addr& child) {
  const auto found = children_.extract(child);
  return found ? std::optional{found.mapped()} : std::nullopt;
}

void supervisor_scope::restart(partition_id id, const failure& why) {
  if (why.code == ec::disk_full) // no fault of the leader, and one disk ends many leaders at once
    self->delayed_send(self, std::chrono::seconds{1}, atom::open_v, id);
  else if (intensity_.may_restart(now().steady))
    self->delayed_send(self, intensity_.delay(), atom::open_v, id);
  else
    self->quit(
        to_error({ec::internal,
                  "leaders fail too often (supervision.restarts-max); last error: " + why.detail}));
}

} // namespace waybill
