// The way of a request: route, login, lane, endpoint, answer.
#include "net/api/service.hpp"

#include "actors/figures/connection_registry.hpp"
#include "net/api/credentials.hpp"
#include "net/api/export.hpp"
#include "net/api/live.hpp"
#include "net/api/management/management.hpp"
#include "net/api/pages.hpp"
#include "net/frontend/request_dispatcher.hpp"
#include "storage/job_queue.hpp"

#include <shared_mutex>

namespace waybill::api {

namespace {

/// Every call that was accepted gets its answer, also at shutdown.
job_queue call_pool(job_queue_options options) {
  options.at_stop = waiting_jobs::run;
  options.thread_name = "http-call";
  return job_queue{options};
}

constexpr std::string_view live_operation = "watch";
/// More than this is parsed and formatted by a worker, so that the server's loop stays responsive.
constexpr std::uint64_t inline_bytes_max = 64u << 10;

using frontend::client_login;
using request_ptr = std::shared_ptr<const http::request>;

problem no_room() {
  return problem{
      {ec::overloaded, "too many requests of this kind are waiting on this node; try again"}};
}

http::answer answer_of(reply made) {
  return {made.status, shared_bytes{made.bytes ? *std::move(made.bytes) : json_line(made.object)},
          made.type, std::move(made.headers)};
}

http::answer answer_or_problem(const std::function<reply()>& make) {
  try {
    return answer_of(make());
  } catch (const std::exception&) {
    return current_problem().answer();
  }
}

/// Adds what every answer of a route has.
struct route_answerer {
  http::answerer then;
  const std::string& route;
  bool offers_basic = false;

  [[nodiscard]] http::answer complete(http::answer made) const {
    made.route = route;
    if (made.status == 401 && offers_basic) // some clients send a password only when asked
      made.headers.emplace_back("WWW-Authenticate", R"(Basic realm="Waybill", charset="UTF-8")");
    return made;
  }

  void operator()(http::answer made) const {
    if (made.deferred)
      made.deferred = [self = *this, make = std::move(made.deferred)] {
        return self.complete(make());
      };
    then(complete(std::move(made)));
  }
};

/// A `GET` that the node makes of itself, for the same caller.
http::request request_for(std::string_view link) {
  const auto mark = std::min(link.find('?'), link.size());
  return {std::string{link.substr(0, mark)},
          std::string{link.substr(std::min(mark + 1, link.size()))},
          {}};
}

/// @returns the operation, or the methods that the path has instead
std::variant<routed, std::string> route_of(const http::request& what) {
  const auto found = routes_at(what.path);
  if (found.empty())
    throw problem{{ec::not_found, "there is nothing at " + http::shown(what.path) +
                                      "; /v1/openapi.json lists all requests"}};
  std::string methods;
  for (const auto& each : found) {
    if (each.to->method == (what.method == "HEAD" ? "GET" : what.method))
      return each;
    methods += (methods.empty() ? "" : ", ") + each.to->method;
  }
  return methods;
}

http::answer wrong_method(const std::string& methods) {
  auto told = problem{405, {ec::bad_argument, "this path allows " + methods}}.refusal();
  told.headers.emplace_back("Allow", methods);
  return told;
}

void check_line(const node_parts& node, const http::request& what) {
  if (!what.from.is_private && !what.from.has_tls && !node.takes_plain)
    throw problem{{ec::not_allowed,
                   "this node requires TLS for connections from other machines: use https://"}};
  if (what.body_state == http::body_is::too_large)
    throw problem{{ec::batch_too_large, "a request body can have at most " +
                                            std::to_string(node.bounds.net.batch_bytes_max) +
                                            " bytes (net.batch-bytes-max): send it in parts"}};
  if (what.body_state == http::body_is::without_room)
    throw problem{{ec::overloaded,
                   "the messages waiting in this node's memory have reached what "
                   "memory.bytes-max allows; try again later",
                   request_effect::not_applied, failure_remedy::wait}};
  if (what.header("content-type").starts_with("multipart/form-data"))
    throw problem{
        415,
        {ec::bad_argument,
         "form data is not accepted: send the raw bytes, as curl --data-binary @FILE does"}};
  if (const auto coding = what.header("content-encoding"); !coding.empty() && coding != "identity")
    throw problem{
        415,
        {ec::bad_argument, "a compressed body is not accepted: send it without Content-Encoding"}};
}

} // namespace

/// What the server's loop and the logins hold of the service. They may outlive it.
struct service::door {
  std::shared_mutex guard;
  impl* open = nullptr; ///< null: the service has stopped

  /// @returns false: the service has stopped, or the lane is full
  bool add(lane where, std::function<void(impl&)> job);
  /// On this thread. @returns false: the service has stopped
  bool run(const std::function<void(impl&)>& job);
};

struct service::impl {
  impl(node_parts parts, std::shared_ptr<door> own) : node{std::move(parts)}, way{std::move(own)} {
    for (const auto make : {session_area, command_area, message_area, overview_area})
      for (const auto& each : areas.emplace_back(make(node)).endpoints)
        endpoints.emplace(each.operation, each);
  }

  const node_parts node;
  const std::shared_ptr<door> way;
  std::vector<area> areas;
  std::map<std::string, endpoint, std::less<>> endpoints;
  /// In the order of `lane`. They end first.
  std::array<job_queue, 3> lanes{call_pool({16, 2'000}), call_pool({64, 256}), call_pool({8, 64})};

  [[nodiscard]] const endpoint& endpoint_of(const operation& which) const {
    const auto found = endpoints.find(which.id);
    if (found == endpoints.end())
      throw problem{{ec::internal, "the operation " + which.id + " has no endpoint"}};
    return found->second;
  }

  [[nodiscard]] lane lane_of(const operation& which) const {
    return which.id == live_operation ? lane::board : endpoint_of(which).lane;
  }

  /// On the loop. @throws problem
  void admit(const request_ptr& what, const routed& where, const http::answerer& then) const {
    check_line(node, *what);
    const auto go_on = [way = way, what, where, then](const std::optional<client_login>& as) {
      if (!way->run([&](impl& i) { i.dispatch(what, where, as, then); }))
        then(no_room().refusal());
    };
    if (where.to->is_open)
      return go_on(std::nullopt);
    log_in(what, then, go_on);
  }

  /// As `admit`, for the management API.
  void admit_management(const request_ptr& what, const http::answerer& then) const {
    check_line(node, *what);
    log_in(what, then, [way = way, what, then](const client_login& as) {
      if (!way->add(lane::asking, [what, then, as](impl& i) { then(i.run_management(*what, as)); }))
        then(no_room().refusal());
    });
  }

  [[nodiscard]] http::answer run_management(const http::request& what,
                                            const client_login& as) const {
    try {
      return management::serve(node, what, *principal_of(as));
    } catch (const std::exception&) {
      return current_problem().answer();
    }
  }

  void log_in(const request_ptr& what, const http::answerer& then,
              const std::function<void(const client_login&)>& go_on) const {
    node.logins.log_in(login_of(*what), [what, then, go_on](const login_outcome& outcome) {
      if (const auto* who = std::get_if<identity>(&outcome))
        go_on(client_login{*who, what->from.address, what->from.has_tls, what->from.port});
      else
        then(refusal_of(std::get<login_refused>(outcome)));
    });
  }

  void enqueue(lane where, const http::answerer& then, std::function<void()> job) {
    if (!lanes.at(static_cast<std::size_t>(where)).add(std::move(job)))
      then(no_room().refusal());
  }

  /// After the login. Does not block.
  void dispatch(const request_ptr& what, const routed& where, const std::optional<client_login>& as,
                const http::answerer& then) {
    try {
      if (where.to->id == live_operation || !endpoint_of(*where.to).start)
        return enqueue(lane_of(*where.to), then,
                       [this, what, where, as, then] { then(run(*what, where, as)); });
      const auto& code = endpoint_of(*where.to);
      const auto c = std::make_shared<call>(node, *what, where, principal_of(*as));
      check_access(*where.to, code);
      const auto start = [&code, c, then, respond = responder_to(what, then)] {
        try {
          code.start(*c, respond);
        } catch (const std::exception&) {
          then(current_problem().refusal());
        }
      };
      if (!allows(c->by()->grants(),
                  {code.grant, c->text("topic").value_or(""), c->text("group").value_or("")}))
        enqueue(lane::asking, then, start);
      else if (what->body.size() > inline_bytes_max)
        enqueue(lane::board, then, start);
      else
        start();
    } catch (const std::exception&) {
      then(current_problem().refusal());
    }
  }

  /// It holds the request, whose body counts against the node's memory.
  [[nodiscard]] responder responder_to(const request_ptr& what, const http::answerer& then) const {
    return [way = way, what, then](std::uint64_t bytes, std::function<reply()> format) {
      const auto make = [kept = std::make_shared<std::function<reply()>>(std::move(format))] {
        return answer_or_problem(*kept);
      };
      if (bytes <= inline_bytes_max ||
          !way->add(lane::board, [then, make](impl&) { then(make()); }))
        then({.body = {}, .deferred = make});
    };
  }

  [[nodiscard]] principal_ptr principal_of(const client_login& as) const {
    return std::make_shared<principal>(node, as);
  }

  void check_access(const operation& which, const endpoint& code) const {
    if (node.only_looks && which.method != "GET" && code.effect == effect::changes)
      throw problem{{ec::not_allowed, "this node allows no changes over HTTP (http.access = "
                                      "read-only): use the command line"}};
  }

  http::answer run(const http::request& what, const routed& where,
                   const std::optional<client_login>& as) {
    principal_ptr by;
    try {
      by = as ? principal_of(*as) : nullptr;
      call c{node, what, where, by};
      if (where.to->id == live_operation)
        return watch(c, *as);
      const auto& code = endpoint_of(*where.to);
      check_access(*where.to, code);
      if (const auto format = where.to->columns.empty() ? list_format::page : format_of(c);
          format != list_format::page)
        return whole_list(c, *where.to, format, *as);
      return answer_of(code.serve(c));
    } catch (const std::exception&) {
      return current_problem()
          .with_effect(by ? by->effect() : request_effect::not_applied)
          .answer();
    }
  }

  /// @param only the lane that the link must have
  json read(const std::string& link, const client_login& as, std::optional<lane> only = {}) {
    const auto what = request_for(link);
    const auto found = route_of(what);
    const auto* where = std::get_if<routed>(&found);
    if (!where || where->to->id == live_operation || (only && lane_of(*where->to) != only))
      throw bad_argument(http::shown(what.path) +
                         " cannot be watched: request it when it is needed");
    call c{node, what, *where, principal_of(as)};
    return endpoint_of(*where->to).serve(c).object;
  }

  /// @param make runs in the lane; an exception breaks the answer off
  [[nodiscard]] std::shared_ptr<http::feed> feed_of(lane where,
                                                    std::function<http::piece(impl&)> make) const {
    const http::piece broken{{}, http::piece::kind::broken};
    return std::make_shared<http::feed>(
        http::feed{[way = way, where, make, broken](const std::function<void(http::piece)>& then) {
          const bool runs = way->add(where, [then, make, broken](impl& i) {
            try {
              then(make(i));
            } catch (const std::exception&) {
              then(broken);
            }
          });
          if (!runs)
            then(broken);
        }});
  }

  /// The first page is read at once, so that its error is the answer's.
  http::answer whole_list(const call& c, const operation& which, list_format format,
                          const client_login& as) {
    using enum list_writer::cells;
    const auto writer = std::make_shared<list_writer>(
        format, which.columns, c.flag("exact").value_or(false) ? exact : guarded);
    const std::string name = format == list_format::csv ? "csv" : "ndjson";
    parameters changed{{"format", name}}; // the endpoint does not see `Accept`
    if (const auto* limit = find_argument(which.query, "limit"); limit && !c.has("limit"))
      changed.emplace_back("limit", std::to_string(limit->range.high));
    const auto page = std::make_shared<json>(read(c.link_with(changed), as));
    const auto link = std::make_shared<std::string>();
    return {.body = {},
            .type = writer->type(),
            .headers = {{"Content-Disposition", "attachment; filename=" + which.id + "." + name}},
            .more = feed_of(lane_of(which), [writer, page, link, as](impl& i) {
              const auto found = link->empty() ? std::exchange(*page, {}) : i.read(*link, as);
              const bool goes_on = found.contains("next") && found["next"].is_string();
              *link = goes_on ? found["next"].get<std::string>() : "";
              return http::piece{writer->write(found.at("items")),
                                 goes_on ? http::piece::kind::more : http::piece::kind::last};
            })};
  }

  http::answer watch(const call& c, const client_login& as) {
    using enum live_news::carrier;
    const auto* given = c.field("watch"); // `live_news` refuses too many, as `limit_reached`
    const auto watched =
        given ? given->get<std::vector<std::string>>() : std::vector<std::string>{};
    const auto news =
        std::make_shared<live_news>(c.request().is_websocket() ? websocket : events, watched);
    if (watched.empty() && !c.request().is_websocket())
      throw bad_argument("name what to watch: /v1/live?watch=alarms");
    for (const auto& each : watched)
      read(live_news::link_of(each), as, lane::board);
    const auto listed = c.by()->list_as(c.request().is_websocket() ? "WebSocket" : "event stream");
    const auto is_closed = std::make_shared<std::atomic<bool>>(false);
    listed->set_controls({.close = [is_closed](const std::string&) { *is_closed = true; }});
    const auto more = feed_of(lane::board, [news, as, listed, is_closed](impl& i) {
      if (*is_closed)
        throw problem{{ec::stopping, "an operator has closed this connection"}};
      if (const auto why = login_error(i.node, as.who))
        throw login_problem(*why);
      return news->next([&](const std::string& link) { return i.read(link, as, lane::board); },
                        std::chrono::steady_clock::now());
    });
    more->hear = [news](std::string message) { news->hear(std::move(message)); };
    return {.body = {}, .type = "text/event-stream", .more = more};
  }
};

bool service::door::add(lane where, std::function<void(impl&)> job) {
  const std::shared_lock lock{guard};
  return open &&
         open->lanes.at(static_cast<std::size_t>(where)).add([i = open, job = std::move(job)] {
           job(*i);
         });
}

bool service::door::run(const std::function<void(impl&)>& job) {
  const std::shared_lock lock{guard};
  if (open)
    job(*open);
  return open != nullptr;
}

std::optional<http::answer> answer_at_door(const http::request& what) {
  constexpr std::string_view errors = "/errors/";
  if (what.path.starts_with(errors))
    if (auto page = error_page(std::string_view{what.path}.substr(errors.size())))
      return http::answer{200, shared_bytes{*std::move(page)}};
  if (what.path != "/v1" && !what.path.starts_with("/v1/") && !management::has_path(what.path))
    return page_for(what);
  if (is_foreign(what))
    return problem{
        {ec::not_allowed,
         "requests from a page of another origin are refused: open this node's own console"}}
        .refusal();
  return std::nullopt;
}

http::answer not_serving(const std::string& standing) {
  return problem{{ec::stopping, standing}}.refusal();
}

service::service(node_parts node)
    : door_{std::make_shared<door>()}, impl_{std::make_unique<impl>(std::move(node), door_)} {
  door_->open = impl_.get();
}

service::~service() { stop(); }

void service::serve(std::shared_ptr<const http::request> what, http::answerer then) {
  try {
    if (management::has_path(what->path)) {
      static const std::string route = "/api";
      then = [told = route_answerer{std::move(then), route, !is_from_browser(*what)}](
                 http::answer made) { told(management::in_rabbitmq_form(std::move(made))); };
      return impl_->admit_management(what, then);
    }
    const auto found = route_of(*what);
    const auto* where = std::get_if<routed>(&found);
    if (!where)
      return then(wrong_method(std::get<std::string>(found)));
    then = route_answerer{std::move(then), where->to->path, !is_from_browser(*what)};
    impl_->admit(what, *where, then);
  } catch (const std::exception&) {
    then(current_problem().refusal());
  }
}

void service::stop() {
  {
    const std::unique_lock lock{door_->guard};
    if (!std::exchange(door_->open, nullptr))
      return;
  }
  impl_->node.requests->stop();
  for (const auto& each : impl_->areas)
    each.stop();
}

} // namespace waybill::api
