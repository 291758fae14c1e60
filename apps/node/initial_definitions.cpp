// Plans and creates in rounds, and logs each new error once.
#include "apps/node/initial_definitions.hpp"

#include "actors/metadata/metadata_client.hpp"
#include "net/admin/blocking_api.hpp"
#include "net/admin/definitions/apply.hpp"
#include "net/admin/text.hpp"
#include "net/frontend/request_dispatcher.hpp"
#include "storage/amqp/names.hpp"
#include "storage/model/backoff.hpp"

#include <algorithm>
#include <map>

namespace waybill {

namespace {

constexpr milliseconds definition_call_timeout{5'000}, definition_retry_max{30'000};
/// Until then, errors are expected: the other nodes are starting, and create the same things.
constexpr milliseconds quiet_definition_retry{2'000};

/// A policy's declaration, and the settings of a new queue's topic, would replace what somebody
/// has set since the plan was made.
/// @param late_topics of queues: those that the plan changes, and whether the queue was there first
bool has_come_meanwhile(admin_api& cluster, const admin::planned_change& change,
                        std::map<std::string, bool>& late_topics) {
  if (std::holds_alternative<admin::topic_definition>(change.request))
    return late_topics[change.name];
  const auto* const wanted = std::get_if<model::amqp_definitions>(&change.request);
  if (wanted && !wanted->queues.empty()) {
    const auto& queue = wanted->queues.front();
    const auto topic = late_topics.find(amqp::topic_of(queue.vhost, queue.name));
    if (topic != late_topics.end())
      topic->second = std::ranges::any_of(
          cluster.list_topics(), [&topic](const auto& each) { return each.name == topic->first; });
  }
  if (!wanted || wanted->policies.empty())
    return false;
  const auto& policy = wanted->policies.front();
  return std::ranges::any_of(admin::granted_amqp(cluster).policies, [&policy](const auto& each) {
    return each.vhost == policy.vhost && each.name == policy.name;
  });
}

/// @param is_confirmed false: what seems to be missing may be lost, and other nodes may have it
/// @returns why some things are still missing
std::vector<std::string> create_missing(admin_api& cluster, const admin::definitions& wanted,
                                        const std::atomic<bool>& is_confirmed,
                                        const initial_definitions::log_functions& log) {
  const bool was_confirmed = is_confirmed;
  const auto plan = admin::make_plan(cluster, wanted, admin::plan_scope::missing);
  auto errors = plan.conflicts;
  std::map<std::string, bool> late_topics;
  for (const auto& each : plan.changes)
    if (std::holds_alternative<admin::topic_definition>(each.request))
      late_topics[each.name] = false;
  for (const auto& each : plan.changes) {
    if (each.can_drop_messages) {
      errors.push_back("only `waybill apply --yes` may " + admin::change_text(each));
      continue;
    }
    // The plan guards topics itself, and a cluster of one node needs one to be confirmed.
    if (each.kind != "topic" && each.kind != "group" && !(was_confirmed && is_confirmed)) {
      errors.push_back("most nodes must answer before this one may " + admin::change_text(each));
      continue;
    }
    try {
      if (has_come_meanwhile(cluster, each, late_topics))
        continue;
      admin::apply_change(cluster, each);
      log.info("node.definitions: " + admin::change_text(each));
    } catch (const client_error& e) {
      if (retry_can_help(e.code()))
        throw;
      errors.emplace_back(e.what());
    }
  }
  return errors;
}

void create_until_done(const std::stop_token& stop, frontend::request_dispatcher& requests,
                       const admin::definitions& wanted, const std::atomic<bool>& is_confirmed,
                       const initial_definitions::log_functions& log) {
  const frontend::client_login owner{
      {.by = identity::kind::owner, .user = "(owner)", .is_here = true}, {}};
  admin::blocking_api cluster{[&](model::any_request request, model::answer_handler then) {
                                if (!stop.stop_requested()) // a dropped handler fails the call
                                  requests.ask(owner, std::move(request), std::move(then));
                              },
                              definition_call_timeout};
  std::vector<std::string> logged;
  constexpr backoff retries{milliseconds{250}, definition_retry_max};
  for (auto retry = retries.first;; retry = retries.after(retry)) {
    std::vector<std::string> errors;
    try {
      errors = create_missing(cluster, wanted, is_confirmed, log);
    } catch (const client_error& e) {
      errors = {e.what()};
    }
    if (errors.empty())
      return log.info("node.definitions: nothing is missing");
    if (stop.stop_requested())
      return;
    if (retry > quiet_definition_retry && errors != logged) {
      log.warning("node.definitions: " + admin::printable(errors.front(), 1'000) + "; retrying " +
                  admin::counted(errors.size(), "definition"));
      logged = std::move(errors);
    }
    admin::pause(retry, [&stop] { return stop.stop_requested(); });
  }
}

} // namespace

result<void> initial_definitions::read(const std::filesystem::path& file) {
  try {
    if (!file.empty()) // a blank placeholder must not keep the node from starting
      wanted_ = std::make_shared<const admin::definitions>(
          admin::read_definitions(file, admin::blank_file::defines_nothing));
    return {};
  } catch (const client_error& e) {
    return failure{ec::bad_argument, std::string{"node.definitions: "} + e.what()};
  }
}

void initial_definitions::start(const frontend::server& server, const metadata_client& metadata,
                                log_functions log) {
  if (!wanted_)
    return;
  const auto is_confirmed = std::make_shared<std::atomic<bool>>(false);
  metadata.subscribe(doubt_prefix, [is_confirmed](const metadata_news& news) {
    *is_confirmed = news.status.is_confirmed;
  });
  requests_ = std::make_shared<frontend::request_dispatcher>(server, "node.definitions");
  thread_ = std::jthread{[requests = requests_, wanted = wanted_, is_confirmed,
                          log = std::move(log)](const std::stop_token& stop) {
    create_until_done(stop, *requests, *wanted, *is_confirmed, log);
  }};
}

} // namespace waybill
