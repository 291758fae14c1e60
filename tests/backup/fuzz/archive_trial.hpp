// What the fuzzer and the tests do with any bytes: all that a reader does with a file of an
// archive.
#pragma once

#include "storage/model/entry.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace waybill::test {

enum class checksums : std::uint8_t {
  checked,
  repaired ///< as by someone who forges a file, so that the parsers behind them are reached
};

struct archive_trial {
  bool is_accepted = false;
  std::string broken{}; ///< a promise of the reader that did not hold; empty: none
};
[[nodiscard]] archive_trial try_archive_file(std::string bytes, checksums how);

/// A chain of entries of one partition from index 1, with one message each.
[[nodiscard]] std::vector<entry> chain_of(std::size_t count, std::string_view body);
/// A well-formed file with every kind of section.
[[nodiscard]] std::string archive_seed();

} // namespace waybill::test
