// Probes loopback ports and /proc for a node on this machine.
#include "apps/waybill/common/presence.hpp"

#include "apps/waybill/common/descriptor.hpp"

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <memory>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <sstream>
#include <sys/socket.h>
#include <thread>

namespace waybill::cli {

namespace {

/// A command that was started right behind a node comes within this time. Waiting for a node that
/// takes longer to recover is in vain anyway.
constexpr std::chrono::seconds young{60};
/// A node has this thread once it listens for clients. Its HTTP answers begin earlier.
constexpr std::string_view thread_that_serves = "rpc";
constexpr std::chrono::milliseconds look_again{50}, answer_within{200};

bool is_loopback(const sockaddr& address) {
  if (address.sa_family == AF_INET)
    return ntohl(reinterpret_cast<const sockaddr_in&>(address).sin_addr.s_addr) >> 24 == 127;
  return address.sa_family == AF_INET6 &&
         IN6_IS_ADDR_LOOPBACK(&reinterpret_cast<const sockaddr_in6&>(address).sin6_addr);
}

/// `localhost` may have an address of a kind that this machine does not use.
bool means_nobody(int error) {
  return error == ECONNREFUSED || error == EADDRNOTAVAIL || error == ENETUNREACH ||
         error == EAFNOSUPPORT;
}

/// Whether the system says that nobody listens there. Loopback answers at once, unless the
/// listener's queue is full.
bool refuses(const addrinfo& at) {
  const descriptor probe{::socket(at.ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)};
  if (probe && ::connect(probe.get(), at.ai_addr, at.ai_addrlen) == 0)
    return false;
  if (!probe || errno != EINPROGRESS)
    return means_nobody(errno);
  pollfd answered{probe.get(), POLLOUT, 0};
  int why = 0;
  socklen_t size = sizeof why;
  return ::poll(&answered, 1, static_cast<int>(answer_within.count())) > 0 &&
         ::getsockopt(probe.get(), SOL_SOCKET, SO_ERROR, &why, &size) == 0 && means_nobody(why);
}

/// Names of other machines are not looked up: that may take long.
bool is_empty(const place& server) {
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  wanted.ai_flags = AI_NUMERICSERV | (server.host == "localhost" ? 0 : AI_NUMERICHOST);
  addrinfo* found = nullptr;
  if (::getaddrinfo(server.host.c_str(), std::to_string(server.port).c_str(), &wanted, &found) != 0)
    return false;
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> all{found, ::freeaddrinfo};
  for (const auto* each = found; each; each = each->ai_next)
    if (!is_loopback(*each->ai_addr) || !refuses(*each))
      return false;
  return true;
}

/// The start time in kernel ticks since boot: the 22nd field of `stat` (proc(5)). The second field
/// may hold blanks and brackets.
long started_at(const std::filesystem::path& process) {
  std::ifstream file{process / "stat"};
  std::string line;
  std::getline(file, line);
  std::istringstream rest{line.substr(std::min(line.rfind(')') + 1, line.size()))};
  std::string field;
  for (int at = 3; at <= 22; ++at)
    rest >> field;
  return std::atol(field.c_str());
}

/// The name of a process or a thread.
std::string task_name(const std::filesystem::path& task) {
  std::ifstream file{task / "comm"};
  std::string name;
  std::getline(file, name);
  return name;
}

bool has_thread(const std::filesystem::path& process, std::string_view name) {
  std::error_code gone;
  for (std::filesystem::directory_iterator each{process / "task", gone}, end; each != end;
       each.increment(gone))
    if (task_name(each->path()) == name)
      return true;
  return false;
}

/// Whether the process's flags make it listen for clients elsewhere. Such a process is not waited
/// for.
bool goes_elsewhere(const std::filesystem::path& process, const std::vector<place>& servers) {
  std::ifstream file{process / "cmdline"};
  for (std::string flag; std::getline(file, flag, '\0');) {
    if (!flag.starts_with("--net.listen="))
      continue;
    const auto port = std::atoi(flag.substr(flag.rfind(':') + 1).c_str());
    return port > 0 &&
           std::ranges::none_of(servers, [port](const place& each) { return each.port == port; });
  }
  return false;
}

} // namespace

bool has_young_process(std::string_view name, std::chrono::seconds age_max,
                       std::string_view thread_lacking, const std::vector<place>& servers) {
  timespec now{};
  ::clock_gettime(CLOCK_BOOTTIME, &now);
  const auto ticks = ::sysconf(_SC_CLK_TCK);
  std::error_code gone; // a process may end while it is looked at
  // Processes have numbers for names; `self` and `thread-self` are this one again.
  for (std::filesystem::directory_iterator each{"/proc", gone}, end; each != end;
       each.increment(gone))
    if (std::isdigit(static_cast<unsigned char>(each->path().filename().native()[0])) &&
        task_name(each->path()) == name &&
        now.tv_sec - started_at(each->path()) / ticks <= age_max.count() &&
        !has_thread(each->path(), thread_lacking) && !goes_elsewhere(each->path(), servers))
      return true;
  return false;
}

presence look_for_node(const std::vector<place>& servers, std::chrono::milliseconds patience) {
  const auto until = std::chrono::steady_clock::now() + patience;
  while (std::ranges::all_of(servers, is_empty)) {
    if (has_young_process("waybilld", young, thread_that_serves, servers))
      return presence::starting;
    if (std::chrono::steady_clock::now() >= until)
      return presence::none;
    std::this_thread::sleep_for(look_again);
  }
  return presence::possible;
}

} // namespace waybill::cli
