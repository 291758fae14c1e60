// Work that outlives its request: redrives, audits, moves. A job is known to the node that runs it,
// and ends with that node.
#pragma once

#include "net/api/commands/parts.hpp"

#include <atomic>
#include <condition_variable>
#include <list>
#include <mutex>
#include <thread>

namespace waybill::api::commands {

struct job_title {
  std::string kind, subject;
  bool dry_run = false;
  std::optional<std::uint64_t> total{};
};

/// Any thread.
class job {
public:
  /// Results that tell of trouble have room of their own, so that many good ones do not push them
  /// out.
  enum class news : std::uint8_t { good, trouble };

  job(std::string id, std::string user, job_title title);
  [[nodiscard]] const std::string& id() const { return id_; }
  [[nodiscard]] const std::string& user() const { return user_; }

  // For the work.
  [[nodiscard]] admin::stop_check stop_check() const;
  void set_total(std::uint64_t total);
  void set_done(std::uint64_t done);
  void count_look() { ++looked_at_; }
  void add_result(const json& result, news kind);
  void set_summary(json summary);

  void ask_to_stop() { is_stopped_ = true; }
  /// @param failed the problem that has ended the work; null: none
  void end(json failed);
  /// @returns whether the job has ended
  bool wait(milliseconds span) const;
  [[nodiscard]] std::size_t kept_bytes() const;
  [[nodiscard]] json describe() const;
  /// From the result of this number on.
  [[nodiscard]] json results(std::size_t first, const call& c) const;

private:
  [[nodiscard]] json parsed_results(admin::number_range numbers) const;

  const std::string id_, user_;
  const wall_time started_;
  std::atomic<bool> is_stopped_ = false;
  std::atomic<std::uint64_t> looked_at_ = 0;
  mutable std::mutex guard_; ///< of all below
  mutable std::condition_variable ended_;
  job_title title_;
  std::string_view state_ = "running";
  wall_time ended_at_{};
  std::uint64_t done_ = 0, left_out_ = 0;
  json summary_, problem_;
  std::vector<std::string> results_;
  std::array<std::size_t, 2> bytes_{}; ///< by `news`
};

/// Any thread.
class jobs {
public:
  /// Runs on a thread of its own, with the client of the job's user. @returns the summary
  using work = std::function<json(job&, admin_api&)>;

  /// Answers 202 with the job, after the argument `wait`.
  /// @throws problem `overloaded`: too many run; `stopping`
  [[nodiscard]] reply start(const call& c, job_title title, work what);
  /// The caller's own jobs, or all for an administrator; the newest first.
  [[nodiscard]] std::vector<std::shared_ptr<job>> seen_by(const call& c) const;
  /// Asks all to stop, and takes no more. The destructor waits for them.
  void stop();

private:
  struct entry {
    std::shared_ptr<job> state;
    std::jthread thread;
  };
  void expect_room(const std::string& user) const;
  void forget_oldest();

  mutable std::mutex guard_;
  std::list<entry> all_; ///< the newest first
  std::int64_t last_number_ = 0;
  bool is_stopping_ = false;
};

} // namespace waybill::api::commands
