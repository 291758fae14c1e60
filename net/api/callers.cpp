// A caller's client logs in with a pass, when it is first needed.
#include "net/api/callers.hpp"

#include "actors/access/login_desk.hpp"
#include "net/api/problem.hpp"
#include "tls/certificate.hpp"

namespace waybill::api {

namespace {

constexpr std::chrono::minutes caller_stays{1};
constexpr milliseconds leader_patience{10'000};

/// None: the login holds no more.
std::optional<std::vector<grant>> grants_of(const node_parts& node, const identity& who) {
  const auto table = node.users.table();
  const auto* record = standing_of(*table, node.users.how(), who, tls::time_now());
  return record ? std::optional{record->grants} : std::nullopt;
}

problem login_has_ended(const identity& who) {
  return {401, {ec::not_allowed, "the login of " + who.user + " is no longer valid: log in again"}};
}

} // namespace

caller::caller(const node_parts& node, pass as) : node_{node}, as_{std::move(as)} {}

caller::~caller() {
  if (depot_)
    node_.logins.passes().revoke(pass_);
}

std::vector<grant> caller::grants() const {
  auto found = grants_of(node_, as_.who);
  if (!found)
    throw login_has_ended(as_.who);
  return *std::move(found);
}

void caller::require(const need& what) const {
  if (!allows(grants(), what))
    throw problem{not_granted(as_.who.user, what)};
}

std::shared_ptr<registered_connection> caller::list_as(std::string client) const {
  return std::make_shared<registered_connection>(
      node_.node->figures->clients,
      connection_info{"http", as_.who.user, std::string{to_string(as_.who.by)}, as_.address,
                      std::move(client), as_.has_tls});
}

client& caller::depot() {
  std::call_once(connected_, [this] {
    pass_ = node_.logins.passes().issue(as_);
    depot_.emplace(node_.own_address, client_options{.secret = std::string{pass_.reveal()},
                                                     .name = "http",
                                                     .call_timeout = leader_patience,
                                                     .log = [](const std::string&) {},
                                                     .tls = tls_use::never,
                                                     .is_in_node = true});
  });
  return *depot_;
}

caller_ptr callers::find(const pass& as) {
  const auto& who = as.who;
  if (!grants_of(node_, who)) // else it would go on as the caller of a later login
    throw login_has_ended(who);
  const key which{who.by, who.user, who.proof, who.ends, as.address, as.has_tls, who.is_here};
  caller_ptr gone; // it ends after the lock
  const std::lock_guard lock{guard_};
  if (all_.size() >= node_.node->bounds.http.connections_max && !all_.contains(which))
    throw problem{{ec::overloaded, "the number of users and addresses seen within a minute has "
                                   "reached what http.connections-max allows; try again"}};
  auto& found = all_[which];
  if (!found.who || !grants_of(node_, found.who->who()))
    gone = std::exchange(found.who, std::make_shared<caller>(node_, as));
  found.last = std::chrono::steady_clock::now();
  return found.who;
}

void callers::tidy() {
  std::vector<caller_ptr> gone; // they end after the lock
  const auto now = std::chrono::steady_clock::now();
  const std::lock_guard lock{guard_};
  std::erase_if(all_, [&](const auto& each) {
    const auto& [who, last] = each.second;
    const bool goes = who.use_count() == 1 && now - last >= caller_stays;
    if (goes)
      gone.push_back(who);
    return goes;
  });
}

} // namespace waybill::api
