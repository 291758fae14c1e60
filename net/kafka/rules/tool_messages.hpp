// DescribeLogDirs, DescribeProducers, and the requests about ACLs. After a read, the caller checks
// `reader::good`.
#pragma once

#include "net/kafka/rules/errors.hpp"
#include "storage/kafka/wire.hpp"

#include <compare>
#include <set>
#include <vector>

namespace waybill::kafka {

struct described_producer {
  std::int64_t id = 0;
  std::int32_t epoch = 0, last_sequence = 0;
  std::int64_t last_timestamp = 0;
};
struct described_partition {
  std::int32_t index = 0;
  error code = error::none;
  std::int64_t bytes = 0;
  std::vector<described_producer> producers{};
};
struct described_topic {
  std::string name;
  std::vector<described_partition> partitions{};
};
using described_topics = std::vector<described_topic>;

/// Both requests name partitions alike. None: all.
[[nodiscard]] std::optional<described_topics> read_named_partitions(reader& in);

struct log_directory {
  std::string path;
  std::int64_t total_bytes = -1, usable_bytes = -1;
  described_topics topics{};
};
void write_log_dirs(writer& out, const log_directory& directory);
void write_producers(writer& out, const described_topics& topics);

// The numbers of these three are on the wire.
enum class acl_resource : std::int8_t { any = 1, topic = 2, group = 3, cluster = 4 };
enum class acl_pattern : std::int8_t { any = 1, match = 2, literal = 3, prefixed = 4 };
enum class acl_operation : std::int8_t {
  any = 1,
  all = 2,
  read = 3,
  write = 4,
  create = 5,
  remove = 6,
  alter = 7,
  describe = 8,
  cluster_action = 9,
  describe_configs = 10,
  alter_configs = 11
};

/// It allows the operation from any host.
struct acl {
  acl_resource resource = acl_resource::topic;
  std::string name;
  acl_pattern pattern = acl_pattern::literal;
  std::string principal;
  acl_operation operation = acl_operation::all;
  friend auto operator<=>(const acl&, const acl&) = default;
};
/// @param pattern of a grant. Kafka has no other patterns than a prefix, so those stay as written.
[[nodiscard]] acl acl_of(const std::string& user, acl_operation operation, acl_resource resource,
                         const std::string& pattern);

/// Reads a filter of DescribeAcls, and answers with those that match it.
void answer_describe_acls(reader& in, writer& out, const status& outcome, const std::set<acl>& all);
/// Each item gets the same outcome.
void answer_create_acls(reader& in, writer& out, const status& outcome);
void answer_delete_acls(reader& in, writer& out, const status& outcome);

} // namespace waybill::kafka
