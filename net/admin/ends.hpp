// Compares the two ends with the broker's books. The ends are the producers' receipts and the
// consumers' acknowledgements, as their clients kept them (`--ledger`).
#pragma once

#include "net/client/client.hpp"
#include "net/client/own_books.hpp"

#include <string>
#include <vector>

namespace waybill::admin {

/// One end of one partition.
struct end_view {
  std::string who;           ///< `producers`, or `group NAME`
  std::uint64_t theirs = 0;  ///< messages that the clients know as confirmed, or acknowledged
  std::uint64_t brokers = 0; ///< messages that the broker knows as such
  /// A sentence for each place where the clients have more messages than the broker, or other ones.
  /// The broker may have more without a fault: some clients may keep no books.
  std::vector<std::string> faults;
};

/// @param ends the sums of all clients that are to be compared
[[nodiscard]] std::vector<end_view> compare_ends(const own_sums& ends, const std::string& topic,
                                                 const partition_books& books);

} // namespace waybill::admin
