// The record by which a node finds out that the coordinator has lost AMQP records. Each node of a
// cluster writes its own marker, and no other. Source: docs/internals/replication.md.
//
// A node writes its marker after it has seen a change, and before it stores that change. So a
// coordinator that has the marker has the change too, or something later. A coordinator with an
// older marker, or none, was emptied or restored from a backup.
#pragma once

#include "actors/rules/amqp/records.hpp"

#include <map>

namespace waybill::amqp {

/// Numbers a node's markers: milliseconds since 1970, but above every revision seen before.
using revision = tagged<struct revision_tag>;
/// Numbers the recoveries of a cluster, likewise.
using recovery_round = tagged<struct recovery_round_tag>;
/// By node.
using revision_map = std::map<std::string, revision>;

struct sync_marker {
  revision number{};
  revision started{};        ///< the first of the node's present process
  recovery_round asked{};    ///< the latest round that the node knows of
  recovery_round answered{}; ///< for this round it has written back all that it has
  recovery_round settled{};  ///< this round is over
  revision restored{};       ///< of the replica that it wrote back in its answer; 0: none
  revision_map covers{};     ///< the coordinator has what other nodes knew at these revisions
};

inline constexpr std::string_view marker_prefix = "amqp/nodes/";

[[nodiscard]] std::string to_text(const sync_marker& what);
/// What is missing or unreadable is zero.
[[nodiscard]] sync_marker parse_marker(std::string_view text);

} // namespace waybill::amqp
