// The rate-limited logs, and what protocols may know of the node's context.
#include "net/frontend/node_services.hpp"

#include "actors/context.hpp"
#include "actors/figures/figures_board.hpp"
#include "actors/limit_gauge.hpp"
#include "storage/model/namesakes.hpp"

namespace waybill::frontend {

bool repeat_filter::is_new(const std::string& line) {
  const auto now = std::chrono::steady_clock::now();
  const std::lock_guard lock{guard_};
  if (now - since_ >= period_ || (seen_.size() >= lines_max_ && when_full_ == overflow::forget)) {
    seen_.clear();
    since_ = now;
  }
  return seen_.size() < lines_max_ && seen_.insert(line).second;
}

node_services::node_services(caf::actor_system& actors, context_ptr node, access_options admission,
                             std::function<void(const std::string&)> log_line)
    : system{actors}, access{std::move(admission)}, log{std::move(log_line)},
      context_{std::move(node)}, bounds_{context_->bounds}, version_{context_->cluster_version},
      memory_{*context_->figures->memory}, refusals_{std::chrono::minutes{1}, 1'000,
                                                     repeat_filter::overflow::suppress},
      accesses_{std::chrono::minutes{10}, 10'000, repeat_filter::overflow::forget} {}

const std::string& node_services::name() const { return context_->node; }
process_id node_services::process() const { return context_->process; }
bool node_services::is_clustered() const { return context_->cluster.is_clustered; }
bool node_services::is_single_node() const { return context_->cluster.is_single_node; }
bool node_services::is_development() const { return context_->development; }
bool node_services::is_coordinator_up() const { return context_->coordinator_up; }
bool node_services::is_disk_full() const { return context_->disk_full; }
std::uint64_t node_services::topics_ended() const { return context_->topics_ended; }
const std::string& node_services::data_dir() const { return context_->label.data_dir; }
const store& node_services::data() const { return *context_->data; }
peer_board& node_services::peers() const { return *context_->peers; }
partition_bell& node_services::bell() const { return context_->bell; }
name_set& node_services::forwarding_queues() const { return context_->forwarding_queues; }

std::string node_services::topic_for_kafka(std::string_view name) const {
  std::string topic{name};
  if (name.ends_with(second_kafka_suffix) || context_->taken_from_kafka.contains(name))
    topic += second_kafka_suffix;
  return topic;
}

std::atomic<std::uint64_t>& node_services::open_connections() const {
  return context_->figures->connections;
}
const std::shared_ptr<edge_counters>& node_services::edges() const {
  return context_->figures->edges;
}
const std::shared_ptr<connection_registry>& node_services::clients() const {
  return context_->figures->clients;
}
amqp_metrics& node_services::amqp() const { return *context_->figures->amqp; }
kafka_metrics& node_services::kafka() const { return *context_->figures->kafka; }

alarm_way node_services::alarms() const { return alarms_to_desk(system); }

void node_services::log_refusal(const std::string& address, const std::string& reason) {
  const auto line = "a client " + (address.empty() ? "at the socket" : "from " + address) +
                    " is refused: " + reason;
  if (refusals_.is_new(line))
    log(line);
}

void node_services::log_access_once(const access_event& event) {
  if (accesses_.is_new(event.user + " " + event.by + " " + event.from + " " + event.what + " " +
                       event.refusal))
    access.log->note(event);
}

std::uint32_t node_services::partitions_of(topic_id topic, std::uint32_t known) const {
  return std::max(known, context_->grown.count_of(topic));
}

} // namespace waybill::frontend
