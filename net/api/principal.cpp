// Each administrative call is a request of its own to the frontend.
#include "net/api/principal.hpp"

#include "actors/admin/call_row.hpp"
#include "actors/figures/connection_registry.hpp"
#include "actors/figures/figures_board.hpp"
#include "actors/metadata/metadata_client.hpp"
#include "net/admin/blocking_api.hpp"
#include "net/api/problem.hpp"
#include "net/frontend/request_dispatcher.hpp"
#include "tls/certificate.hpp"

namespace waybill::api {

namespace {

failure login_has_ended(const identity& who) {
  return {ec::not_allowed, "the login of " + who.user + " is no longer valid: log in again"};
}

} // namespace

std::optional<failure> login_error(const node_parts& node, const identity& who) {
  if (!node.users.serves(who))
    return node_outdated();
  if (standing_of(*node.users.table(), node.users.how(), who, tls::time_now()))
    return std::nullopt;
  return login_has_ended(who);
}

principal::principal(const node_parts& node, frontend::client_login login)
    : node_{node}, login_{std::move(login)} {
  read_user();
}

problem login_problem(const failure& why) {
  return why.code == ec::not_allowed ? problem{401, why} : problem{why};
}

void principal::read_user() {
  if (!node_.users.serves(who()))
    throw problem{node_outdated()};
  auto users = node_.users.table();
  const auto* const record = standing_of(*users, node_.users.how(), who(), tls::time_now());
  if (!record)
    throw problem{401, login_has_ended(who())};
  users_ = std::move(users);
  record_ = record;
}

void principal::require(const need& what) {
  if (allows(grants(), what))
    return;
  node_.requests->confirm_grant(login_, what);
  read_user();
  if (!allows(grants(), what))
    throw problem{not_granted(who().user, what)};
}

std::shared_ptr<registered_connection> principal::list_as(std::string client) const {
  return std::make_shared<registered_connection>(
      node_.metrics.clients, connection_info{.protocol = "http",
                                             .user = who().user,
                                             .login = std::string{to_string(who().by)},
                                             .address = login_.address,
                                             .client = std::move(client),
                                             .has_tls = login_.has_tls,
                                             .port = login_.port});
}

admin_api& principal::administration() {
  if (!admin_)
    admin_ = std::make_unique<admin::blocking_api>(
        [this](model::any_request request, model::answer_handler handler) {
          if (auto why = login_error(node_, who()))
            return handler(*std::move(why));
          if (!may_change(request))
            return node_.requests->ask(login_, std::move(request), std::move(handler));
          ++*changes_;
          node_.requests->ask(login_, std::move(request),
                              [changes = changes_, handler](model::any_answer answer) {
                                if (!answer && answer.error().effect == request_effect::not_applied)
                                  --*changes;
                                handler(std::move(answer));
                              });
        },
        frontend::request_timeout);
  return *admin_;
}

} // namespace waybill::api
