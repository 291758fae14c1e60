// Small files that hold certificates, keys and secrets.
#pragma once

#include "storage/model/error.hpp"

#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>

namespace waybill::tls {

/// Who may read a file; the numbers are its mode.
enum class readers : std::uint16_t { owner = 0600, group = 0640, all = 0644 };

/// A whole file of 1 MiB at the most.
/// @errors `not_found`; `not_allowed`: it cannot be read; each names the file
[[nodiscard]] result<std::string> read_public_file(const std::filesystem::path& file);
/// Likewise. @errors also `not_allowed`: users beyond its owner and its group can read or write it
[[nodiscard]] result<std::string> read_private_file(const std::filesystem::path& file);
/// The single line of such a file, without its line end and any mark that editors put first.
/// @errors also `bad_argument`: the file has no line, or several
[[nodiscard]] result<std::string> read_secret_file(const std::filesystem::path& file);
/// Writes the file wholly or not at all, and syncs. @errors `not_allowed`, with the file and the
/// reason
[[nodiscard]] result<void> write_file(const std::filesystem::path& file, std::string_view text,
                                      readers who);

} // namespace waybill::tls
