// The table of topic settings.
#include "net/kafka/rules/known_configs.hpp"

#include <array>

namespace waybill::kafka {

std::span<const known_config> known_topic_configs() {
  using enum config_type;
  constexpr std::string_view no_limit = "9223372036854775807";
  static constexpr auto all = std::to_array<known_config>(
      {{"cleanup.policy", list, "delete", "log.cleanup.policy"},
       {"compression.type", text, "producer", "compression.type"},
       {"delete.retention.ms", int64, "86400000", "log.cleaner.delete.retention.ms"},
       {"file.delete.delay.ms", int64, "60000", "log.segment.delete.delay.ms"},
       {"flush.messages", int64, "1", "log.flush.interval.messages"},
       {"flush.ms", int64, "0", "log.flush.interval.ms"},
       {"follower.replication.throttled.replicas", list, "", ""},
       {"index.interval.bytes", int32, "4096", "log.index.interval.bytes"},
       {"leader.replication.throttled.replicas", list, "", ""},
       {"local.retention.bytes", int64, "-2", "log.local.retention.bytes"},
       {"local.retention.ms", int64, "-2", "log.local.retention.ms"},
       {"max.compaction.lag.ms", int64, no_limit, "log.cleaner.max.compaction.lag.ms"},
       {"max.message.bytes", int32, "", "message.max.bytes"},
       {"message.downconversion.enable", boolean, "false", "log.message.downconversion.enable"},
       {"message.format.version", text, "3.0-IV1", "log.message.format.version"},
       {"message.timestamp.after.max.ms", int64, no_limit, "log.message.timestamp.after.max.ms"},
       {"message.timestamp.before.max.ms", int64, no_limit, "log.message.timestamp.before.max.ms"},
       {"message.timestamp.difference.max.ms", int64, no_limit,
        "log.message.timestamp.difference.max.ms"},
       {"message.timestamp.type", text, "CreateTime", "log.message.timestamp.type"},
       {"min.cleanable.dirty.ratio", fraction, "0.5", "log.cleaner.min.cleanable.ratio"},
       {"min.compaction.lag.ms", int64, "0", "log.cleaner.min.compaction.lag.ms"},
       {"min.insync.replicas", int32, "1", "min.insync.replicas"},
       {"preallocate", boolean, "false", "log.preallocate"},
       {"remote.storage.enable", boolean, "false", ""},
       {"retention.bytes", int64, "-1", "log.retention.bytes"},
       {"retention.ms", int64, "-1", "log.retention.ms"},
       {"segment.bytes", int32, "1073741824", "log.segment.bytes"},
       {"segment.index.bytes", int32, "10485760", "log.index.size.max.bytes"},
       {"segment.jitter.ms", int64, "0", "log.roll.jitter.ms"},
       {"segment.ms", int64, "604800000", "log.roll.ms"},
       {"unclean.leader.election.enable", boolean, "false", "unclean.leader.election.enable"}});
  return all;
}

} // namespace waybill::kafka
