// One event loop of the frontend, with its thread. A client, and all that it opens, stays on one
// loop. Source: docs/internals/architecture.md.
#pragma once

#include "net/frontend/node_services.hpp"
#include "net/frontend/task.hpp"
#include "net/model/request.hpp"

namespace kj {
struct AsyncIoContext;
class Timer;
} // namespace kj

namespace waybill::frontend {

class admin_client;
class appender;
class client_context;
class session;
class transaction_runner;

/// Unless a function says otherwise, it is called on the loop's own thread.
class loop final : public scheduler {
public:
  using work = std::function<void()>;
  /// Like `post`, but it may outlive the loop.
  using poster = std::function<void(work)>;

  /// `node` outlives the loop.
  loop(node_services& node, std::size_t index);
  ~loop();
  loop(const loop&) = delete;
  loop& operator=(const loop&) = delete;

  // ---- For the owner's thread
  /// Returns when `set_up` has. It runs first on the new thread, and `tear_down` runs last.
  void start(std::function<void(kj::AsyncIoContext&)> set_up, work tear_down);
  /// Runs what was posted before, closes all clients, and joins the thread.
  void stop();

  // ---- Any thread
  [[nodiscard]] node_services& node() const { return node_; }
  /// Counts from 0.
  [[nodiscard]] std::size_t index() const { return index_; }
  [[nodiscard]] bool is_current() const;
  /// Runs work on the loop, in order. After `stop` it is destroyed on the caller's thread instead.
  void post(work what) const;
  [[nodiscard]] poster make_poster() const;

  /// Starts a task that the loop owns. If it has not ended by `stop`, it is cancelled then.
  void spawn(task<> job);

  // ---- Time
  /// The steady clock, as of the loop's last wake-up.
  [[nodiscard]] milliseconds now() const;
  void later(work what) override;
  void after(milliseconds delay, work what);
  /// As `after`, but releasing the result, on the loop, cancels it.
  [[nodiscard]] std::shared_ptr<void> start_timer(milliseconds delay, work what);
  [[nodiscard]] pending<bool> sleep(milliseconds duration);
  [[nodiscard]] kj::Timer& timer() const;

  /// Keeps `then` on the loop, so that what it holds never meets another thread.
  /// @returns a function for any thread, to be called once, that makes the loop call `then`
  template <class T>
  [[nodiscard]] callback<T> from_any_thread(callback<T> then) {
    const auto value = std::make_shared<std::optional<T>>();
    auto resume = park([value, then = std::move(then)] { then(**std::move(value)); });
    return [value, resume = std::move(resume)](T given) {
      value->emplace(std::move(given));
      resume();
    };
  }
  /// Likewise, without a value.
  [[nodiscard]] work park(work then);

  // ---- Administrative calls that no admin session answers, or not alone
  using call_handler =
      std::function<void(client_context&, const model::any_request&, model::answer_handler)>;
  /// For a protocol, before the first client is served. The handler checks the client's grants.
  void add_call(const model::call_info& call, call_handler handler);
  /// @param handler gets the client, the request, and the handler of its answer
  template <class Request, class Handler>
  void add_call(Handler handler) {
    add_call(Request::call, [handler](client_context& client, const model::any_request& request,
                                      model::answer_handler then) {
      handler(client, *static_cast<const Request*>(request.value.get()), std::move(then));
    });
  }
  /// Null: none was added.
  [[nodiscard]] const call_handler* handler_of(const model::call_info& call) const;
  /// These calls and those of admin sessions, as far as the RPC protocol has them.
  [[nodiscard]] std::vector<const model::call_info*> public_calls() const;

  // ---- For the frontend's own classes
  /// For the clients that have none of their own.
  [[nodiscard]] const std::shared_ptr<admin_client>& shared_admin() const;
  /// Carries what clients `append`.
  [[nodiscard]] appender& shared_appender() const;
  [[nodiscard]] transaction_runner& transactions() const;
  /// The loop reviews its clients whenever the users change.
  void add(client_context& client);
  void remove(client_context& client);
  /// Has them reviewed at that time too, because a token expires then.
  void review_at(wall_time when);
  /// Calls `session::tick` until it returns false.
  void watch(const std::shared_ptr<session>& which);

private:
  struct impl;
  node_services& node_;
  const std::size_t index_;
  const std::unique_ptr<impl> impl_;
};

/// Runs a task on another loop. Destroying this cancels it there.
class remote_task {
public:
  remote_task(loop& there, task<> work);
  ~remote_task();
  remote_task(const remote_task&) = delete;
  remote_task& operator=(const remote_task&) = delete;

private:
  loop& there_;
  std::shared_ptr<task<>> work_;
};

} // namespace waybill::frontend
