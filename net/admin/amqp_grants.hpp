// Tells beforehand which grant a user lacks to change AMQP's definitions, so that an interface can
// disable its controls. Only the node can: grants name a queue or an exchange by its topic, which
// may be a hash. net/amqp still checks each change. Source: docs/amqp.md, "Permissions".
#pragma once

#include "actors/rules/access/grants.hpp"
#include "net/admin/amqp.hpp"

namespace waybill::admin {

struct amqp_exchange_view {
  amqp_exchange_info exchange;
  std::string missing_to_delete{};
};
WAYBILL_HAS_TABLE(amqp_exchange_view);

// Each sets the view's `missing_…` to a grant such as `manage events`, or to "" if none is missing.
/// Declaring and binding count as allowed if they are for some name in the virtual host.
void note_missing_grants(amqp_vhost_view& view, std::span<const grant> grants);
void note_missing_grants(amqp_exchange_view& view, std::span<const grant> grants);
void note_missing_grants(amqp_binding_view& view, std::span<const grant> grants);

} // namespace waybill::admin
