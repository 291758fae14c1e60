// Gathers the answers of admin sessions.
#include "net/kafka/group_calls.hpp"

#include "net/kafka/rules/errors.hpp"
#include "net/kafka/topic_names.hpp"
#include "net/model/calls.hpp"
#include "storage/amqp/names.hpp"

namespace waybill::kafka {

namespace {

/// A member's heartbeats wait behind its commits, so a hung leader must not take its whole session.
constexpr milliseconds partition_timeout{4'000};
constexpr milliseconds survey_duration{5'000};

failure partition_is_silent() {
  return {ec::timed_out, "a partition's leader has not answered in time; try again"};
}

frontend::task<model::any_answer> ask_with_timeout(frontend::loop& on, model::any_request request) {
  const frontend::pending<model::any_answer> answer{on};
  on.shared_admin()->ask(std::move(request), answer.callback());
  const auto timer =
      on.start_timer(partition_timeout, [answer] { answer.give(partition_is_silent()); });
  co_return co_await answer;
}

template <class Request>
frontend::task<model::response<Request>> ask_as_node(frontend::loop& on, Request request) {
  return frontend::typed<typename Request::answer>(
      ask_with_timeout(on, model::erased(std::move(request))));
}

} // namespace

frontend::task<offset_results> ask_partitions(frontend::loop& on, frontend::client_context* client,
                                              std::vector<model::group_offset_request> calls) {
  const auto results = std::make_shared<offset_results>(calls.size(), partition_is_silent());
  const auto missing = std::make_shared<std::size_t>(calls.size());
  const frontend::pending<bool> over{on};
  for (std::size_t i = 0; i < calls.size(); ++i) {
    const auto then = [results, missing, over, i](result<offset_result> answer) {
      (*results)[i] = std::move(answer);
      if (--*missing == 0)
        over.give(true);
    };
    if (client)
      client->ask(std::move(calls[i]), then);
    else
      on.shared_admin()->ask(std::move(calls[i]), then);
  }
  const auto timer = on.start_timer(partition_timeout, [over] { over.give(false); });
  if (*missing > 0)
    co_await over;
  co_return offset_results(*results); // late answers still arrive there
}

frontend::task<offset_results> ask_topic(frontend::loop& on, std::string topic,
                                         offset_request request) {
  auto lookup = ask_as_node(on, model::resolve_topic_request{topic});
  const auto found = co_await lookup;
  if (!found)
    co_return offset_results(1, found.error());
  std::vector<model::group_offset_request> calls;
  request.routed_by = (*found)->counts.back();
  for (std::uint32_t i = 0; i < (*found)->partitions.size(); ++i)
    calls.push_back({topic, i, request});
  co_return co_await ask_partitions(on, nullptr, std::move(calls));
}

frontend::task<bool> hand_back(frontend::loop& on, std::string topic, std::string group) {
  model::configure_group_request call{std::move(topic), std::move(group), {}};
  call.policy.kind = group_kind::leases;
  auto change = ask_as_node(on, std::move(call));
  const auto done = co_await change;
  co_return static_cast<bool>(done);
}

std::optional<failure> refusal_of_queue_group(frontend::loop& on, const std::string& topic,
                                              const std::string& group) {
  if (group != amqp::queue_group || on.node().queue_of_topic(topic).queue.empty())
    return std::nullopt;
  return failure{ec::bad_argument, "group \"" + group + "\" of topic \"" + topic +
                                       "\" is an AMQP queue, whose consumers Kafka's clients would "
                                       "lock out: use another group.id"};
}

static frontend::task<group_survey> survey_groups(frontend::loop& on) {
  auto listing = ask_as_node(on, model::inspect_topics_request{});
  const auto listed = co_await listing;
  group_survey survey{static_cast<bool>(listed)};
  if (!survey.has_answer)
    co_return survey;
  for (const auto& topic : *listed) {
    if (!is_visible(on.node(), topic.name))
      continue;
    survey.partitions[topic.name] = topic.partitions.size();
    for (const auto& partition : topic.partitions)
      for (const auto& view : partition.groups) {
        auto& group = survey.groups[view.group];
        group.topics.insert(topic.name);
        if (view.policy.kind == group_kind::offsets)
          group.kafka_topics.insert(topic.name);
        else if (view.consumers > 0)
          group.has_native_consumers = true;
      }
  }
  co_return survey;
}

frontend::task<survey_ptr> shared_surveys::fresh(frontend::loop& from) {
  const frontend::pending<survey_ptr> found{from};
  home_.post([this, then = from.from_any_thread<survey_ptr>(found.callback())] {
    waiting_.push_back(then);
    if (!std::exchange(is_running_, true))
      home_.spawn(run());
  });
  co_return co_await found;
}

void shared_surveys::forget() {
  is_forgotten_ = true;
  recent_.store(nullptr);
}

frontend::task<> shared_surveys::run() {
  while (!waiting_.empty()) {
    const auto served = std::exchange(waiting_, {});
    is_forgotten_ = false;
    auto asked = survey_groups(home_);
    auto found = co_await asked;
    const auto survey = std::make_shared<const group_survey>(std::move(found));
    if (survey->has_answer && !is_forgotten_) {
      recent_.store(survey);
      expiry_ = home_.start_timer(survey_duration, [this] { recent_.store(nullptr); });
    }
    for (const auto& then : served)
      then(survey_ptr{survey});
  }
  is_running_ = false;
}

frontend::task<std::optional<partition_names>> find_leaderless(frontend::loop& on) {
  auto listing = ask_as_node(on, model::resolve_topics_request{});
  const auto listed = co_await listing;
  if (!listed)
    co_return std::nullopt;
  partition_names found;
  for (const auto& topic : *listed)
    for (std::size_t i = 0; i < topic->partitions.size(); ++i)
      if (!topic->partitions[i].has_leader && is_visible(on.node(), topic->name))
        found.emplace(kafka_name_of(topic->name), static_cast<std::int32_t>(i));
  co_return found;
}

error group_error_of(ec code) {
  switch (code) {
  case ec::unknown_topic:
  case ec::unknown_partition:
  case ec::bad_name:
    return error::unknown_topic_or_partition;
  case ec::not_allowed:
    return error::topic_authorization_failed;
  case ec::bad_argument:
    return error::inconsistent_group_protocol;
  case ec::limit_reached:
    return error::policy_violation;
  case ec::fenced:
    return error::not_coordinator;
  default:
    return error::coordinator_load_in_progress;
  }
}

} // namespace waybill::kafka
