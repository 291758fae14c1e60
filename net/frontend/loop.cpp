// A loop's thread, its timers, and its periodic work for clients and sessions.
#include "net/frontend/loop.hpp"

#include "actors/access/user_records.hpp"
#include "net/frontend/appender.hpp"
#include "net/frontend/client_context.hpp"
#include "net/frontend/loop_metadata.hpp"
#include "net/frontend/loop_queue.hpp"
#include "net/frontend/transaction_runner.hpp"
#include "net/frontend/user_requests.hpp"
#include "net/listening.hpp"
#include "storage/model/assert.hpp"
#include "tls/authority.hpp"

#include <kj/async-io.h>

#include <future>
#include <thread>
#include <unordered_map>
#include <unordered_set>

#include <pthread.h>

namespace waybill::frontend {

namespace {

constexpr milliseconds loop_tick_interval{200};

thread_local const loop* current_loop = nullptr;

appender_options options_for_appends(const limits& bounds) {
  const auto timeout = bounds.storage.request_timeout;
  return {.producer = "append-" + tls::random_text(22),
          .named = naming::drawn,
          .calls = {timeout},
          .message_timeout = timeout,
          .timeout_name = "storage.request-timeout"};
}

struct running_timer {
  loop::work expired;
  kj::Promise<void> waiting = nullptr;
  // NOLINTNEXTLINE(modernize-use-equals-default): that would take on KJ's `noexcept(false)`
  ~running_timer() noexcept {}
};

} // namespace

struct loop::impl final : kj::TaskSet::ErrorHandler {
  explicit impl(loop& of) : self{of} {}
  ~impl() noexcept {} // NOLINT(modernize-use-equals-default): as above

  loop& self;
  const std::shared_ptr<loop_queue> queue = std::make_shared<loop_queue>();
  std::thread thread;

  // On the loop.
  kj::Timer* timer = nullptr;
  kj::Own<kj::TaskSet> tasks; ///< null: the loop does not run
  kj::Own<kj::PromiseFulfiller<void>> end;
  std::vector<work> due;
  std::unordered_map<std::uint64_t, work> parked;
  std::unordered_map<std::uint64_t, task<>> spawned;
  std::uint64_t last_parked = 0, last_spawned = 0;
  std::shared_ptr<admin_client> admin;
  std::unique_ptr<appender> appends;
  std::unique_ptr<transaction_runner> transactions;
  std::map<const model::call_info*, call_handler> calls;
  std::unordered_set<client_context*> clients;
  std::vector<std::weak_ptr<session>> watched;
  table_ptr reviewed_users;
  wall_time review_at = wall_time::max();

  void run(const std::function<void(kj::AsyncIoContext&)>& set_up, const work& tear_down,
           std::promise<void> started) {
    current_loop = &self;
    auto io = kj::setupAsyncIo();
    io.waitScope.setBusyPollInterval(events_in_a_row);
    timer = &io.provider->getTimer();
    tasks = kj::heap<kj::TaskSet>(*this);
    auto ended = kj::newPromiseAndFulfiller<void>();
    end = kj::mv(ended.fulfiller);
    admin = std::make_shared<admin_client>(self);
    appends = std::make_unique<appender>(self, options_for_appends(self.node().bounds()));
    transactions = std::make_unique<transaction_runner>(self);
    tasks->add(queue->run(io.unixEventPort));
    self.after(loop_tick_interval, [this] { tick(); });
    add_user_calls(self);
    // A change is answered only after this.
    loop_metadata{self}.subscribe(security_prefix, [this](const metadata_news&) { review(); });
    set_up(io);
    started.set_value();
    ended.promise.wait(io.waitScope);
    tear_down();
    release_all();
  }

  /// Whatever holds a promise or a client must end on this thread, while KJ's loop exists.
  void release_all() {
    queue->close();
    std::exchange(spawned, {}).clear();
    while (!clients.empty())
      (*clients.begin())->shared_from_this()->close();
    appends.reset();
    transactions.reset();
    admin->close();
    for (const auto& each : std::exchange(watched, {}))
      if (const auto found = each.lock())
        found->abandon();
    std::exchange(parked, {}).clear();
    tasks = nullptr;
    std::exchange(due, {}).clear();
    end = nullptr;
  }

  task<> run_spawned(task<> job, std::uint64_t number) {
    co_await job;
    self.later([this, number] { spawned.erase(number); });
  }

  void tick() {
    self.after(loop_tick_interval, [this] { tick(); });
    for (auto& each : std::exchange(watched, {}))
      if (const auto found = each.lock(); found && found->tick())
        watched.push_back(std::move(each));
    transactions->tick();
    appends->tick();
    appends->report_counts(edge_protocol::native);
    review();
  }

  void review() {
    const auto now = tls::time_now();
    const auto& store = *self.node().access.users;
    const auto users = store.table();
    if (now < review_at && users == reviewed_users && store.is_up_to_date())
      return;
    review_at = wall_time::max();
    reviewed_users = users;
    std::vector<client_context::pointer> all; // a review may close clients
    all.reserve(clients.size());
    for (auto* const each : clients)
      all.push_back(each->shared_from_this());
    for (const auto& each : all)
      each->review(*users, now);
  }

  void taskFailed(kj::Exception&& e) override {
    self.node().log("an event loop has failed: " + std::string{e.getDescription().cStr()});
    std::terminate(); // its state is unknown, and nothing confirmed depends on it
  }
};

loop::loop(node_services& node, std::size_t index)
    : node_{node}, index_{index}, impl_{std::make_unique<impl>(*this)} {}

loop::~loop() { stop(); }

void loop::add_call(const model::call_info& call, call_handler handler) {
  impl_->calls[&call] = std::move(handler);
}

const loop::call_handler* loop::handler_of(const model::call_info& call) const {
  const auto found = impl_->calls.find(&call);
  return found == impl_->calls.end() ? nullptr : &found->second;
}

std::vector<const model::call_info*> loop::public_calls() const {
  std::vector<const model::call_info*> all;
  for (const auto& [call, handler] : impl_->calls)
    all.push_back(call);
  for (const auto& each : call_rows())
    if (each.call->method != nullptr && !impl_->calls.contains(each.call))
      all.push_back(each.call);
  return all;
}

void loop::start(std::function<void(kj::AsyncIoContext&)> set_up, work tear_down) {
  std::promise<void> started;
  const auto has_started = started.get_future();
  impl_->thread = std::thread{&impl::run, impl_.get(), std::move(set_up), std::move(tear_down),
                              std::move(started)};
  const auto name = index_ == 0 ? "rpc" : "rpc-" + std::to_string(index_);
  ::pthread_setname_np(impl_->thread.native_handle(), name.c_str());
  has_started.wait();
}

void loop::stop() {
  if (!impl_->thread.joinable())
    return;
  post([this] { impl_->end->fulfill(); });
  impl_->thread.join();
}

bool loop::is_current() const { return current_loop == this; }

void loop::post(work what) const { impl_->queue->push(std::move(what)); }

loop::poster loop::make_poster() const {
  return [queue = impl_->queue](work what) { queue->push(std::move(what)); };
}

void loop::spawn(task<> job) {
  const auto number = ++impl_->last_spawned;
  (impl_->spawned[number] = impl_->run_spawned(std::move(job), number)).start();
}

// ---- Time ---------------------------------------------------------------------------------------

milliseconds loop::now() const {
  return milliseconds{(impl_->timer->now() - kj::origin<kj::TimePoint>()) / kj::MILLISECONDS};
}

kj::Timer& loop::timer() const { return *impl_->timer; }

void loop::later(work what) {
  WAYBILL_ASSERT(is_current());
  if (impl_->tasks.get() == nullptr)
    return;
  if (impl_->due.empty())
    impl_->tasks->add(kj::evalLater([this] {
      for (const auto& each : std::exchange(impl_->due, {}))
        each();
    }));
  impl_->due.push_back(std::move(what));
}

void loop::after(milliseconds delay, work what) {
  WAYBILL_ASSERT(is_current());
  if (impl_->tasks.get() != nullptr)
    impl_->tasks->add(timer().afterDelay(delay.count() * kj::MILLISECONDS).then(std::move(what)));
}

std::shared_ptr<void> loop::start_timer(milliseconds delay, work what) {
  const auto made = std::make_shared<running_timer>();
  made->expired = std::move(what);
  // In a step of its own, because it may release the timer, and a promise must not end in its own.
  const work expire = [weak = std::weak_ptr{made}] {
    if (const auto found = weak.lock())
      std::exchange(found->expired, {})();
  };
  made->waiting = timer()
                      .afterDelay(delay.count() * kj::MILLISECONDS)
                      .then(work{[this, expire] { later(expire); }})
                      .eagerlyEvaluate(nullptr);
  return made;
}

pending<bool> loop::sleep(milliseconds duration) {
  pending<bool> over{*this};
  after(duration, [over] { over.give(true); });
  return over;
}

loop::work loop::park(work then) {
  const auto number = ++impl_->last_parked;
  impl_->parked.emplace(number, std::move(then));
  return [queue = impl_->queue, state = impl_.get(), number] {
    queue->push([state, number] {
      if (const auto found = state->parked.extract(number))
        found.mapped()();
    });
  };
}

// ---- The frontend's own classes -----------------------------------------------------------------

const std::shared_ptr<admin_client>& loop::shared_admin() const { return impl_->admin; }

appender& loop::shared_appender() const { return *impl_->appends; }

transaction_runner& loop::transactions() const { return *impl_->transactions; }

void loop::add(client_context& client) {
  WAYBILL_ASSERT(is_current());
  impl_->clients.insert(&client);
}

void loop::remove(client_context& client) {
  WAYBILL_ASSERT(is_current());
  impl_->clients.erase(&client);
}

void loop::review_at(wall_time when) { impl_->review_at = std::min(impl_->review_at, when); }

void loop::watch(const std::shared_ptr<session>& which) { impl_->watched.emplace_back(which); }

remote_task::remote_task(loop& there, task<> work)
    : there_{there}, work_{std::make_shared<task<>>(std::move(work))} {
  there.post([work = work_] { work->start(); });
}

remote_task::~remote_task() {
  there_.post([work = std::move(work_)] { *work = {}; });
}

} // namespace waybill::frontend
