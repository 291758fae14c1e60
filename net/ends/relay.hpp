// The host of the relay's rules: a thread that tells them the time, carries the broker's answers,
// and passes their alarms on. Every call may come from any thread.
#pragma once

#include "net/ends/outbox.hpp"
#include "net/ends/relay_producers.hpp"

#include <condition_variable>
#include <mutex>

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
  void tell(instant now);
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
  std::optional<instant> fails_since_;
  instant try_at_{}, tell_at_{};
  std::string last_failure_;

  mutable std::mutex told_mutex_;
  mutable std::condition_variable stepped_;
  outbox_state told_;
  bool is_stepping_ = false;
  std::uint64_t steps_ = 0;
  std::optional<sql_error> broken_;

  std::jthread merger_;
  std::thread thread_;
};

} // namespace waybill::relaying
