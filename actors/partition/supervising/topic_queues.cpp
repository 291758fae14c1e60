// Which topics hold AMQP queues, and what that means for Kafka's clients.
#include "actors/figures/amqp_metrics.hpp"
#include "actors/figures/figures_board.hpp"
#include "actors/partition/supervising/supervisor_state.hpp"
#include "storage/amqp/records.hpp"
#include "storage/model/namesakes.hpp"

namespace waybill {

bool topic_table::is_private_queue(const std::string& name) const {
  const auto found = topics_.find(name);
  return of_queues_.contains({name, true}) &&
         (found == topics_.end() || !is_shared(found->second.record.kafka));
}

/// Kafka's own topic keeps the name when the queue has gone.
void topic_table::update_kafka_name(const std::string& name) const {
  const std::string plain{kafka_name_of(name)};
  auto& taken = all_.scope.node->taken_from_kafka;
  if (is_private_queue(plain) || topics_.contains(plain + std::string{second_kafka_suffix}))
    taken.insert(plain);
  else
    taken.erase(plain);
}

void topic_table::take_queues(const versioned_list& records) {
  const auto tell = [this](const std::string& name) {
    update_kafka_name(name);
    if (auto* const t = find(name)) {
      t->view.reset();
      tell_leaders(*t);
    }
  };
  for (const auto& [key, stored] : records) {
    const auto record = amqp::parse_record(stored.value);
    const auto* const queue = std::get_if<amqp::queue_record>(&record);
    const auto now = queue == nullptr || queue->in_memory
                         ? queue_topic{}
                         : queue_topic{queue->topic, queue->needs_sharing};
    const auto former = queue_topics_.extract(key);
    if (former)
      of_queues_.erase(of_queues_.find(former.mapped()));
    if (!now.first.empty())
      of_queues_.insert(queue_topics_[key] = now);
    auto& names = all_.scope.node->figures->amqp->queue_names;
    if (queue != nullptr && !now.first.empty())
      names.set(now.first, {queue->name, queue->vhost});
    if (former && !of_queues_.contains({former.mapped().first, true}) &&
        !of_queues_.contains({former.mapped().first, false}))
      names.erase(former.mapped().first);
    if (former && former.mapped() == now)
      continue;
    if (former && now.first.empty())
      all_.scope.node->forwarding_queues.erase(former.mapped().first);
    if (former)
      tell(former.mapped().first);
    if (!now.first.empty())
      tell(now.first);
  }
}

} // namespace waybill
