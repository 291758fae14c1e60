// The name under which other nodes know the actors of this process. CAF 0.17.6 needs it to
// recognise foreign handles, and takes it only from a network module. caf::net::middleman is
// declared in CAF's core and defined nowhere, so it is defined here. Load it into each
// configuration whose actors meet other nodes: `config.load<caf::net::middleman>()`.
#pragma once

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/node_id.hpp>

#include <random>

#include <unistd.h>

namespace caf::net {

class middleman : public actor_system::module {
public:
  explicit middleman(actor_system& system) : system_{system} {}
  /// Runs before the first actor is spawned. The name is random, because CAF's own would be the
  /// same in two containers on a machine.
  void init(actor_system_config&) override {
    std::random_device random;
    node_id::default_data::host_id_type name;
    for (auto& each : name)
      each = static_cast<std::uint8_t>(random());
    system_.node_ = make_node_id(static_cast<std::uint32_t>(getpid()), name);
  }
  void start() override {}
  void stop() override {}
  id_t id() const override { return network_manager; }
  void* subtype_ptr() override { return this; }
  static actor_system::module* make(actor_system& system, detail::type_list<>) {
    return new middleman(system);
  }

private:
  actor_system& system_;
};

} // namespace caf::net
