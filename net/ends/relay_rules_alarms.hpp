// When an outbox's alarms are raised and over, and what they say. Pure. Source:
// docs/outbox.md.
#pragma once

#include "net/ends/relay_ports.hpp"

#include <map>
#include <string_view>
#include <utility>

namespace waybill::relaying {

inline constexpr std::size_t reason_bytes_max = 400;
/// Begins a home that a program has named: `named NAME:PATH`. No host's name has a space.
inline constexpr std::string_view named_home_prefix = "named ";

/// The first `bytes_max` bytes as ASCII on one line; other bytes stand as `\xNN`.
[[nodiscard]] std::string printable(std::string_view bytes, std::size_t bytes_max);
/// The alarms' whole texts, from what `waybill_relay` keeps of them; empty for an empty finding.
[[nodiscard]] std::string restored_text(const std::string& database, const std::string& finding);
[[nodiscard]] std::string unproved_text(const std::string& database, const std::string& finding);
/// The text of `outbox-copied`, with the likely cause; empty if the outbox is at home.
[[nodiscard]] std::string copied_text(const std::string& database, const relay_row& row);
/// The text of `outbox-late` for a database that fails or does not answer.
[[nodiscard]] std::string cannot_work_text(const std::string& database, const std::string& why);

struct alarm_word {
  std::string name, detail;
  bool raised = true;
};

struct alarm_limits {
  std::string database{}; ///< as a command takes it
  std::uint64_t bytes_max = 0;
  milliseconds late_after{0};
};

class outbox_alarms {
public:
  explicit outbox_alarms(alarm_limits limits) : limits_{std::move(limits)} {}
  void judge(const relay_row& row);
  /// @param trouble why rows wait; empty: not known
  void judge(const tally& rows, const std::string& trouble);
  /// The database has failed for too long; the next count decides anew.
  void cannot_work(const std::string& why);
  /// What was raised or ended since the last call, in order.
  [[nodiscard]] std::vector<alarm_word> take_news() { return std::exchange(news_, {}); }
  /// By name, the newest text of each alarm that is not over.
  [[nodiscard]] const std::map<std::string, std::string>& standing() const { return standing_; }

private:
  void set(const std::string& name, std::string detail); ///< empty: over

  alarm_limits limits_;
  std::map<std::string, std::string> standing_;
  std::vector<alarm_word> news_;
};

} // namespace waybill::relaying
