// The bytes of a checkpoint's growth and compaction. For the codecs of records alone.
#pragma once

#include "storage/model/records_leaves.hpp"

namespace waybill::detail {

void put_layout(format::PartitionState::Builder out, const partition_snapshot& from);
growth_state take_growth(format::Growth::Reader in);
compaction_state take_compaction(format::Compaction::Reader in);

} // namespace waybill::detail
