// Ports for a cluster, that no other cluster takes while it starts.
#pragma once

#include "apps/waybill/cluster/descriptor.hpp"
#include "apps/waybill/cluster/plan.hpp"
#include "storage/model/error.hpp"

namespace waybill::cli::cluster {

/// Whether somebody listens there, on loopback.
[[nodiscard]] bool listens(std::uint16_t port);

/// A cluster's ports are its own as long as this lives. Between the look at a port and the moment
/// in which a process listens there lie seconds: another cluster that looks meanwhile sees the
/// claim.
class port_claim {
public:
  /// @errors `not_allowed`: one of `p`'s ports is taken, and which
  [[nodiscard]] static result<port_claim> take(const plan& p);
  /// The first that are free; `p.base_port` becomes theirs.
  /// @errors `not_found`: there are none
  [[nodiscard]] static result<port_claim> find(plan& p);

private:
  explicit port_claim(descriptor held) : held_{std::move(held)} {}
  descriptor held_;
};

} // namespace waybill::cli::cluster
