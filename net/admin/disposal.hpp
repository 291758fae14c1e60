// What a purge or a deletion will do or has done, and whether it can be undone. The command line
// and the console show this one answer. Source: docs/trash.md.
#pragma once

#include "net/admin/operation.hpp"

namespace waybill::admin {

enum class undo_state : std::uint8_t { impossible, uncertain, possible };

/// Its sentences name no option and no point in time, which each interface shows in its own way.
struct disposal_report {
  std::string says{}; ///< what will happen, or has happened
  undo_state undo = undo_state::impossible;
  std::string undo_says{}; ///< empty: there is nothing to add to `says` and `until`
  wall_time until{};       ///< of the undo; none: it is impossible, or nobody knows
  /// Afterwards: what a restore has to bring back, in this order, and a command that does it.
  std::vector<trash_item_info> items{};
  std::string command{};
};
WAYBILL_HAS_TABLE(disposal_report);

struct disposal_subject {
  enum class kind : std::uint8_t { topic, queue, group, messages, dead_letters };
  kind what = kind::messages;
  std::string topic{};
  std::string group{}; ///< empty: any
  disposal how = disposal::to_trash;
};

/// Whether discarding the subject now could be undone. `says` is left to the caller.
[[nodiscard]] disposal_report forecast_disposal(const disposal_subject& subject,
                                                const trash_outlook& outlook);

/// Reads a topic's trash before a change and after it. A trash that cannot be read does not stop
/// the change: the undo is then `uncertain`.
class disposal_watch {
public:
  /// Make it before the change. `cluster` outlives it.
  /// @throws client_error `version_unsupported`: the node has no trash, and would delete for good
  disposal_watch(admin_api& cluster, disposal_subject subject);

  [[nodiscard]] const trash_outlook& outlook() const { return before_.outlook; }
  [[nodiscard]] disposal_report forecast(std::string says) const;
  /// After the change.
  [[nodiscard]] disposal_report outcome(std::string says) const;

private:
  admin_api* cluster_;
  disposal_subject subject_;
  trash_listing before_;
};

} // namespace waybill::admin
