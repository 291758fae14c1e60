// The calls that list and change users, and ban nodes.
#include "net/rpc/user_calls.hpp"

#include "net/rpc/convert.hpp"
#include "net/rpc/pending_reply.hpp"

namespace waybill::rpc {

namespace {

constexpr std::size_t user_text_bytes_max = 256;
constexpr std::uint64_t token_ms_max = std::uint64_t{100} * 366 * 24 * 3'600'000;

struct wished_change {
  frontend::user_request request;
  secret token{}; ///< the new one, for the answer
};

class change_reader {
public:
  explicit change_reader(wire::UserChange::Reader from) : from_{from} {}

  result<wished_change> read() && {
    auto& change = made_.request.change;
    const auto kind = from_.getKind();
    change.what = kind == wire::UserChange::Kind::ADD      ? user_change::kind::add
                  : kind == wire::UserChange::Kind::REMOVE ? user_change::kind::remove
                                                           : user_change::kind::set;
    change.name = text(from_.getName());
    made_.request.logged =
        std::array{"user add ", "user set ", "user remove "}[int(change.what)] + change.name;
    change.granted = grants(from_.getGrant(), " --");
    change.withdrawn = grants(from_.getWithdraw(), " --no-");
    change.certified = texts(from_.getCertify(), " --certificate ");
    change.uncertified = texts(from_.getUncertify(), " --no-certificate ");
    if (from_.getLocal().isValue()) {
      change.is_local = from_.getLocal().getValue();
      made_.request.logged += *change.is_local ? " --local" : " --no-local";
    }
    read_secrets();
    read_limits();
    change.ends_connections = from_.getEndConnections();
    made_.request.logged += change.ends_connections ? " --end-connections" : "";
    return wrong_ ? result<wished_change>{*wrong_} : std::move(made_);
  }

private:
  void read_secrets() {
    auto& change = made_.request.change;
    if (from_.getPassword().isValue()) {
      made_.request.password = secret{text(from_.getPassword().getValue())};
      change.password = "";
      made_.request.logged += made_.request.password.empty() ? " --no-password" : " --password";
    }
    change.revoked = text(from_.getRevoke());
    if (is_token(secret{change.revoked})) // a whole token, which no log may hold
      change.revoked = token_id(secret{change.revoked});
    made_.request.logged += change.revoked.empty() ? "" : " --revoke " + change.revoked;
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
    made_.request.logged += " --token " + token.name;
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
      made_.request.change.limits[static_cast<user_limit>(known - user_limit_names.begin())] =
          each.isValue() ? std::optional{each.getValue()} : std::nullopt;
      made_.request.logged +=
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
        made_.request.logged += logged_as + all.emplace_back(text(each));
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

template <class Init>
void write_texts(Init init, const auto& all) {
  auto to = init(static_cast<kj::uint>(all.size()));
  kj::uint at = 0;
  for (const std::string& each : all)
    to.set(at++, each);
}

void write_visits(wire::User::Builder to, const frontend::visit_list& visits) {
  auto list = to.initVisits(static_cast<kj::uint>(visits.size()));
  kj::uint place = 0;
  for (const auto& [key, visit] : visits) {
    auto one = list[place++];
    one.setAddress(key.address);
    one.setClient(key.client);
    one.setBy(key.by);
    one.setTls(key.has_tls);
    one.setOpen(visit.open);
    one.setLast(visit.last.time_since_epoch().count());
    write_texts([&](kj::uint n) { return one.initTopics(n); }, visit.topics);
  }
}

void write_user(wire::User::Builder to, const frontend::user_details& details) {
  const auto& from = details.record;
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
  write_visits(to, details.visits);
}

} // namespace

kj::Promise<void> list_users(frontend::client_context& client, list_users_context context) {
  pending_reply reply;
  client.list_users(reply.with([context](const result<frontend::user_list>& all) mutable {
    auto outcome = context.getResults().initOutcome();
    if (!all)
      return write(outcome.initError(), all.error());
    auto ok = outcome.initOk();
    auto list = ok.initUsers(static_cast<kj::uint>(all->users.size()));
    for (kj::uint i = 0; i < list.size(); ++i)
      write_user(list[i], all->users[i]);
    ok.setAuthority(all->authority);
    write_texts([&](kj::uint n) { return ok.initBanned(n); }, all->banned);
  }));
  return reply.promise();
}

kj::Promise<void> change_user(frontend::client_context& client, change_user_context context) {
  const auto wish = change_reader{context.getParams().getChange()}.read();
  pending_reply reply;
  const frontend::callback<result<frontend::user_details>> then =
      reply.with([context, token = wish ? wish->token : secret{}](
                     const result<frontend::user_details>& made) mutable {
        auto outcome = context.getResults().initOutcome();
        if (!made)
          return write(outcome.initError(), made.error());
        auto ok = outcome.initOk();
        write_user(ok.initUser(), *made);
        ok.setToken(std::string{token.reveal()});
      });
  if (wish)
    client.change_user(wish->request, then);
  else // only an administrator hears what is wrong with it
    client.authorize({need{}}, [then, why = wish.error()](const result<void>& granted) {
      then(granted ? why : granted.error());
    });
  return reply.promise();
}

kj::Promise<void> ban_node(frontend::client_context& client, ban_node_context context) {
  using enum frontend::client_context::node_ban;
  const auto params = context.getParams();
  pending_reply reply;
  client.ban_node(read(params.getNode()), params.getBanned() ? imposed : lifted,
                  reply.with([context](const result<void>& outcome) mutable {
                    write(context.getResults().initOutcome(),
                          outcome ? client_answer{done{}} : client_answer{outcome.error()});
                  }));
  return reply.promise();
}

} // namespace waybill::rpc
