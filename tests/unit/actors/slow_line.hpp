// A line between two nodes that carries little.
#pragma once

#include "actors/links/link_stream.hpp"

#include <atomic>
#include <thread>

namespace waybill::test {

using namespace std::chrono_literals;

/// Stands between two nodes, and passes on so many bytes in a millisecond.
class slow_line {
public:
  slow_line(std::string to, std::size_t bytes_per_ms)
      : door_{link_door::open({"127.0.0.1", "0"})}, to_{std::move(to)}, rate_{bytes_per_ms},
        thread_{[this] { run(); }} {}
  ~slow_line() {
    is_ending_ = true;
    thread_.join();
  }
  [[nodiscard]] std::string address() const { return "127.0.0.1:" + std::to_string(door_->port()); }
  /// Nothing comes through any more, and no connection ends.
  void hold() { is_held_ = true; }

private:
  void run() {
    std::unique_ptr<link_stream> from;
    while (!is_ending_ && !(from = link_door::accept(door_->sockets().front())))
      std::this_thread::sleep_for(1ms);
    const auto to = dial(to_, 5s).line;
    std::string there, back;
    while (!is_ending_) {
      std::this_thread::sleep_for(1ms); // this is what makes it slow
      if (!is_held_ && (!pass(*from, *to, there) || !pass(*to, *from, back)))
        return;
    }
  }
  bool pass(link_stream& from, link_stream& to, std::string& held) {
    if (held.empty()) {
      held.resize(rate_);
      const auto count = from.read(held);
      held.resize(count.value_or(0));
      if (!count)
        return false;
    }
    const std::string_view part{held};
    const auto count = held.empty() ? std::optional<std::size_t>{0} : to.write({&part, 1});
    held.erase(0, count.value_or(0));
    return count.has_value();
  }

  const std::unique_ptr<link_door> door_;
  const std::string to_;
  const std::size_t rate_;
  std::atomic<bool> is_ending_{false}, is_held_{false};
  std::thread thread_;
};

} // namespace waybill::test
