// The bytes of a checkpoint's transactions. For the codecs of records alone.
#pragma once

#include "storage/model/flat_message.hpp"
#include "storage/model/transactions.hpp"

namespace waybill::detail {

void put(format::Transactions::Builder out, const transactions_snapshot& from);
transactions_snapshot take(format::Transactions::Reader in);

} // namespace waybill::detail
