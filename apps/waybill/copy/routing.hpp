// Which target partition a copied message goes to, and in which batch. Pure but for the clock that
// tells whether a message is still delayed.
#pragma once

#include "net/client/client.hpp"
#include "storage/model/batch_waits.hpp"

#include <vector>

namespace waybill::cli::copying {

struct partition_counts {
  std::uint32_t source = 1, target = 1;
  key_partitioner source_partitioner = key_partitioner::fnv1a;
  key_partitioner target_partitioner = key_partitioner::fnv1a;
  bool has_grown = false; ///< `source` is not the source's first count
};

/// The same in every run, since a later run relies on it to skip messages. Between topics with as
/// many partitions and the same partitioner a message keeps its partition. Otherwise its key
/// chooses, as for any producer.
[[nodiscard]] std::uint32_t target_partition(const browsed_message& m, partition_counts counts);

/// Key, headers, body and times, as they are.
[[nodiscard]] outgoing_message outgoing(browsed_message m);
/// With an allowance for framing.
[[nodiscard]] std::size_t weight_of(const browsed_message& m);

struct batch_bounds {
  std::size_t messages = 1'000, bytes = 256 * 1024;
};

struct numbered_batch {
  batch_number number; ///< the offset behind its last message
  std::vector<outgoing_message> messages;
};

/// Cuts one target partition's messages into batches, in order. Delayed ones are kept apart. The
/// last message is a batch of its own, so that a later run can compare that batch even if the
/// source has dropped the acknowledged messages.
[[nodiscard]] std::vector<numbered_batch> cut_batches(std::vector<browsed_message> messages,
                                                      batch_bounds bounds);

} // namespace waybill::cli::copying
