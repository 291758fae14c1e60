// The background thread: an outbox of closures, an eventfd that wakes the loop for many at once.
#include "net/client/core.hpp"

#include "net/client/alarm_teller.hpp"
#include "net/client/link.hpp"
#include "net/client/node_links.hpp"
#include "net/client/transact.hpp"

#include <kj/debug.h>

#include <arpa/inet.h>
#include <charconv>
#include <csignal>
#include <cstdio>
#include <random>
#include <unistd.h>

namespace waybill::client_parts {
namespace {

constexpr std::size_t servers_max = 64;

void print(const std::string& line) { std::fprintf(stderr, "waybill: %s\n", line.c_str()); }

/// Signals are for the program's own threads: the loop's thread takes none.
class signals_blocked {
public:
  signals_blocked() {
    sigset_t all;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before_);
  }
  ~signals_blocked() { pthread_sigmask(SIG_SETMASK, &before_, nullptr); }

private:
  sigset_t before_;
};

bool is_ipv6(std::string_view text) {
  in6_addr address{};
  return ::inet_pton(AF_INET6, std::string{text}.c_str(), &address) == 1;
}

std::optional<std::uint16_t> parse_port(std::string_view text) {
  std::uint16_t port = 0;
  const auto* last = text.data() + text.size();
  const auto [end, error] = std::from_chars(text.data(), last, port);
  return error == std::errc{} && end == last && port != 0 ? std::optional{port} : std::nullopt;
}

std::optional<server_address> parse_server(std::string_view text) {
  while (!text.empty() && text.front() == ' ')
    text.remove_prefix(1);
  while (!text.empty() && text.back() == ' ')
    text.remove_suffix(1);
  if (text.starts_with("unix:/"))
    return server_address{std::string{text}, 0};
  if (text.starts_with('/')) // no host's name has a slash
    return server_address{"unix:" + std::string{text}, 0};
  if (text.find('/') != std::string_view::npos)
    return std::nullopt;
  auto host = text;
  std::optional<std::uint16_t> port{usual_port};
  const auto colon = text.rfind(':');
  const bool is_bare = colon == std::string_view::npos || text.back() == ']' ||
                       (is_ipv6(text) && !is_ipv6(text.substr(0, colon)));
  if (!is_bare) {
    host = text.substr(0, colon);
    port = parse_port(text.substr(colon + 1));
  }
  if (host.size() > 2 && host.front() == '[' && host.back() == ']')
    host = host.substr(1, host.size() - 2);
  if (host.empty() || host.size() > 255 || host.find(' ') != std::string_view::npos || !port)
    return std::nullopt;
  return server_address{std::string{host}, *port};
}

} // namespace

std::string server_address::text() const {
  if (port == 0)
    return host;
  const bool is_six = host.find(':') != std::string::npos;
  return (is_six ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

result<std::vector<server_address>> parse_servers(const std::string& text) {
  std::vector<server_address> found;
  std::string_view rest = text;
  for (;;) {
    const auto comma = rest.find(',');
    const auto server = parse_server(rest.substr(0, comma));
    if (!server)
      return failure{ec::bad_argument, "'" + text +
                                           "' is not a valid list of servers: write HOST or "
                                           "HOST:PORT, separated by commas, or unix:/PATH"};
    found.push_back(*server);
    if (comma == std::string_view::npos)
      break;
    rest.remove_prefix(comma + 1);
  }
  if (found.size() > servers_max)
    return failure{ec::bad_argument,
                   "more than " + std::to_string(servers_max) + " servers are listed"};
  return found;
}

core::core(std::vector<server_address> addresses, client_options chosen, const server_url& url)
    : servers{std::move(addresses)}, options{std::move(chosen)}, shown{options, url},
      known{options.cluster}, transactions{std::make_shared<transaction_cache>()} {
  if (!signal_.exists())
    throw client_error{
        {ec::internal, "cannot create an event descriptor: the limit of open files is reached"}};
  if (!options.ledger.empty())
    books_ =
        std::make_unique<own_books>(options.ledger, [this](const std::string& line) { log(line); });
}

bool core::on_loop() const noexcept { return loop_id_.load() == std::this_thread::get_id(); }

void core::must_not_be_on_loop(const char* call) const {
  if (on_loop())
    throw client_error{{ec::bad_argument, std::string{call} +
                                              " blocks: it must not be called from a callback of "
                                              "the library's thread"}};
}

void core::log(const std::string& line) const noexcept {
  try {
    if (options.log)
      options.log(line);
    else
      print(line);
  } catch (...) {
    print(line);
  }
}

void core::post(std::function<void()> task) {
  bool is_first = false;
  {
    const std::lock_guard lock{mutex_};
    if (ended_)
      return;
    is_first = tasks_.empty();
    tasks_.push_back(std::move(task));
  }
  if (is_first) // the loop takes all waiting tasks at once
    signal_.raise();
}

void core::run_there(const std::function<void()>& task) {
  // The closure owns the promise. If the loop ends first, the promise breaks and the caller wakes.
  auto done = std::make_shared<std::promise<void>>();
  auto finished = done->get_future();
  post([&task, done = std::move(done)] {
    try {
      task();
      done->set_value();
    } catch (...) {
      done->set_exception(std::current_exception());
    }
  });
  finished.get();
}

void core::request_stop() {
  {
    const std::lock_guard lock{mutex_};
    stop_ = true;
  }
  signal_.raise();
}

bool core::drain() {
  std::vector<std::function<void()>> taken;
  bool stop = false;
  {
    const std::lock_guard lock{mutex_};
    taken.swap(tasks_);
    stop = stop_;
  }
  for (auto& task : taken) {
    try {
      task();
    } catch (const kj::Exception& e) {
      log(std::string{"a task of the library failed: "} + e.getDescription().cStr());
    } catch (const std::exception& e) {
      log(std::string{"a task of the library failed: "} + e.what());
    }
    task = nullptr; // frees the task's captures now, not after the last task
  }
  return !stop;
}

void core::run() {
  loop_id_ = std::this_thread::get_id();
  try {
    auto io = kj::setupAsyncIo();
    auto& network = io.provider->getNetwork();
    auto& timer = io.provider->getTimer();
    const auto net = std::make_unique<link>(*this, network, timer, destination{servers});
    const auto nodes = std::make_unique<node_links>(*this, network, timer, net->tasks());
    const auto teller = std::make_shared<alarm_teller>(*this, *net);
    alarms_ = teller.get();
    link_ = net.get();
    node_links_ = nodes.get();
    signal_.serve(io.unixEventPort, [this] { return drain(); }).wait(io.waitScope);
    teller->last_words().wait(io.waitScope);
    alarms_ = nullptr;
    link_ = nullptr;
    node_links_ = nullptr;
  } catch (const kj::Exception& e) {
    link_ = nullptr;
    alarms_ = nullptr;
    node_links_ = nullptr;
    log(std::string{"the library's thread failed: "} + e.getDescription().cStr());
  }
  std::vector<std::function<void()>> rest;
  {
    const std::lock_guard lock{mutex_};
    ended_ = true;
    rest.swap(tasks_);
  }
}

lifeline::lifeline(std::shared_ptr<core> of) : core_{std::move(of)} {
  const signals_blocked in_the_new_thread;
  thread_ = std::thread{[shared = core_] { shared->run(); }};
}

lifeline::~lifeline() {
  core_->request_stop();
  if (core_->on_loop())
    thread_.detach(); // a callback let the last handle go: the thread ends after it
  else
    thread_.join();
}

kj::Duration to_kj(steady_clock::duration span) {
  const auto ns = std::chrono::duration_cast<std::chrono::nanoseconds>(span).count();
  return std::max<std::int64_t>(ns, 0) * kj::NANOSECONDS;
}

std::string host_name() {
  char host[256] = {};
  if (::gethostname(host, sizeof host - 1) != 0)
    host[0] = '\0';
  return host[0] ? host : "host";
}

std::string process_name() { return host_name() + "-" + std::to_string(::getpid()); }

std::uint64_t random_number() {
  std::random_device source;
  std::uint64_t drawn = 0;
  while (drawn == 0) // 0 means no instance
    drawn = (static_cast<std::uint64_t>(source()) << 32) | source();
  return drawn;
}

std::string random_name() { return to_string(hash128{random_number(), random_number()}); }

std::string span_text(steady_clock::duration span) {
  const auto ms = std::chrono::round<milliseconds>(span).count();
  return ms < 1'000 ? std::to_string(ms) + " ms" : std::to_string((ms + 500) / 1'000) + " s";
}

void waker::at(steady_time when) {
  if (armed_ && armed_at_ <= when)
    return;
  armed_ = true;
  armed_at_ = when;
  sleep_ = timer_.afterDelay(to_kj(when - steady_clock::now()))
               .then([this] {
                 armed_ = false;
                 tasks_.add(kj::evalLater([task = task_] { task(); }));
               })
               .eagerlyEvaluate(nullptr);
}

} // namespace waybill::client_parts
