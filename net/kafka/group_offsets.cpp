// OffsetCommit, OffsetFetch and OffsetDelete.
#include "net/kafka/group_handler.hpp"

namespace waybill::kafka {

namespace {

/// Beside `unstable_offset_commit`. If its assignment has just changed, librdkafka takes the offset
/// despite the error: -1 would reset the position, while this one makes it ask again.
constexpr std::int64_t offset_to_ask_again = -1'000;

bool has_partition_with(const topic_positions& topic, error code) {
  return std::ranges::count(topic.partitions, code, &partition_position::code) > 0;
}

bool has_partition_with(const requested_group& group, error code) {
  return std::ranges::any_of(group.topics,
                             [code](const auto& each) { return has_partition_with(each, code); });
}

void replace_code(topic_positions& topic, error from, error to) {
  for (auto& each : topic.partitions)
    if (each.code == from)
      each.code = to;
}

topic_names accepted_topics(const requested_group& group) {
  topic_names names;
  for (const auto& topic : group.topics)
    if (has_partition_with(topic, error::none))
      names.insert(topic.name);
  return names;
}

} // namespace

frontend::task<> group_handler::check_partitions(requested_group& group, need::kind what) {
  const auto name = group_name_of(group.id);
  auto bytes_left = response_bytes_left_;
  for (auto& topic : group.topics) {
    const need access{what, topic.name, name};
    const bool is_allowed = co_await is_granted(access);
    for (auto& each : topic.partitions) {
      bytes_left -= std::int64_t{commit_metadata_bytes_max};
      if (bytes_left < 0)
        each.code = error::invalid_request;
      else if (!is_allowed)
        each.code = error::topic_authorization_failed;
      else if (each.partition < 0 || !is_valid_name(topic.name))
        each.code = error::unknown_topic_or_partition;
    }
  }
}

frontend::task<std::uint64_t> group_handler::ask_positions(requested_group& group,
                                                           offset_request::kind what,
                                                           std::uint64_t fence) {
  const auto name = group_name_of(group.id);
  std::vector<model::group_offset_request> calls;
  std::vector<partition_position*> asked;
  for (auto& topic : group.topics)
    for (auto& each : topic.partitions)
      if (each.code == error::none) {
        const message_offset offset{static_cast<std::uint64_t>(each.offset)};
        calls.push_back({topic.name,
                         static_cast<std::uint32_t>(each.partition),
                         {what,
                          name,
                          offset,
                          each.metadata,
                          fence,
                          {},
                          each.leader_epoch,
                          parsed_.requires_stable}});
        calls.back().request.log = each.log;
        asked.push_back(&each);
      }
  auto results = co_await ask_partitions(client_.on(), &client_, std::move(calls));
  for (std::size_t i = 0; i < results.size(); ++i) {
    auto& found = results[i];
    auto& each = *asked[i];
    if (!found) {
      each.code = group_error_of(found.error().code);
      if (each.code == error::inconsistent_group_protocol || each.code == error::policy_violation)
        client_.node().log_refusal(client_.address(), found.error().detail);
    } else if (found->offset) {
      each.offset = static_cast<std::int64_t>(found->offset->value);
      each.metadata = std::move(found->metadata);
      each.leader_epoch = found->leader_epoch;
      fence = std::max(fence, found->fence);
    }
    response_bytes_left_ -= std::ssize(each.metadata) + 256;
  }
  co_return fence;
}

frontend::task<bool> group_handler::admit_positions(requested_group& group, group_call& call) {
  for (auto& topic : group.topics)
    for (auto& each : topic.partitions)
      if (each.metadata.size() > commit_metadata_bytes_max)
        each.code = error::offset_metadata_too_large;
  co_await check_partitions(group, need::kind::consume);
  for (auto& topic : group.topics)
    if (const auto why = refusal_of_queue_group(client_.on(), topic.name, group.id)) {
      client_.node().log_refusal(client_.address(), why->detail);
      replace_code(topic, error::none, group_error_of(why->code));
    }
  call.topics = accepted_topics(group);
  const auto code = co_await call_as_member(call);
  if (code != error::none)
    group.fail(code);
  for (auto& topic : group.topics)
    for (auto& each : topic.partitions)
      each.log = call.logs[topic.name].of_partition(static_cast<std::uint32_t>(each.partition));
  co_return code == error::none;
}

frontend::task<> group_handler::commit_offsets(requested_group& group) {
  group_call call{.what = group_call::kind::commit};
  const bool is_admitted = co_await admit_positions(group, call);
  if (!is_admitted)
    co_return;
  co_await ask_positions(group, offset_request::kind::commit, call.fence);
  co_await prepare_retry(group, call);
}

frontend::task<> group_handler::prepare_retry(requested_group& group, group_call& call) {
  // librdkafka repeats a commit only if all its partitions have failed.
  for (const auto retried : {error::not_coordinator, error::coordinator_load_in_progress})
    if (has_partition_with(group, retried))
      for (auto& topic : group.topics)
        replace_code(topic, error::none, retried);
  if (!has_partition_with(group, error::not_coordinator))
    co_return;
  // Either another node has the group, or its record was lost. A write decides which. The client
  // repeats the commit: a repeat from here could overtake its next one.
  auto fenced = group;
  for (auto& topic : fenced.topics)
    replace_code(topic, error::not_coordinator, error::none);
  const auto stored = co_await ask_positions(fenced, offset_request::kind::read, 0);
  // A hold can also meet a fence that no position shows.
  call.fence = call.what == group_call::kind::hold ? std::max(stored, call.fence + 1) : stored;
  call.what = group_call::kind::raise_fence;
  co_await host_.run(client_.on(), call);
}

/// Lag monitors ask for one group after the other. The record has the topics that a group has begun
/// to read since the survey. Null: the last survey will not do.
survey_ptr group_handler::recent_survey_for(const std::string& id) const {
  const auto record = host_.recorded(id);
  auto survey = host_.surveys().recent();
  if (!survey)
    return nullptr;
  const auto is_surveyed = [&survey](const auto& topic) {
    return survey->partitions.contains(topic);
  };
  const bool suffices = record ? std::ranges::all_of(record->topics, is_surveyed)
                               : survey->groups.contains(group_name_of(id));
  return suffices ? survey : nullptr;
}

void group_handler::add_all_topics(requested_group& group, const group_survey& survey) const {
  const auto name = group_name_of(group.id);
  // The record also names topics that have no leader to report the group.
  auto names = host_.recorded(group.id).value_or(group_state{}).topics;
  if (const auto found = survey.groups.find(name); found != survey.groups.end())
    names.merge(topic_names{found->second.topics});
  for (const auto& each : names) {
    const auto count = survey.partitions.find(each);
    if (count == survey.partitions.end() || !client_.may(need{need::kind::see_group, each, name}))
      continue;
    auto& partitions = group.topics.emplace_back(topic_positions{each}).partitions;
    while (partitions.size() < count->second)
      partitions.push_back({static_cast<std::int32_t>(partitions.size())});
  }
}

/// The offset -1 without an error makes a consumer reset its position, so it must be certain.
void group_handler::finish_fetch(requested_group& group) const {
  constexpr auto unknown = error::unknown_topic_or_partition;
  constexpr auto loading = error::coordinator_load_in_progress;
  const auto used = host_.recorded(group.id).value_or(group_state{}).topics;
  for (auto& topic : group.topics) {
    if (host_.may_lack_topics())
      replace_code(topic, unknown, loading);
    else if (client_.node().is_development() || !used.contains(topic.name))
      replace_code(topic, unknown, error::none);
    if (group.wants_all_topics)
      std::erase_if(topic.partitions,
                    [](const auto& each) { return each.offset == -1 && each.code == error::none; });
    // librdkafka 2.0 gives a partition up after any other error.
    for (auto& each : topic.partitions)
      if (each.code == loading && parsed_.requires_stable)
        each = {each.partition, offset_to_ask_again, {}, error::unstable_offset_commit};
  }
  if (group.wants_all_topics)
    std::erase_if(group.topics, [](const auto& each) { return each.partitions.empty(); });
  if (has_partition_with(group, loading))
    group.fail(loading);
}

/// Any node answers, since the partitions have the positions.
frontend::task<> group_handler::fetch_offsets(requested_group& group) {
  const need sight{need::kind::see_group, {}, group_name_of(group.id)};
  const bool is_allowed = co_await is_granted(sight);
  if (!is_allowed)
    co_return group.fail(error::group_authorization_failed);
  if (response_bytes_left_ < std::int64_t{commit_metadata_bytes_max})
    co_return group.fail(error::invalid_request);
  if (group.wants_all_topics) {
    auto known = recent_survey_for(group.id);
    if (!known) {
      const bool is_surveyed = co_await survey();
      if (!is_surveyed)
        co_return group.fail(error::coordinator_load_in_progress);
      known = survey_;
    }
    add_all_topics(group, *known);
  }
  co_await check_partitions(group, need::kind::see_group);
  const auto fence = host_.recorded(group.id).value_or(group_state{}).fence;
  co_await ask_positions(group, offset_request::kind::read, fence);
  if (!group.wants_all_topics && has_partition_with(group, error::coordinator_load_in_progress))
    host_.review_assignments(group.id);
  finish_fetch(group);
}

frontend::task<> group_handler::delete_offsets(requested_group& group) {
  group_call call{.group = group.id};
  group.code = co_await look_up(call);
  if (group.code == error::none && !call.state.members.empty() &&
      call.state.protocol_type != consumer_protocol)
    group.code = error::non_empty_group;
  if (group.code != error::none)
    co_return group.topics.clear();
  co_await check_partitions(group, need::kind::manage);
  for (auto& topic : group.topics)
    if (call.topics.contains(topic.name))
      replace_code(topic, error::none, error::group_subscribed_to_topic);
  co_await ask_positions(group, offset_request::kind::remove, 0);
  call.what = group_call::kind::release;
  call.topics = accepted_topics(group);
  co_await host_.run(client_.on(), call);
}

} // namespace waybill::kafka
