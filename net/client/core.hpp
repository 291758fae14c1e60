// The shared part of one client's objects: its options, and one background thread with a KJ loop.
// Every connection, timer and answer lives on that loop. Work is handed over as closures.
#pragma once

#include "net/client/client.hpp"
#include "net/client/credentials.hpp"
#include "net/client/node_directory.hpp"
#include "net/client/own_books.hpp"
#include "net/wake_signal.hpp"

#include <kj/async-io.h>

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace waybill::client_parts {

using steady_clock = std::chrono::steady_clock;
using steady_time = steady_clock::time_point;

class alarm_teller;
class link;
class node_links;
class transaction_cache;

struct server_address {
  std::string host;
  std::uint16_t port = 0; ///< 0: `host` is `unix:` and the path of a socket
  [[nodiscard]] std::string text() const;
};

/// A node's default port (net.listen).
inline constexpr std::uint16_t usual_port = 7411;

/// HOST or HOST:PORT, several with commas between; `[…]` around an IPv6 address that has a port.
/// Or `unix:/PATH`, or that path alone.
/// @errors `bad_argument`
[[nodiscard]] result<std::vector<server_address>> parse_servers(const std::string& text);

/// The loop thread holds a reference too, so an object may outlive its client by any time.
class core : public std::enable_shared_from_this<core> {
public:
  core(std::vector<server_address> addresses, client_options chosen, const server_url& url = {});
  core(const core&) = delete;
  core& operator=(const core&) = delete;

  /// Any thread: `task` will run on the loop, in the order of posting. After the loop's end the
  /// task is destroyed instead.
  void post(std::function<void()> task);
  /// Any thread but the loop's: runs `task` there and waits for it.
  void run_there(const std::function<void()>& task);
  [[nodiscard]] bool on_loop() const noexcept;
  /// A callback must not make blocking calls. @throws client_error `bad_argument`
  void must_not_be_on_loop(const char* call) const;
  /// The client's own connection, to any of its servers. Loop only; null at the loop's end.
  [[nodiscard]] link* net() const noexcept { return link_; }
  /// The connections to single nodes; likewise.
  [[nodiscard]] node_links* nodes() const noexcept { return node_links_; }
  /// Tells nodes of this client's alarms; likewise.
  [[nodiscard]] alarm_teller* alarms() const noexcept { return alarms_; }
  /// A line for people. Any thread.
  void log(const std::string& line) const noexcept;

  /// This client's own books; null: none are kept. Any thread.
  [[nodiscard]] own_books* books() const noexcept { return books_.get(); }

  const std::vector<server_address> servers;
  const client_options options;
  credentials shown;                                     ///< loop only
  node_directory known;                                  ///< loop only
  const std::shared_ptr<transaction_cache> transactions; ///< any thread

private:
  friend class lifeline;
  void run();
  /// Runs the tasks that wait. @returns whether the loop goes on
  bool drain();
  void request_stop();

  wake_signal signal_;
  link* link_ = nullptr;
  node_links* node_links_ = nullptr;
  alarm_teller* alarms_ = nullptr;
  std::atomic<std::thread::id> loop_id_{};
  std::mutex mutex_;
  std::vector<std::function<void()>> tasks_;
  bool stop_ = false;
  bool ended_ = false;
  std::unique_ptr<own_books> books_;
};

/// Keeps the loop running; every public handle holds a lifeline. The last to go ends the thread.
class lifeline {
public:
  explicit lifeline(std::shared_ptr<core> of);
  ~lifeline();
  lifeline(const lifeline&) = delete;
  lifeline& operator=(const lifeline&) = delete;

private:
  std::shared_ptr<core> core_;
  std::thread thread_;
};

/// Calls `task` on the loop at the earliest requested time, from an event of its own. So `task` may
/// ask again, and may end the waker's owner.
class waker {
public:
  waker(kj::Timer& timer, kj::TaskSet& tasks, std::function<void()> task)
      : timer_{timer}, tasks_{tasks}, task_{std::move(task)} {}
  void at(steady_time when);

private:
  kj::Timer& timer_;
  kj::TaskSet& tasks_;
  std::function<void()> task_; ///< holds its target weakly
  bool armed_ = false;
  steady_time armed_at_{};
  kj::Promise<void> sleep_ = nullptr;
};

/// One administrative call, as `client::send`.
[[nodiscard]] model::call_outcome send_call(const std::shared_ptr<core>& owner,
                                            const model::any_request& request);

[[nodiscard]] kj::Duration to_kj(steady_clock::duration span);
[[nodiscard]] std::string host_name();
/// The host's name and the process id.
[[nodiscard]] std::string process_name();
/// Never 0.
[[nodiscard]] std::uint64_t random_number();
[[nodiscard]] std::string random_name();
/// For people: `30 s`, `250 ms`.
[[nodiscard]] std::string span_text(steady_clock::duration span);

} // namespace waybill::client_parts
