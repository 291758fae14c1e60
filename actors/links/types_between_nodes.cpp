// Which types messages between nodes consist of: read from the interfaces of all actors whose
// handles cross.
#include "actors/links/link_hub.hpp"
#include "actors/messages.hpp"

#include <type_traits>
#include <typeinfo>

namespace waybill {

namespace {

class collector {
public:
  explicit collector(const caf::actor_system& system) : types_{system.types()} {}

  template <class... Messages>
  void add(caf::typed_actor<Messages...>*) {
    (add(static_cast<Messages*>(nullptr)), ...);
  }
  template <class T>
  void add_type() {
    if constexpr (!std::is_void_v<T> && !caf::allowed_unsafe_message_type<T>::value) {
      const auto& name = types_.portable_name(caf::type_nr<T>::value, &typeid(T));
      if (!name.empty())
        names.insert(name);
    }
  }
  incoming_types::names names;

private:
  template <class... In, class... Out>
  void add(caf::typed_mpi<caf::detail::type_list<In...>, caf::output_tuple<Out...>>*) {
    (add_type<In>(), ...);
    (add_type<Out>(), ...);
  }
  const caf::uniform_type_info_map& types_;
};

} // namespace

std::shared_ptr<const incoming_types> types_between_nodes(caf::actor_system& system) {
  collector all{system};
  all.add(static_cast<link_supervisor_actor*>(nullptr));
  all.add(static_cast<peer_actor*>(nullptr));
  all.add(static_cast<peer_relay_actor*>(nullptr));
  all.add(static_cast<partition_leader_actor*>(nullptr));
  all.add(static_cast<replica_follower_actor*>(nullptr));
  all.add(static_cast<publisher_actor*>(nullptr));
  all.add(static_cast<receiver_actor*>(nullptr));
  all.add_type<caf::atom_value>();
  all.add_type<caf::error>();    // an answer, too
  all.add_type<std::uint32_t>(); // its effect and remedy
  return std::make_shared<const incoming_types>(std::move(all.names));
}

} // namespace waybill
