// Ports for a cluster, that no other cluster takes while it starts.
#pragma once

#include "apps/waybill/cluster/plan.hpp"
#include "apps/waybill/common/descriptor.hpp"
#include "storage/model/error.hpp"

namespace waybill::cli::cluster {

/// Whether somebody listens there, on loopback.
[[nodiscard]] bool listens(std::uint16_t port);

/// The ports of one protocol: node N listens on the base + N.
struct gateway_ports {
  const char* protocol;
  std::uint16_t plan::*base;
  std::uint16_t first_base; ///< where the search for free ports begins
};
inline constexpr gateway_ports amqp_ports{"AMQP", &plan::amqp_base_port, 17'670};
inline constexpr gateway_ports kafka_ports{"Kafka", &plan::kafka_base_port, 9'091};

/// A cluster's ports are reserved as long as this object lives. Seconds pass between checking a
/// port and a process listening there. Another cluster that checks meanwhile sees the claim.
class port_claim {
public:
  /// @errors `not_allowed`: one of `p`'s ports is taken, and which
  [[nodiscard]] static result<port_claim> take(const plan& p);
  /// Claims the first free ports, and sets `p.base_port` to them.
  /// @errors `not_found`: no ports are free
  [[nodiscard]] static result<port_claim> find(plan& p);
  /// Claims the ports that `p` has; else the first free ones, and sets their base in `p`.
  /// @pre `p.base_port` is final. @errors `not_found`: no ports are free
  [[nodiscard]] static result<port_claim> for_gateway(plan& p, const gateway_ports& which);

private:
  explicit port_claim(descriptor held) : held_{std::move(held)} {}
  descriptor held_;
};

} // namespace waybill::cli::cluster
