// The calls that list and change users, and ban nodes.
#include "net/rpc/user_calls.hpp"

#include "net/rpc/convert.hpp"

namespace waybill::rpc {

namespace {

constexpr std::size_t user_text_bytes_max = 256;
constexpr milliseconds own_token_max = std::chrono::hours{12};
constexpr std::uint64_t token_ms_max = std::uint64_t{100} * 366 * 24 * 3'600'000;

/// A change as received: its secrets are not hashed yet.
struct wished_change {
  user_change change;
  secret password{}, token{};
  std::string logged{}; ///< as the command line would say it
};

class change_reader {
public:
  explicit change_reader(wire::UserChange::Reader from) : from_{from} {}

  result<wished_change> read() && {
    auto& change = made_.change;
    const auto kind = from_.getKind();
    change.what = kind == wire::UserChange::Kind::ADD      ? user_change::kind::add
                  : kind == wire::UserChange::Kind::REMOVE ? user_change::kind::remove
                                                           : user_change::kind::set;
    change.name = text(from_.getName());
    made_.logged =
        std::array{"user add ", "user set ", "user remove "}[int(change.what)] + change.name;
    change.granted = grants(from_.getGrant(), " --");
    change.withdrawn = grants(from_.getWithdraw(), " --no-");
    change.certified = texts(from_.getCertify(), " --certificate ");
    change.uncertified = texts(from_.getUncertify(), " --no-certificate ");
    if (from_.getLocal().isValue()) {
      change.is_local = from_.getLocal().getValue();
      made_.logged += *change.is_local ? " --local" : " --no-local";
    }
    read_secrets();
    read_limits();
    change.ends_connections = from_.getEndConnections();
    made_.logged += change.ends_connections ? " --end-connections" : "";
    return wrong_ ? result<wished_change>{*wrong_} : std::move(made_);
  }

private:
  void read_secrets() {
    auto& change = made_.change;
    if (from_.getPassword().isValue()) {
      made_.password = secret{text(from_.getPassword().getValue())};
      change.password = "";
      made_.logged += made_.password.empty() ? " --no-password" : " --password";
    }
    change.revoked = text(from_.getRevoke());
    if (is_token(secret{change.revoked})) // a whole token, which no log may hold
      change.revoked = token_id(secret{change.revoked});
    made_.logged += change.revoked.empty() ? "" : " --revoke " + change.revoked;
    if (!from_.getToken().isMake())
      return;
    const auto wish = from_.getToken().getMake();
    made_.token = make_token();
    user_token token{token_id(made_.token), text(wish.getName()), token_hash(made_.token),
                     tls::time_now()};
    if (token.name.empty())
      token.name = token.id;
    if (wish.getLastsMs() > 0)
      token.ends = token.made + milliseconds{std::min(wish.getLastsMs(), token_ms_max)};
    made_.logged += " --token " + token.name;
    token.from = texts(wish.getFrom(), " --from ");
    change.token = std::move(token);
  }

  void read_limits() {
    for (const auto each : from_.getLimits()) {
      const auto name = text(each.getName());
      const auto* const known = std::ranges::find(user_limit_names, name);
      if (known == user_limit_names.end() || from_.getLimits().size() > user_items_max) {
        wrong_ = {ec::bad_argument, "a user's limits are connections, partitions, publish-bytes "
                                    "and deliver-bytes"};
        return;
      }
      made_.change.limits[static_cast<user_limit>(known - user_limit_names.begin())] =
          each.isValue() ? std::optional{each.getValue()} : std::nullopt;
      made_.logged +=
          " --limit " + name + "=" + (each.isValue() ? std::to_string(each.getValue()) : "default");
    }
  }

  std::string text(capnp::Text::Reader from) {
    if (from.size() <= user_text_bytes_max)
      return {from.begin(), from.size()};
    wrong_ = {ec::bad_argument, "a name, a grant or a password is longer than 256 bytes"};
    return {};
  }

  std::vector<std::string> texts(capnp::List<capnp::Text>::Reader from, const char* logged_as) {
    std::vector<std::string> all;
    if (from.size() > user_items_max)
      wrong_ = {ec::bad_argument, "a list in the change has more than 200 items"};
    else
      for (const auto each : from)
        made_.logged += logged_as + all.emplace_back(text(each));
    return all;
  }

  std::vector<grant> grants(capnp::List<capnp::Text>::Reader from, const char* logged_as) {
    std::vector<grant> all;
    for (const auto& each : texts(from, logged_as))
      if (const auto known = parse_grant(each))
        all.push_back(*known);
      else if (!wrong_)
        wrong_ = known.error();
    return all;
  }

  const wire::UserChange::Reader from_;
  wished_change made_;
  std::optional<failure> wrong_;
};

/// The changes that a user may make to itself. A stolen token must not yield another secret.
bool is_own_matter(const identity& who, const user_change& c) {
  const bool is_of_secrets = c.name == who.user && c.what == user_change::kind::set &&
                             c.granted.empty() && c.withdrawn.empty() && c.certified.empty() &&
                             c.uncertified.empty() && !c.is_local && c.limits.empty();
  if (who.by == identity::kind::token)
    return is_of_secrets && c.revoked == who.proof && !c.password && !c.token &&
           !c.ends_connections;
  const bool is_short =
      !c.token || (c.token->ends != wall_time{} && c.token->ends - c.token->made <= own_token_max);
  return who.by == identity::kind::password && is_of_secrets && is_short;
}

template <class Init>
void write_texts(Init init, const auto& all) {
  auto to = init(static_cast<kj::uint>(all.size()));
  kj::uint at = 0;
  for (const std::string& each : all)
    to.set(at++, each);
}

void write_visits(wire::User::Builder to, const std::string& name, const gate& at) {
  const auto first = at.visits().lower_bound({name, {}, {}, {}});
  const auto end = std::find_if(first, at.visits().end(),
                                [&name](const auto& each) { return each.first.user != name; });
  auto list = to.initVisits(static_cast<kj::uint>(std::distance(first, end)));
  kj::uint place = 0;
  for (auto each = first; each != end; ++each) {
    auto one = list[place++];
    one.setAddress(each->first.address);
    one.setClient(each->first.client);
    one.setBy(each->first.by);
    one.setTls(each->first.has_tls);
    one.setOpen(each->second.open);
    one.setLast(each->second.last.time_since_epoch().count());
    write_texts([&](kj::uint n) { return one.initTopics(n); }, each->second.topics);
  }
}

void write_user(wire::User::Builder to, const user& from, const gate& at) {
  to.setName(from.name);
  auto grants = to.initGrants(static_cast<kj::uint>(from.grants.size()));
  for (kj::uint i = 0; i < grants.size(); ++i)
    grants.set(i, to_string(from.grants[i]));
  to.setLocal(from.is_local);
  to.setHasPassword(!from.password.empty());
  write_texts([&](kj::uint n) { return to.initCertificates(n); }, from.certificates);
  auto tokens = to.initTokens(static_cast<kj::uint>(from.tokens.size()));
  for (kj::uint i = 0; i < tokens.size(); ++i) {
    const auto& each = from.tokens[i];
    tokens[i].setId(each.id);
    tokens[i].setName(each.name);
    tokens[i].setMade(each.made.time_since_epoch().count());
    tokens[i].setEnds(each.ends.time_since_epoch().count());
    tokens[i].setSeen(each.seen.time_since_epoch().count());
    write_texts([&](kj::uint n) { return tokens[i].initFrom(n); }, each.from);
  }
  auto limits = to.initLimits(static_cast<kj::uint>(
      std::ranges::count_if(from.limits, [](const auto& each) { return each.has_value(); })));
  for (kj::uint i = 0, place = 0; i < from.limits.size(); ++i)
    if (from.limits[i]) {
      limits[place].setName(std::string{user_limit_names[i]});
      limits[place++].setValue(*from.limits[i]);
    }
  write_visits(to, from.name, at);
}

kj::Promise<result<user>> carry_out(connection& over, const wished_change& wish) {
  const auto& access = over.options().access;
  if (wish.change.what == user_change::kind::add && !access.may_make_users())
    return result<user>{failure{
        ec::not_allowed, "anyone who can reach ZooKeeper could read and create users: first put "
                         "zookeeper.secret from `waybill certs new` into tls.directory on every "
                         "node, or set coordinator.user and coordinator.secret-file"}};
  return over.await<result<user>>([&](auto then) {
    if (wish.password.empty())
      return access.users->change(wish.change, then);
    access.logins->hash(wish.password, [users = access.users, change = wish.change,
                                        then](const result<std::string>& hash) mutable {
      if (!hash)
        return then(hash.error());
      change.password = *hash;
      users->change(std::move(change), then);
    });
  });
}

/// Calls `again` if the visitor turns out to be an administrator after all.
template <class Context, class Again>
kj::Promise<void> refuse_unless_administrator(connection& over, Context context, Again again) {
  return over.guest().refusal({need{}}).then(
      [&over, context, again](std::optional<failure>&& why) mutable -> kj::Promise<void> {
        if (!why)
          return again(over, context);
        write(context.getResults().initOutcome().initError(), *why);
        return kj::READY_NOW;
      });
}

} // namespace

kj::Promise<void> list_users(connection& over, list_users_context context) {
  auto& users = *over.options().access.users;
  return over.await<done>([&](auto then) { users.catch_up([then] { then(done{}); }); })
      .then([&over, &users, context](done) mutable {
        const auto table = users.table();
        auto all = table->all();
        if (const auto* implied = find_user(*table, users.how(), anonymous);
            implied && !table->find(anonymous))
          all.insert(all.begin(), implied);
        const bool sees_all = over.guest().administers();
        std::erase_if(all, [&](const user* each) {
          return !sees_all && each->name != over.guest().who().user;
        });
        auto ok = context.getResults().initOutcome().initOk();
        auto list = ok.initUsers(static_cast<kj::uint>(all.size()));
        for (kj::uint i = 0; i < list.size(); ++i)
          write_user(list[i], *all[i], over.at());
        ok.setAuthority(over.options().access.keys->now()->authority);
        if (sees_all)
          write_texts([&](kj::uint n) { return ok.initBanned(n); }, table->banned());
      });
}

kj::Promise<void> change_user(connection& over, change_user_context context) {
  auto wish = change_reader{context.getParams().getChange()}.read();
  if (!over.guest().administers() && !(wish && is_own_matter(over.guest().who(), wish->change)))
    return refuse_unless_administrator(over, context, change_user);
  if (!wish) {
    write(context.getResults().initOutcome().initError(), wish.error());
    return kj::READY_NOW;
  }
  auto line = over.guest().begin_line(wish->logged);
  return carry_out(over, *wish)
      .then([&over, context, wish = *wish, line = kj::mv(line)](result<user>&& made) mutable {
        line->answered(made ? nullptr : &made.error());
        auto outcome = context.getResults().initOutcome();
        if (!made)
          return write(outcome.initError(), made.error());
        auto ok = outcome.initOk();
        write_user(ok.initUser(), *made, over.at());
        ok.setToken(std::string{wish.token.reveal()});
      });
}

kj::Promise<void> ban_node(connection& over, ban_node_context context) {
  if (!over.guest().administers())
    return refuse_unless_administrator(over, context, ban_node);
  const auto node = read(context.getParams().getNode());
  const bool is_banned = context.getParams().getBanned();
  auto line = over.guest().begin_line((is_banned ? "node ban " : "node unban ") + node);
  return over
      .await<result<void>>(
          [&](auto then) { over.options().access.users->ban(node, is_banned, then); })
      .then([context, line = kj::mv(line)](result<void>&& outcome) mutable {
        line->answered(outcome ? nullptr : &outcome.error());
        write(context.getResults().initOutcome(),
              outcome ? client_answer{done{}} : client_answer{outcome.error()});
      });
}

} // namespace waybill::rpc
