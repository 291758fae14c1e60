// Starts, stops and restarts one process of a cluster.
#include "apps/waybill/cluster/member.hpp"

#include "apps/waybill/cluster/ports.hpp"
#include "apps/waybill/common/text.hpp"
#include "storage/model/backoff.hpp"

#include <algorithm>
#include <array>
#include <csignal>
#include <fstream>
#include <sys/wait.h>
#include <utility>

namespace waybill::cli::cluster {

namespace {

constexpr backoff restart_pauses{milliseconds{500}, milliseconds{10'000}};
constexpr std::chrono::seconds steady_after{30}; ///< a run this long ends a series of falls
constexpr std::chrono::seconds stop_patience{30};
constexpr milliseconds probe_interval{50};

/// The log's last line that is not indented. Indented lines belong to the trace of an exception.
std::string last_line(const std::filesystem::path& log) {
  constexpr std::streamoff tail_bytes = 16'384;
  std::ifstream in{log, std::ios::ate | std::ios::binary};
  in.seekg(std::max<std::streamoff>(0, in.tellg() - tail_bytes));
  std::string line, last;
  while (std::getline(in, line))
    if (!line.empty() && line.front() != '\t' && line.front() != ' ')
      last = line;
  return printable(last, 400);
}

} // namespace

std::string name_of(member_state s) {
  constexpr std::array names{"stopped", "starting", "running", "paused", "ending", "restarting"};
  return names.at(static_cast<std::size_t>(s));
}

void member::begin(instant now) {
  started_ = now;
  stays_down_ = killed_by_us_ = false;
  state_ = member_state::starting;
  auto made = child_process::start({how_.words, how_.works_in, how_.log});
  if (made)
    process_ = *std::move(made);
  else
    fell(made.error().detail, now);
}

void member::start(instant now) {
  if (state_ == member_state::stopped || state_ == member_state::restarting)
    begin(now);
}

void member::stop(instant now) {
  if (!process_) {
    state_ = member_state::stopped;
    return;
  }
  if (state_ == member_state::ending && stays_down_)
    return;
  process_->signal(SIGTERM);
  process_->signal(SIGCONT); // a paused process would never get the signal
  state_ = member_state::ending;
  stays_down_ = true;
  due_ = now + stop_patience;
}

void member::kill() {
  if (!process_)
    return;
  killed_by_us_ = true;
  process_->signal(SIGKILL);
  state_ = member_state::ending;
}

void member::pause() {
  if (state_ != member_state::starting && state_ != member_state::running)
    return;
  process_->pause();
  state_ = member_state::paused;
}

void member::resume() {
  if (state_ != member_state::paused)
    return;
  process_->signal(SIGCONT);
  state_ = member_state::starting; // until the process is seen to listen
}

std::optional<std::string> member::look(instant now) {
  const auto status = process_ ? process_->ended() : std::nullopt;
  if (status) {
    process_.reset();
    // A process that is told to end before it has begun ends by the signal itself.
    ended_cleanly_ = WIFSIGNALED(*status) ? WTERMSIG(*status) == SIGTERM
                                          : WEXITSTATUS(*status) == how_.clean_status;
    fell(words_of_end(*status), now);
  } else if (state_ == member_state::starting && listens(how_.port)) {
    state_ = member_state::running;
    failed_starts_ = 0;
  } else if (state_ == member_state::ending && stays_down_ && now >= due_) {
    kill();
    due_ = now + stop_patience;
  } else if (state_ == member_state::restarting && now >= due_) {
    ++restarts_;
    begin(now);
  }
  return std::exchange(news_, std::nullopt);
}

void member::fell(const std::string& how, instant now) {
  const bool never_listened = state_ == member_state::starting;
  last_end_ = how;
  if (stays_down_) {
    state_ = member_state::stopped;
    return;
  }
  if (never_listened) {
    ++failed_starts_;
    last_end_ += "; its last log line: " + last_line(how_.log);
  }
  if (now - started_ > steady_after)
    last_pause_ = {};
  const auto pause = restart_pauses.after(last_pause_);
  if (!killed_by_us_)
    last_pause_ = pause;
  state_ = member_state::restarting;
  due_ = now + pause;
  news_ =
      title(how_.name) + " has exited (" + last_end_ + "); restarting it in " + to_string(pause);
}

std::optional<instant> member::next_look(instant now) const {
  if (state_ == member_state::starting)
    return now + probe_interval;
  if (state_ == member_state::restarting || (state_ == member_state::ending && stays_down_))
    return due_;
  return std::nullopt;
}

int member::descriptor_of_end() const { return process_ ? process_->descriptor_of_end() : -1; }

std::optional<pid_t> member::pid() const {
  return process_ ? std::optional{process_->pid()} : std::nullopt;
}

} // namespace waybill::cli::cluster
