// A node's certificates over time. They are read at the start, and again when they change and pass
// their check. An alarm comes before they expire.
#pragma once

#include "actors/limit_gauge.hpp"
#include "config/options.hpp"
#include "tls/keys.hpp"

#include <memory>

namespace waybill {

/// One thread at a time; any thread may use the ring.
class key_watch {
public:
  /// Reads `tls.directory`. A node that listens only on loopback reads it only if it was set.
  /// @errors `bad_argument`: the files cannot be used, or a node of a cluster lacks them
  [[nodiscard]] static result<std::unique_ptr<key_watch>> open(const node_settings& settings);

  /// A single node that other machines reach, and that has no certificate, makes itself a CA in its
  /// data directory. The data directory must be open.
  /// @errors `not_allowed`: the CA cannot be written
  [[nodiscard]] result<void> make_own_if_needed();
  /// Reads the files again. New connections get them, or else there is an alarm.
  void look(const alarm_way& alarms, const std::function<void(const std::string&)>& log,
            wall_time now);

  [[nodiscard]] const std::shared_ptr<tls::key_ring>& ring() const { return ring_; }
  [[nodiscard]] const std::string& folder() const { return settings_.tls.directory; }

private:
  explicit key_watch(node_settings settings) : settings_{std::move(settings)} {}
  [[nodiscard]] result<tls::key_files> read_files() const;
  /// @returns whether the files have changed
  [[nodiscard]] result<bool> load(wall_time now);
  void tell_ends(const alarm_way& alarms, wall_time now);

  const node_settings settings_;
  const std::shared_ptr<tls::key_ring> ring_ = std::make_shared<tls::key_ring>();
  tls::key_files files_;                       ///< the files in the ring
  tls::key_files own_;                         ///< the files that the node has made itself
  std::string unusable_;                       ///< the alarm's text; empty: no alarm stands
  std::map<std::string, alarm_report> ending_; ///< by file: the alarms that stand
};

} // namespace waybill
