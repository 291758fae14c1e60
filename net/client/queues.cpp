// Topics that are used as queues: closing an empty partition, and what AMQP clients have declared.
#include "net/client/admin_call.hpp"
#include "net/client/client_impl.hpp"

#include <algorithm>

namespace waybill {

using client_parts::admin_answer;

namespace {

admin_answer<bool> read_closed(wire::CloseOutcome::Reader outcome) {
  if (outcome.isError())
    return client_parts::refusal<bool>(outcome.getError());
  if (!outcome.isClosed() && !outcome.isNotEmpty())
    return client_parts::strange<bool>();
  return {outcome.isClosed(), false};
}

std::string amqp_name_of(capnp::Data::Reader bytes) {
  return {bytes.asChars().begin(), std::min(bytes.size(), client_parts::text_bytes_max)};
}

admin_answer<amqp_info> read_amqp(wire::AmqpOutcome::Reader outcome) {
  if (outcome.isError())
    return client_parts::refusal<amqp_info>(outcome.getError());
  if (!outcome.isOk())
    return client_parts::strange<amqp_info>();
  amqp_info all;
  for (const auto each : outcome.getOk().getExchanges())
    all.exchanges.push_back({.name = amqp_name_of(each.getName()),
                             .type = client_parts::to_text(each.getType()),
                             .bindings = each.getBindings(),
                             .unroutable = each.getUnroutable()});
  for (const auto each : outcome.getOk().getQueues())
    all.queues.push_back({.name = amqp_name_of(each.getName()),
                          .topic = client_parts::to_text(each.getTopic()),
                          .bindings = each.getBindings(),
                          .exclusive = each.getExclusive(),
                          .auto_delete = each.getAutoDelete(),
                          .arguments = client_parts::to_text(each.getArguments())});
  return {std::move(all), false};
}

} // namespace

bool client::close_if_empty(const std::string& topic, std::uint32_t partition) {
  return client_parts::call<bool>(
      impl_->core, "close_if_empty", [topic, partition](wire::Session::Client session, bool) {
        auto request = session.closeIfEmptyRequest();
        request.setTopic(topic);
        request.setPartition(partition);
        return client_parts::asked<bool>(std::move(request), read_closed);
      });
}

amqp_info client::describe_amqp() {
  return client_parts::call<amqp_info>(
      impl_->core, "describe_amqp", [](wire::Session::Client session, bool) {
        return client_parts::asked<amqp_info>(session.describeAmqpRequest(), read_amqp);
      });
}

} // namespace waybill
