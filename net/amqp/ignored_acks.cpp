// A group's floor says that all below it is settled, so one offset for each partition is enough.
#include "net/amqp/ignored_acks.hpp"

#include "actors/admin/protocol_requests.hpp"

#include <algorithm>

namespace waybill::amqp {

namespace {

constexpr std::size_t ignored_places_max = 10'000;

} // namespace

void ignored_acks::note(const queue_record& queue, std::uint32_t partition, message_offset end) {
  if (ends_.size() == ignored_places_max)
    ends_.erase(ends_.begin());
  auto& known = ends_[{queue.topic, queue.group, queue.topic_number, partition}];
  known = std::max(known, end);
}

bool ignored_acks::is_settled(const place& where, message_offset end,
                              const result<topic_details>& described) {
  if (!described)
    return described.error().code == ec::unknown_topic;
  const auto& topic = *described;
  if ((where.id != topic_id{} && where.id != topic.id) ||
      where.partition >= topic.partitions.size())
    return true;
  const auto& partition = topic.partitions[where.partition];
  const auto group = std::ranges::find(partition.groups, where.group, &group_view::group);
  return partition.state == "leading" && (group == partition.groups.end() || group->floor >= end);
}

task<verdict> ignored_acks::check(bridge& over) const {
  for (const auto& [where, end] : ends_) {
    const model::inspect_topic_request request{where.topic};
    const auto described = co_await over.ask(request);
    if (!is_settled(where, end, described))
      co_return refusal{reply::precondition_failed,
                        "an acknowledgement came after its lease had ended, or reached no leader, "
                        "so a message of '" +
                            escaped(where.topic) + "' may be redelivered"};
  }
  co_return std::nullopt;
}

} // namespace waybill::amqp
