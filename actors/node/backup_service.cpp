// Passes reads to the rules of log shipping, and follows the coordinator's records of backups.
#include "actors/node/backup_service.hpp"

#include "actors/figures/figures_board.hpp"
#include "actors/limit_gauge.hpp"
#include "actors/partition/actor_hosts.hpp"
#include "actors/rules/backup/backup_notes.hpp"
#include "actors/rules/backup/log_serving.hpp"

namespace waybill {

namespace {

constexpr milliseconds backup_check_interval{1'000};

/// One backup or standby, and its alarms.
class watched_backup {
public:
  watched_backup(const alarm_way& alarms, const backup_status& first)
      : status{first}, late_{alarms, first.is_standby ? "standby-late" : "backup-late", first.name,
                             alarm_level::warning},
        diverged_{alarms, "backup-diverged", first.name, alarm_level::warning} {}

  void check(wall_time now) {
    set(late_, why_late(status, now), " has caught up");
    set(diverged_, why_diverged(status, now), " has not diverged for a day");
  }

  backup_status status;

private:
  void set(standing_alarm& alarm, std::string cause, const char* otherwise) const {
    if (!cause.empty() && !alarm.is_raised())
      alarm.raise(std::move(cause));
    else if (cause.empty() && alarm.is_raised())
      alarm.take_back(status.name + otherwise);
  }

  standing_alarm late_, diverged_;
};

class backup_service {
public:
  static inline const char* name = "backup-service";

  backup_service(backup_service_actor::pointer self, context_ptr node)
      : self_{self}, node_{std::move(node)},
        // Numbers of other nodes and of earlier processes name nothing here.
        snapshots_{*node_->data,
                   node_->process.value / 2 +
                       static_cast<std::uint64_t>(now_of(*self).wall.time_since_epoch().count()),
                   node_->bounds.storage.disk_free_min} {
    self->send(find_role<coordinator_actor>(self->system(), role::metadata), atom::follow_v,
               caf::actor_cast<record_follower_actor>(self), std::string{backup_prefix});
  }

  [[nodiscard]] caf::result<log_slice> read_log(partition_id partition, const log_position& after,
                                                const log_point& commit) {
    auto response = self_->make_response_promise<log_slice>();
    log_.serve(partition, after, commit, [&response](const result<log_slice>& slice) {
      if (slice)
        response.deliver(*slice);
      else
        response.deliver(to_error(slice.error()));
    });
    return response;
  }

  caf::result<state_slice> read_state(partition_id partition, const state_request& request) {
    auto slice = snapshots_.read(partition, request, now_of(*self_).steady);
    if (!slice)
      return to_error(slice.error());
    return *std::move(slice);
  }

  void tick() {
    self_->delayed_send(self_, backup_check_interval, atom::tick_v);
    const auto now = now_of(*self_);
    log_.clear(); // its reader may have gone
    snapshots_.expire(now.steady);
    for (auto& [key, backup] : watched_)
      backup.check(now.wall);
  }

  void changed(const versioned_list& records) {
    for (const auto& [key, stored] : records) {
      const auto status = parse_backup_record(stored.value);
      const auto known = watched_.find(key);
      if (known != watched_.end() &&
          (!status || status->is_standby != known->second.status.is_standby))
        watched_.erase(known);
      if (status)
        watched_.try_emplace(key, alarms_of(*self_), *status).first->second.status = *status;
    }
    std::vector<backup_status> all;
    for (auto& [key, backup] : watched_) {
      backup.check(now_of(*self_).wall);
      all.push_back(backup.status);
    }
    node_->figures->set_backups(std::move(all));
  }

private:
  const backup_service_actor::pointer self_;
  const context_ptr node_;
  log_read_ahead log_{*node_->data};
  state_snapshots snapshots_;
  std::map<std::string, watched_backup> watched_;
};

backup_service_actor::behavior_type
serve_backups(backup_service_actor::stateful_pointer<state_holder<backup_service>> self,
              context_ptr node) {
  auto& service = self->state.held.emplace(self, std::move(node));
  service.tick();
  return {
      [&service](atom::changed, const std::string&, const versioned_list& records) {
        service.changed(records);
      },
      [](atom::session, coordinator_session) {},
      [&service](atom::replay, partition_id partition, const log_position& after,
                 const log_point& commit) { return service.read_log(partition, after, commit); },
      [&service](atom::checkpoint, partition_id partition, const state_request& request) {
        return service.read_state(partition, request);
      },
      [&service](atom::tick) { service.tick(); },
  };
}

} // namespace

backup_service_actor spawn_backup_service(caf::actor_system& system, context_ptr node) {
  return system.spawn<caf::detached>(serve_backups, std::move(node));
}

} // namespace waybill
