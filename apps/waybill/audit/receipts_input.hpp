// Reads a file of receipts as people save it: with notes, quotes, CR LF, or as UTF-16.
#pragma once

#include <functional>
#include <string>
#include <string_view>

namespace waybill::cli {

/// Calls `take` with the text of each receipt.
/// @param path `-`: standard input
/// @param on_idle called while a pipe has nothing to read
/// @param on_progress gets the fraction of a regular file that has been read
/// @throws client_error
void read_receipts(const std::string& path, const std::function<void(std::string_view)>& take,
                   const std::function<void()>& on_idle = {},
                   const std::function<void(double)>& on_progress = {});

} // namespace waybill::cli
