// Makes and deletes exchanges and bindings. Grants are the caller's matter. On the first loop.
#pragma once

#include "net/amqp/catalog.hpp"

namespace waybill::amqp {

/// Who removes a binding.
enum class unbinding : std::uint8_t {
  requested, ///< a client
  cleanup ///< the node, for a temporary queue: that may be later than a client's next declaration
};

/// Each call answers once the coordinator and this node's view have the change.
class exchange_desk {
public:
  exchange_desk(bridge& over, catalog& records) : bridge_{over}, records_{records} {}

  /// @returns the exchange of that name, which another client may have made meanwhile
  /// @errors `limit_reached`
  [[nodiscard]] task<result<exchange_ptr>> create(exchange_record wish);
  /// Keeps an auto-delete exchange through the cleanup after an earlier connection.
  /// @returns the exchange of that name; null: it has just gone
  [[nodiscard]] task<exchange_ptr> redeclare(exchange_ptr which);
  [[nodiscard]] task<result<void>> remove(exchange_ptr which);
  /// The same binding twice is one. @errors `limit_reached`; `not_found`: its source has just gone
  [[nodiscard]] task<result<void>> bind(binding_record what);
  /// An auto-delete exchange goes with its last binding.
  [[nodiscard]] task<result<void>> unbind(binding_record what, unbinding by = unbinding::requested);
  /// Removes the bindings that lead to a queue or an exchange.
  [[nodiscard]] task<result<void>> unbind_all(entity_id destination, unbinding by);

private:
  /// Empty: there is no such binding.
  [[nodiscard]] std::string key_in_view(const binding_record& what) const;
  /// Writes the exchange's record anew. @returns false: it is gone
  [[nodiscard]] task<result<bool>> note_use(entity_id which, wall_time redeclared);
  [[nodiscard]] task<result<void>> remove_if_unused(entity_id which, unbinding by);
  [[nodiscard]] task<result<void>> unbind_both_ends(entity_id exchange, unbinding by);

  bridge& bridge_;
  catalog& records_;
};

} // namespace waybill::amqp
