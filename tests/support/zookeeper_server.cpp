#include "tests/support/zookeeper_server.hpp"

#include "tests/system/free_port.hpp"

#include <chrono>
#include <csignal>
#include <fcntl.h>
#include <fstream>
#include <netdb.h>
#include <poll.h>
#include <stdexcept>
#include <sys/prctl.h>
#include <sys/wait.h>

namespace waybill::test {

namespace {

constexpr auto java = "/usr/bin/java";
constexpr auto archive = "/usr/share/java/zookeeper.jar";
constexpr std::chrono::seconds start_patience{60};

std::filesystem::path new_directory() {
  auto pattern = (std::filesystem::temp_directory_path() / "waybill-zookeeper-XXXXXX").string();
  if (!::mkdtemp(pattern.data()))
    throw std::runtime_error{"no directory can be made for a ZooKeeper server"};
  return pattern;
}

std::string text_of(const std::filesystem::path& file) {
  std::ifstream in{file};
  return {std::istreambuf_iterator<char>{in}, {}};
}

/// What a server says of itself; empty when nobody answers.
std::string ask_server(const std::string& host, std::uint16_t port) {
  addrinfo* found = nullptr;
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  wanted.ai_flags = AI_NUMERICHOST;
  if (::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &wanted, &found) != 0)
    return {};
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> address{found, ::freeaddrinfo};
  const int connection = ::socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const timeval patience{1, 0};
  ::setsockopt(connection, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
  std::string said;
  if (::connect(connection, address->ai_addr, address->ai_addrlen) == 0 &&
      ::send(connection, "srvr", 4, MSG_NOSIGNAL) == 4) {
    char part[512];
    for (ssize_t got = 0; (got = ::recv(connection, part, sizeof part, 0)) > 0;)
      said.append(part, static_cast<std::size_t>(got));
  }
  ::close(connection);
  return said;
}

} // namespace

std::optional<std::string> zookeeper_server::missing() {
  for (const auto* const each : {java, archive})
    if (!std::filesystem::exists(each))
      return std::string{each} + " is missing (Debian: zookeeper)";
  return std::nullopt;
}

zookeeper_server::zookeeper_server(std::string host, std::vector<std::string> settings)
    : host_{std::move(host)}, settings_{std::move(settings)},
      directory_{new_directory()}, port_{system_test::free_port()} {}

zookeeper_server::~zookeeper_server() {
  end(SIGKILL);
  std::error_code ignored; // a directory that stays harms no test
  std::filesystem::remove_all(directory_, ignored);
}

void zookeeper_server::launch() {
  std::ofstream{directory_ / "zoo.cfg"} << "tickTime=200\n"
                                           "minSessionTimeout=400\n"
                                           "maxSessionTimeout=60000\n"
                                           "admin.enableServer=false\n"
                                           "4lw.commands.whitelist=srvr\n"
                                           "maxClientCnxns=0\n"
                                        << "clientPortAddress=" << host_ << "\n"
                                        << "dataDir=" << directory_.string() << "/data\n"
                                        << "clientPort=" << port_ << "\n"
                                        << members_;
  const auto configuration = (directory_ / "zoo.cfg").string();
  const auto log = (directory_ / "log").string();
  std::vector<const char*> arguments{java, "-Xmx64m", "-XX:+UseSerialGC",
                                     "-XX:TieredStopAtLevel=1"};
  for (const auto& each : settings_)
    arguments.push_back(each.c_str());
  for (const auto* const each :
       {"-cp", archive, "org.apache.zookeeper.server.quorum.QuorumPeerMain", configuration.c_str(),
        static_cast<const char*>(nullptr)})
    arguments.push_back(each);
  pid_ = ::fork();
  if (pid_ != 0)
    return;
  // Other threads may have held any lock when this process was copied: system calls alone.
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  const int out = ::open(log.c_str(), O_WRONLY | O_CREAT | O_APPEND, 0600);
  ::dup2(out, STDOUT_FILENO);
  ::dup2(out, STDERR_FILENO);
  ::execv(java, const_cast<char* const*>(arguments.data()));
  ::_exit(127);
}

void zookeeper_server::wait_until_it_serves() const {
  const auto end = std::chrono::steady_clock::now() + start_patience;
  while (ask_server(host_, port_).find("Mode: ") == std::string::npos) {
    if (std::chrono::steady_clock::now() > end)
      throw std::runtime_error{"a ZooKeeper server does not start; its log: " +
                               text_of(directory_ / "log")};
    ::poll(nullptr, 0, 20); // nothing tells when a port will be listened at
  }
}

void zookeeper_server::start() {
  launch();
  wait_until_it_serves();
}

void zookeeper_server::end(int signal) {
  if (pid_ <= 0)
    return;
  ::kill(pid_, signal);
  ::waitpid(pid_, nullptr, 0);
  pid_ = 0;
}

void zookeeper_server::kill() { end(SIGKILL); }

void zookeeper_server::forget() { std::filesystem::remove_all(directory_ / "data"); }

void zookeeper_server::keep() {
  std::filesystem::remove_all(directory_ / "kept");
  std::filesystem::copy(directory_ / "data", directory_ / "kept",
                        std::filesystem::copy_options::recursive);
}

void zookeeper_server::put_back() {
  forget();
  std::filesystem::copy(directory_ / "kept", directory_ / "data",
                        std::filesystem::copy_options::recursive);
}

void zookeeper_server::pause() { ::kill(pid_, SIGSTOP); }
void zookeeper_server::resume() { ::kill(pid_, SIGCONT); }

std::vector<std::unique_ptr<zookeeper_server>> zookeeper_server::ensemble(unsigned members) {
  std::vector<std::unique_ptr<zookeeper_server>> made;
  std::string lines = "initLimit=50\nsyncLimit=25\n";
  for (unsigned number = 1; number <= members; ++number) {
    made.push_back(std::make_unique<zookeeper_server>());
    std::filesystem::create_directory(made.back()->directory_ / "data");
    std::ofstream{made.back()->directory_ / "data" / "myid"} << number;
    lines += "server." + std::to_string(number) +
             "=127.0.0.1:" + std::to_string(system_test::free_port()) + ":" +
             std::to_string(system_test::free_port()) + "\n";
  }
  for (const auto& each : made)
    each->members_ = lines;
  return made;
}

} // namespace waybill::test
