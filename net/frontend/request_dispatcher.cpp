// Spreads requests over the loops, and asks the metrics actor for lists.
#include "net/frontend/request_dispatcher.hpp"

#include "actors/figures/figures_desk.hpp"
#include "net/frontend/request_operations.hpp"
#include "net/frontend/server.hpp"

#include <future>

namespace waybill::frontend {

namespace {

constexpr milliseconds metrics_timeout{5'000};
constexpr milliseconds grant_timeout{3'000};
constexpr milliseconds queue_names_timeout{500};

template <class Answer, class... Request>
result<Answer> ask_metrics_actor(caf::actor_system& system, const Request&... request) {
  const caf::scoped_actor self{system};
  result<Answer> answer{Answer{}};
  self->request(find_role<figures_desk_actor>(system, role::figures_desk), metrics_timeout,
                request...)
      .receive([&answer](Answer& given) { answer = std::move(given); },
               [&answer](const caf::error& why) { answer = to_failure(why); });
  return answer;
}

template <class Report>
task<> report_to(task<Report> operation, std::function<void(Report)> handler) {
  auto report = co_await operation;
  handler(std::move(report));
}

} // namespace

struct request_dispatcher::impl {
  explicit impl(caf::actor_system& actors) : system{actors} {}

  caf::actor_system& system;
  std::atomic<bool> is_stopping{false};
  std::atomic<std::size_t> turn{0};
  std::vector<loop::poster> posters;
  std::vector<request_scope> scopes; ///< in the same order; each is used on its loop only

  void post(std::function<void(request_scope&)> work) {
    const auto index = turn++ % posters.size();
    posters[index]([&scope = scopes[index], work = std::move(work)] { work(scope); });
  }

  /// `then` keeps the client for as long as its calls last.
  void open(client_login login, callback<result<client_context::pointer>> then) {
    post([login = std::move(login), then = std::move(then)](request_scope& scope) mutable {
      then(client_context::open(scope.on, std::move(login), scope.options));
    });
  }
};

request_dispatcher::request_dispatcher(const server& frontend, std::string protocol)
    : impl_{std::make_unique<impl>(frontend.node().system)} {
  const client_options options{
      .protocol = protocol, .name = protocol, .kind = client_kind::request};
  for (auto* const each : frontend.loops()) {
    impl_->posters.push_back(each->make_poster());
    impl_->scopes.push_back({*each, options, impl_->is_stopping});
  }
}

request_dispatcher::~request_dispatcher() = default;

void request_dispatcher::publish(client_login login, request_to_publish request,
                                 std::function<void(publish_report)> handler) {
  impl_->post([login = std::move(login), request = std::move(request),
               handler = std::move(handler)](request_scope& scope) mutable {
    scope.on.spawn(
        report_to(run_publish(scope, std::move(login), std::move(request)), std::move(handler)));
  });
}

void request_dispatcher::take(client_login login, request_to_take request,
                              std::function<void(result<take_report>)> handler) {
  impl_->post([login = std::move(login), request = std::move(request),
               handler = std::move(handler)](request_scope& scope) mutable {
    scope.on.spawn(
        report_to(run_take(scope, std::move(login), std::move(request)), std::move(handler)));
  });
}

void request_dispatcher::settle(client_login login, request_to_settle request,
                                std::function<void(result<std::vector<settle_outcome>>)> handler) {
  impl_->open(std::move(login), [request = std::move(request), handler = std::move(handler)](
                                    const result<client_context::pointer>& client) mutable {
    if (!client)
      return handler(client.error());
    (*client)->settle(std::move(request.topic), std::move(request.group), std::move(request.leases),
                      std::move(request.how),
                      [kept = *client, handler = std::move(handler)](auto outcomes) {
                        handler(std::move(outcomes));
                      });
  });
}

void request_dispatcher::transact(client_login login, request_to_transact request,
                                  std::function<void(transact_report)> handler) {
  impl_->post([login = std::move(login), request = std::move(request),
               handler = std::move(handler)](request_scope& scope) mutable {
    scope.on.spawn(
        report_to(run_transact(scope, std::move(login), std::move(request)), std::move(handler)));
  });
}

void request_dispatcher::ask(client_login login, model::any_request request,
                             model::answer_handler handler) {
  impl_->open(std::move(login), [&is_stopping = impl_->is_stopping, request = std::move(request),
                                 handler = std::move(handler)](
                                    const result<client_context::pointer>& client) {
    if (!client)
      return handler(not_applied(client.error()));
    (*client)->ask(request, [&is_stopping, kept = *client, handler](model::any_answer answer) {
      if (answer || answer.error().code != ec::stopping || !is_stopping)
        handler(std::move(answer));
    });
  });
}

void request_dispatcher::confirm_grant(client_login login, need grant) {
  if (impl_->is_stopping)
    return;
  const auto known = std::make_shared<std::promise<void>>();
  const auto answer = known->get_future();
  impl_->open(std::move(login),
              [known, grant = std::move(grant)](const result<client_context::pointer>& client) {
                if (!client)
                  return known->set_value();
                (*client)->authorize(
                    {grant}, [known, kept = *client](const result<void>&) { known->set_value(); });
              });
  answer.wait_for(grant_timeout);
}

result<picture_ptr> request_dispatcher::cluster_metrics(milliseconds age_max) const {
  return ask_metrics_actor<picture_ptr>(impl_->system, atom::list_v, age_max);
}

result<group_parts> request_dispatcher::ask_nodes(group_wish request) const {
  return ask_metrics_actor<group_parts>(impl_->system, atom::find_v,
                                        std::make_shared<const group_wish>(std::move(request)));
}

queues_by_topic request_dispatcher::queues_of(std::vector<std::string> topics) const {
  if (topics.empty() || impl_->is_stopping)
    return {};
  const auto known = std::make_shared<std::promise<queues_by_topic>>();
  auto answer = known->get_future();
  impl_->post([known, topics = std::move(topics)](request_scope& scope) {
    queues_by_topic all;
    for (const auto& topic : topics)
      if (auto found = scope.on.node().queue_of_topic(topic);
          !found.queue.empty() && found.queue != topic)
        all.try_emplace(topic, std::move(found.queue), std::move(found.vhost));
    known->set_value(std::move(all));
  });
  const bool is_ready = answer.wait_for(queue_names_timeout) == std::future_status::ready;
  return is_ready ? answer.get() : queues_by_topic{};
}

void request_dispatcher::stop() { impl_->is_stopping = true; }

} // namespace waybill::frontend
