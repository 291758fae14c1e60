// Child processes for the tests of both ends.
#include "tests/ends/support.hpp"

#include "net/ends/postgresql.hpp"
#include "tests/system/free_port.hpp"

#include <csignal>
#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <grp.h>
#include <iostream>
#include <pwd.h>
#include <sstream>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <thread>

namespace waybill::ends_test {
namespace {

using words = std::vector<std::string>;

/// PostgreSQL and pgbouncer refuse root. None: this process is not root's.
const passwd* stand_in() {
  if (::geteuid() != 0)
    return nullptr;
  const auto* nobody = ::getpwnam("nobody");
  if (!nobody)
    throw std::runtime_error{"root needs the user `nobody` to run PostgreSQL, and there is none"};
  return nobody;
}

void hand_over(const folder& place) {
  if (const auto* to = stand_in(); to && ::chown(place.path().c_str(), to->pw_uid, to->pw_gid) != 0)
    throw std::runtime_error{"cannot give " + place.path() + " to the user `nobody`"};
}

words node_words(const std::string& data, const std::string& address, const words& flags) {
  words all{WAYBILL_NODE_PROGRAM, "--node.data-dir=" + data, "--net.listen=" + address,
            "--http.listen=", "--node.log-level=warning"};
  all.insert(all.end(), flags.begin(), flags.end());
  return all;
}

words server_words(const folder& place, const words& settings) {
  words all{WAYBILL_POSTGRESQL_PROGRAMS "/postgres",
            "-D",
            place / "data",
            "-k",
            place.path(),
            "--listen_addresses="};
  for (const auto& each : settings)
    all.push_back("--" + each);
  return all;
}

std::string socket_text(const folder& place, const std::string& name) {
  return "host=" + place.path() + " port=5432 user=waybill dbname=" + name;
}

} // namespace

folder::folder() : path_{std::filesystem::temp_directory_path() / "waybill-ends-XXXXXX"} {
  if (!::mkdtemp(path_.data()))
    throw std::runtime_error{"cannot make the folder " + path_};
}

folder::~folder() {
  std::error_code ignored;
  std::filesystem::remove_all(path_, ignored);
}

bool comes_true(const std::function<bool()>& is_so, milliseconds patience) {
  const auto end = std::chrono::steady_clock::now() + patience;
  while (!is_so()) {
    if (std::chrono::steady_clock::now() > end)
      return false;
    std::this_thread::sleep_for(milliseconds{10});
  }
  return true;
}

bool is_killed_in(const std::function<void()>& work) {
  const auto pid = ::fork();
  if (pid == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    try {
      work();
    } catch (const std::exception& e) {
      std::cerr << e.what() << '\n';
      std::_Exit(1);
    }
    std::_Exit(0);
  }
  int status = 0;
  if (pid < 0 || ::waitpid(pid, &status, 0) != pid)
    throw std::runtime_error{"cannot run a copy of this process"};
  if (WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL)
    return true;
  if (status != 0)
    throw std::runtime_error{"the copy of this process failed: status " + std::to_string(status)};
  return false;
}

child::child(std::vector<std::string> command, std::string log, user as)
    : words_{std::move(command)}, log_{std::move(log)}, as_{as} {}

child::~child() { end(SIGKILL); }

void child::start() {
  std::vector<char*> arguments;
  for (auto& each : words_)
    arguments.push_back(each.data());
  arguments.push_back(nullptr);
  const auto* other = as_ == user::not_root ? stand_in() : nullptr;
  pid_ = ::fork();
  if (pid_ < 0)
    throw std::runtime_error{"cannot start " + words_[0]};
  if (pid_ > 0)
    return;
  const int log = ::open(log_.c_str(), O_WRONLY | O_CREAT | O_APPEND, 0644);
  if (::dup2(log, 1) < 0 || ::dup2(log, 2) < 0 || ::chdir("/") != 0)
    std::_Exit(126);
  ::close_range(3, ~0u, 0);
  if (other && (::setgroups(0, nullptr) || ::setgid(other->pw_gid) || ::setuid(other->pw_uid)))
    std::_Exit(126);
  ::prctl(PR_SET_PDEATHSIG, SIGKILL); // after the change of user, which clears it
  ::execv(arguments[0], arguments.data());
  std::_Exit(127);
}

void child::await(const std::function<void()>& is_ready) {
  std::string why;
  const auto answers = [&] {
    if (int status = 0; ::waitpid(pid_, &status, WNOHANG) == pid_) {
      pid_ = 0;
      throw std::runtime_error{words_[0] + " ended with status " + std::to_string(status) + ":\n" +
                               output()};
    }
    try {
      is_ready();
      return true;
    } catch (const std::exception& e) {
      why = e.what();
      return false;
    }
  };
  if (!comes_true(answers, milliseconds{60'000}))
    throw std::runtime_error{words_[0] + " does not answer: " + why + '\n' + output()};
}

int child::end(int signal) {
  int status = 0;
  if (pid_ > 0) {
    ::kill(pid_, signal);
    ::waitpid(std::exchange(pid_, 0), &status, 0);
  }
  return status;
}

std::string child::output() const {
  std::ostringstream all;
  all << std::ifstream{log_}.rdbuf();
  return all.str();
}

node::node(const std::vector<std::string>& flags)
    : address_{"127.0.0.1:" + std::to_string(system_test::free_port())},
      process_{node_words(data_directory(), address_, flags), folder_ / "log", child::user::same} {
  start();
}

void node::kill() { process_.end(SIGKILL); }

void node::stop() { process_.end(SIGTERM); }

void node::start() {
  process_.start();
  process_.await([&] {
    client{address_, {.call_timeout = milliseconds{200}, .log = [](const std::string&) {}}}
        .list_topics();
  });
}

postgresql_server::postgresql_server(const std::vector<std::string>& settings)
    : process_{server_words(folder_, settings), folder_ / "log", child::user::not_root} {
  hand_over(folder_);
  child making{{WAYBILL_POSTGRESQL_PROGRAMS "/initdb", "--no-sync", "--auth=trust", "--no-locale",
                "--encoding=UTF8", "--username=waybill", folder_ / "data"},
               folder_ / "log",
               child::user::not_root};
  making.start();
  if (making.end(0) != 0)
    throw std::runtime_error{"initdb failed; is the package postgresql there?\n" + making.output()};
  start();
}

postgresql_server::~postgresql_server() { crash(); }

std::string postgresql_server::make_database(const std::string& copy_of) {
  auto name = "test_" + std::to_string(++databases_);
  postgresql{connection("postgres")}()->run_script("CREATE DATABASE " + name + " TEMPLATE " +
                                                   copy_of);
  return name;
}

std::string postgresql_server::connection(const std::string& name) const {
  return socket_text(folder_, name);
}

void postgresql_server::crash() { process_.end(SIGQUIT); }

void postgresql_server::start() {
  process_.start();
  process_.await([&] { (void)postgresql{connection("postgres")}(); });
}

pooler::pooler(const postgresql_server& server)
    : process_{{WAYBILL_POOLER_PROGRAM, folder_ / "ini"}, folder_ / "log", child::user::not_root} {
  hand_over(folder_);
  auto target = server.connection("");
  target.erase(target.rfind(' ')); // without a name, each database stands for itself
  std::ofstream{folder_ / "ini"} << "[databases]\n* = " << target << "\n[pgbouncer]\n"
                                 << "unix_socket_dir = " << folder_.path() << '\n'
                                 << "listen_port = 5432\nauth_type = any\n"
                                 << "pool_mode = transaction\nserver_round_robin = 1\n";
  std::filesystem::permissions(folder_ / "ini", std::filesystem::perms::others_read,
                               std::filesystem::perm_options::add);
  process_.start();
  process_.await([&] { (void)postgresql{connection("postgres")}(); });
}

std::string pooler::connection(const std::string& name) const { return socket_text(folder_, name); }

std::int64_t number_in(const database& db, const std::string& statement) {
  return sql_number(db()->run(statement, {}).at(0).at(0));
}

} // namespace waybill::ends_test
