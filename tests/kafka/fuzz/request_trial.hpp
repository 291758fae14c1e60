// What the fuzzer and the tests do with any bytes: all that a node reads of a Kafka request.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace waybill::kafka::fuzz {

struct request_trial {
  bool is_refused = false; ///< a node would have closed the connection
  std::size_t records = 0; ///< that it would have stored
  std::string broken{};    ///< a promise of the codec that did not hold; empty: none
};
/// @param frame without its size. The checksums of its record batches are corrected first.
[[nodiscard]] request_trial try_request(std::string_view frame);

/// A well-formed request of every API in its highest version, and a Produce for every codec.
[[nodiscard]] std::vector<std::string> request_seeds();
/// The record batch with its length and checksum corrected.
[[nodiscard]] std::string sealed(std::string batch);

} // namespace waybill::kafka::fuzz
