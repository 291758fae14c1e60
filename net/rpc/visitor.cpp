// A visitor's login, the checks of its grants and limits, and the sessions that need a grant.
#include "net/rpc/visitor.hpp"

#include "net/rpc/needs.hpp"
#include "tls/socket_peer.hpp"

#include <unistd.h>

namespace waybill::rpc {

namespace {

constexpr std::size_t visit_topics_max = 10;
/// For the steps that a protocol has between the login and the open connection.
constexpr milliseconds opening_takes{2'000};

std::uint64_t partitions_managed(const client_answer& listed, std::span<const grant> grants) {
  std::uint64_t count = 0;
  for (const auto& each : std::get<std::vector<topic_details>>(listed))
    if (allows(grants, {need::kind::manage, each.name}))
      count += each.partitions.size();
  return count;
}

} // namespace

visitor::visitor(gate& at, caller& over, const tls::stream& line, edge_protocol protocol)
    : gate_{at}, over_{over}, line_{line}, peer_{line.origin()},
      has_tls_{line.secured() != nullptr}, protocol_{protocol} {}

// ---- Logging in

bool visitor::is_private_enough() const {
  return line_.secured() || peer_.is_private || gate_.options().access.takes_plain;
}

bool visitor::is_pass(const secret& given) const {
  return gate_.options().access.logins->passes().find(given).has_value();
}

failure visitor::refuse_plain() const {
  gate_.tell(peer_.address, "it connected without TLS");
  return {ec::not_allowed, "this node requires TLS: use a newer client, without --plain, or ask "
                           "the operator for net.tls = allowed"};
}

visitor_origin visitor::origin(bool has_token) const {
  visitor_origin from{.address = peer_.address, .is_here = peer_.is_local};
  if (const auto* secured = line_.secured(); secured && secured->peer()) {
    const auto& shown = *secured->peer();
    from.certificate = shown.hosts;
    from.certificate.insert(from.certificate.end(), shown.others.begin(), shown.others.end());
    from.certificate_ends = secured->peer_ends();
    from.certificate_lifetime = shown.lifetime();
  }
  if (const auto id = has_token ? std::nullopt : line_.system_user()) {
    from.is_owner = *id == ::geteuid() || (*id == 0 && peer_.is_unix);
    from.system_user = tls::name_of_system_user(*id);
  }
  return from;
}

kj::Promise<result<void>> visitor::log_in(std::string user, const secret& given,
                                          std::string client) {
  if (const auto shown = gate_.options().access.logins->passes().find(given)) {
    peer_.address = shown->address;
    has_tls_ = shown->has_tls;
    protocol_ = edge_protocol::http;
    return enter(shown->who, client);
  }
  const auto guess_ends = gate_.timer().now() + login_desk::guess_takes.count() * kj::MILLISECONDS;
  if (!given.empty() && !is_token(given))
    awaits_check_until_ = milliseconds::max();
  return over_
      .await<login_outcome>([&](auto then) {
        gate_.options().access.logins->log_in({std::move(user), given, origin(is_token(given))},
                                              std::move(then));
      })
      .then([this, guess_ends,
             client = std::move(client)](login_outcome&& outcome) -> kj::Promise<result<void>> {
        const auto* as = std::get_if<identity>(&outcome);
        const bool has_fitted = as && as->by == identity::kind::password;
        awaits_check_until_ = gate_.now() + (has_fitted ? opening_takes : milliseconds{0});
        if (as)
          return enter(*as, client);
        const auto& why = std::get<login_refused>(outcome);
        if (why.is_guess) // the access log has it
          return gate_.timer().atTime(guess_ends).then([told = why.told] {
            return result<void>{told};
          });
        if (why.told.code == ec::not_allowed)
          gate_.tell(peer_.address, why.reason);
        return result<void>{why.told};
      });
}

result<void> visitor::enter(const identity& as, const std::string& client) {
  const auto table = users().table();
  const auto now = tls::time_now();
  const auto* record = standing_of(*table, users().how(), as, now);
  if (!record)
    return failure{ec::overloaded, "the user has just been changed; try again"};
  auto& account = gate_.account_of(as.user);
  if (const auto most = gate_.limit_of(*record, user_limit::connections);
      most > 0 && account.connections >= most) {
    const failure why{ec::limit_reached, as.user + " has " + std::to_string(most) +
                                             " connections to this node, which is its limit "
                                             "(users.connections-max, or `waybill user set " +
                                             as.user + " --limit connections=N`)"};
    gate_.tell(peer_.address, why.detail);
    return why;
  }
  std::string by{to_string(as.by)};
  if (as.by == identity::kind::token)
    by += " " + std::ranges::find(record->tokens, as.proof, &user_token::id)->name;
  who_ = as;
  account_ = &account;
  traffic_ = &gate_.options().access.logins->traffic().of(as.user);
  visit_ = &gate_.visit_of({as.user, peer_.address, client, by, has_tls_});
  registered_ = std::make_unique<registered_connection>(
      gate_.options().clients,
      connection_info{std::string{edge_protocol_names[static_cast<std::size_t>(protocol_)]},
                      as.user, by, peer_.address,
                      protocol_ == edge_protocol::http ? "API requests" : client, has_tls_});
  ++account.connections;
  ++visit_->open;
  visit_->last = now;
  take_limits(*record);
  if (as.ends != wall_time{})
    gate_.review_at(as.ends);
  return {};
}

void visitor::leave() {
  standing_.clear();
  registered_.reset();
  if (auto* const left = std::exchange(visit_, nullptr)) {
    --left->open;
    --account_->connections;
  }
}

void visitor::take_limits(const user& from) {
  publish_pace_ = {gate_.limit_of(from, user_limit::publish_bytes)};
  deliver_pace_ = {gate_.limit_of(from, user_limit::deliver_bytes)};
}

// ---- Grants

std::span<const grant> visitor::grants_in(const user_table& table) const {
  const auto* record = standing_of(table, users().how(), *who_, tls::time_now());
  return record ? std::span{record->grants} : std::span<const grant>{};
}

bool visitor::has_grants() const { return !grants_in(*users().table()).empty(); }

bool visitor::may(std::span<const need> needs) const {
  const auto table = users().table();
  const auto grants = grants_in(*table);
  return std::ranges::all_of(needs, [grants](const need& each) { return allows(grants, each); });
}

kj::Promise<std::optional<failure>> visitor::refusal(std::vector<need> needs) {
  return over_.await<done>([this](auto then) { users().catch_up([then] { then(done{}); }); })
      .then([this, needs = std::move(needs)](done) -> std::optional<failure> {
        for (const auto& each : needs)
          if (!may({&each, 1})) {
            auto why = not_granted(who_->user, each);
            gate_.tell(peer_.address, why.detail);
            return why;
          }
        return std::nullopt;
      });
}

kj::Own<access_line> visitor::begin_line(const std::string& what) const {
  return kj::heap<access_line>(
      *gate_.options().access.log,
      access_event{who_->user, std::string{to_string(who_->by)}, peer_.address, what});
}

bool visitor::has_name() const {
  return who_->by != identity::kind::owner && who_->by != identity::kind::nothing;
}

kj::Promise<client_answer> visitor::ask(admin_call what) {
  auto terms = terms_of(what);
  if (!may(terms.needs))
    return refusal(terms.needs)
        .then([this, logged = terms.logged, what = std::move(what)](
                  std::optional<failure>&& why) mutable -> kj::Promise<client_answer> {
          if (!why)
            return ask(std::move(what));
          if (!logged.empty())
            begin_line(logged)->answered(&*why);
          return client_answer{*std::move(why)};
        });
  if (const auto* look = std::get_if<browse_call>(&what);
      look && has_name() && std::exchange(browsed_, look->topic) != look->topic)
    begin_line("browse " + look->topic)->answered(nullptr);
  auto line = terms.logged.empty() ? kj::Own<access_line>{} : begin_line(terms.logged);
  return within_limits(std::move(what))
      .then([this, terms = std::move(terms), line = kj::mv(line)](client_answer&& answer) mutable {
        if (line.get())
          line->answered(std::get_if<failure>(&answer));
        const auto table = users().table();
        leave_out_unseen(answer, grants_in(*table),
                         terms.needs.empty() ? std::string{} : terms.needs.front().topic);
        return kj::mv(answer);
      });
}

/// A topic has no owner, so a user's limit counts the topics that the user manages.
kj::Promise<client_answer> visitor::within_limits(admin_call what) {
  const auto* making = std::get_if<create_topic_call>(&what);
  const auto table = making ? users().table() : nullptr;
  const auto* record = table ? standing_of(*table, users().how(), *who_, tls::time_now()) : nullptr;
  const auto most = record ? gate_.limit_of(*record, user_limit::partitions) : 0;
  if (most == 0)
    return over_.ask_admin(std::move(what));
  const auto further = making->wish.partitions;
  const auto coming = account_->partitions_coming += further;
  return over_.ask_admin(list_topics_call{})
      .then([this, table, record, most, coming,
             what = std::move(what)](client_answer&& listed) mutable -> kj::Promise<client_answer> {
        if (std::holds_alternative<failure>(listed))
          return kj::mv(listed);
        const auto count = partitions_managed(listed, record->grants) + coming;
        if (count <= most)
          return over_.ask_admin(std::move(what));
        return client_answer{
            failure{ec::limit_reached, "the topics of " + record->name + " would have " +
                                           std::to_string(count) +
                                           " partitions, and the limit is " + std::to_string(most) +
                                           " (users.partitions-max, or `waybill user set " +
                                           record->name + " --limit partitions=N`)"}};
      })
      .attach(kj::defer([account = account_, further] { account->partitions_coming -= further; }));
}

// ---- Sessions that need a grant -----------------------------------------------------------------

std::uint64_t visitor::stand_on(const need& what, std::function<void(const failure&)> end) {
  if (visit_ && visit_->topics.size() < visit_topics_max)
    visit_->topics.insert(what.topic);
  if (has_name())
    begin_line(to_string(least_grant(what)))->answered(nullptr);
  standing_.emplace(++last_standing_, standing{what, std::move(end)});
  if (!may({&what, 1})) // the grant has gone while the session was being opened
    gate_.review_at({});
  return last_standing_;
}

void visitor::list_consumer(std::uint64_t number, consumer_info consumer) {
  if (registered_)
    registered_->subscribe(number, std::move(consumer));
}

void visitor::let_go(std::uint64_t number) {
  standing_.erase(number);
  if (registered_)
    registered_->unsubscribe(number);
}

bool visitor::review(const user_table& table, wall_time now) {
  if (!visit_)
    return true;
  ++reviews_;
  const auto* record = standing_of(table, users().how(), *who_, now);
  if (!record) {
    gate_.tell(peer_.address, "the login of " + who_->user + " is no longer valid");
    return false;
  }
  take_limits(*record);
  if (who_->ends != wall_time{})
    gate_.review_at(who_->ends);
  for (auto each = standing_.begin(); each != standing_.end();) {
    const auto looked_at = each++;
    if (allows(record->grants, looked_at->second.on))
      continue;
    const auto gone = standing_.extract(looked_at);
    let_go(gone.key());
    gone.mapped().end(not_granted(who_->user, gone.mapped().on));
  }
  return true;
}

} // namespace waybill::rpc
