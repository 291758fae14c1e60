#include "search.hpp"

#include "history.hpp"

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <functional>
#include <poll.h>
#include <string_view>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

namespace waybill::simulation {

namespace {

/// A process of ours, and what it prints: lines that begin with a mark of ours, or last words.
class worker {
public:
  explicit worker(const std::function<void()>& work) {
    int ends[2];
    if (::pipe(ends) != 0)
      throw std::runtime_error{"no pipe"};
    process_ = ::fork();
    if (process_ < 0)
      throw std::runtime_error{"no process"};
    if (process_ == 0) {
      std::signal(SIGABRT, SIG_DFL);
      std::signal(SIGPROF, [](int) {
        constexpr std::string_view last_words = "it does not come to an end\n";
        (void)!::write(STDOUT_FILENO, last_words.data(), last_words.size());
        ::_exit(1);
      });
      ::dup2(ends[1], STDOUT_FILENO);
      ::dup2(ends[1], STDERR_FILENO);
      ::close(ends[0]);
      work();
      std::fflush(stdout);
      std::_Exit(0);
    }
    ::close(ends[1]);
    output_ = ends[0];
  }
  ~worker() {
    if (process_ > 0) {
      ::kill(process_, SIGKILL);
      ::waitpid(process_, nullptr, 0);
    }
    ::close(output_);
  }
  worker(const worker&) = delete;
  worker& operator=(const worker&) = delete;

  [[nodiscard]] int output() const { return output_; }
  /// @returns false: there is nothing more to read
  bool read(const std::function<void(const std::string&)>& line) {
    char piece[65'536];
    const auto size = ::read(output_, piece, sizeof piece);
    if (size <= 0)
      return false;
    text_.append(piece, static_cast<std::size_t>(size));
    std::size_t from = 0;
    for (auto end = text_.find('\n'); end != std::string::npos; end = text_.find('\n', from)) {
      line(text_.substr(from, end - from));
      from = end + 1;
    }
    text_.erase(0, from);
    return true;
  }
  /// @returns whether it ended as it should
  bool end() {
    int status = 0;
    ::waitpid(std::exchange(process_, -1), &status, 0);
    return WIFEXITED(status) && WEXITSTATUS(status) == 0;
  }

private:
  pid_t process_ = -1;
  int output_ = -1;
  std::string text_;
};

constexpr char begins = '>', counted = '#', wrong = '!';
constexpr unsigned history_seconds_max = 60;
constexpr std::size_t lines_shown = 40;

/// Counts CPU time, because on a busy machine a sound history may take any time by the clock.
void limit_cpu_time(unsigned seconds) {
  const itimerval limit{.it_interval = {}, .it_value = {.tv_sec = seconds, .tv_usec = 0}};
  ::setitimer(ITIMER_PROF, &limit, nullptr);
}

/// @returns what is wrong
std::optional<std::string> run(const plan& p, disks on, world::telling telling, sightings& seen) {
  limit_cpu_time(history_seconds_max);
  history h{p, telling, seen};
  if (on == disks::journal)
    h.use_journal();
  std::optional<std::string> found;
  try {
    h.run();
  } catch (const broken& why) {
    found = why.what();
  }
  limit_cpu_time(0);
  return found;
}

void work(const search_options& how, unsigned number) {
  sightings seen;
  for (auto i = std::uint64_t{number}; i < how.histories; i += how.jobs) {
    const auto seed = how.seed + i;
    std::printf("%c%llu\n", begins, static_cast<unsigned long long>(seed));
    std::fflush(stdout); // it may be its last word
    if (const auto found =
            run(draw_plan(seed, how.planted), how.on, world::telling::nothing, seen)) {
      std::printf("%c%s\n", wrong, found->c_str());
      break;
    }
  }
  for (const auto& [name, times] : seen.counts)
    std::printf("%c%llu %s\n", counted, static_cast<unsigned long long>(times), name.c_str());
}

/// What one worker has said so far.
struct report {
  std::uint64_t seed = 0;
  std::string last_words;
  bool is_wrong = false;
};

void take(const std::string& line, report& of, search_result& result) {
  if (line.empty())
    return;
  if (line[0] == begins) {
    of.seed = std::strtoull(line.c_str() + 1, nullptr, 10);
    ++result.histories;
  } else if (line[0] == counted) {
    const auto name = line.find(' ');
    result.sightings[line.substr(name + 1)] += std::strtoull(line.c_str() + 1, nullptr, 10);
  } else {
    of.is_wrong = of.is_wrong || line[0] == wrong;
    of.last_words = line[0] == wrong ? line.substr(1) : line;
  }
}

} // namespace

search_result search(const search_options& how) {
  std::vector<std::unique_ptr<worker>> workers;
  for (unsigned i = 0; i < how.jobs; ++i)
    workers.push_back(std::make_unique<worker>([&how, i] { work(how, i); }));
  search_result result;
  std::vector<report> reports(how.jobs);
  while (std::ranges::any_of(workers, [](const auto& each) { return each != nullptr; })) {
    std::vector<pollfd> awaited;
    for (const auto& each : workers)
      awaited.push_back({each ? each->output() : -1, POLLIN, 0});
    ::poll(awaited.data(), awaited.size(), 200);
    for (unsigned i = 0; i < how.jobs; ++i) {
      auto& of = reports[i];
      if (awaited[i].revents == 0 ||
          workers[i]->read([&](const std::string& line) { take(line, of, result); }))
        continue;
      const bool is_well = workers[i]->end() && !of.is_wrong;
      workers[i].reset();
      if (!is_well && (!result.found || of.seed < result.found->seed))
        result.found = fault{of.seed, of.last_words};
    }
    if (result.found || (how.progress && !how.progress(result.histories)))
      break; // the others end with their workers
  }
  return result;
}

std::optional<std::string> fault_of(const plan& p, disks on) {
  worker one{[&] {
    sightings seen;
    if (const auto found = run(p, on, world::telling::nothing, seen))
      std::printf("%c%s\n", wrong, found->c_str());
  }};
  report of;
  search_result ignored;
  while (one.read([&](const std::string& line) { take(line, of, ignored); })) {
  }
  const bool is_well = one.end() && !of.is_wrong;
  return is_well ? std::nullopt : std::optional{of.last_words};
}

std::string trace_of(const plan& p, disks on) {
  worker one{[&] {
    sightings seen;
    if (const auto found = run(p, on, world::telling::everything, seen))
      std::printf("Broken: %s.\n", found->c_str());
  }};
  std::string text;
  while (one.read([&](const std::string& line) { text += line + "\n"; })) {
  }
  return text;
}

namespace {

/// The same fault names other nodes and entries in another history.
std::string without_numbers(std::string what) {
  std::erase_if(what, [](char each) { return (each >= '0' && each <= '9') || each == ','; });
  return what;
}

} // namespace

bool is_alike(const std::string& one, const std::string& other) {
  return without_numbers(one) == without_numbers(other);
}

plan shrink(plan failing, const std::string& what, disks on, unsigned tries) {
  const auto is_smaller = [&] {
    for (auto each : simpler_than(failing))
      for (unsigned i = 0; i < 4; ++i, each.seed = each.seed * 31 + i) {
        if (tries == 0)
          return false;
        --tries;
        if (const auto found = fault_of(each, on); found && is_alike(*found, what)) {
          failing = each;
          return true;
        }
      }
    return false;
  };
  while (is_smaller()) {
  }
  return failing;
}

std::string explain(const fault& found, const search_options& how) {
  const auto failing = draw_plan(found.seed, how.planted);
  const auto small = shrink(failing, found.what, how.on);
  const auto trace = trace_of(small, how.on);
  const auto file = std::filesystem::temp_directory_path() /
                    ("waybill-history-" + std::to_string(found.seed) + ".txt");
  std::ofstream{file} << to_text(small) << "\n" << trace;
  std::size_t from = trace.size(), lines = 0;
  for (; from > 0 && (trace[from - 1] != '\n' || ++lines <= lines_shown); --from) {
  }
  std::string command = "waybill-simulate --trace --seed " + std::to_string(found.seed);
  if (how.on == disks::journal)
    command += " --journal";
  if (how.planted != mistake::none)
    command += " --mistake '" + std::string{to_string(how.planted)} + "'";
  return "BROKEN: " + found.what + "\n  " + to_text(failing) + "\n  " + command +
         " tells what happened.\nWith less in it, the same happens (all of it is in " +
         file.string() + "):\n  " + to_text(small) + "\n" + trace.substr(from);
}

} // namespace waybill::simulation
