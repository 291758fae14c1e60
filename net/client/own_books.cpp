// The sums of a client's own books, their text, and the thread that writes the file.
#include "net/client/own_books.hpp"

#include "storage/model/text_encoding.hpp"
#include "tls/private_file.hpp"

#include <sys/file.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <system_error>

namespace waybill {

namespace {

constexpr const char* first_line = "waybill ledger, version 1";
constexpr std::chrono::seconds write_interval{1};

failure unreadable(const std::string& what) {
  return {ec::bad_argument, what + " is not a Waybill ledger: name another file"};
}

/// The file's real, absolute path: writing would replace a symbolic link, and the program may
/// change its directory.
std::string place_of(const std::string& path) {
  std::error_code error;
  auto found = std::filesystem::weakly_canonical(std::filesystem::absolute(path, error), error);
  if (error)
    found = path; // writing will report the error
  if (std::filesystem::exists(found, error) && !std::filesystem::is_regular_file(found, error))
    throw client_error{unreadable("`" + path + "`")}; // a pipe would be read for ever
  return found.string();
}

/// Locks `PATH.lock`. The ledger itself cannot be locked, because each write replaces the file.
own_books::held_file lock_of(const std::string& path) {
  const auto name = path + ".lock";
  own_books::held_file held{std::fopen(name.c_str(), "ae"), &std::fclose};
  if (!held)
    throw client_error{{ec::not_found, "the ledger `" + path + "` cannot be written: `" + name +
                                           "`: " + std::generic_category().message(errno)}};
  // A file system without locks keeps no client out.
  if (::flock(::fileno(held.get()), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
    throw client_error{{ec::bad_argument, "the ledger `" + path +
                                              "` is in use by another client: each client needs "
                                              "its own file, and `waybill audit` accepts several"}};
  return held;
}

} // namespace

// ---- Sums -------------------------------------------------------------------------------------

void own_sums::add(place where, offset_range messages) {
  while (messages.first < messages.end) {
    where.block = messages.first.value / block_messages;
    const message_offset end{std::min(messages.end.value, (where.block + 1) * block_messages)};
    auto& here = all[where];
    here.messages += tally_of({messages.first, end});
    here.last = std::max(here.last, message_offset{end.value - 1});
    messages.first = end;
  }
}

void own_sums::add(const own_sums& others) {
  for (const auto& [where, sum] : others.all) {
    auto& here = all[where];
    here.messages += sum.messages;
    here.last = std::max(here.last, sum.last);
  }
}

std::string own_sums::to_text() const {
  std::ostringstream out;
  out << first_line << '\n';
  for (const auto& [where, sum] : all) {
    out << (where.group.empty() ? "confirmed " : "acked ") << where.topic << ' ' << where.partition
        << ' ';
    if (where.group.empty())
      out << where.epoch;
    else
      out << where.group;
    out << ' ' << where.block << ' ' << sum.messages.count << ' ' << sum.messages.sum << ' '
        << sum.last.value << '\n';
  }
  return out.str();
}

result<own_sums> own_sums::parse(const std::string& text) {
  const auto plain = plain_text(text); // it may have been opened and saved elsewhere
  if (!plain)
    return unreadable("the text");
  std::istringstream in{*plain};
  std::string line;
  if (!std::getline(in, line) || bare_line(line) != first_line)
    return unreadable("the text");
  own_sums read;
  while (std::getline(in, line)) {
    if (bare_line(line).empty())
      continue;
    std::istringstream words{std::string{bare_line(line)}};
    std::string what, rest;
    place where;
    sum here;
    words >> what >> where.topic >> where.partition;
    if (what == "confirmed")
      words >> where.epoch;
    else
      words >> where.group;
    words >> where.block >> here.messages.count >> here.messages.sum >> here.last.value;
    if (!words || words >> rest || (what != "confirmed" && what != "acked"))
      return unreadable("the line `" + line + "`");
    read.all[where] = here;
  }
  return read;
}

result<own_sums> own_sums::read(const std::string& path) {
  errno = 0;
  std::ifstream in{path, std::ios::binary};
  std::ostringstream text;
  if (!(text << in.rdbuf()) && errno != 0) // an empty file gives nothing either, without an error
    return failure{ec::not_found,
                   "`" + path + "` cannot be read: " + std::generic_category().message(errno)};
  auto sums = parse(text.str());
  return sums ? std::move(sums) : result<own_sums>{unreadable("`" + path + "`")};
}

// ---- The file ---------------------------------------------------------------------------------

own_books::own_books(const std::string& path, std::function<void(const std::string&)> log)
    : path_{place_of(path)}, log_{std::move(log)}, lock_{lock_of(path_)} {
  if (std::error_code error; std::filesystem::exists(path_, error)) {
    auto there = own_sums::read(path_);
    if (!there)
      throw client_error{there.error()};
    sums_ = *std::move(there);
  }
  if (const auto written = save(); !written) // fails now, and not after the work
    throw client_error{written.error()};
  writer_ = std::thread{[this] { run(); }};
}

own_books::~own_books() {
  {
    const std::lock_guard lock{mutex_};
    is_ending_ = true;
  }
  changed_.notify_all();
  writer_.join();
}

void own_books::add(const own_sums::place& where, offset_range messages) {
  const std::lock_guard lock{mutex_};
  sums_.add(where, messages);
  is_dirty_ = true;
}

result<void> own_books::save() {
  const std::lock_guard turn{writing_};
  own_sums now;
  {
    const std::lock_guard lock{mutex_};
    if (!std::exchange(is_dirty_, false))
      return {};
    now = sums_;
  }
  auto written = tls::write_file(path_, now.to_text(), tls::readers::by_umask);
  if (written)
    return {};
  const std::lock_guard lock{mutex_};
  is_dirty_ = true; // tried again, also when nothing more comes
  return failure{ec::not_found, "the ledger " + written.error().detail};
}

void own_books::run() {
  bool is_failing = false, is_last = false;
  while (!is_last) {
    {
      std::unique_lock lock{mutex_};
      changed_.wait_for(lock, write_interval, [this] { return is_ending_; });
      is_last = is_ending_;
    }
    const auto written = save();
    if (!written && (is_last || !is_failing)) // not each second
      log_(written.error().detail);
    is_failing = !written;
  }
}

} // namespace waybill
