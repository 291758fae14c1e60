// The calls of backups and standbys, which net/waybill.capnp documents. Not installed.
#pragma once

#include "net/model/request.hpp"
#include "net/model/table.hpp"
#include "storage/model/shipping.hpp"

#include <vector>

namespace waybill {

WAYBILL_HAS_TABLE(backup_status);

} // namespace waybill

namespace waybill::model {

struct read_log_request {
  WAYBILL_ANSWERED_BY(log_slice);
  partition_ref partition;
  log_position after;
  std::uint32_t understands = 0; ///< the highest cluster version; 0: the caller is of release 0.3.0
};
struct read_state_request {
  WAYBILL_ANSWERED_BY(state_slice);
  partition_ref partition;
  state_request read;
  std::uint32_t understands = 0;
};
struct read_catalog_request {
  WAYBILL_ANSWERED_BY(shared_bytes);
  std::uint32_t understands = 0;
};
struct note_backup_request {
  WAYBILL_ANSWERED_BY(none);
  backup_note note;
};
struct list_backups_request {
  WAYBILL_ANSWERED_BY(std::vector<backup_status>);
};

} // namespace waybill::model
