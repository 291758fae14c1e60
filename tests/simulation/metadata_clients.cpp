// Each change reads the coordinator's record and writes over it, as the product's writers do.
#include "metadata_clients.hpp"

#include "storage/amqp/records.hpp"
#include "storage/kafka/broker_table.hpp"
#include "storage/kafka/group_state.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>

namespace waybill::simulation {

namespace {

using std::chrono::milliseconds;

constexpr const char* user_key = "security/users/ann";

void promise(bool is_kept, const std::string& what) {
  if (!is_kept)
    throw broken_metadata_promise{what};
}

} // namespace

std::uint64_t metadata_clients::now_at(std::size_t node) const {
  return static_cast<std::uint64_t>(world_.clock_of(node).time_since_epoch().count());
}

std::string metadata_clients::write(std::size_t node, const std::string& key, std::string text) {
  const auto& replica = world_.at(node).records();
  if (const auto* const row = replica.row_of(key);
      how_.stamps_by_clock && row && row->stamp && !text.empty())
    text = row->stamp(text, now_at(node));
  else if (how_.has_revisions)
    text = replica.stamped(key, text, world_.clock_of(node));
  world_.put(key, text);
  if (!how_.answers_early)
    world_.take_written(node, key, text);
  return text;
}

bool metadata_clients::await_marker(std::size_t node) {
  world_.step(node); // one that has begun before may not have the change
  return world_.step(node) && world_.at(node).is_marked();
}

std::optional<std::string> metadata_clients::any_key(std::string_view prefix) {
  std::vector<std::string> keys;
  for (const auto& [key, record] : world_.coordinator())
    if (key.starts_with(prefix) && !key.starts_with(metadata::marker_prefix))
      keys.push_back(key);
  return keys.empty() ? std::nullopt : std::optional{keys[draw(keys.size())]};
}

std::string metadata_clients::change(std::size_t node) {
  if (how_.has_trash && draw(3) > 0)
    return use_trash(node);
  using change_of = std::string (metadata_clients::*)(std::size_t);
  constexpr std::array<change_of, 12> changes{
      &metadata_clients::create_topic,  &metadata_clients::change_topic,
      &metadata_clients::change_topic,  &metadata_clients::change_topic,
      &metadata_clients::change_user,   &metadata_clients::change_user,
      &metadata_clients::enter_broker,  &metadata_clients::raise_version,
      &metadata_clients::create_object, &metadata_clients::create_object,
      &metadata_clients::change_object, &metadata_clients::change_object};
  return (this->*changes.at(draw(changes.size())))(node);
}

// ---- Topics -------------------------------------------------------------------------------------

void metadata_clients::write_topic(std::size_t node, const std::string& key,
                                   const topic_record& record) {
  const auto written = *parse_topic_record(write(node, key, to_text(record)));
  auto& fate = topics_[record.id];
  topics_by_key_[key].insert(record.id);
  fate.is_deleted = fate.is_deleted || record.deleted;
  if (fate.revisions.empty() || written.renames >= fate.last.renames) {
    const auto before = fate.last.retention;
    fate.key = key;
    fate.last = written;
    if (!how_.has_revisions && !fate.revisions.empty() && !await_marker(node))
      fate.last.retention.age = std::min(before.age, written.retention.age);
  }
  fate.revisions.push_back(written.revision);
}

std::string metadata_clients::create_topic(std::size_t node) {
  const auto key = topic_key(std::string(1, static_cast<char>('a' + draw(3))));
  if (!world_.recorded(key).empty() || !world_.seen_by(node, key).empty())
    return {};
  write_topic(node, key,
              {.id = topic_id{++ids_},
               .partitions = 1,
               .created = world_.clock_of(node),
               .retention = {.age = milliseconds{1 + draw(9)}}});
  return "a topic is created";
}

/// A deletion or a rename may stop before its last writes.
void metadata_clients::delete_topic(std::size_t node, const std::string& key, topic_record record) {
  record.deleted = true;
  write_topic(node, key, record);
  if (draw(4) > 0) {
    world_.put(metadata::evidence_key({record.id.value}), "name");
    world_.put(key, {});
  }
}

void metadata_clients::rename_topic(std::size_t node, const std::string& key, topic_record record) {
  write_topic(node, key, record);
  const auto name = std::exchange(record.next_name, {});
  ++record.renames;
  if (!is_trash_topic_name(name))
    record.deletion.reset();
  write_topic(node, topic_key(name), record);
  if (draw(4) > 0)
    world_.put(key, {});
}

std::string metadata_clients::change_topic(std::size_t node) {
  const auto key = any_key(topic_prefix);
  if (!key)
    return {};
  auto record = *parse_topic_record(world_.recorded(*key));
  if (!record.next_name.empty()) // as in `topic_desk::change_record`
    return {};
  if (how_.has_trash && !record.deleted && !knows(node, *key, record.id))
    return {};
  const auto what = draw(6);
  if (record.deleted || what == 0) {
    delete_topic(node, *key, record);
    return "a topic is deleted";
  }
  if (what == 1 && how_.has_revisions && !how_.has_trash) {
    record.next_name = ".trash-" + std::to_string(++ids_);
    rename_topic(node, *key, record);
    return "a topic is renamed";
  }
  record.retention.age = milliseconds{1 + draw(9)};
  write_topic(node, *key, record);
  return "a topic's retention is changed";
}

// ---- Records that are never removed -------------------------------------------------------------

std::string metadata_clients::change_user(std::size_t node) {
  using nlohmann::json;
  world_.flush(node);
  const auto known = world_.seen_by(node, user_key);
  auto user = known.empty() ? json{{"tokens", json::array()}} : json::parse(known);
  auto& tokens = user["tokens"];
  const bool revokes = !tokens.empty() && draw(2) == 0;
  if (revokes) {
    revoked_.insert(tokens.front()["id"].get<std::string>());
    user["revoked"].push_back(tokens.front()["id"]);
    tokens.erase(0);
  } else {
    tokens.push_back({{"id", "token-" + std::to_string(++ids_)}});
  }
  const auto serial = std::max(metadata::serial_of(known) + 1, now_at(node));
  serial_ = std::max(serial_, serial);
  user["serial"] = serial;
  write(node, user_key, user.dump());
  return revokes ? "a token is revoked" : "a token is made";
}

std::string metadata_clients::enter_broker(std::size_t node) {
  const std::string key{kafka::broker_table_key};
  auto table = kafka::parse_broker_table(world_.recorded(key));
  if (table.cluster_id.empty())
    table = {"cluster-" + std::to_string(++ids_), world_.clock_of(node)};
  kafka::enter_broker(table, {.node = std::to_string(node)});
  brokers_.insert(std::to_string(node));
  write(node, key, kafka::table_text(table));
  return "a broker enters";
}

std::string metadata_clients::raise_version(std::size_t node) {
  const std::string key{version_key};
  auto record = *parse_version_record(world_.recorded(key));
  version_ = std::max(version_, ++record.version);
  write(node, key, to_text(record));
  return "the version is raised";
}

void metadata_clients::set_membership(std::size_t node, std::size_t of, membership state) {
  const auto key = std::string{metadata::member_prefix} + std::to_string(of);
  const auto last = parse_membership_record(world_.recorded(key));
  const membership_record next{state, std::max(now_at(node), last ? last->revision + 1 : 0)};
  members_[key] = write(node, key, to_text(next));
}

// ---- Records whose absence is a deletion --------------------------------------------------------

void metadata_clients::write_object(std::size_t node, const std::string& key,
                                    const std::string& text) {
  const bool was_deleted = objects_.contains(key) && objects_[key].text.empty();
  const auto id = metadata::facts_of(key, text.empty() ? world_.recorded(key) : text).id;
  const auto written = write(node, key, text);
  // A change of what is deleted elsewhere, or of a record without revisions, may go either way.
  const bool is_ordered = text.empty() || !objects_.contains(key) || how_.has_revisions;
  objects_[key] = {written, await_marker(node) && is_ordered && (text.empty() || !was_deleted), id};
}

std::string metadata_clients::create_object(std::size_t node) {
  if (!world_.at(node).status().is_in_step)
    return {};
  const amqp::entity_id id{++ids_};
  const auto name = "n" + std::to_string(id.value);
  const auto now = world_.clock_of(node);
  switch (draw(4)) {
  case 0:
    write_object(node, amqp::vhost_key(name), to_text(amqp::vhost_record{name, id}));
    return "a virtual host is created";
  case 1: {
    const amqp::binding_record binding{{1}, {2}, name, {}, amqp::binding_id(now, id)};
    write_object(node, amqp::key_of(binding), to_text(binding));
    return "a binding is created";
  }
  case 2:
    write_object(node, kafka::group_key_of(name), kafka::encode_group({name}));
    return "a Kafka group is created";
  default:
    write_object(node, std::string{backup_prefix} + name,
                 to_text(backup_status{.name = name, .since = now, .noted = now}));
    return "a backup reports";
  }
}

std::string metadata_clients::change_object(std::size_t node) {
  constexpr std::array prefixes{amqp::record_prefix, amqp::record_prefix, kafka::group_prefix,
                                backup_prefix};
  world_.flush(node);
  const auto key = any_key(prefixes.at(draw(prefixes.size())));
  if (!key || !world_.at(node).status().is_in_step)
    return {};
  auto record = amqp::parse_record(world_.recorded(*key));
  if (auto* const host = std::get_if<amqp::vhost_record>(&record); host && draw(2) == 0) {
    host->default_queue_type = "type-" + std::to_string(++ids_);
    write_object(node, *key, to_text(*host));
    return "a virtual host is changed";
  }
  write_object(node, *key, {});
  return "a record is deleted";
}

// ---- Promises -----------------------------------------------------------------------------------

void metadata_clients::forget_unwitnessed(const std::vector<std::size_t>& active) {
  const auto has_witness = [&](metadata::object_id id) {
    const auto name = std::string{metadata::replica::store_prefix} + metadata::evidence_key(id);
    return std::ranges::any_of(
        active, [&](std::size_t node) { return world_.disk_of(node).contains(name); });
  };
  for (auto& [id, fate] : topics_)
    fate.is_forgotten = fate.is_forgotten || (fate.is_deleted && !has_witness({id.value}));
  for (auto& [key, fate] : objects_)
    fate.is_certain = fate.is_certain && (!fate.text.empty() || has_witness(fate.id));
}

bool metadata_clients::is_stored_by_most(const topic_fate& fate,
                                         const std::vector<std::size_t>& active) const {
  const auto has_it = [&, key = "metadata/" + fate.key,
                       revision = std::to_string(fate.last.revision)](std::size_t each) {
    const auto line = world_.disk_of(each).find(key);
    return line != world_.disk_of(each).end() &&
           line->second.find("revision\\\":" + revision) != std::string::npos;
  };
  return 2 * static_cast<std::size_t>(std::ranges::count_if(active, has_it)) > active.size();
}

void metadata_clients::check_discards(std::size_t node,
                                      const std::vector<std::size_t>& active) const {
  for (const auto& [id, fate] : topics_) {
    const auto seen = world_.seen_by(node, fate.key);
    const auto wanted = "\"revision\":" + std::to_string(fate.last.revision);
    if (!how_.has_revisions || fate.is_deleted || seen.find(wanted) != std::string::npos ||
        seen.find("\"id\":" + std::to_string(id.value) + ",") == std::string::npos)
      continue;
    promise(!is_stored_by_most(fate, active),
            "node " + std::to_string(node) + " may discard by an outdated revision of " + fate.key);
  }
}

void metadata_clients::check_topic(const topic_fate& fate) const {
  const auto name = "topic " + std::to_string(fate.last.id.value) + " at " + fate.key;
  for (const auto& [key, record] : world_.coordinator())
    if (const auto found =
            key.starts_with(topic_prefix) ? parse_topic_record(record.text) : failure{};
        found && found->id == fate.last.id)
      promise(found->deleted ||
                  (!fate.is_deleted && (key == fate.key || topics_by_key_.at(fate.key).size() > 1)),
              std::string{name}.append(" is back under ").append(key));
  if (fate.is_deleted)
    return;
  promise(world_.recorded(metadata::evidence_key({fate.last.id.value})).empty(),
          name + " counts as deleted");
  const auto found = parse_topic_record(world_.recorded(fate.key));
  if (!found || found->id != fate.last.id) { // one that has lost its name awaits adoption
    promise(topics_by_key_.at(fate.key).size() > 1, name + " is lost");
    return;
  }
  promise(how_.has_revisions ? found->retention == fate.last.retention
                             : found->retention.age >= fate.last.retention.age,
          name + " has an outdated retention");
}

void metadata_clients::check_outcome(const std::vector<std::size_t>& active) const {
  for (const auto& [id, fate] : topics_)
    if (!fate.is_forgotten)
      check_topic(fate);
  for (const auto& [key, fate] : objects_)
    promise(!fate.is_certain || world_.recorded(key) == fate.text,
            key + (fate.text.empty() ? " is back" : " is lost or outdated"));
  const auto user = world_.recorded(user_key);
  promise(metadata::serial_of(user) >= serial_, "the user is outdated");
  for (const auto& token : revoked_)
    promise(user.find("\"id\":\"" + token + "\"") == std::string::npos, token + " is back");
  promise(version_ == 0 ||
              parse_version_record(world_.recorded(std::string{version_key}))->version == version_,
          "the version has fallen");
  const auto table =
      kafka::parse_broker_table(world_.recorded(std::string{kafka::broker_table_key}));
  for (const auto& node : brokers_)
    promise(table.find(node) != nullptr, "broker " + node + " is lost");
  for (const auto& [key, text] : members_)
    promise(world_.recorded(key) == text, key + " is outdated");
  for (const auto node : active)
    for (const auto& [key, record] : world_.coordinator())
      promise(key.starts_with(metadata::marker_prefix) ||
                  key.starts_with(metadata::evidence_prefix) ||
                  world_.seen_by(node, key) == record.text,
              "node " + std::to_string(node) + " goes by another " + key);
}

} // namespace waybill::simulation
