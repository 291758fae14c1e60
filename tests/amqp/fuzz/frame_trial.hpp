// What the fuzzer and the tests do with any bytes: all that a node reads of a client's input.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace waybill::test {

struct frame_trial {
  std::size_t frames = 0;  ///< that were cut out and understood
  bool is_refused = false; ///< a node would have closed the connection
  std::string broken{};    ///< a promise of the codec that did not hold; empty: none
};
[[nodiscard]] frame_trial try_frames(std::string_view input);

/// Well-formed inputs with every method and every type of field: the fuzzer's seeds.
[[nodiscard]] std::vector<std::string> frame_seeds();

} // namespace waybill::test
