// A node's certificates over time: read at its start, read again when they change and have passed
// their check, and told of before they end.
#pragma once

#include "actors/limit_gauge.hpp"
#include "config/options.hpp"
#include "net/tls/keys.hpp"

#include <memory>

namespace waybill {

/// One thread at a time; its ring is for any.
class key_watch {
public:
  /// Reads `tls.directory`. A node on loopback alone does so only where that was set.
  /// @errors `bad_argument`: its files cannot be used; or a node of a cluster needs some
  [[nodiscard]] static result<std::unique_ptr<key_watch>> open(const node_settings& settings);

  /// A single node that other machines reach, and that has no certificate, makes itself a CA in its
  /// data directory. That must be open. @errors `not_allowed`: it cannot be written
  [[nodiscard]] result<void> make_own_if_needed();
  /// Reads the files again. New connections get them, or else there is an alarm.
  void look(const alarm_way& alarms, const std::function<void(const std::string&)>& log,
            wall_time now);

  [[nodiscard]] const std::shared_ptr<tls::key_ring>& ring() const { return ring_; }
  [[nodiscard]] const std::string& folder() const { return settings_.tls.directory; }

private:
  explicit key_watch(node_settings settings) : settings_{std::move(settings)} {}
  [[nodiscard]] result<tls::key_files> read_files() const;
  /// @returns whether they are other ones
  [[nodiscard]] result<bool> load(wall_time now);
  void tell_ends(const alarm_way& alarms, wall_time now);

  const node_settings settings_;
  const std::shared_ptr<tls::key_ring> ring_ = std::make_shared<tls::key_ring>();
  tls::key_files files_;                       ///< that the ring has
  tls::key_files own_;                         ///< that the node has made itself
  std::string unusable_;                       ///< as the alarm says; empty: none stands
  std::map<std::string, alarm_report> ending_; ///< by file: the alarms that stand
};

} // namespace waybill
