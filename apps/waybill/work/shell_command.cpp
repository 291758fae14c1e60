// Starts a user's command in a shell, feeds it, and waits for it.
#include "apps/waybill/work/shell_command.hpp"

#include "apps/waybill/common/descriptor.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/spawn.hpp"
#include "apps/waybill/common/text.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <system_error>
#include <thread>
#include <unistd.h>

extern char** environ; // NOLINT: the name is POSIX's

namespace waybill::cli {

namespace {

std::string words_of(int error) { return std::strerror(error); }

/// A script may use the descriptors below ten as it likes.
int out_of_the_way(int fd) {
  const int high = fd < 0 ? -1 : ::fcntl(fd, F_DUPFD_CLOEXEC, 10);
  if (high < 0)
    return fd;
  ::close(fd);
  return high;
}

class memory_file {
public:
  explicit memory_file(const std::string& content)
      : file_{out_of_the_way(::memfd_create("message", MFD_CLOEXEC))} {
    if (file_.get() < 0)
      throw not_started{"cannot create an in-memory file for its input: " + words_of(errno)};
    const auto outcome = write_out(file_.get(), content, -1);
    if (outcome.bytes != content.size())
      throw not_started{"its input cannot be written: " + outcome.reason};
    ::lseek(file_.get(), 0, SEEK_SET);
  }
  [[nodiscard]] int get() const { return file_.get(); }

private:
  descriptor file_;
};

/// Linux: the longest NAME=VALUE, with the NUL behind it.
constexpr std::size_t setting_bytes_max = 128 * 1024;
/// A value of up to so many bytes is never left out.
constexpr std::size_t short_value_bytes = 1'024;

bool fits(const std::pair<std::string, std::string>& setting) {
  return setting.first.size() + setting.second.size() + 2 <= setting_bytes_max &&
         setting.second.find('\0') == std::string::npos;
}

/// The settings that fit, and the variables of our own environment that they do not replace.
std::vector<std::string> joined(const environment& more, std::size_t value_bytes_max) {
  std::vector<std::string> all;
  for (const auto& each : more)
    if (fits(each) && each.second.size() <= value_bytes_max)
      all.push_back(each.first + "=" + each.second);
  for (char** each = environ; *each; ++each) {
    const std::string_view known{*each};
    const auto name = known.substr(0, known.find('='));
    if (std::none_of(more.begin(), more.end(), [&](const auto& m) { return m.first == name; }))
      all.emplace_back(known);
  }
  return all;
}

/// Starts the command with as many settings as the system takes. The longest are left out first.
pid_t start(spawn_options options, const environment& more) {
  std::size_t longest = setting_bytes_max;
  for (;;) {
    options.environment = joined(more, longest);
    const auto now = spawn(options);
    if (now.child > 0)
      return now.child;
    std::size_t next = 0;
    for (const auto& each : more)
      if (fits(each) && each.second.size() <= longest)
        next = std::max(next, each.second.size());
    if (now.error != E2BIG || next <= short_value_bytes)
      throw not_started{now.error == E2BIG
                            ? "the command and its environment exceed the system's size limit"
                            : words_of(now.error)};
    longest = next - 1;
  }
}

/// The read end of a command's standard output or error.
class stream_pipe {
public:
  explicit stream_pipe(const stream_reader& reader) : reader_{reader} {
    int ends[2] = {-1, -1};
    if (!reader)
      return;
    if (::pipe2(ends, O_CLOEXEC) != 0)
      throw not_started{"cannot create a pipe for its output: " + words_of(errno)};
    ours_ = descriptor{out_of_the_way(ends[0])};
    theirs_ = descriptor{out_of_the_way(ends[1])};
  }
  [[nodiscard]] int theirs() const { return theirs_.get(); }
  /// -1: nothing can come any more.
  [[nodiscard]] int ours() const { return ours_.get(); }
  void has_started() { theirs_ = descriptor{}; }

  /// @pre the pipe has bytes to read, or has ended
  void read_some() {
    std::array<char, 16 * 1024> bytes{};
    const auto count = ::read(ours_.get(), bytes.data(), bytes.size());
    if (count > 0)
      reader_({bytes.data(), static_cast<std::size_t>(count)});
    else if (count == 0 || errno != EINTR)
      ours_ = descriptor{};
  }

  /// Reads what is left when the command has ended. A process that the command left running must
  /// not die of writing to a closed pipe.
  void finish() {
    pollfd asked{ours_.get(), POLLIN, 0};
    for (int reads = 0; ours_ && reads != reads_of_a_pipe && ::poll(&asked, 1, 0) > 0; ++reads)
      read_some();
    if (ours_)
      pass_on(std::move(ours_));
  }

private:
  static constexpr int reads_of_a_pipe = 64; ///< more than a pipe holds

  static void pass_on(descriptor from) {
    try {
      std::thread{[from = std::move(from)] {
        std::array<char, 4'096> bytes{};
        for (ssize_t count = 0; (count = ::read(from.get(), bytes.data(), bytes.size())) > 0;)
          (void)write_out(STDERR_FILENO, {bytes.data(), static_cast<std::size_t>(count)}, -1);
      }}.detach();
    } catch (const std::system_error&) {
      // The system has no room for another thread: processes left running are on their own.
    }
  }

  const stream_reader& reader_;
  descriptor ours_, theirs_;
};

/// @returns whether the child ended by itself in time
bool await(pid_t child, std::optional<std::chrono::milliseconds> at_most, stream_pipe& errors,
           stream_pipe& output) {
  const auto handle = exit_descriptor(child);
  const auto until = std::chrono::steady_clock::now() + at_most.value_or(std::chrono::hours{0});
  while (handle || errors.ours() >= 0 || output.ours() >= 0) { // without any, `waitpid` waits
    const auto left =
        std::chrono::ceil<std::chrono::milliseconds>(until - std::chrono::steady_clock::now());
    pollfd watched[3] = {
        {handle.get(), POLLIN, 0}, {errors.ours(), POLLIN, 0}, {output.ours(), POLLIN, 0}};
    const int found =
        ::poll(watched, 3, at_most ? static_cast<int>(std::max<long long>(left.count(), 0)) : -1);
    if (found > 0 && watched[1].revents != 0)
      errors.read_some();
    if (found > 0 && watched[2].revents != 0)
      output.read_some();
    if (found > 0 && watched[0].revents != 0)
      return true;
    if (at_most && left.count() <= 0) // also while it keeps writing
      return false;
  }
  return true;
}

} // namespace

std::optional<command_failure> failure_of(int status) {
  if (WIFSIGNALED(status))
    return command_failure{"ended by signal " + std::to_string(WTERMSIG(status)) + " (" +
                           ::sigdescr_np(WTERMSIG(status)) + ")"};
  if (WEXITSTATUS(status) != 0)
    return command_failure{"exit status " + std::to_string(WEXITSTATUS(status)),
                           WEXITSTATUS(status)};
  return std::nullopt;
}

std::optional<command_failure> run(const shell_command& what, const std::string& input,
                                   const environment& more,
                                   const std::optional<attached_file>& beside,
                                   const stream_reader& errors, const stream_reader& output) {
  const memory_file file{input};
  std::optional<memory_file> attached;
  auto settings = more;
  if (beside) {
    attached.emplace(beside->content);
    settings.emplace_back(beside->variable, "/dev/fd/" + std::to_string(attached->get()));
  }
  stream_pipe said{errors}, written{output};
  const auto child = start({.program = "/bin/sh",
                            .arguments = {"sh", "-c", what.text},
                            .standard = {file.get(), written.theirs(), said.theirs()},
                            .inherited = attached ? attached->get() : -1,
                            .death_signal = SIGTERM},
                           settings);
  said.has_started();
  written.has_started();
  const bool in_time = await(child, what.at_most, said, written);
  if (!in_time) {
    ::kill(-child, SIGKILL);
    ::kill(child, SIGKILL); // the child may not have its own group yet
  }
  const int status = reap(child);
  said.finish();
  written.finish();
  if (!in_time)
    return command_failure{"took longer than " + to_string(*what.at_most)};
  return failure_of(status);
}

} // namespace waybill::cli
