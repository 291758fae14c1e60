// The paces are those of the user's other connections to this node.
#include "net/api/messages/usage.hpp"

#include "actors/access/login_desk.hpp"
#include "net/api/problem.hpp"
#include "tls/certificate.hpp"

namespace waybill::api {

namespace {

constexpr std::chrono::minutes noted_for{10};
constexpr std::size_t noted_max = 10'000; ///< beyond it, lines are written again sooner

bytes_a_second pace_of(const call& c, user_limit which) {
  const auto& node = c.node();
  const auto table = node.users.table();
  const auto* const record = standing_of(*table, node.users.how(), c.by()->who(), tls::time_now());
  return {record ? limit_of(*record, which, node.node->bounds.users) : 0};
}

user_traffic& traffic_of(const call& c) { return c.node().logins.traffic().of(c.by()->who().user); }

} // namespace

bool usage::is_news(const std::string& line) {
  const auto now = std::chrono::steady_clock::now();
  const std::lock_guard lock{guard_};
  if (now - noted_since_ >= noted_for || noted_.size() >= noted_max) {
    noted_.clear();
    noted_since_ = now;
  }
  return noted_.insert(line).second;
}

void usage::admit(const call& c, const need& what) {
  const auto& who = c.by()->who();
  const bool may = allows(c.by()->grants(), what);
  if (who.by != identity::kind::owner && who.by != identity::kind::nothing) {
    const access_event event{who.user, std::string{to_string(who.by)}, c.by()->address(),
                             to_string(least_grant(what)),
                             may ? "" : not_granted(who.user, what).detail};
    if (is_news(event.user + " " + event.by + " " + event.from + " " + event.what + " " +
                event.refusal))
      c.node().trail.note(event);
  }
  if (!may)
    throw problem{not_granted(who.user, what)};
}

milliseconds charge_published(const call& c, std::uint64_t bytes) {
  return traffic_of(c).published.charge(bytes, pace_of(c, user_limit::publish_bytes));
}

milliseconds charge_delivered(const call& c, std::uint64_t bytes) {
  return traffic_of(c).delivered.charge(bytes, pace_of(c, user_limit::deliver_bytes));
}

} // namespace waybill::api
