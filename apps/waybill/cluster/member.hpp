// One process of a cluster as its supervisor sees it: the wanted state, the actual state, and the
// time of its restart.
#pragma once

#include "apps/waybill/cluster/child_process.hpp"
#include "apps/waybill/cluster/plan.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace waybill::cli::cluster {

using instant = std::chrono::steady_clock::time_point;

enum class member_state : std::uint8_t {
  stopped,    ///< until `start`
  starting,   ///< runs, and does not listen yet
  running,    ///< listens
  paused,     ///< until `resume`
  ending,     ///< was told to end, and still runs
  restarting, ///< has ended, and is started again in a moment
};
[[nodiscard]] std::string name_of(member_state s);

class member {
public:
  explicit member(process_plan how) : how_{std::move(how)} {}

  /// Each call does nothing if the member is in that state already, or has no process to act on.
  void start(instant now);
  /// Stops for good: SIGTERM, and SIGKILL if the process takes too long.
  void stop(instant now);
  void kill();
  void pause();
  void resume();

  /// Checks on the process, and starts it again when that is due.
  /// @returns a sentence for people if the process has ended by itself, or by somebody's signal
  [[nodiscard]] std::optional<std::string> look(instant now);
  /// When to look again although nothing has happened.
  [[nodiscard]] std::optional<instant> next_look(instant now) const;
  /// Readable when the process ends; -1: there is no process.
  [[nodiscard]] int descriptor_of_end() const;

  [[nodiscard]] const process_plan& plan() const noexcept { return how_; }
  [[nodiscard]] member_state state() const noexcept { return state_; }
  [[nodiscard]] bool has_process() const noexcept { return process_.has_value(); }
  [[nodiscard]] std::optional<pid_t> pid() const;
  [[nodiscard]] std::uint64_t restarts() const noexcept { return restarts_; }
  /// How often in a row the process has ended without having listened.
  [[nodiscard]] std::uint32_t failed_starts() const noexcept { return failed_starts_; }
  /// Whether the process last ended on request, in time and in the expected way.
  [[nodiscard]] bool ended_cleanly() const noexcept { return ended_cleanly_; }
  /// How the process ended the last time. If it had not listened, the last line of its log is
  /// added.
  [[nodiscard]] const std::string& last_end() const noexcept { return last_end_; }

private:
  void begin(instant now);
  void fell(const std::string& how, instant now);

  process_plan how_;
  std::optional<child_process> process_;
  member_state state_ = member_state::stopped;
  bool stays_down_ = false;   ///< while ending: the member was stopped
  bool killed_by_us_ = false; ///< then the end is no sign of a fault
  bool ended_cleanly_ = true;
  instant started_{}, due_{};              ///< `due_`: the next start, or the end of our patience
  std::chrono::milliseconds last_pause_{}; ///< after the process last ended by itself
  std::uint32_t failed_starts_ = 0;
  std::uint64_t restarts_ = 0;
  std::string last_end_;
  std::optional<std::string> news_;
};

} // namespace waybill::cli::cluster
