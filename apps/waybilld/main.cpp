// The program `waybilld`: reads its configuration, runs a node until told to stop, and says why it
// ends. The daemon also reports its state to its service manager.
#include "apps/node/node.hpp"
#include "apps/waybilld/daemon_log.hpp"
#include "apps/waybilld/service_manager.hpp"
#include "apps/waybilld/watchdog.hpp"

#include <csignal>
#include <iostream>
#include <thread>

#include <malloc.h>
#include <sys/stat.h>
#include <unistd.h>

namespace {

constexpr unsigned end_patience = 10; ///< seconds, for a node that has failed

/// One thread waits for signals and takes them; all other threads block them.
sigset_t stop_signals() {
  sigset_t set;
  sigemptyset(&set);
  sigaddset(&set, SIGTERM);
  sigaddset(&set, SIGINT);
  return set;
}

/// The stop signals, and the signal by which `systemctl reload` has certificates read again.
sigset_t all_signals() {
  auto set = stop_signals();
  sigaddset(&set, SIGHUP);
  return set;
}

/// By default glibc returns the memory of two batches to the kernel, and the next ones then wait
/// for a fault on each page.
void keep_batch_memory() {
  ::mallopt(M_MMAP_THRESHOLD, 4 << 20);  // NOLINT(concurrency-mt-unsafe): there is one thread yet
  ::mallopt(M_TRIM_THRESHOLD, 16 << 20); // NOLINT(concurrency-mt-unsafe)
}

/// Every user of the machine sees a process's arguments.
void hide_secrets(std::span<char*> arguments) {
  for (char* each : arguments) {
    const std::string_view flag = each;
    if (const auto equals = flag.find('='); flag.starts_with("--") && equals != flag.npos &&
                                            waybill::may_be_secret(flag.substr(2, equals - 2)))
      std::fill(each + equals + 1, each + flag.size(), '\0');
  }
}

/// The daemon goes on if its service manager cannot be told: nobody asked for such a manager.
void told(const waybill::result<void>& outcome) {
  if (!outcome)
    waybill::write_log(waybill::log_level::warning, outcome.error().detail);
}

/// Null if no manager expects a watchdog. Asks so often that one late answer does not get the
/// daemon ended.
std::unique_ptr<waybill::watchdog> watch(waybill::node& running,
                                         const waybill::service_manager& manager) {
  if (!manager.patience())
    return nullptr;
  return std::make_unique<waybill::watchdog>(waybill::watchdog_options{
      *manager.patience() / 4,
      [&running](waybill::milliseconds patience) { return running.answers(patience); },
      [&manager] { told(manager.well()); },
      [](const std::string& line) { waybill::write_log(waybill::log_level::warning, line); }});
}

/// Waits for a signal or a failure of the node, then ends the node. @returns the exit status
int serve(waybill::node& running, const waybill::service_manager& manager) {
  using namespace waybill;
  auto watching = watch(running, manager);
  running.on_failure([](const failure&) { ::kill(::getpid(), SIGTERM); });
  const auto signals = all_signals();
  const bool is_on_terminal = ::isatty(STDERR_FILENO) == 1; // there SIGHUP means a closed terminal
  for (int signal = 0; sigwait(&signals, &signal) == 0 && signal == SIGHUP && !is_on_terminal;)
    running.reload();
  told(manager.stopping("Completing requests in flight"));
  watching.reset();
  if (const auto why = running.failed()) {
    write_log(log_level::error, "the node has failed and is exiting: " + why->detail);
    // The cause of the failure may prevent an orderly end, such as too little memory for a thread.
    ::alarm(end_patience);
    return 1;
  }
  write_log(log_level::info, "stopping: completing requests in flight");
  // A second signal while stopping ends the process at once: confirmed messages are on the disk.
  std::thread{[stops = stop_signals()] {
    int again = 0;
    sigwait(&stops, &again);
    std::_Exit(130);
  }}.detach();
  running.stop();
  write_log(log_level::info, "stopped");
  return 0;
}

int run(waybill::node_config& config) {
  using namespace waybill;
  begin_log(config.values().node.log_level);
  const auto signals = all_signals();
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  std::signal(SIGPIPE, SIG_IGN); // a peer that hangs up is an error of its connection alone
  ::umask(S_IRWXG | S_IRWXO);    // its files hold messages and password hashes
  const auto manager = service_manager::of_environment();
  auto started = node::start(config, {write_log});
  if (!started) {
    std::cerr << "waybilld: " << started.error().detail << '\n';
    return 1;
  }
  auto& running = **started;
  if (config.development())
    write_log(log_level::info,
              "this is a development node: one node, without a coordinator, on this machine only");
  auto address = config.values().net.listen;
  address.port = running.port();
  write_log(log_level::info, "node " + config.values().node.id + " serves " + to_string(address) +
                                 " with its data in " + config.values().node.data_dir.string());
  if (const auto answered = running.answers(config.bounds().storage.request_timeout); !answered) {
    std::cerr << "waybilld: " << answered.error().detail << "; start it again\n";
    return 1;
  }
  told(manager.ready("Serves " + to_string(address)));
  return serve(running, manager);
}

} // namespace

int main(int argc, char** argv) {
  keep_batch_memory();
  auto config = waybill::node_config::parse(argc, argv);
  hide_secrets({argv, static_cast<std::size_t>(argc)});
  if (!config) {
    std::cerr << "waybilld: " << config.error().detail << '\n';
    return 2;
  }
  if ((*config)->wanted() != waybill::wanted_action::run) {
    std::cout << (*config)->text();
    return 0;
  }
  return run(**config);
}
