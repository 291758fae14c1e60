// The hub's thread: polls all links, accepts connections, and reports refusals.
#include "actors/links/link_hub.hpp"

#include "actors/links/link.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <list>
#include <thread>

#include <poll.h>
#include <pthread.h>

namespace waybill {

namespace {

constexpr milliseconds told_again{10'000}; ///< the same refusal: a port scan must not flood

constexpr int accepted_at_once = 64;   ///< then the links' turn comes
constexpr milliseconds door_rest{100}; ///< when the process cannot accept connections

/// After these errors the connection stays in the queue, and would wake the thread again and again.
bool is_shortage(int error) {
  return error == EMFILE || error == ENFILE || error == ENOBUFS || error == ENOMEM;
}

const failure is_ending{ec::stopping, "the node is closing its links"};

milliseconds steady_now() {
  return std::chrono::duration_cast<milliseconds>(
      std::chrono::steady_clock::now().time_since_epoch());
}

/// Passes `link-refused` on only now and then, and all other alarms as they come.
class refusals {
public:
  explicit refusals(alarm_way to) : to_{std::move(to)} {}
  void operator()(alarm_report report) {
    if (report.name != "link-refused")
      return to_(std::move(report));
    {
      const std::lock_guard lock{guard_};
      const auto now = steady_now();
      std::erase_if(told_, [now](const auto& each) { return now - each.second > told_again; });
      if (told_.size() > 100 || !told_.emplace(report.subject, now).second)
        return;
    }
    report.raised = true;
    to_(report);
    report.raised = false; // it has happened, and is over
    report.detail.clear();
    to_(std::move(report));
  }

private:
  const alarm_way to_;
  std::mutex guard_;
  std::map<std::string, milliseconds> told_;
};

link_hub_options with_rare_refusals(link_hub_options o) {
  auto to = std::make_shared<refusals>(std::move(o.alarms));
  o.alarms = [to](alarm_report report) { (*to)(std::move(report)); };
  return o;
}

} // namespace

/// The thread, and what belongs to it.
class link_hub::loop {
public:
  loop(caf::actor_system& system, std::unique_ptr<link_door> door, link_hub_options o)
      : port{door->port()}, system_{system}, options_{with_rare_refusals(std::move(o))},
        door_{std::move(door)}, thread_{[this] { run(); }} {}
  ~loop() { stop(); }
  loop(const loop&) = delete;
  loop& operator=(const loop&) = delete;

  void stop() {
    {
      const std::lock_guard lock{guard_};
      is_stopping_ = true;
    }
    bell_->ring();
    if (thread_.joinable())
      thread_.join();
  }

  const std::uint16_t port;

  /// A call that this node makes, or the end of a link.
  struct wish {
    std::unique_ptr<link_stream> line;
    link::call by_us;
    std::uint64_t end = 0;
  };
  /// @returns whether the thread is still there to do it
  bool add(wish what) {
    {
      const std::lock_guard lock{guard_};
      if (is_stopping_)
        return false;
      wishes_.push_back(std::move(what));
    }
    bell_->ring();
    return true;
  }

private:
  void run() {
    ::pthread_setname_np(::pthread_self(), "links");
    std::unique_lock held{bell_->links_guard()};
    bell_->let_others_write([this] {
      const auto now = steady_now();
      return std::ranges::all_of(links_, [now](link& each) { return each.write_little(now); });
    });
    while (!look_at_wishes()) {
      const auto now = steady_now();
      for (auto each = links_.begin(); each != links_.end();)
        each = (each->is_blocked() || each->write(now)) && each->look(now, polled_)
                   ? std::next(each)
                   : end(each);
      connections_.look(links_.size());
      wait(held);
      read();
      accept();
    }
    bell_->let_others_write(nullptr);
    while (!links_.empty())
      end(links_.begin());
    for (auto& each : wishes_) // no wishes are added any more
      if (each.line)
        each.by_us.greeted.set_value(is_ending);
    door_.reset();
  }

  /// @returns whether the thread is to stop
  bool look_at_wishes() {
    std::vector<wish> all;
    {
      const std::lock_guard lock{guard_};
      if (is_stopping_)
        return true;
      all.swap(wishes_);
    }
    for (auto& each : all)
      if (each.line)
        add_link(std::move(each.line), std::move(each.by_us));
      else
        end_link([&](const link& l) { return l.number() == each.end; });
    return false;
  }

  void add_link(std::unique_ptr<link_stream> line, std::optional<link::call> by_us) {
    links_.emplace_back(system_, options_, ++last_number_, std::move(line), bell_, std::move(by_us),
                        steady_now());
  }

  template <class Predicate>
  void end_link(Predicate is_meant) {
    for (auto each = links_.begin(); each != links_.end();)
      each = is_meant(*each) ? end(each) : std::next(each);
  }

  /// Does not sleep if messages or wishes came meanwhile, so their senders need not wake the
  /// thread.
  void wait(std::unique_lock<std::mutex>& held) {
    waiting_.assign(1, {bell_->socket(), POLLIN, 0});
    const short in = steady_now() < door_rests_until_ ? 0 : POLLIN;
    for (const auto socket : door_->sockets())
      waiting_.push_back({socket, in, 0});
    bell_->falls_asleep();
    bool is_busy = false;
    for (auto& each : links_) {
      const short out = each.is_blocked() ? POLLOUT : 0;
      waiting_.push_back({each.socket(), static_cast<short>(POLLIN | out), 0});
      is_busy = is_busy || (out == 0 && each.has_output());
    }
    {
      const std::lock_guard lock{guard_};
      is_busy = is_busy || is_stopping_ || !wishes_.empty();
    }
    const auto tick = std::max(options_.patience / 16, milliseconds{5});
    polled_ = steady_now();
    held.unlock();
    poll(waiting_.data(), waiting_.size(), is_busy ? 0 : static_cast<int>(tick.count()));
    bell_->wakes_up(waiting_.front().revents != 0);
    held.lock();
  }

  void read() {
    const auto now = steady_now();
    auto ready = waiting_.begin() + 1 + static_cast<long>(door_->sockets().size());
    for (auto each = links_.begin(); each != links_.end(); ++ready) {
      const auto what = ready->revents;
      const bool was_met = !each->peer().empty();
      bool goes_on = (what & (POLLIN | POLLHUP | POLLERR)) == 0 || each->read(now);
      goes_on = goes_on && ((what & POLLOUT) == 0 || each->write(now));
      if (goes_on && !was_met && !each->peer().empty())
        met_.emplace_back(each->number(), each->peer());
      each = goes_on ? std::next(each) : end(each);
    }
    // A node has one connection to this node, so an older one must have broken unnoticed.
    for (const auto& [newest, peer] : std::exchange(met_, {}))
      end_link([&](const link& l) { return l.number() < newest && l.peer() == peer; });
  }

  void accept() {
    for (std::size_t i = 0; i < door_->sockets().size(); ++i)
      for (int n = 0; waiting_[1 + i].revents != 0 && n < accepted_at_once; ++n) {
        auto line = link_door::accept(door_->sockets()[i]);
        if (!line) {
          if (const int error = errno; is_shortage(error))
            rest_door(error);
          break;
        }
        if (links_.size() < options_.bounds.connections_max) {
          line->follow_first_bytes(options_.terms.context());
          add_link(std::move(line), std::nullopt);
          connections_.rose(links_.size()); // warns before one is refused
        } else
          options_.alarms({"link-refused", "links.connections-max", alarm_level::warning,
                           "a connection was refused: " + std::to_string(links_.size()) +
                               " are open (links.connections-max)"});
      }
  }

  void rest_door(int error) {
    door_rests_until_ = steady_now() + door_rest;
    options_.alarms({"link-refused", "node.actor-listen", alarm_level::warning,
                     "connections between nodes are delayed: " + std::string{std::strerror(error)} +
                         "; raise the limit of open files (ulimit -n)"});
  }

  std::list<link>::iterator end(std::list<link>::iterator which) {
    which->end();
    const auto& why = which->why();
    if (why.is_refusal && !why.words.empty())
      options_.alarms(
          {"link-refused", which->peer().empty() ? "node.actor-listen" : "node " + which->peer(),
           alarm_level::warning, "a connection between nodes was closed: " + why.words});
    return links_.erase(which);
  }

  caf::actor_system& system_;
  const link_hub_options options_;
  std::unique_ptr<link_door> door_; ///< the thread's
  const std::shared_ptr<link_bell> bell_ = std::make_shared<link_bell>();
  std::mutex guard_;
  bool is_stopping_ = false;
  std::vector<wish> wishes_;

  limit_gauge connections_{options_.alarms, "links.connections-max", "",
                           near_limit{options_.bounds.connections_max}};
  std::list<link> links_; ///< under the bell's lock; the following members are the thread's
  std::uint64_t last_number_ = 0;
  milliseconds door_rests_until_{}, polled_{};
  std::vector<pollfd> waiting_; ///< the bell, the door's sockets, the links in their order
  std::vector<std::pair<std::uint64_t, std::string>> met_; ///< links that have just greeted
  std::thread thread_;                                     ///< starts after all other members exist
};

link_hub::link_hub(std::unique_ptr<loop> running) : loop_{std::move(running)} {}
link_hub::~link_hub() = default;

std::unique_ptr<link_hub> link_hub::open(caf::actor_system& system, const host_and_port& at,
                                         link_hub_options o) {
  auto door = link_door::open(at);
  if (!door)
    return nullptr;
  return std::unique_ptr<link_hub>{
      new link_hub{std::make_unique<loop>(system, std::move(door), std::move(o))}};
}

std::uint16_t link_hub::port() const noexcept { return loop_->port; }
void link_hub::stop() { loop_->stop(); }

result<far_door> link_hub::greet(std::unique_ptr<link_stream> line, std::string wanted,
                                 const std::set<std::string>& interface, std::uint32_t protocol) {
  loop::wish what{std::move(line), {std::move(wanted), interface, {}, protocol}};
  auto answer = what.by_us.greeted.get_future();
  if (!loop_->add(std::move(what)))
    return is_ending;
  return answer.get();
}

void link_hub::end(std::uint64_t link) { loop_->add({nullptr, {}, link}); }

} // namespace waybill
