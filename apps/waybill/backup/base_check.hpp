// Checks one base without a cluster: every byte against its checksum, every partition's chain, and
// the audit's equations on each partition's newest state. Source: docs/backup.md.
#pragma once

#include "actors/rules/backup/archived_receipts.hpp"
#include "apps/waybill/backup/archive_reader.hpp"

namespace waybill::cli {

struct base_findings {
  std::vector<std::string> faults{}; ///< each names its file or its partition
  std::uint64_t messages = 0;
  std::uint64_t audited = 0; ///< partitions that have a state
};

/// Reads the base once. A damaged section is one fault, and the rest is still checked.
/// @param name of the base, for `receipts`
/// @param on_read gets the size of each section, and may end the check with an error
[[nodiscard]] result<base_findings>
check_base(base_reader& base, std::string_view name, archived_receipts& receipts,
           const std::function<result<void>(std::size_t bytes)>& on_read);

} // namespace waybill::cli
