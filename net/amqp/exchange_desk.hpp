// Makes and deletes exchanges and bindings. Grants are the caller's matter. On the loop.
#pragma once

#include "net/amqp/catalog.hpp"

namespace waybill::amqp {

/// Each call answers once the coordinator and this node's view have the change.
class exchange_desk {
public:
  exchange_desk(bridge& over, catalog& records) : bridge_{over}, records_{records} {}

  /// @returns the exchange of that name, which another client may have made meanwhile
  /// @errors `limit_reached`
  [[nodiscard]] task<result<exchange_ptr>> create(exchange_record wish);
  [[nodiscard]] task<result<void>> remove(exchange_ptr which);
  /// The same binding twice is one. @errors `limit_reached`
  [[nodiscard]] task<result<void>> bind(binding_record what);
  /// An auto-delete exchange goes with its last binding.
  [[nodiscard]] task<result<void>> unbind(binding_record what);
  /// Removes the bindings that lead to a queue or an exchange.
  [[nodiscard]] task<result<void>> unbind_all(entity_id destination);

private:
  bridge& bridge_;
  catalog& records_;
};

} // namespace waybill::amqp
