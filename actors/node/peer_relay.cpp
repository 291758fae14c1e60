// Puts other nodes' relays on the board, and passes their bytes to its listener.
#include "actors/node/peer_relay.hpp"

#include "actors/links/far_actors.hpp"
#include "actors/peer_board.hpp"
#include "config/lent_thread.hpp"

namespace waybill {

struct peer_relay_state {
  static inline const char* name = "peer-relay";

  peer_relay_actor::pointer self = nullptr;
  context_ptr node;

  [[nodiscard]] peer_relay_actor sender() const {
    return caf::actor_cast<peer_relay_actor>(self->current_sender());
  }

  void meet(const std::string& peer, process_id process) {
    const auto other = sender();
    if (!other)
      return;
    peer_board::link made{
        [other] { return is_reached(caf::actor_cast<caf::strong_actor_ptr>(other)); },
        [own = peer_relay_actor{self}, other](std::string bytes) {
          const lent_thread here{bytes.size()}; // it writes to the link, and wakes no thread
          caf::send_as(own, other, atom::deliver_v, std::move(bytes));
        }};
    if (link_version_to(caf::actor_cast<caf::strong_actor_ptr>(other)) >= cluster_version_0_4)
      made.send_lease = [own = peer_relay_actor{self}, other](std::string bytes) {
        const lent_thread here{bytes.size()};
        caf::send_as(own, other, atom::changed_v, std::move(bytes));
      };
    node->peers->update(
        peer, {process, false, std::make_shared<const peer_board::link>(std::move(made))});
  }
};

static peer_relay_actor::behavior_type
peer_relay(peer_relay_actor::stateful_pointer<peer_relay_state> self, context_ptr node) {
  auto& state = self->state;
  state.self = self;
  state.node = std::move(node);
  lent_thread::admit(*self);
  self->attach_functor([node = state.node] { node->peers->clear(); });
  return {
      [&state](atom::join, const std::string& peer, std::uint64_t process) {
        state.meet(peer, process_id{process});
        if (const auto other = state.sender())
          state.self->send(other, atom::announce_v, state.node->node, state.node->process.value);
      },
      [&state](atom::announce, const std::string& peer, std::uint64_t process) {
        state.meet(peer, process_id{process});
      },
      [&state](atom::deliver, const std::string& bytes) {
        auto answer = state.node->peers->receive(bytes);
        if (const auto other = state.sender(); other && !answer.empty())
          state.self->send(other, atom::deliver_v, std::move(answer));
      },
      [self](atom::changed, std::string& bytes) {
        if (const auto to = find_role<caf::actor>(self->system(), role::metadata))
          caf::anon_send(to, atom::deliver_v, std::move(bytes));
      },
  };
}

peer_relay_actor spawn_peer_relay(caf::actor_system& system, context_ptr node) {
  return system.spawn(peer_relay, std::move(node));
}

} // namespace waybill
