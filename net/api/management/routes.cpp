// Finds the handler of a path, and gives answers and errors RabbitMQ's form.
#include "net/api/management/handlers.hpp"
#include "net/api/management/management.hpp"
#include "net/api/management/selection.hpp"
#include "storage/model/encodings.hpp"

namespace waybill::api::management {

namespace {

using handler = reply (*)(const request&);

struct route {
  /// `{exchange}` and `{queue}` are a binding's destination.
  std::string_view path;
  handler get = nullptr, put = nullptr, post = nullptr, remove = nullptr;
};

constexpr route routes[]{
    {"overview", get_overview},
    {"feature-flags", get_feature_flags},
    {"aliveness-test/{vhost}", get_aliveness},
    {"whoami", get_whoami},
    {"nodes", get_nodes},
    {"nodes/{name}", get_nodes},
    {"healthchecks/node", get_aliveness},
    {"health/checks/virtual-hosts", get_aliveness},
    {"health/checks/alarms", check_alarms},
    {"health/checks/local-alarms", check_local_alarms},
    {"health/checks/node-is-quorum-critical", check_quorum},
    {"health/checks/node-is-mirror-sync-critical", check_quorum},
    {"health/checks/port-listener/{name}", check_port},
    {"health/checks/protocol-listener/{name}", check_protocol},
    {"health/checks/certificate-expiration/{name}/{unit}", check_certificates},
    {"connections", get_connections},
    {"connections/{name}", get_connections, nullptr, nullptr, delete_connection},
    {"connections/{name}/channels", get_connection_channels},
    {"channels", get_channels},
    {"channels/{name}", get_channels},
    {"vhosts/{vhost}/connections", get_connections},
    {"vhosts/{vhost}/channels", get_channels},
    {"definitions", get_definitions, nullptr, post_definitions},
    {"definitions/{vhost}", get_definitions, nullptr, post_definitions},
    {"vhosts", get_vhosts},
    {"vhosts/{name}", get_vhosts, put_vhost, nullptr, delete_vhost},
    {"policies", get_policies},
    {"policies/{vhost}", get_policies},
    {"policies/{vhost}/{name}", get_policies, put_policy, nullptr, delete_policy},
    {"exchanges", get_exchanges},
    {"exchanges/{vhost}", get_exchanges},
    {"exchanges/{vhost}/{name}", get_exchanges, put_exchange, nullptr, delete_exchange},
    {"exchanges/{vhost}/{source}/bindings/source", get_bindings},
    {"exchanges/{vhost}/{exchange}/bindings/destination", get_bindings},
    {"queues", get_queues},
    {"queues/{vhost}", get_queues},
    {"queues/{vhost}/{name}", get_queues, put_queue, nullptr, delete_queue},
    {"queues/{vhost}/{name}/contents", nullptr, nullptr, nullptr, purge_queue},
    {"queues/{vhost}/{queue}/bindings", get_bindings},
    {"bindings", get_bindings},
    {"bindings/{vhost}", get_bindings},
    {"bindings/{vhost}/e/{source}/q/{queue}", get_bindings, nullptr, post_binding},
    {"bindings/{vhost}/e/{source}/e/{exchange}", get_bindings, nullptr, post_binding},
    {"bindings/{vhost}/e/{source}/q/{queue}/{properties}", get_bindings, nullptr, nullptr,
     delete_binding},
    {"bindings/{vhost}/e/{source}/e/{exchange}/{properties}", get_bindings, nullptr, nullptr,
     delete_binding}};

void take_part(request& into, std::string_view variable, std::string_view text) {
  auto value = percent_decoded(text);
  if (!value)
    throw bad_argument("a % in the path is not followed by two hex digits: write it as %25");
  if (variable == "{vhost}")
    into.vhost = value;
  else if (variable == "{name}")
    into.name = value;
  else if (variable == "{unit}")
    into.unit = value;
  else if (variable == "{properties}")
    into.properties = value;
  else if (variable == "{source}")
    into.source = *value == "amq.default" ? std::string{} : *value;
  else
    into.destination = value;
  into.to_exchange = into.to_exchange || variable == "{exchange}";
}

const route& route_at(std::string_view path, request& into) {
  auto given = parts_of(path.substr(std::string_view{"/api/"}.size()), '/');
  if (given.back().empty())
    given.pop_back();
  for (const auto& each : routes) {
    const auto pattern = parts_of(each.path, '/');
    if (!std::ranges::equal(pattern, given, [](std::string_view wanted, std::string_view part) {
          return wanted.starts_with('{') ? !part.empty() : wanted == part;
        }))
      continue;
    for (std::size_t at = 0; at < pattern.size(); ++at)
      if (pattern[at].starts_with('{'))
        take_part(into, pattern[at], given[at]);
    return each;
  }
  throw problem{{ec::not_found, "Waybill's management API does not have " + http::shown(path) +
                                    "; docs/moving-from-rabbitmq.md lists its paths"}};
}

std::string error_word(unsigned status) {
  switch (status) {
  case 400:
    return "bad_request";
  case 401:
    return "not_authorised";
  case 404:
    return "Object Not Found";
  default:
    return std::string{http::words_of(status)};
  }
}

} // namespace

std::string request::parameter(std::string_view key) const {
  const auto found = std::ranges::find(query, key, &parameters::value_type::first);
  return found == query.end() ? std::string{} : found->second;
}

model::amqp_definitions request::definitions() const {
  auto all = admin::granted_amqp(cluster());
  if (!vhost)
    return all;
  static_cast<void>(named_in(all.vhosts, "virtual host", *vhost));
  admin::keep_only_vhost(all, *vhost);
  return all;
}

problem no_such(const std::string& kind, const std::string& name) {
  return problem{{ec::not_found, "there is no " + kind + " '" + http::shown(name) +
                                     "' that this user has a grant on"}};
}

http::answer serve(const node_parts& node, const http::request& what, principal& by) {
  request asked{node, by, what.body};
  const auto& found = route_at(what.path, asked);
  auto query = parse_query(what.query);
  if (!query)
    throw bad_argument("a % in the query is not followed by two hex digits: write it as %25");
  asked.query = *std::move(query);
  asked.given_reason = what.header("x-reason");
  const std::string method = what.method == "HEAD" ? "GET" : what.method;
  handler chosen = nullptr;
  std::string allowed;
  for (const auto& [name, each] :
       {std::pair{"GET", found.get}, std::pair{"PUT", found.put}, std::pair{"POST", found.post},
        std::pair{"DELETE", found.remove}})
    if (each) {
      allowed += (allowed.empty() ? "" : ", ") + std::string{name};
      chosen = method == name ? each : chosen;
    }
  if (!chosen) {
    auto told = problem{405, {ec::bad_argument, "this path allows " + allowed}}.answer();
    told.headers.emplace_back("Allow", allowed);
    return told;
  }
  if (method != "GET" && node.only_looks)
    throw problem{{ec::not_allowed, "this node allows no changes over HTTP (http.access = "
                                    "read-only): use the command line"}};
  auto made = chosen(asked);
  if (method == "GET")
    made.object = selected(std::move(made.object), asked);
  return {made.status, shared_bytes{made.object.is_null() ? std::string{} : json_line(made.object)},
          made.type, std::move(made.headers)};
}

http::answer in_rabbitmq_form(http::answer made) {
  if (made.type != "application/problem+json")
    return made;
  if (made.status == 403)
    made.status = 401;
  else if (made.status == 409 || made.status == 422)
    made.status = 400;
  const auto told = parse_json(made.body.view());
  const std::string reason = told.at("detail");
  const auto word = reason == "page_out_of_range" ? reason : error_word(made.status);
  made.body = shared_bytes{json_line(json{{"error", word}, {"reason", reason}})};
  made.type = "application/json";
  return made;
}

} // namespace waybill::api::management
