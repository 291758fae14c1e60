// Transfers: redrives to another topic or partition. Decides what follows from the target's answer
// to a batch that may have been sent before. Pure. Source: docs/internals/delivery.md.
//
// Why nothing is doubled or lost. Before any send, the source's log names the dead letters, the
// target, the batch's hash, and ONE producer opening at the target. Every send of the batch uses
// that opening. An opening's number never repeats in a partition
// (actors/rules/delivery/producers.hpp). That leaves two cases:
// - The target still knows the opening, and so knows whether it has the batch. It takes the batch,
//   or answers with the first receipt.
// - The target has forgotten the producer, or another opening has fenced this one. It refuses and
//   takes nothing, whatever was sent before.
//
// A refusal of the very first send means that the batch is not there. The transfer is then over,
// and the dead letters stay. A refusal after a lost answer leaves a doubt. The dead letters then
// stay, locked, until a person decides.
#pragma once

#include "storage/model/error.hpp"
#include "storage/model/records.hpp"
#include "storage/model/types.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace waybill {

/// The producer name for a partition's transfers. Only nodes may open such a name.
[[nodiscard]] std::string transfer_producer(const partition_id& source);
[[nodiscard]] bool is_transfer_producer(std::string_view name);
/// The transfer's target, for people: `later/0`.
[[nodiscard]] std::string target_name(const transfer_state& t);

/// The partition for a message without a target of its own: chosen by key, as for a publish. All
/// keyless messages of a source partition go to one partition.
[[nodiscard]] std::uint32_t transfer_partition(std::string_view key, std::uint32_t source,
                                               std::uint32_t partitions,
                                               key_partitioner by = key_partitioner::fnv1a);

/// Whether an earlier send may have arrived. `possible` also if a courier of an earlier leader, or
/// of the node's earlier process, may have sent.
enum class arrival : std::uint8_t { impossible, possible };

enum class transfer_step : std::uint8_t { done, repeat, abandon, doubt };
struct transfer_verdict {
  transfer_step next = transfer_step::repeat;
  arrival known = arrival::possible; ///< before the next send
};
/// Judges the target's answer to a send; `none`: the target has the batch. An error is of one of
/// three kinds. It passes (repeat); the target is gone for good with all its messages (abandon); or
/// this opening can do nothing any more.
[[nodiscard]] transfer_verdict judge_transfer(ec answer, arrival known);
/// The target ended, or was lost, before it answered.
[[nodiscard]] constexpr transfer_verdict judge_lost_answer() {
  return {transfer_step::repeat, arrival::possible};
}

/// Whether a transfer to `target` is under way; a further opening must not fence that transfer's.
[[nodiscard]] bool is_on_its_way(const std::map<log_index, transfer_state>& transfers,
                                 const partition_id& target);

} // namespace waybill
