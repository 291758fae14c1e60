// The interface of the coordinator, and of actors that follow its records.
#pragma once

#include "actors/messages/common.hpp"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace waybill {

/// Whether the coordinator answers now. Without it what leads goes on leading; nobody is elected.
enum class coordinator_session : std::uint8_t { up, down };

/// Who follows the coordinator's records.
using record_follower_actor = caf::typed_actor<
    // Records that are new, changed, or gone (version 0) since the last such message for this
    // prefix; the first has all there are, and comes also if that is none.
    caf::reacts_to<atom::changed, std::string, versioned_list>,
    // At once, and whenever it changes.
    caf::reacts_to<atom::session, coordinator_session>>;

/// COORDINATOR: where the cluster's facts are kept. An error of `put` and `announce` means that
/// nobody knows whether the record was written, or still will be.
using coordinator_actor = caf::typed_actor<
    caf::replies_to<atom::get, std::string>::with<versioned_record>,
    // Compare-and-set: writes only over the version named (0: only if there is none; an empty value
    // removes). Answers the record as it is afterwards: the caller compares versions and values.
    caf::replies_to<atom::put, std::string, std::uint64_t, std::string>::with<versioned_record>,
    // All records whose key begins so.
    caf::replies_to<atom::list, std::string>::with<versioned_list>,
    // Tells this actor from now on of the records whose key begins so, until it ends.
    caf::reacts_to<atom::follow, record_follower_actor, std::string>,
    // Answers when the followers of this prefix have been sent all that was written before. Spaces
    // separate several prefixes.
    caf::replies_to<atom::flush, std::string>::with<done>,
    // A record that is there as long as this process lives and has a session: key, value. Written
    // anew after a session was lost. Answers once it is there.
    caf::replies_to<atom::announce, std::string, std::string>::with<done>>;

} // namespace waybill
