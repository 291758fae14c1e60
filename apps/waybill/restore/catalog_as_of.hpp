// The settings of a time between two of a backup's catalogs. Revisions say which changes came
// before that time. Where they cannot, the result is what deletes least and grants least.
// Source: docs/backup.md.
#pragma once

#include "actors/rules/backup/catalog.hpp"
#include "storage/model/types.hpp"

#include <vector>

namespace waybill::cli::restoring {

struct dated_catalog {
  catalog_records records;
  std::vector<std::string> doubts{}; ///< a sentence for each setting that may differ from then
};

/// @param before the last catalog that was read by then; may be empty
/// @param after the next one
[[nodiscard]] dated_catalog catalog_as_of(wall_time until, catalog_records before,
                                          const catalog_records& after);
/// Removes the tokens that were revoked at any time up to the latest catalog.
void remove_revoked_tokens(catalog_records& records, const catalog_records& latest);

} // namespace waybill::cli::restoring
