// Decides logins for every protocol. The rules judge; the desk hashes secrets for them, slows down
// guessers, and writes to the access log.
#pragma once

#include "actors/access/access_log.hpp"
#include "actors/access/scram.hpp"
#include "actors/access/traffic.hpp"
#include "actors/access/user_store.hpp"
#include "actors/rules/access/check_queue.hpp"
#include "actors/rules/access/paces.hpp"
#include "actors/rules/alarms/alarms.hpp"
#include "storage/job_queue.hpp"

#include <deque>

namespace waybill {

struct login_request {
  std::string user;
  secret given; ///< a password or a token
  visitor_origin from;
  std::shared_ptr<const scram_exchange> scram{}; ///< with its proof, in place of `given`
};
using login_outcome = std::variant<identity, login_refused>;

/// Any thread. Answers come at once or on another thread; none comes after `stop`.
class login_desk {
public:
  /// A guess is answered this long after it came. The connection's server does the waiting.
  static constexpr milliseconds guess_takes{1'000};
  /// A login whose password check has not begun after so long is told to repeat.
  static constexpr milliseconds wait_max{60'000};

  /// All three outlive `stop`.
  login_desk(user_store& users, access_log& log, std::function<void(alarm_report)> alarms)
      : users_{users}, log_{log}, alarms_{std::move(alarms)} {}

  /// A refusal is `not_allowed`; or `overloaded`, and then nothing was checked.
  void log_in(login_request what, std::function<void(login_outcome)> then);
  /// On the thread that checks passwords. @errors as `hash_password`
  void hash(secret password, std::function<void(result<std::string>)> then);
  /// Likewise. @errors `overloaded`
  void compare(secret password, std::string hash, std::function<void(result<bool>)> then);
  /// Call now and then: raises or clears the alarm `logins-refused`, and enforces `wait_max`.
  void look();
  void stop();
  [[nodiscard]] traffic_of_users& traffic() { return traffic_; }

private:
  struct attempt {
    login_claim claim;
    secret given;
    login_pace::guesser guesser;
    std::string mark; ///< of its password; empty: it has none
    std::function<void(login_outcome)> then;
    std::shared_ptr<const scram_exchange> scram;
  };
  using password_attempt = std::pair<attempt, check_password>;
  static constexpr std::size_t waiting_logins_max = 20'000;

  /// @returns whether the login was admitted without a wait; it has been answered then
  bool admit_at_once(const attempt& what, const login_verdict& verdict);
  void judge_again(const attempt& what);
  /// @pre `guard_` is held
  void schedule_check();
  void check_next();
  void expire_waiting();
  void admit(const attempt& what, const identity& who);
  void refuse(const attempt& what, const login_refused& why);
  void note_use(const identity& who, const secret& token);
  void look_at_certificate(const identity& who, milliseconds lifetime);
  [[nodiscard]] login_verdict judge(const attempt& what) const;
  [[nodiscard]] bool is_remembered(const attempt& what, const check_password& asked);

  user_store& users_;
  access_log& log_;
  const std::function<void(alarm_report)> alarms_;

  std::mutex guard_; ///< guards the next eight
  login_pace pace_;
  std::map<std::string, std::string> checked_; ///< by user: the mark of the password that fitted
  std::deque<milliseconds> refusals_;          ///< the latest ones
  bool refuses_often_ = false;
  std::map<std::string, wall_time> noted_;    ///< by token: when its use was last written
  std::map<std::string, alarm_level> ending_; ///< by user: the alarm of its certificate
  check_queue<password_attempt> waiting_{waiting_logins_max};
  bool is_check_scheduled_ = false; ///< one at a time, so that new passwords are hashed in between

  traffic_of_users traffic_;
  job_queue passwords_{32};
};

} // namespace waybill
