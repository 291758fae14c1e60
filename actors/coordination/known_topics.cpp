// Writes and reads the records of known topics in a node's store.
#include "actors/coordination/known_topics.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>

namespace waybill {

namespace {

constexpr std::string_view first_line = "1\n"; ///< a version, as the coordinator's records have one
constexpr std::string_view of_single_node = "coordinator/topics/";

std::string_view behind_version(std::string_view text) {
  return text.substr(std::min(text.size(), text.find('\n') + 1));
}

} // namespace

std::string known_topic_key(topic_id id) {
  return std::string{known_topic_prefix} + std::to_string(id.value);
}

/// The same on every standby, and at most 128 characters. Ids are random, so a part suffices.
std::string name_when_deleted(const known_topic& t) {
  return t.name.substr(0, 96) + ".deleted-" + std::to_string(t.record.id.value % 1'000'000'000);
}

std::string deleted_key(topic_id id) { return "deleted/" + std::to_string(id.value); }

std::string to_text(const known_topic& t) {
  return std::string{first_line} +
         nlohmann::json{{"name", t.name},
                        {"replicas", t.replicas},
                        {"nodes", t.nodes},
                        {"topic", nlohmann::json::parse(to_text(t.record))}}
             .dump();
}

result<known_topic> parse_known_topic(std::string_view text) {
  const auto damaged = [](const std::string& why) {
    return failure{ec::damaged, "a topic's record in the store cannot be read: " + why};
  };
  try {
    const auto from = nlohmann::json::parse(behind_version(text));
    const auto record = parse_topic_record(from.at("topic").dump());
    if (!record)
      return damaged(record.error().detail);
    return known_topic{from.at("name").get<std::string>(), *record,
                       from.value("replicas", std::uint32_t{0}),
                       from.value("nodes", std::set<std::string>{})};
  } catch (const nlohmann::json::exception& e) {
    return damaged(e.what());
  }
}

std::optional<known_topic> find_known_topic(const store& data, topic_id id) {
  const auto there = data.record(known_topic_key(id));
  auto known = there && *there ? parse_known_topic(**there) : failure{ec::not_found, {}};
  return known ? std::optional{*std::move(known)} : std::nullopt;
}

bool has_served_in_cluster(const store& data) {
  const auto kept = data.records(std::string{known_topic_prefix});
  return !kept || !kept->empty();
}

std::map<topic_id, known_topic> known_topics(const store& data) {
  std::map<topic_id, known_topic> all;
  if (const auto kept = data.records(std::string{of_single_node}))
    for (const auto& [key, text] : *kept)
      if (const auto record = parse_topic_record(behind_version(text)))
        all.insert_or_assign(record->id, known_topic{key.substr(of_single_node.size()), *record,
                                                     std::max(record->replicas, 1u)});
  if (const auto kept = data.records(std::string{known_topic_prefix}))
    for (const auto& [key, text] : *kept)
      if (auto known = parse_known_topic(text))
        all.insert_or_assign(known->record.id, *std::move(known));
  return all;
}

} // namespace waybill
