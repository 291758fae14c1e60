// Writes notes and the progress line to standard error.
#include "apps/waybill/common/console.hpp"

#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/text.hpp"
#include "net/admin/json.hpp"

#include <chrono>
#include <unistd.h>
#include <utility>

namespace waybill::cli {

namespace {

// When standard error is gone, no failure can be reported.
void to_stderr(std::string_view text) {
  [[maybe_unused]] const auto outcome = write_out(STDERR_FILENO, text, -1);
}

} // namespace

console::console(style how) : style_{how}, terminal_{::isatty(STDERR_FILENO) == 1} {}

void console::set_style(style how) {
  const std::lock_guard lock{mutex_};
  style_ = how;
}

void console::note(const std::string& text) {
  const std::lock_guard lock{mutex_};
  begin_line();
  to_stderr(
      visible(style_ == style::json ? json_line({{"note", text}}) : "waybill: " + text + "\n"));
}

void console::line(const std::string& text) {
  const std::lock_guard lock{mutex_};
  begin_line();
  to_stderr(visible(text) + "\n");
}

void console::pass(std::string_view bytes) {
  if (bytes.empty())
    return;
  const std::lock_guard lock{mutex_};
  clear_locked();
  to_stderr(bytes);
  in_line_ = bytes.back() != '\n';
}

bool console::shows_progress() const {
  const std::lock_guard lock{mutex_};
  return terminal_ && style_ == style::text;
}

void console::show(const std::string& text) {
  const std::lock_guard lock{mutex_};
  if (in_line_)
    return;
  to_stderr("\r" + text + "\033[K");
  shown_ = true;
}

void console::clear() {
  const std::lock_guard lock{mutex_};
  clear_locked();
}

void console::clear_locked() {
  if (shown_)
    to_stderr("\r\033[K");
  shown_ = false;
}

void console::begin_line() {
  clear_locked();
  if (std::exchange(in_line_, false))
    to_stderr("\n");
}

progress::progress(console& where, std::function<std::string()> text, int beside) : where_{where} {
  if (!where.shows_progress() || ::isatty(beside) == 1)
    return;
  thread_ = std::thread{[this, text = std::move(text)] {
    std::unique_lock lock{mutex_};
    while (!ended_.wait_for(lock, std::chrono::milliseconds{200}, [this] { return end_; }))
      where_.show(text());
  }};
}

progress::~progress() {
  if (!thread_.joinable())
    return;
  {
    const std::lock_guard lock{mutex_};
    end_ = true;
  }
  ended_.notify_one();
  thread_.join();
  where_.clear();
}

std::string progress_text(const progress_state& s) {
  std::string text = counted(s.count, s.noun);
  if (s.fraction >= 0)
    text += " (" + fixed(100 * s.fraction, 1) + " %)";
  if (s.seconds > 0.5)
    text +=
        ", " + grouped(static_cast<std::uint64_t>(static_cast<double>(s.count) / s.seconds)) + "/s";
  if (s.fraction > 0.01 && s.fraction < 1 && s.seconds > 0.5)
    text += ", " + fixed(s.seconds * (1 - s.fraction) / s.fraction, 0) + " s left";
  return text;
}

} // namespace waybill::cli
