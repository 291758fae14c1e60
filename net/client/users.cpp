// Users and banned nodes: three calls of the contract.
#include "net/client/admin_call.hpp"
#include "net/client/client_impl.hpp"

namespace waybill {

using client_parts::admin_answer;

namespace {

std::vector<std::string> texts_of(capnp::List<capnp::Text>::Reader from) {
  std::vector<std::string> all;
  for (const auto each : from)
    all.push_back(client_parts::to_text(each));
  return all;
}

void put_texts(capnp::List<capnp::Text>::Builder to, const std::vector<std::string>& all) {
  for (unsigned i = 0; i < to.size(); ++i)
    to.set(i, all[i]);
}

user_info user_of(wire::User::Reader from) {
  using client_parts::to_text;
  using client_parts::to_time;
  user_info made{to_text(from.getName()), texts_of(from.getGrants()), from.getLocal(),
                 from.getHasPassword(), texts_of(from.getCertificates())};
  for (const auto each : from.getTokens())
    made.tokens.push_back({to_text(each.getId()), to_text(each.getName()), to_time(each.getMade()),
                           to_time(each.getEnds()), to_time(each.getSeen()),
                           texts_of(each.getFrom())});
  for (const auto each : from.getLimits())
    if (each.isValue())
      made.limits[to_text(each.getName())] = each.getValue();
  for (const auto each : from.getVisits())
    made.visits.push_back({to_text(each.getAddress()), to_text(each.getClient()),
                           to_text(each.getBy()), each.getTls(), each.getOpen(),
                           to_time(each.getLast()), texts_of(each.getTopics())});
  return made;
}

void put_update(wire::UserChange::Builder to, const user_update& from) {
  const auto count = [](const auto& all) { return static_cast<unsigned>(all.size()); };
  put_texts(to.initGrant(count(from.grant)), from.grant);
  put_texts(to.initWithdraw(count(from.withdraw)), from.withdraw);
  put_texts(to.initCertify(count(from.certify)), from.certify);
  put_texts(to.initUncertify(count(from.uncertify)), from.uncertify);
  if (from.is_local)
    to.getLocal().setValue(*from.is_local);
  if (from.password)
    to.getPassword().setValue(*from.password);
  if (from.token) {
    auto wish = to.getToken().initMake();
    wish.setName(from.token->name);
    // A negative span must not turn into "for ever".
    const auto lasts = from.token->lasts.count();
    wish.setLastsMs(lasts < 0 ? 1 : static_cast<std::uint64_t>(lasts));
    put_texts(wish.initFrom(count(from.token->from)), from.token->from);
  }
  to.setRevoke(from.revoke);
  auto limits = to.initLimits(count(from.limits));
  unsigned at = 0;
  for (const auto& [name, value] : from.limits) {
    auto one = limits[at++];
    one.setName(name);
    if (value)
      one.setValue(*value);
  }
  to.setEndConnections(from.end_connections);
}

/// @param read gives the value of an outcome that is `ok`
template <class T, class Outcome, class Read>
admin_answer<T> ok_or_why(Outcome outcome, Read read) {
  if (outcome.isError())
    return client_parts::refusal<T>(outcome.getError());
  return outcome.isOk() ? admin_answer<T>{read(), false} : client_parts::strange<T>();
}

updated_user change_user(const std::shared_ptr<client_parts::core>& core, const std::string& name,
                         wire::UserChange::Kind kind, const user_update& what) {
  return client_parts::call<updated_user>(
      core, "changing a user", [name, kind, what](wire::Session::Client session, bool was_asked) {
        auto request = session.changeUserRequest();
        auto change = request.initChange();
        change.setName(name);
        change.setKind(kind);
        put_update(change, what);
        return client_parts::asked<updated_user>(std::move(request), [was_asked](auto outcome) {
          auto answer = ok_or_why<updated_user>(outcome, [&] {
            return updated_user{user_of(outcome.getOk().getUser()),
                                client_parts::to_text(outcome.getOk().getToken())};
          });
          if (!answer.value && !answer.retry && was_asked)
            answer.value =
                failure{answer.value.error().code,
                        answer.value.error().detail +
                            " (an earlier attempt, whose response was lost, may have succeeded)"};
          return answer;
        });
      });
}

} // namespace

user_list client::list_users() {
  return client_parts::call<user_list>(
      impl_->core, "list_users", [](wire::Session::Client session, bool) {
        return client_parts::asked<user_list>(session.listUsersRequest(), [](auto outcome) {
          return ok_or_why<user_list>(outcome, [&] {
            const auto ok = outcome.getOk();
            user_list all{{}, client_parts::to_text(ok.getAuthority()), texts_of(ok.getBanned())};
            for (const auto each : ok.getUsers())
              all.users.push_back(user_of(each));
            return all;
          });
        });
      });
}

updated_user client::add_user(const std::string& name, const user_update& with) {
  return change_user(impl_->core, name, wire::UserChange::Kind::ADD, with);
}

updated_user client::set_user(const std::string& name, const user_update& change) {
  return change_user(impl_->core, name, wire::UserChange::Kind::SET, change);
}

void client::remove_user(const std::string& name) {
  change_user(impl_->core, name, wire::UserChange::Kind::REMOVE, {});
}

void client::set_node_standing(const std::string& node, node_standing how) {
  client_parts::call<void>(impl_->core, "set_node_standing",
                           [node, how](wire::Session::Client session, bool) {
                             auto request = session.banNodeRequest();
                             request.setNode(node);
                             request.setBanned(how == node_standing::banned);
                             return client_parts::asked<void>(std::move(request), [](auto outcome) {
                               return ok_or_why<void>(outcome, [] { return result<void>{}; });
                             });
                           });
}

} // namespace waybill
