// TxnOffsetCommit: the group's owner admits the positions, and their partitions hold them.
#include "net/frontend/transaction_runner.hpp"
#include "net/kafka/group_handler.hpp"
#include "net/kafka/transaction_calls.hpp"

namespace waybill::kafka {

namespace {

void fail_accepted(requested_group& group, error code) {
  for (auto& topic : group.topics)
    for (auto& each : topic.partitions)
      if (each.code == error::none)
        each.code = code;
}

} // namespace

frontend::task<> group_handler::hold_offsets(requested_group& group) {
  group_call call{.what = group_call::kind::hold};
  call.producer = parsed_.producer;
  const bool joins_by_itself = asked_.format.version >= first_joining_offset_commit;
  if (!joins_by_itself)
    call.connection = asked_.connection;
  const bool is_admitted = co_await admit_positions(group, call);
  if (!is_admitted)
    co_return;
  transaction_request join{.what = transaction_request::kind::join,
                           .name = parsed_.transactional_id,
                           .producer = parsed_.producer,
                           .may_begin = joins_by_itself};
  std::multimap<partition_id, partition_position*> inputs;
  for (auto& topic : group.topics) {
    auto lookup = resolve_topic(client_, topic.name);
    const auto found = co_await lookup;
    for (auto& each : topic.partitions) {
      const partition_id input{found ? (*found)->id : topic_id{},
                               static_cast<std::uint32_t>(each.partition)};
      if (each.code == error::none && (!found || input.number >= (*found)->partitions.size()))
        each.code = error::unknown_topic_or_partition;
      if (each.code != error::none)
        continue;
      if (!inputs.contains(input))
        join.parts.push_back({input, topic.name});
      inputs.emplace(input, &each);
    }
  }
  auto asked = ask_home(client_, std::move(join));
  const auto joined = co_await asked;
  if (!joined)
    co_return fail_accepted(group,
                            transaction_error_of(joined.error().code, api::txn_offset_commit, 0));
  const transaction_request hold{
      .what = transaction_request::kind::hold_position,
      .id = joined->id,
      .position = {.group = group_name_of(group.id), .number = {call.fence, call.counter}}};
  co_await hold_each(hold, inputs);
  co_await prepare_retry(group, call);
  // librdkafka takes the request for a success if one of its partitions has none of these errors.
  for (const auto& topic : group.topics)
    for (const auto& each : topic.partitions)
      if (each.code != error::none)
        co_return fail_accepted(group, each.code);
}

frontend::task<>
group_handler::hold_each(const transaction_request& common,
                         const std::multimap<partition_id, partition_position*>& inputs) {
  std::deque<frontend::pending<result<transaction_response>>> answers;
  for (const auto& [partition, each] : inputs) {
    auto request = common;
    request.position.offset = {static_cast<std::uint64_t>(each->offset)};
    request.position.metadata = each->metadata;
    request.position.leader_epoch = each->leader_epoch;
    request.log = each->log;
    answers.push_back(client_.on().transactions().homes().call(partition, std::move(request)));
  }
  for (const auto& each : inputs) {
    const auto held = co_await answers.front();
    answers.pop_front();
    if (held)
      continue;
    // If the transaction has ended, the client's retry hears why from the home.
    each.second->code = group_error_of(held.error().code);
    if (!retry_can_help(held.error().code))
      client_.node().log_refusal(client_.address(), held.error().detail);
  }
}

} // namespace waybill::kafka
