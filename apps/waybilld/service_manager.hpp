// The daemon's reports to the service manager that started it, such as systemd: serving, well,
// stopping. A report is a datagram to the socket that NOTIFY_SOCKET names, in the form of
// sd_notify(3), which systemd promises to keep. libsystemd is not used: the daemon would need that
// library for this alone, even on machines without systemd.
#pragma once

#include "storage/model/error.hpp"

#include <chrono>
#include <optional>
#include <string>

namespace waybill {

using std::chrono::milliseconds;

class service_manager {
public:
  /// The manager that the environment names. If no manager listens, reports do nothing.
  [[nodiscard]] static service_manager of_environment();
  /// @param socket a path, or `@` and an abstract name; empty: nobody listens
  /// @param patience how long the manager waits for `well` before it ends the process; none: for
  /// ever
  service_manager(std::string socket, std::optional<milliseconds> patience)
      : socket_{std::move(socket)}, patience_{patience} {}

  /// The daemon serves now. `words`: its state, for people.
  [[nodiscard]] result<void> ready(const std::string& words) const;
  /// The daemon is still well. Any thread.
  [[nodiscard]] result<void> well() const;
  [[nodiscard]] result<void> stopping(const std::string& words) const;
  [[nodiscard]] std::optional<milliseconds> patience() const noexcept { return patience_; }

private:
  [[nodiscard]] result<void> tell(const std::string& lines) const;
  std::string socket_;
  std::optional<milliseconds> patience_;
};

} // namespace waybill
