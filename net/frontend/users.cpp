// The calls that list and change users, and ban nodes.
#include "net/frontend/client_context.hpp"

namespace waybill::frontend {

namespace {

/// The changes that a user may make to itself. A stolen token must not yield another secret.
bool is_own_matter(const identity& who, const user_change& c) {
  const bool is_of_secrets = c.name == who.user && c.what == user_change::kind::set &&
                             c.granted.empty() && c.withdrawn.empty() && c.certified.empty() &&
                             c.uncertified.empty() && !c.is_local && c.limits.empty();
  if (who.by == identity::kind::token)
    return is_of_secrets && c.revoked == who.proof && !c.password && !c.token &&
           !c.ends_connections;
  const bool is_short =
      !c.token || (c.token->ends != wall_time{} && c.token->ends - c.token->made <= login_duration);
  return who.by == identity::kind::password && is_of_secrets && is_short;
}

} // namespace

void client_context::list_users(callback<result<user_list>> then) {
  users().catch_up(loop_.park([this, weak = weak_from_this(), then = std::move(then)] {
    const auto self = weak.lock();
    if (!self || is_closed_)
      return;
    const auto table = users().table();
    auto all = table->all();
    if (const auto* const implied = find_user(*table, users().how(), anonymous);
        implied && !table->find(anonymous))
      all.insert(all.begin(), implied);
    const bool sees_all = administers();
    user_list list{{}, node().access.keys->now()->authority, {}};
    for (const auto* const each : all)
      if (sees_all || each->name == who().user)
        list.users.push_back({*each, node().accounts.visits_of(each->name)});
    if (sees_all)
      list.banned.assign(table->banned().begin(), table->banned().end());
    then(std::move(list));
  }));
}

void client_context::change_user(user_request request, callback<result<user_details>> then) {
  if (auto& change = request.change; is_own_matter(who(), change)) {
    if (who().by == identity::kind::password)
      change.by_password = who().proof;
    if (change.token) // an administrator may also create a token for itself on purpose
      change.token->is_login = !administers() || has_form_of_login(*change.token);
    return apply_change(request, std::move(then));
  }
  if_granted(
      {need{}}, [this, request = std::move(request), then] { apply_change(request, then); }, then);
}

void client_context::apply_change(const user_request& request,
                                  callback<result<user_details>> then) {
  const auto changed = loop_.from_any_thread<result<user>>(
      [weak = weak_from_this(), line = begin_line(request.logged),
       then = std::move(then)](const result<user>& made) {
        line->answered(made ? nullptr : &made.error());
        const auto self = weak.lock();
        if (!self || self->is_closed_)
          return;
        if (!made)
          return then(made.error());
        then(user_details{*made, self->node().accounts.visits_of(made->name)});
      });
  const auto& access = node().access;
  if (request.change.what == user_change::kind::add && !access.may_make_users())
    return changed(failure{ec::not_allowed,
                           "anyone who can reach ZooKeeper could read and create users: first put "
                           "zookeeper.secret from `waybill certs new` into tls.directory on every "
                           "node, or set coordinator.user and coordinator.secret-file"});
  if (request.password.empty())
    return access.users->change(request.change, changed, request.token);
  access.logins->hash(request.password,
                      [store = access.users, change = request.change, token = request.token,
                       changed](const result<std::string>& hash) mutable {
                        if (!hash)
                          return changed(hash.error());
                        change.password = *hash;
                        store->change(std::move(change), changed, token);
                      });
}

void client_context::compare_password(std::string name, secret password,
                                      callback<result<bool>> then) {
  const auto compare = [this, name = std::move(name), password, then] {
    const auto table = users().table();
    const auto* const found = table->find(name);
    if (found == nullptr)
      return then(false);
    node().access.logins->compare(password, found->password,
                                  loop_.from_any_thread<result<bool>>(
                                      [weak = weak_from_this(), then](const result<bool>& matches) {
                                        if (const auto self = weak.lock();
                                            self && !self->is_closed_)
                                          then(matches);
                                      }));
  };
  if_granted({need{}}, compare, then);
}

void client_context::ban_node(std::string name, node_ban ban, callback<result<void>> then) {
  const auto apply = [this, name = std::move(name), is_banned = ban == node_ban::imposed, then] {
    const auto line = begin_line((is_banned ? "node ban " : "node unban ") + name);
    users().ban(name, is_banned,
                loop_.from_any_thread<result<void>>(
                    [weak = weak_from_this(), line, then](const result<void>& outcome) {
                      line->answered(outcome ? nullptr : &outcome.error());
                      if (const auto self = weak.lock(); self && !self->is_closed_)
                        then(outcome);
                    }));
  };
  if_granted({need{}}, apply, then);
}

} // namespace waybill::frontend
