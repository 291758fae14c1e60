// What the commands that purge or delete say about the trash.
#pragma once

#include "apps/waybill/command.hpp"

namespace waybill::cli {

/// Ends a question about what is to go: `will go to the trash`, or `will be permanently deleted`.
[[nodiscard]] std::string fate_text(client& cluster, const std::string& topic, disposal how);

/// Tells what a command has put into a topic's trash, and how to get it back.
class undo_hint {
public:
  /// Make it before the command acts. `cluster` outlives it.
  /// @throws client_error `version_unsupported`: the cluster is too old to have a trash
  undo_hint(const context& c, client& cluster, std::string topic);
  /// Empty: nothing went there, or nobody can tell.
  [[nodiscard]] std::string text() const;

private:
  [[nodiscard]] std::vector<trash_item_info> items() const;

  client& cluster_;
  const std::string topic_;
  const bool is_wanted_;
  const std::vector<trash_item_info> before_ = items();
};

} // namespace waybill::cli
