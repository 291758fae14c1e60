// A thread that is no worker runs the actors that it gives work, and so wakes no worker for them.
//
// Waking a thread costs more than a batch does whose bytes are in this core's cache. So the
// server's loop, the links and the storage writer lend themselves when they hand over. Only the
// policy `hand_over` borrows; under the others nothing changes.
#pragma once

#include <caf/abstract_actor.hpp>
#include <caf/execution_unit.hpp>
#include <caf/resumable.hpp>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

namespace waybill {

/// Keeps a thread's loans to a third of its time: a busy thread needs the workers' help.
class loan_budget {
public:
  using clock = std::chrono::steady_clock;
  [[nodiscard]] bool allows(clock::time_point now) const { return paid_at_ <= now + credit; }
  void spent(clock::time_point from, clock::duration span) {
    paid_at_ = std::max(paid_at_, from) + 3 * span;
  }

private:
  static constexpr std::chrono::milliseconds credit{3};
  clock::time_point paid_at_{};
};

/// Lends this thread from its construction on. The actors run in the destructor, so the caller
/// holds no lock there that an actor needs.
class lent_thread {
public:
  /// More input is worth a wake-up, and a second processor.
  static constexpr std::uint64_t input_bytes_max = 1u << 20;
  /// Further actors, and further messages of one actor, are left to the workers.
  static constexpr std::size_t actors_max = 6, messages_max = 8;

  /// What the thread does after the actors, once for all of them.
  class errand {
  public:
    virtual void run() = 0;

  protected:
    ~errand() = default;
  };

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdangling-pointer" // the destructor clears `current_`
  /// @param input_bytes that the actors are given
  explicit lent_thread(std::uint64_t input_bytes) {
    if (!current_ && input_bytes <= input_bytes_max && is_within_budget())
      current_ = this;
  }
#pragma GCC diagnostic pop
  ~lent_thread() {
    if (current_ != this)
      return;
    run_actors();
    current_ = nullptr;
    if (errand_)
      errand_->run();
  }
  lent_thread(const lent_thread&) = delete;
  lent_thread& operator=(const lent_thread&) = delete;

  /// The thread has work of its own waiting, so such loans get only a twelfth of its time.
  void delays_own_work() { weight_ = 4; }

  /// Lets lent threads run this actor; others never run there. It is for the project's actors on a
  /// message's way, whose steps are short. The actor calls it itself.
  static void admit(caf::abstract_actor& self) { self.setf(admitted_flag); }

  /// For the scheduler. @param unit outlives the job, and any thread may use it
  /// @returns whether this thread will run the job
  [[nodiscard]] static bool borrow(caf::resumable* job, const caf::abstract_actor& actor,
                                   caf::execution_unit& unit) {
    if (!current_ || current_->count_ == actors_max || !actor.getf(admitted_flag))
      return false;
    current_->jobs_[current_->count_++] = {job, &unit};
    return true;
  }

  /// @returns whether this thread is lent and will run the errand. It takes one.
  [[nodiscard]] static bool leave(const std::shared_ptr<errand>& what) {
    if (current_ && !current_->errand_)
      current_->errand_ = what;
    return current_ && current_->errand_ == what;
  }

private:
  static constexpr int admitted_flag = 0x0010'0000; ///< a bit that CAF 0.17 does not use

  static bool is_within_budget() {
    return budget_.allows(last_loan_) || budget_.allows(loan_budget::clock::now());
  }

  void run_actors() {
    if (count_ == 0)
      return;
    const auto began = loan_budget::clock::now();
    for (std::size_t next = 0; next < count_; ++next) { // an actor may add others
      const auto [job, unit] = jobs_[next];
      if (job->resume(unit, messages_max) != caf::resumable::resume_later) {
        intrusive_ptr_release(job);
        continue;
      }
      current_ = nullptr;
      unit->exec_later(job);
      current_ = this;
    }
    last_loan_ = loan_budget::clock::now();
    budget_.spent(began, weight_ * (last_loan_ - began));
  }

  static inline thread_local lent_thread* current_ = nullptr;
  static inline thread_local loan_budget budget_;
  static inline thread_local loan_budget::clock::time_point last_loan_; ///< its end
  std::array<std::pair<caf::resumable*, caf::execution_unit*>, actors_max> jobs_{};
  std::size_t count_ = 0;
  int weight_ = 1;
  std::shared_ptr<errand> errand_;
};

} // namespace waybill
