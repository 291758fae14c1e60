// `consume`: handlers, several at once, over one subscription.
#include "net/client/client_impl.hpp"

#include <algorithm>
#include <atomic>
#include <kj/common.h>
#include <thread>
#include <utility>

namespace waybill {

using client_parts::steady_clock;

namespace {

/// One thread's messages that are done, and whose acks wait for `consume_options::ack_linger`.
class gathered_acks {
public:
  gathered_acks(consumer::impl& from, milliseconds linger) : from_{from}, linger_{linger} {}
  ~gathered_acks() { send(); }
  gathered_acks(const gathered_acks&) = delete;
  gathered_acks& operator=(const gathered_acks&) = delete;

  [[nodiscard]] bool empty() const { return done_.empty(); }
  /// The linger counts from here, so that slow work is acknowledged at once.
  void work_begins() {
    if (done_.empty() && linger_ > milliseconds{0})
      due_ = std::chrono::steady_clock::now() + linger_;
  }
  void add(message m) { done_.push_back(std::move(m)); }
  void send_if_due() {
    if (linger_ <= milliseconds{0} || done_.size() >= gathered_max ||
        std::chrono::steady_clock::now() >= due_)
      send();
  }
  void send() {
    for (const auto& each : done_) {
      from_.ack(each);
      from_.end_work(each);
    }
    done_.clear();
  }

private:
  /// Messages without an ack take credit, and the node must be able to send on.
  static constexpr std::size_t gathered_max = 200;

  consumer::impl& from_;
  const milliseconds linger_;
  std::chrono::steady_clock::time_point due_{};
  std::vector<message> done_;
};

/// What becomes of a message whose handler has returned.
enum class on_return : std::uint8_t { ack, nothing };

/// The state that the threads of one `consume` share.
class work {
public:
  work(consumer::impl& from, std::uint32_t most, const client::together_handler& handler,
       const consume_options& options, on_return then)
      : from_{from}, most_{most}, handler_{handler}, options_{options}, then_{then} {}

  /// Each thread's loop. Ends when the `consume` ends.
  void run() noexcept {
    try {
      if (options_.idle_exit)
        (void)from_.is_idle(*options_.idle_exit); // the silence begins with this question
      std::vector<message> taken;
      gathered_acks done{from_, options_.ack_linger};
      while (!is_done_) {
        const bool is_last = gather(taken, done);
        if (!taken.empty())
          handle(taken, done);
        if (is_last || (taken.empty() && must_end()))
          end();
      }
    } catch (...) {
      {
        const std::lock_guard lock{mutex_};
        if (!trouble_)
          trouble_ = std::current_exception();
      }
      end();
    }
  }

  /// @returns the first error of any thread, or null
  std::exception_ptr run_threads() {
    {
      std::vector<std::jthread> others;
      for (std::uint32_t i = 1; i < options_.threads; ++i)
        others.emplace_back([this] { run(); });
      run();
    }
    return trouble_;
  }

private:
  static constexpr milliseconds look_up{1'000}; ///< how long a thread sleeps without a message
  static constexpr milliseconds look_soon{10};  ///< the sleep while `is_idle` checks a silence

  [[nodiscard]] milliseconds patience() const {
    if (!options_.idle_exit)
      return look_up;
    const auto left = from_.idle_since() + *options_.idle_exit - steady_clock::now();
    return std::clamp(std::chrono::ceil<milliseconds>(left), look_soon, look_up);
  }

  [[nodiscard]] bool must_end() const {
    return from_.is_interrupted() || (options_.idle_exit && from_.is_idle(*options_.idle_exit));
  }

  void end() {
    is_done_ = true;
    from_.interrupt();
  }

  /// Waits for the first message only. @returns whether `messages_max` is reached
  bool gather(std::vector<message>& taken, gathered_acks& done) {
    taken.clear();
    while (taken.size() < most_) {
      const bool may_wait = taken.empty() && done.empty();
      auto m = from_.next(may_wait ? patience() : milliseconds{0});
      if (!m && !may_wait && taken.empty()) {
        done.send(); // the node may wait for them before it sends more
        continue;
      }
      if (!m)
        break;
      const auto place = started_.fetch_add(1);
      if (options_.messages_max && place >= *options_.messages_max) {
        from_.give_back(*m);
        return true;
      }
      from_.begin_work(taken.emplace_back(std::move(*m)));
      if (options_.messages_max && place + 1 >= *options_.messages_max)
        return true;
    }
    return false;
  }

  void handle(std::vector<message>& taken, gathered_acks& done) {
    std::vector<std::exception_ptr> thrown;
    done.work_begins();
    try {
      thrown = handler_(taken);
      if (thrown.size() != taken.size())
        throw client_error{{ec::bad_argument, "the handler must return a value for each message"}};
    } catch (...) {
      for (const auto& m : taken) {
        from_.give_back(m);
        from_.end_work(m);
      }
      throw;
    }
    for (std::size_t i = 0; i < taken.size(); ++i)
      if (thrown[i])
        settle_failed(taken[i], thrown[i]);
      else if (then_ == on_return::ack)
        done.add(std::move(taken[i]));
      else
        from_.end_work(taken[i]);
    done.send_if_due();
  }

  void settle_failed(const message& m, const std::exception_ptr& thrown) {
    try {
      std::rethrow_exception(thrown);
    } catch (const not_worked_on&) {
      from_.give_back(m);
    } catch (const never_again& e) {
      from_.bury(m, e.what());
    } catch (const std::exception& e) {
      from_.nack(m, e.what(), std::nullopt);
    } catch (...) {
      from_.nack(m, "the handler threw something that is no std::exception", std::nullopt);
    }
    from_.end_work(m);
  }

  consumer::impl& from_;
  const std::uint32_t most_;
  const client::together_handler& handler_;
  const consume_options& options_;
  const on_return then_;
  std::atomic<std::uint64_t> started_{0};
  std::atomic<bool> is_done_{false};
  std::mutex mutex_;
  std::exception_ptr trouble_;
};

template <class Handler>
client::together_handler one_by_one(Handler handler) {
  return [handler = std::move(handler)](std::span<const message> taken) {
    std::vector<std::exception_ptr> thrown(1);
    try {
      handler(taken[0]);
    } catch (...) {
      thrown[0] = std::current_exception();
    }
    return thrown;
  };
}

} // namespace

std::uint64_t client::consume(const std::string& topic, const std::string& group,
                              std::function<void(const message&)> handler,
                              consume_options options) {
  return consume_together(topic, group, 1, one_by_one(std::move(handler)), std::move(options));
}

std::uint64_t client::consume_together(const std::string& topic, const std::string& group,
                                       std::uint32_t most, const together_handler& handler,
                                       consume_options options) {
  return impl_->consume(
      topic, group, options, [most, &handler, &options](consumer::impl& from, waybill::consumer&) {
        return work{from, std::max(most, 1u), handler, options, on_return::ack}.run_threads();
      });
}

std::uint64_t
client::consume_manually(const std::string& topic, const std::string& group,
                         const std::function<void(const message&, waybill::consumer&)>& handler,
                         const consume_options& options) {
  return impl_->consume(
      topic, group, options, [&handler, &options](consumer::impl& from, waybill::consumer& handle) {
        const auto one = one_by_one([&handler, &handle](const message& m) { handler(m, handle); });
        return work{from, 1, one, options, on_return::nothing}.run_threads();
      });
}

std::uint64_t client::impl::consume(const std::string& topic, const std::string& group,
                                    consume_options options, const consume_loop& run) {
  if (options.on_request)
    throw client_error{
        {ec::bad_argument,
         "`consume` does not work with a consumer on request: use `subscribe` and `take`"}};
  if (options.messages_max) {
    if (*options.messages_max == 0)
      return 0;
    options.credit_messages = static_cast<std::uint32_t>(
        std::min<std::uint64_t>(options.credit_messages, *options.messages_max));
  }
  std::shared_ptr<consumer::impl> from;
  KJ_DEFER({
    const std::lock_guard lock{mutex};
    consuming.erase(from);
  });
  consumer::impl::open(core, line, topic, group, options, [&](auto begun) {
    const std::lock_guard lock{mutex};
    from = std::move(begun);
    consuming.insert(from); // now: `stop` ends the opening as well
    if (is_stopped)
      from->interrupt();
  });
  // The handle closes the consumer whatever happens here.
  waybill::consumer handle{from};
  const auto trouble = run(*from, handle);
  try {
    handle.close();
  } catch (const client_error&) {
    if (!trouble) // else the earlier error is the cause
      throw;
  }
  if (trouble)
    std::rethrow_exception(trouble);
  return from->committed();
}

} // namespace waybill
