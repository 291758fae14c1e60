// The host of the relay's rules: a thread that tells them the time, carries the broker's answers,
// and passes their alarms on. Another thread raises `outbox-late` while that one waits for the
// database. Every call may come from any thread.
#pragma once

#include "net/ends/outbox.hpp"
#include "net/ends/relay_producers.hpp"

#include <condition_variable>
#include <mutex>
#include <set>

namespace waybill::relaying {

class relay {
public:
  /// `depot` and `writers` must outlive the relay. @param name the database's, for people
  relay(client& depot, database where, std::string name, outbox_options options, turns& writers);
  relay(const relay&) = delete;
  relay& operator=(const relay&) = delete;
  ~relay();

  void wake();
  /// Fills in what only the relay knows, as of a moment after this call began.
  /// @throws sql_error the relay has ended after `storage_failed`
  void describe(outbox_state& into) const;

private:
  /// Shared with the library's callbacks, which may come after the relay's end.
  struct mailbox {
    std::mutex mutex;
    std::condition_variable arrived;
    std::vector<errand> errands;
    bool is_woken = false;
    bool is_stopping = false;
  };

  void run();
  bool wait(instant until);
  instant step();
  instant fail(const std::exception& why, instant now);
  void publish();
  void watch_steps(const std::stop_token& stop);
  std::vector<alarm_word> note_stall(instant now);
  void tell(const std::vector<alarm_word>& news);
  void merge_now_and_then(const std::stop_token& stop);
  void log(const std::string& line) const;

  client& depot_;
  const database where_;
  const std::string name_;
  const std::string source_; ///< of its alarms
  const outbox_options options_;
  const std::shared_ptr<mailbox> mail_ = std::make_shared<mailbox>();

  // The relay's thread's.
  sql_tables tables_;
  client_producers producers_;
  relay_rules rules_;
  std::optional<instant> fails_since_; ///< the beginning of the first step that failed
  instant first_failed_at_{};          ///< its end
  instant try_at_{};
  std::string last_failure_;

  std::mutex telling_mutex_; // guards the next; taken before `told_mutex_`
  std::set<std::string> raised_;

  mutable std::mutex told_mutex_;
  mutable std::condition_variable stepped_;
  outbox_state told_;
  bool is_stepping_ = false;
  instant step_began_{};
  instant waits_since_{}; ///< the step's beginning, or that of the failures before it
  std::string stall_;     ///< why the watcher has raised `outbox-late` during this step
  std::uint64_t steps_ = 0;
  std::optional<sql_error> broken_;

  std::jthread merger_, watcher_;
  std::thread thread_;
};

} // namespace waybill::relaying
