// Where a message can go from each exchange, whatever its key and headers. Pure.
#pragma once

#include "net/admin/definitions/policy_preview.hpp"

namespace waybill::admin {

class route_graph {
public:
  struct node {
    std::string vhost, name;
    bool is_exchange = true;
    friend auto operator<=>(const node&, const node&) = default;
  };
  [[nodiscard]] static node destination_of(const model::binding_definition& binding) {
    return {binding.vhost, binding.destination, binding.to_exchange};
  }

  void add(const model::binding_definition& binding);
  void add_alternates(const policy_state& of);
  /// All that these bindings lead to, with ranks. Outside a cycle, an exchange has a higher rank
  /// than everything behind it. Queues have rank 0.
  [[nodiscard]] std::map<node, std::size_t>
  behind(const std::vector<model::binding_definition>& bindings) const;

private:
  std::multimap<node, node> edges_;
};

} // namespace waybill::admin
