// What the commands that purge or delete say about the trash.
#pragma once

#include "apps/waybill/command.hpp"
#include "net/admin/deletion.hpp"

namespace waybill::cli {

/// @throws client_error `version_unsupported`: the cluster is too old to have a trash
void expect_trash(client& cluster);

/// What will happen and whether it can be undone, on one line.
[[nodiscard]] std::string forecast_text(const admin::disposal_report& report);
/// Whether and how it can be undone, in whole lines; may be empty.
[[nodiscard]] std::string undo_text(const admin::disposal_report& report);
/// Prints the answer to a deletion, or to its dry run.
void print_deletion(const context& c, const admin::deletion_result& done);

} // namespace waybill::cli
