// Purging a topic: one call of the contract.
#include "net/client/admin_call.hpp"
#include "net/client/client_impl.hpp"

namespace waybill {

using client_parts::admin_answer;

namespace {

admin_answer<purged> read_purged(wire::PurgeOutcome::Reader outcome) {
  if (outcome.which() == wire::PurgeOutcome::ERROR)
    return client_parts::refusal<purged>(outcome.getError());
  if (outcome.which() != wire::PurgeOutcome::OK)
    return client_parts::strange<purged>();
  const auto ok = outcome.getOk();
  purged all{message_offset{ok.getBefore()}, {}};
  for (const auto each : ok.getGroups())
    all.groups.push_back({client_parts::to_text(each.getGroup()), each.getMessages(),
                          each.getSkipped(), each.getInHand()});
  return {std::move(all), false};
}

} // namespace

purged client::purge_topic(const std::string& topic, std::uint32_t partition,
                           const purge_choice& what) {
  auto before = what.before;
  if (!before && !what.only_look) // the call may be repeated, and more may come meanwhile
    before = purge_topic(topic, partition, {what.group, {}, true}).before;
  return client_parts::call<purged>(
      impl_->core, "purge_topic",
      [topic, partition, group = what.group, only_look = what.only_look,
       end = before.value_or(message_offset{UINT64_MAX})](wire::Session::Client session, bool) {
        auto request = session.purgeTopicRequest();
        request.setTopic(topic);
        request.setPartition(partition);
        request.setGroup(group);
        request.setBefore(end.value);
        request.setDryRun(only_look);
        return client_parts::asked<purged>(std::move(request), read_purged);
      });
}

} // namespace waybill
