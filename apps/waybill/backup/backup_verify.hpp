// `waybill backup verify`: checks every base of an archive, and answers for each receipt.
#pragma once

#include "apps/waybill/command.hpp"

namespace waybill::cli {

struct backup_verify_options {
  std::string directory;
  std::string receipts; ///< a file, or `-`; empty: none
  bool quiet = false;
};

/// @throws client_error
[[nodiscard]] status verify_backup(context& c, const backup_verify_options& options);

} // namespace waybill::cli
