// Why the input of a resumable publish differs from what its producer sent before. The cause may be
// another file, a line that was only half written then, or another header. The node tells each
// message's length.
#pragma once

#include "net/client/client.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace waybill::cli {

/// This run's version of a batch that the node knows under the same number with other bytes.
struct compared_batch {
  std::uint32_t partition = 0;
  batch_number number;
  std::vector<std::uint64_t> bytes; ///< of each message: key, headers and body
  bool has_headers = false;
  std::uint64_t last_line = 0; ///< of the input
  std::size_t growths = 0;     ///< as in `grown_producer`
};

/// How this run's messages differ in length from those in the log.
enum class length_change {
  none,      ///< each is as long as it was, or all differ by the same amount
  last_grew, ///< only the last one is longer now
  other      ///< anything else, or not known
};
/// @param then the earlier lengths of the batch's last messages
/// @param now the present lengths of the whole batch
[[nodiscard]] length_change compare_lengths(const std::vector<std::uint64_t>& then,
                                            const std::vector<std::uint64_t>& now);

/// A sentence to add to the refusal, or nothing. Asks the node; never throws.
[[nodiscard]] std::string likely_cause(client& depot, const std::string& topic,
                                       const std::string& producer, const compared_batch& what);

} // namespace waybill::cli
