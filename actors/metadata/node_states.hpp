// The nodes' stored states, for an actor that follows `metadata::member_prefix`.
#pragma once

#include "actors/coordination/cluster_records.hpp"
#include "actors/messages/coordinator.hpp"
#include "actors/rules/metadata/row.hpp"

#include <map>

namespace waybill {

class node_states {
public:
  void take(const versioned_list& changes) {
    for (const auto& [key, stored] : changes) {
      const auto node = key.substr(metadata::member_prefix.size());
      if (const auto r = parse_membership_record(stored.value); r && r->state != membership::active)
        leaving_[node] = r->state;
      else
        leaving_.erase(node);
    }
  }

  [[nodiscard]] membership of(const std::string& node) const {
    const auto found = leaving_.find(node);
    return found == leaving_.end() ? membership::active : found->second;
  }
  [[nodiscard]] bool is_removed(const std::string& node) const {
    return of(node) == membership::removed;
  }
  /// The nodes that are not active.
  [[nodiscard]] const std::map<std::string, membership>& leaving() const { return leaving_; }

private:
  std::map<std::string, membership> leaving_;
};

} // namespace waybill
