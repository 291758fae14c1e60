// The file of receipts of a resumable publish. An earlier run's receipts are kept and continued.
#pragma once

#include "storage/model/error.hpp"

#include <cstdint>
#include <string>

namespace waybill::cli {

/// Keeps the whole receipts that follow without a gap from the first line on, and cuts the rest.
/// The cut removes a torn line, and the marks of lines without a receipt, which are tried again.
/// @returns how many receipts the file holds; 0 if it does not exist
/// @errors `bad_argument`: the file holds something else, or receipts of another topic, and stays
///   unchanged. `not_found`: the file cannot be read or cut
[[nodiscard]] result<std::uint64_t> keep_receipts(const std::string& path,
                                                  const std::string& topic);

} // namespace waybill::cli
