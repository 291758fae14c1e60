// A client's admission, its grants and their review, and the sessions that depend on them.
#include "net/frontend/client_context.hpp"

#include "actors/figures/connection_registry.hpp"
#include "actors/metadata/metadata_client.hpp"

namespace waybill::frontend {

std::optional<failure> check_name_lengths(std::initializer_list<std::size_t> bytes) {
  if (std::max(bytes) <= name_bytes_max)
    return std::nullopt;
  return failure{ec::bad_name,
                 "a name is longer than " + std::to_string(name_bytes_max) + " bytes"};
}

// ---- Admission ----------------------------------------------------------------------------------

static failure user_has_changed() {
  return {ec::overloaded, "the user has just been changed; try again"};
}

client_context::client_context(private_tag, loop& on, client_login login, client_options options)
    : loop_{on}, login_{std::move(login)}, options_{std::move(options)}, visit_{who().user,
                                                                                address(),
                                                                                options_.name,
                                                                                {},
                                                                                login_.has_tls},
      traffic_{node().access.logins->traffic().of(who().user)} {
  if (!options_.admin)
    options_.admin = on.shared_admin();
  on.add(*this);
}

client_context::~client_context() { close(); }

result<client_context::pointer> client_context::open(loop& on, client_login login,
                                                     client_options options) {
  auto made =
      std::make_shared<client_context>(private_tag{}, on, std::move(login), std::move(options));
  if (!made->users().serves(made->who()))
    return node_outdated();
  const auto table = made->users().table();
  const auto* const record = made->record_in(*table);
  if (!record)
    return user_has_changed();
  made->take_login(*record);
  if (made->options_.kind == client_kind::request)
    on.node().accounts.note_request(made->visit_, tls::time_now());
  else if (const auto counted = made->count_connection(*record); !counted)
    return counted.error();
  return made;
}

void client_context::take_login(const user& record) {
  visit_.by = to_string(who().by);
  if (who().by == identity::kind::token)
    visit_.by += " " + std::ranges::find(record.tokens, who().proof, &user_token::id)->name;
  take_limits(record);
}

result<void> client_context::replace_login(identity who) {
  if (who.user != login_.who.user)
    return failure{ec::not_allowed, "the new secret is not one of " + login_.who.user};
  const auto table = users().table();
  const auto* const record = standing_of(*table, users().how(), who, tls::time_now());
  if (record == nullptr || is_closed_)
    return user_has_changed();
  const auto before = visit_;
  login_.who = std::move(who);
  take_login(*record);
  if (is_counted_) {
    static_cast<void>(node().accounts.connect(visit_, 0, tls::time_now()));
    node().accounts.disconnect(before);
  }
  if (listed_)
    listed_->set_login(visit_.by);
  return {};
}

result<void> client_context::count_connection(const user& record) {
  const auto most = limit_of(record, user_limit::connections, node().bounds().users);
  is_counted_ = node().accounts.connect(visit_, most, tls::time_now());
  if (is_counted_) {
    list_as(options_.name);
    return {};
  }
  const failure why{ec::limit_reached, who().user + " has " + std::to_string(most) +
                                           " connections to this node, which is its limit "
                                           "(users.connections-max, or `waybill user set " +
                                           who().user + " --limit connections=N`)"};
  node().log_refusal(address(), why.detail);
  return why;
}

void client_context::list_as(std::string name) {
  if (listed_ || is_closed_)
    return;
  listed_ = std::make_unique<registered_connection>(node().clients(),
                                                    connection_info{.protocol = options_.protocol,
                                                                    .user = who().user,
                                                                    .login = visit_.by,
                                                                    .address = address(),
                                                                    .client = std::move(name),
                                                                    .has_tls = login_.has_tls,
                                                                    .port = login_.port});
  for (const auto& [number, each] : sessions_)
    if (each->consumer_)
      listed_->subscribe(number, *each->consumer_);
}

void client_context::close() {
  if (std::exchange(is_closed_, true))
    return;
  loop_.remove(*this);
  listed_.reset();
  if (is_counted_)
    node().accounts.disconnect(visit_);
  // What is dropped below may hold the last reference to this, or to other sessions.
  const auto self = weak_from_this().lock();
  const auto appends = std::move(appends_);
  const auto revoked = std::exchange(login_revoked_, {});
  std::vector<std::shared_ptr<session>> all;
  for (const auto& [number, each] : std::exchange(sessions_, {}))
    all.push_back(each->session_);
  for (const auto& each : all)
    each->abandon();
}

void client_context::take_limits(const user& record) {
  const auto& defaults = node().bounds().users;
  publish_rate_ = {limit_of(record, user_limit::publish_bytes, defaults)};
  deliver_rate_ = {limit_of(record, user_limit::deliver_bytes, defaults)};
  if (who().ends != wall_time{})
    loop_.review_at(who().ends);
}

void client_context::defer(std::function<void()> then) {
  loop_.later([weak = weak_from_this(), then = std::move(then)] {
    if (const auto self = weak.lock(); self && !self->is_closed_)
      then();
  });
}

// ---- Grants -------------------------------------------------------------------------------------

const user* client_context::record_in(const user_table& table) const {
  return standing_of(table, users().how(), who(), tls::time_now());
}

std::span<const grant> client_context::grants_in(const user_table& table) const {
  const auto* const record = record_in(table);
  return record ? std::span{record->grants} : std::span<const grant>{};
}

bool client_context::is_served() {
  if (!is_outdated_ && !users().serves(who())) {
    is_outdated_ = true;
    defer([this] { review(*users().table(), tls::time_now()); });
  }
  return !is_outdated_;
}

bool client_context::may(std::span<const need> needs) const {
  const auto table = users().table();
  const auto grants = grants_in(*table);
  return std::ranges::all_of(needs, [grants](const need& each) { return allows(grants, each); });
}

void client_context::if_granted(std::vector<need> needs, std::function<void()> granted,
                                callback<const failure&> refused) {
  if (is_closed_)
    return;
  if (!is_served())
    return defer([refused = std::move(refused)] { refused(node_outdated()); });
  if (may(needs))
    return granted();
  users().catch_up(loop_.park([this, weak = weak_from_this(), needs = std::move(needs),
                               granted = std::move(granted), refused = std::move(refused)] {
    const auto self = weak.lock();
    if (!self || is_closed_)
      return;
    const auto missing = std::ranges::find_if(needs, [this](const need& n) { return !may(n); });
    if (missing == needs.end())
      return granted();
    const auto why = not_applied(not_granted(who().user, *missing));
    node().log_refusal(address(), why.detail);
    if (options_.kind == client_kind::request && has_name() &&
        (missing->what == need::kind::publish || missing->what == need::kind::consume)) {
      auto event = event_of(to_string(least_grant(*missing)));
      event.refusal = why.detail;
      node().log_access_once(event);
    }
    refused(why);
  }));
}

void client_context::authorize(std::vector<need> needs, callback<result<void>> then) {
  if_granted(
      std::move(needs), [this, then] { defer([then] { then({}); }); }, then);
}

void client_context::review(const user_table& table, wall_time now) {
  if (is_closed_)
    return;
  ++reviews_;
  is_outdated_ = is_outdated_ || !users().serves(who());
  const auto* const record = is_outdated_ ? nullptr : standing_of(table, users().how(), who(), now);
  const auto invalid =
      is_outdated_ ? perhaps_applied(node_outdated())
                   : failure{ec::not_allowed, "the login of " + who().user + " is no longer valid"};
  if (record) {
    take_limits(*record);
  } else if (const auto revoked = std::exchange(login_revoked_, {})) {
    node().log_refusal(address(), invalid.detail);
    return revoked();
  }
  for (auto next = sessions_.begin(); next != sessions_.end();) {
    const auto [number, each] = *next;
    if (each->is_open() && !(record && allows(record->grants, each->grant_)))
      each->revoke(record ? not_granted(who().user, each->grant_) : invalid);
    next = sessions_.upper_bound(number);
  }
}

// ---- The access log -----------------------------------------------------------------------------

access_line::access_line(access_log& log, access_event event)
    : log_{log}, event_{std::move(event)} {}

access_line::~access_line() {
  if (!event_)
    return;
  event_->is_answered = false;
  log_.note(*event_);
}

void access_line::answered(const failure* why) {
  event_->refusal = why ? why->detail : "";
  log_.note(*std::exchange(event_, std::nullopt));
}

bool client_context::has_name() const {
  return who().by != identity::kind::owner && who().by != identity::kind::nothing;
}

access_event client_context::event_of(const std::string& what) const {
  return {who().user, std::string{to_string(who().by)}, address(), what};
}

std::shared_ptr<access_line> client_context::begin_line(const std::string& what) const {
  return std::make_shared<access_line>(*node().access.log, event_of(what));
}

void client_context::note_use(const need& what) {
  node().accounts.note_topic(visit_, what.topic);
  log_use(to_string(least_grant(what)));
}

void client_context::log_use(const std::string& what) {
  if (!has_name())
    return;
  const auto event = event_of(what);
  if (options_.kind == client_kind::request)
    node().log_access_once(event);
  else
    node().access.log->note(event);
}

// ---- Sessions -----------------------------------------------------------------------------------

std::unique_ptr<producer> client_context::open_producer(open_producer_call request,
                                                        producer_options options,
                                                        callback<result<producer_info>> then) {
  return std::make_unique<producer>(shared_from_this(), std::move(request), options,
                                    std::move(then));
}

std::unique_ptr<subscription> client_context::subscribe(subscribe_call request,
                                                        subscription_options options,
                                                        subscription_listener& listener,
                                                        callback<result<subscription_info>> then) {
  return std::make_unique<subscription>(shared_from_this(), std::move(request), std::move(options),
                                        listener, std::move(then));
}

client_session::client_session(std::shared_ptr<client_context> client, need grant,
                               call_timeout timeout)
    : client_{std::move(client)}, session_{std::make_shared<session>(
                                      client_->on(), timeout, static_cast<listener&>(*this))},
      grant_{std::move(grant)} {}

client_session::~client_session() { release(); }

void client_session::open(std::optional<failure> refusal, std::function<void(session&)> send,
                          session::reply then) {
  session_->begin([this, then = std::move(then)](session_answer&& answer) {
    if (!is_open()) {
      release();
    } else {
      client_->note_use(grant_);
      if (!client_->may(grant_)) // the grant has gone while the session was being opened
        client_->on().review_at({});
    }
    then(std::move(answer));
  });
  if (client_->is_closed())
    return session_->abandon();
  const auto most = client_->node().bounds().net.sessions_max;
  if (!refusal && client_->sessions_.size() >= most)
    refusal = {ec::limit_reached, "this connection has reached the number of producers and "
                                  "subscriptions that net.sessions-max (" +
                                      std::to_string(most) + ") allows"};
  if (refusal)
    return session_->refuse(*refusal);
  number_ = ++client_->last_session_;
  client_->sessions_.emplace(number_, this);
  client_->if_granted(
      {grant_}, [opening = session_, send = std::move(send)] { send(*opening); },
      [opening = session_](const failure& why) { opening->refuse(why); });
}

void client_session::list_as(consumer_info consumer) {
  consumer_ = std::make_unique<consumer_info>(std::move(consumer));
  if (client_->listed_)
    client_->listed_->subscribe(number_, *consumer_);
}

void client_session::release() {
  const auto number = std::exchange(number_, 0);
  if (client_->sessions_.erase(number) > 0 && client_->listed_)
    client_->listed_->unsubscribe(number);
}

void client_session::revoke(const failure& why) {
  session_->close(why, {});
  ended(why);
}

} // namespace waybill::frontend
