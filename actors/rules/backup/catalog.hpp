// The coordinator's records that a backup carries beside the logs. Pure.
// Source: docs/internals/archive.md.
#pragma once

#include "storage/model/error.hpp"

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace waybill {

/// Values by key, as the coordinator has them.
using catalog_records = std::map<std::string, std::string>;

/// The cluster's version, topics, users and banned nodes, AMQP's definitions, and Kafka's groups.
inline constexpr std::array<std::string_view, 5> catalog_prefixes{
    "cluster/", "topics/", "security/", "amqp/", "kafka/groups/"};
/// In a cluster's answer, each partition's key follows with its recorded epoch in decimal. These
/// are not stored: they show a leader that has been replaced and does not know it yet.
inline constexpr std::string_view recorded_epochs_prefix = "partitions/";
/// Of an encoded catalog, which travels in one answer.
inline constexpr std::size_t catalog_bytes_max = 48u << 20;

/// Leaves out the members of Kafka's groups, so that a rebalance does not change the catalog.
[[nodiscard]] std::string encode_catalog(const catalog_records& records);
/// @errors `damaged`
[[nodiscard]] result<catalog_records> decode_catalog(std::string_view bytes);

} // namespace waybill
