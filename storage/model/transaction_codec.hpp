// The bytes of a checkpoint's transactions. For the codecs of records alone.
#pragma once

#include "storage/model/flat_message.hpp"
#include "storage/model/transactions.hpp"

namespace waybill::detail {

void put(format::Transactions::Builder out, const transactions_snapshot& from);
transactions_snapshot take(format::Transactions::Reader in);

void put_steps(format::DecisionRecord::Builder out, const std::vector<transaction_step>& steps);
std::vector<transaction_step> take_steps(format::DecisionRecord::Reader in);
void put(format::TransactionParts::Builder out, const parts_snapshot& from);
parts_snapshot take(format::TransactionParts::Reader in);
void put(format::TransactionHome::Builder out, const home_snapshot& from);
home_snapshot take(format::TransactionHome::Reader in);

} // namespace waybill::detail
