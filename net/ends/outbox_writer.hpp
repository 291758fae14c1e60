// `outbox::send`: the calls of many threads share one transaction. Whoever finds nobody writing
// writes for all who wait.
#pragma once

#include "net/ends/database.hpp"
#include "net/ends/turns.hpp"

#include <span>

namespace waybill::relaying {

class outbox_writer {
public:
  /// @param writers shared with the relay; must outlive this object
  outbox_writer(database where, std::uint64_t bytes_max, turns& writers)
      : where_{std::move(where)}, bytes_max_{bytes_max}, writers_{writers} {}
  /// As `outbox::send_all`; any thread.
  std::vector<std::int64_t> write(const std::string& topic,
                                  std::span<const outgoing_message> messages);

private:
  using steady_time = std::chrono::steady_clock::time_point;
  struct request {
    std::vector<std::vector<sql_value>> rows{};
    std::uint64_t bytes = 0;
    std::vector<std::int64_t> ids{};
    std::optional<failure> refusal{};
    std::optional<sql_error> error{};
    bool is_done = false, has_turn = false;
    std::condition_variable changed{};
  };
  void take_turn(std::unique_lock<std::mutex>& lock);
  void write_group(const std::vector<request*>& group) noexcept;
  void try_group(const std::vector<request*>& group);
  void admit(const std::vector<request*>& group);
  void insert(const std::vector<request*>& group);

  const database where_;
  const std::uint64_t bytes_max_;
  turns& writers_;

  std::mutex mutex_;
  std::vector<request*> waiting_;
  bool is_writing_ = false;
  std::condition_variable gathered_;
  std::size_t expected_ = 0; ///< callers that were there at the end of the last commit
  steady_time gather_until_{};

  // The writing thread's.
  std::unique_ptr<session> session_;
  bool is_committing_ = false;
  std::optional<sql_error> broken_;
  std::optional<std::uint64_t> bytes_; ///< as last counted, and all that was written since
  steady_time count_at_{}, ask_at_{};
};

} // namespace waybill::relaying
