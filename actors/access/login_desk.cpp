// Takes a login through the pace, the rules and the password check, and raises the alarms of
// logins.
#include "actors/access/login_desk.hpp"

#include "actors/metadata/metadata_client.hpp"
#include "actors/rules/alarms/certificate_ends.hpp"
#include "tls/certificate.hpp"

namespace waybill {

namespace {

constexpr std::size_t refusals_alarming = 100; ///< within `refusals_within`
constexpr milliseconds refusals_within{60'000};
/// A token's use is recorded this rarely, because each record changes its user in the whole
/// cluster.
constexpr std::chrono::hours seen_again{1};

milliseconds steady_time() {
  return std::chrono::duration_cast<milliseconds>(
      std::chrono::steady_clock::now().time_since_epoch());
}

login_refused put_off(std::string why) { return {{ec::overloaded, why}, why, false}; }

const std::string too_many_passwords =
    "too many password checks are pending; try again, and use tokens for programs";

} // namespace

login_verdict login_desk::judge(const attempt& what) const {
  const auto users = users_.table();
  if (!what.scram)
    return judge_login(*users, users_.how(), what.claim, tls::time_now());
  const auto* const token = what.scram->proved_token(*users);
  if (!token)
    return wrong_scram_proof(*users, what.claim.user);
  return judge_login(
      *users, users_.how(),
      {what.claim.user, login_claim::kind::token, token->id, token->hash, what.claim.from},
      tls::time_now());
}

void login_desk::log_in(login_request what, std::function<void(login_outcome)> then) {
  login_claim claim{.user = std::move(what.user), .from = std::move(what.from)};
  if (is_token(what.given)) {
    claim.shows = login_claim::kind::token;
    claim.token_id = token_id(what.given);
    claim.token_hash = token_hash(what.given);
  } else if (!what.given.empty()) {
    claim.shows = login_claim::kind::password;
  }
  // A login by token must not reset the count of wrong passwords.
  const auto guessed = what.scram ? "/scram/" + claim.user : claim.user;
  const attempt one{claim,
                    what.given,
                    {ip_network::of_client(claim.from.address),
                     claim.token_id.empty() ? guessed : "/" + claim.token_id},
                    claim.shows == login_claim::kind::password ? mark_of(what.given, {}) : "",
                    std::move(then),
                    std::move(what.scram)};
  milliseconds wait{};
  {
    const std::lock_guard lock{guard_};
    wait = pace_.wait_of(one.guesser, steady_time());
    if (wait == milliseconds{0} && !one.mark.empty())
      pace_.trying(one.guesser, one.mark, steady_time());
  }
  if (wait > milliseconds{0})
    return one.then(put_off("too many failed logins from this address; try again in " +
                            std::to_string(std::chrono::ceil<std::chrono::seconds>(wait).count()) +
                            " s"));
  if (!admit_at_once(one, judge(one)))
    users_.catch_up([this, one] { judge_again(one); });
}

bool login_desk::is_remembered(const attempt& what, const check_password& asked) {
  const auto mark = mark_of(what.given, asked.hash);
  const std::lock_guard lock{guard_};
  const auto found = checked_.find(asked.then.user);
  return found != checked_.end() && found->second == mark;
}

bool login_desk::admit_at_once(const attempt& what, const login_verdict& verdict) {
  const auto* who = std::get_if<identity>(&verdict);
  if (const auto* asked = std::get_if<check_password>(&verdict);
      asked && is_remembered(what, *asked))
    who = &asked->then;
  if (who == nullptr || !users_.serves(*who))
    return false;
  admit(what, *who);
  return true;
}

void login_desk::judge_again(const attempt& what) {
  const auto verdict = judge(what);
  if (admit_at_once(what, verdict))
    return;
  if (!users_.is_up_to_date())
    return what.then(login_refused{node_outdated(), node_outdated().detail, false});
  if (!users_.knows_users())
    return what.then(put_off("this node has not loaded the users yet, because it cannot reach the "
                             "coordinator; try again"));
  if (const auto* why = std::get_if<login_refused>(&verdict))
    return refuse(what, *why);
  if (const auto* const who = std::get_if<identity>(&verdict)) // the lease has just come
    return admit(what, *who);
  const auto& asked = std::get<check_password>(verdict);
  // By the claimed name: unknown names that shared a check would be answered sooner than users.
  const auto key = mark_of(what.given, asked.hash) + what.claim.user;
  std::unique_lock lock{guard_};
  if (waiting_.add(key, what.guesser.first, {what, asked}, steady_time()))
    return schedule_check();
  lock.unlock();
  what.then(put_off(too_many_passwords));
}

void login_desk::schedule_check() {
  if (!is_check_scheduled_ && waiting_.has_next())
    is_check_scheduled_ = passwords_.add([this] { check_next(); });
}

void login_desk::check_next() {
  std::unique_lock lock{guard_};
  if (!waiting_.has_next()) { // they have expired meanwhile
    is_check_scheduled_ = false;
    return;
  }
  const auto [key, first] = waiting_.begin_next();
  lock.unlock();
  const auto& [what, asked] = first;
  const bool fits = is_remembered(what, asked) || fits_password(what.given, asked.hash);
  lock.lock();
  if (fits)
    checked_[asked.then.user] = mark_of(what.given, asked.hash);
  const auto all = waiting_.finish(key);
  is_check_scheduled_ = false;
  schedule_check();
  lock.unlock();
  for (const auto& [each, its] : all)
    if (fits)
      admit(each, its.then);
    else
      refuse(each, wrong_password(its));
}

void login_desk::expire_waiting() {
  std::unique_lock lock{guard_};
  const auto expired = waiting_.expire(steady_time() - wait_max);
  schedule_check(); // the thread's queue may have been full
  lock.unlock();
  for (const auto& [each, asked] : expired)
    each.then(put_off(too_many_passwords));
}

void login_desk::stop() {
  passwords_.stop();
  const std::lock_guard lock{guard_};
  waiting_ = check_queue<password_attempt>{0};
}

void login_desk::admit(const attempt& what, const identity& who) {
  {
    const std::lock_guard lock{guard_};
    pace_.succeeded(what.guesser);
  }
  if (who.by == identity::kind::token)
    note_use(who, what.given);
  if (who.by == identity::kind::certificate)
    look_at_certificate(who, what.claim.from.certificate_lifetime);
  what.then(who);
}

void login_desk::refuse(const attempt& what, const login_refused& why) {
  {
    const std::lock_guard lock{guard_};
    if (why.is_guess)
      pace_.failed(what.guesser, steady_time(), what.mark);
    refusals_.push_back(steady_time());
    if (refusals_.size() > refusals_alarming)
      refusals_.pop_front();
  }
  if (why.is_guess) // other refusals are free for a client, and told once a minute
    log_.note({.from = what.claim.from.address, .what = "log in", .refusal = why.reason});
  what.then(why);
}

void login_desk::note_use(const identity& who, const secret& token) {
  const auto now = tls::time_now();
  {
    const std::lock_guard lock{guard_};
    if (auto& last = noted_[who.proof]; now - last >= seen_again)
      last = now;
    else
      return;
  }
  users_.change(
      {.name = who.user, .seen = who.proof}, [](const result<user>&) {}, token);
}

void login_desk::look_at_certificate(const identity& who, milliseconds lifetime) {
  const auto level = level_of_end(who.ends, lifetime, tls::time_now());
  alarm_report report{"certificate-expires", "user " + who.user, alarm_level::warning,
                      "the user has connected with another certificate", false};
  const std::lock_guard lock{guard_};
  const auto told = ending_.find(who.user);
  if (told == ending_.end() ? !level : level == told->second)
    return;
  if (told != ending_.end()) {
    ending_.erase(told);
    alarms_(report);
  }
  if (!level)
    return;
  ending_[who.user] = report.level = *level;
  report.detail = "the certificate of user " + who.user + " expires on " + iso_time(who.ends);
  report.raised = true;
  alarms_(report);
}

void login_desk::hash(secret password, std::function<void(result<std::string>)> then) {
  if (!passwords_.add([password, then] { then(hash_password(password)); }))
    then(failure{ec::overloaded, too_many_passwords});
}

void login_desk::compare(secret password, std::string hash,
                         std::function<void(result<bool>)> then) {
  if (!passwords_.add(
          [password, hash = std::move(hash), then] { then(fits_password(password, hash)); }))
    then(failure{ec::overloaded, too_many_passwords});
}

void login_desk::look() {
  expire_waiting();
  const auto now = steady_time();
  const auto users = users_.table();
  const std::lock_guard lock{guard_};
  pace_.tidy(now);
  std::erase_if(noted_,
                [at = tls::time_now()](const auto& e) { return at - e.second >= seen_again; });
  std::erase_if(ending_, [&](const auto& each) {
    const auto* who = users->find(each.first);
    if (who && !who->certificates.empty())
      return false;
    alarms_({"certificate-expires", "user " + each.first, each.second,
             "the user no longer has a certificate", false});
    return true;
  });
  const bool is_often =
      refusals_.size() == refusals_alarming && now - refusals_.front() < refusals_within;
  if (std::exchange(refuses_often_, is_often) != is_often)
    alarms_({"logins-refused", "net.listen", alarm_level::warning,
             is_often ? "100 logins or more were refused within a minute"
                      : "the rate of refused logins is back to normal",
             is_often});
}

} // namespace waybill
