// Small files that are read and replaced as a whole, and who may read files and directories.
#pragma once

#include "storage/model/error.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <functional>
#include <string>
#include <string_view>

namespace waybill::tls {

/// Who may read a file; the numbers are its mode.
enum class readers : std::uint16_t { owner = 0600, group = 0640, all = 0644, by_umask = 0666 };

/// The system calls of `write_file`, `errno` included. A test puts its own disk behind them, to cut
/// the power after each call.
struct file_calls {
  std::function<int(const char* path, int flags, mode_t mode)> open =
      [](const char* path, int flags, mode_t mode) { return ::open(path, flags, mode); };
  std::function<ssize_t(int file, const void* bytes, std::size_t count)> write = ::write;
  std::function<int(int file)> fsync = ::fsync;
  std::function<int(int file)> close = ::close;
  std::function<int(const char* from, const char* to)> rename = ::rename;
  std::function<int(const char* path)> unlink = ::unlink;
};

/// A whole file of 1 MiB at the most.
/// @errors `not_found`; `not_allowed`: it cannot be read; each names the file
[[nodiscard]] result<std::string> read_public_file(const std::filesystem::path& file);
/// Likewise. @errors also `not_allowed`: users beyond its owner and its group can read or write it
[[nodiscard]] result<std::string> read_private_file(const std::filesystem::path& file);
/// The single line of such a file, without its line end and any mark that editors put first.
/// @errors also `bad_argument`: the file has no line, or several
[[nodiscard]] result<std::string> read_secret_file(const std::filesystem::path& file);
/// Replaces the file: a crash or a power cut leaves the old one or the new one, and after success
/// the new one is durable. Writes through `FILE.new`, so of two callers at a time one may fail.
/// @errors `not_allowed`, with the file and the reason
[[nodiscard]] result<void> write_file(const std::filesystem::path& file, std::string_view text,
                                      readers who, const file_calls& calls = {});
/// Closes an existing directory to everybody but its owner. If it is somebody else's, as the root
/// of a volume may be, its entries are closed instead.
/// @errors `not_allowed`: something stays readable, which the sentence names
[[nodiscard]] result<void> make_private(const std::filesystem::path& directory);

} // namespace waybill::tls
