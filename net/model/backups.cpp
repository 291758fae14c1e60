// The tables of log shipping, and of what the cluster knows of its backups.
#include "net/model/backups.hpp"

#include "net/model/call_table.hpp"

#include <algorithm>

namespace waybill {

namespace {

std::string_view backup_kind(const backup_status& status) {
  return status.is_standby ? "standby" : "backup";
}
std::optional<milliseconds> noted_lag(const backup_status& status) {
  if (status.reached == wall_time{})
    return std::nullopt;
  return std::max(status.noted, status.reached) - status.reached;
}

} // namespace

WAYBILL_TABLE(partition_id, "", "",
              {WAYBILL_WIRE(topic, "topicId"), WAYBILL_WIRE(number, "partition")});
WAYBILL_TABLE(partition_ref, "", "", {WAYBILL_WIRE(topic, "topic"), WAYBILL_WIRE(id, ".")});

WAYBILL_TABLE(log_point, "", "",
              {
                  WAYBILL_WIRE(at, "end"),
                  WAYBILL_WIRE(next_offset, "nextOffset"),
                  WAYBILL_WIRE(stamped, "stamped"),
              });

WAYBILL_TABLE(log_slice, "", "",
              {
                  WAYBILL_WIRE(entries, "entries"),
                  WAYBILL_WIRE(count, "count"),
                  WAYBILL_WIRE(end, "."),
                  WAYBILL_WIRE(commit, "commit"),
                  WAYBILL_WIRE(diverged, "diverged"),
              });

WAYBILL_TABLE(state_request, "", "",
              {
                  WAYBILL_WIRE(after, "after"),
                  WAYBILL_WIRE(newer_than, "newerThan"),
                  WAYBILL_WIRE(snapshot, "snapshot"),
                  WAYBILL_WIRE(checkpoint_from, "checkpointFrom"),
                  WAYBILL_WIRE(letters_from, "lettersFrom"),
              });

WAYBILL_TABLE(state_slice, "", "",
              {
                  WAYBILL_WIRE(snapshot, "snapshot"),
                  WAYBILL_WIRE(checkpoint_bytes, "checkpointBytes"),
                  WAYBILL_WIRE(checkpoint, "checkpoint"),
                  WAYBILL_WIRE(letters, "letters"),
                  WAYBILL_WIRE(letter_count, "letterCount"),
                  WAYBILL_WIRE(is_last, "last"),
              });

WAYBILL_TABLE(backup_note, "", "",
              {
                  WAYBILL_WIRE(name, "name"),
                  WAYBILL_WIRE(is_standby, "standby"),
                  WAYBILL_WIRE(lag, "lagMs"),
                  WAYBILL_WIRE(late_after, "lateAfterMs"),
                  WAYBILL_WIRE(location, "location"),
                  WAYBILL_WIRE(diverged, "diverged"),
                  WAYBILL_WIRE(forget, "forget"),
              });

WAYBILL_TABLE(
    backup_status, "Backup", "A backup or a standby, as it has reported to the cluster",
    {
        WAYBILL_FIELD(name, "name", "name"),
        WAYBILL_WIRE(is_standby, "standby"),
        model::computed<backup_kind>("kind").one_of("backup standby"),
        WAYBILL_FIELD(since, "since", "since", "Its first report"),
        WAYBILL_FIELD(noted, "noted", "reported", "Its latest report"),
        WAYBILL_FIELD(reached, "reached", "reached",
                      "It has every message that was confirmed before; null if it is incomplete")
            .or_null(),
        model::computed<noted_lag>("lag_ms", "At its latest report").or_null(),
        WAYBILL_FIELD(late_after, "lateAfterMs", "late_after_ms", "0 means never"),
        WAYBILL_FIELD(is_late, "late", "late"),
        WAYBILL_FIELD(location, "location", "location", "Its host, and its newest file"),
        WAYBILL_FIELD(diverged, "diverged", "diverged", "Why it last had to start again"),
        WAYBILL_FIELD(diverged_at, "divergedAt", "diverged_at").or_null(),
    });

} // namespace waybill

namespace waybill::model {

WAYBILL_CALL(read_log_request, "readLog",
             {WAYBILL_WIRE(partition, "."), WAYBILL_WIRE(after, "after"),
              WAYBILL_WIRE(understands, "understands")});
WAYBILL_CALL(read_state_request, "readState",
             {WAYBILL_WIRE(partition, "."), WAYBILL_WIRE(read, "."),
              WAYBILL_WIRE(understands, "understands")});
WAYBILL_CALL(read_catalog_request, "readCatalog", {WAYBILL_WIRE(understands, "understands")});
WAYBILL_CALL(note_backup_request, "noteBackup", {WAYBILL_WIRE(note, ".")});
WAYBILL_METHOD(list_backups_request, "listBackups");

} // namespace waybill::model
