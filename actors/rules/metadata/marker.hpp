// The record by which a node finds out that the coordinator has lost records. Each node of a
// cluster writes its own marker, and no other. Source: docs/internals/metadata.md.
//
// A node writes its marker after it has seen a change. So a coordinator that has the marker has the
// change too, or something later. A coordinator with an older marker, or none, was emptied or
// restored from a backup.
#pragma once

#include "storage/model/types.hpp"

#include <map>
#include <string>
#include <string_view>

namespace waybill::metadata {

/// Numbers a node's markers: milliseconds since 1970, but above every number seen before.
using marker_number = tagged<struct marker_number_tag>;
/// Numbers the recoveries of a cluster, likewise.
using recovery_round = tagged<struct recovery_round_tag>;
/// By node.
using marker_numbers = std::map<std::string, marker_number>;

/// How much a node's marker says about the settings in the coordinator.
enum class witness : std::uint8_t {
  ordinary = 0, ///< the coordinator has all that the node has ever stored
  blank = 1,    ///< the node began with an empty disk, and its settings were never confirmed
  confirmed = 2 ///< most nodes had agreed with it
};

struct sync_marker {
  marker_number number{};
  marker_number started{};   ///< the first since the node last connected to the coordinator
  recovery_round asked{};    ///< the latest round that the node knows of
  recovery_round answered{}; ///< for this round it has written back all that it has
  recovery_round settled{};  ///< this round is over
  marker_number restored{};  ///< of the replica that it wrote back in its answer; 0: none
  marker_numbers covers{};   ///< the coordinator has what other nodes knew at these markers
  witness as = witness::ordinary;
  /// If the node began as a standby: when that last read its source's records, in milliseconds.
  std::uint64_t standby = 0;
  /// The cluster's first marker, as far as the node knows. 0: none yet; 1: inherited, or of 0.2.0.
  marker_number origin{};
};

/// Despite the name, the markers are for all records.
inline constexpr std::string_view marker_prefix = "amqp/nodes/";

[[nodiscard]] std::string to_text(const sync_marker& what);
/// What is missing or unreadable is zero, except for the origin of a numbered marker.
[[nodiscard]] sync_marker parse_marker(std::string_view text);
/// Takes a decimal number and the character after it off the text. 0: there is no number.
[[nodiscard]] std::uint64_t take_number(std::string_view& text);

} // namespace waybill::metadata
