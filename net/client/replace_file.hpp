// Replaces a file as a whole: a crash or a power cut at any moment leaves the old one or the new
// one.
#pragma once

#include "storage/model/error.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cstdio>
#include <functional>
#include <string>
#include <string_view>

namespace waybill::client_parts {

/// The system calls that replacing needs, `errno` included. A test puts its own disk behind them,
/// to cut the power after each call.
struct file_calls {
  std::function<int(const char* path, int flags)> open = [](const char* path, int flags) {
    return ::open(path, flags, 0644);
  };
  std::function<ssize_t(int file, const void* bytes, std::size_t count)> write = ::write;
  std::function<int(int file)> fsync = ::fsync;
  std::function<int(int file)> close = ::close;
  std::function<int(const char* from, const char* to)> rename = ::rename;
};

/// Writes through `PATH.new`, so one caller at a time. After success the new file is durable.
/// @errors `not_found`: the file cannot be written; the old or the new file is there
[[nodiscard]] result<void> replace_file(const std::string& path, std::string_view bytes,
                                        const file_calls& calls = {});

} // namespace waybill::client_parts
