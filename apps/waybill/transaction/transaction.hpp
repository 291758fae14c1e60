// What the commands of `waybill transaction` share.
#pragma once

#include "apps/waybill/command.hpp"
#include "net/admin/transactions.hpp"

namespace waybill::cli {

/// Adds `check` to the command `transaction`.
void add_transaction_check_command(command_spec& transaction, context& c);

} // namespace waybill::cli
