// What must hold for any filter on any message. libFuzzer and mutation_test.cpp share it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace waybill::test {

struct filter_trial {
  bool is_accepted = false;
  std::string broken{}; ///< the promise that does not hold; empty: all hold
};

/// @param input the filter, the key, and the headers `a`, `b` and `tag`, each ended by a zero byte;
///        then the header `amqp`. Parts at the end may be missing.
[[nodiscard]] filter_trial try_filter(std::string_view input);
/// Inputs with valid filters that use all of the language between them.
[[nodiscard]] std::vector<std::string> filter_seeds();

} // namespace waybill::test
