// A record is one line of `name=value;`, with its kind first. Values are escaped.
#include "storage/amqp/records.hpp"

#include "storage/amqp/arguments.hpp"
#include "storage/amqp/field_table.hpp"
#include "storage/model/entry.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <map>

namespace waybill::amqp {

namespace {

constexpr std::array<std::string_view, 3> stage_names{"creating", "ready", "deleting"};
constexpr std::string_view unsharded_prefix = "amqp/bindings/";
constexpr std::size_t shard_digits = 2;

class line_writer {
public:
  explicit line_writer(std::string_view kind) { text("kind", kind); }
  line_writer& text(std::string_view name, std::string_view value) {
    line_.append(name).push_back('=');
    for (const char each : escaped(value))
      line_ += each == ';' ? std::string{"%3b"} : std::string(1, each);
    line_.push_back(';');
    return *this;
  }
  line_writer& number(std::string_view name, std::uint64_t value) {
    return text(name, std::to_string(value));
  }
  /// The records of `/` name no host.
  line_writer& vhost(std::string_view name) {
    return name == default_vhost ? *this : text("vhost", name);
  }
  [[nodiscard]] const std::string& line() const { return line_; }

private:
  std::string line_;
};

/// What is missing reads as empty or zero.
class line_reader {
public:
  explicit line_reader(std::string_view line) {
    for (auto end = line.find(';'); end != std::string_view::npos; end = line.find(';')) {
      const auto equals = std::min(line.find('='), end);
      if (auto value = unescaped(line.substr(equals, end - equals)); value && equals < end)
        values_[line.substr(0, equals)] = value->substr(1);
      line.remove_prefix(end + 1);
    }
  }
  [[nodiscard]] std::string text(std::string_view name) const {
    const auto found = values_.find(name);
    return found == values_.end() ? std::string{} : found->second;
  }
  [[nodiscard]] std::uint64_t number(std::string_view name) const {
    const auto digits = text(name);
    std::uint64_t value = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), value);
    return value;
  }
  [[nodiscard]] bool flag(std::string_view name) const { return number(name) != 0; }
  [[nodiscard]] std::string vhost() const {
    return values_.contains("vhost") ? text("vhost") : std::string{default_vhost};
  }

private:
  std::map<std::string_view, std::string> values_;
};

any_record parse_exchange(const line_reader& in) {
  exchange_record found{in.text("name"),     entity_id{in.number("id")}, in.text("type"),
                        in.flag("durable"),  in.flag("auto-delete"),     in.flag("internal"),
                        in.text("arguments")};
  if (found.id == entity_id{} || read_terms(found))
    return {};
  found.redeclared = wall_time{milliseconds{in.number("redeclared")}};
  found.uses = in.number("uses");
  found.vhost = in.vhost();
  return found;
}

/// Pairs of numbers, each number followed by one other character.
std::vector<without_exchange> parse_before_exchanges(std::string_view text) {
  const auto next_number = [&text] {
    std::uint64_t number = 0;
    const auto* const end = std::from_chars(text.data(), text.data() + text.size(), number).ptr;
    text.remove_prefix(std::min(text.size(), static_cast<std::size_t>(end - text.data()) + 1));
    return number;
  };
  std::vector<without_exchange> all;
  while (!text.empty()) {
    const wall_time at{milliseconds{next_number()}};
    all.push_back({at, message_offset{next_number()}});
  }
  return all;
}

any_record parse_vhost(const line_reader& in) {
  vhost_record found{in.text("name"), entity_id{in.number("id")}};
  if (auto type = in.text("default-queue-type"); !type.empty())
    found.default_queue_type = std::move(type);
  return found;
}

any_record parse_queue(const line_reader& in) {
  const auto* const stage = std::ranges::find(stage_names, in.text("stage"));
  queue_record found{.name = in.text("name"),
                     .id = entity_id{in.number("id")},
                     .topic = in.text("topic"),
                     .topic_number = topic_id{in.number("topic-id")},
                     .stage = static_cast<queue_stage>(stage - stage_names.begin()),
                     .durable = in.flag("durable"),
                     .auto_delete = in.flag("auto-delete"),
                     .was_consumed = in.flag("consumed"),
                     .arguments = in.text("arguments"),
                     .vhost = in.vhost(),
                     .applied = in.text("applied"),
                     .owed_below = message_offset{in.number("owed-below")},
                     .restored = wall_time{milliseconds{in.number("restored")}},
                     .before_exchanges = parse_before_exchanges(in.text("before-exchanges")),
                     .is_abandoned = in.flag("abandoned"),
                     .deletion_cause = in.text("cause"),
                     .deleted_by = in.text("by"),
                     .needs_sharing = in.flag("needs-sharing")};
  if (!in.text("node").empty())
    found.owner = {in.text("node"), process_id{in.number("process")}, in.number("connection")};
  found.in_memory = found.owner && in.flag("memory");
  if (stage == stage_names.end() || !found.is_declared())
    return {};
  (void)read_terms(found); // an earlier release may have ignored an argument that is refused today
  return found;
}

any_record parse_policy(const line_reader& in) {
  const auto* const target = std::ranges::find(policy_target_names, in.text("apply-to"));
  policy_record found{.name = in.text("name"),
                      .id = entity_id{in.number("id")},
                      .vhost = in.vhost(),
                      .pattern = in.text("pattern"),
                      .target = static_cast<policy_target>(target - policy_target_names.begin()),
                      .definition = in.text("arguments")};
  if (in.text("rules") != "rabbitmq")
    found.rules = policy_rules::release_0_2;
  found.revision = in.number("revision");
  const auto digits = in.text("priority");
  std::from_chars(digits.data(), digits.data() + digits.size(), found.priority);
  if (target == policy_target_names.end() || found.id == entity_id{})
    return {};
  return found;
}

/// No digest has a dash, so no name in `/` has the key of a name in another host.
std::string scoped_key(std::string_view folder, scoped_name which) {
  const auto host = which.first == default_vhost ? std::string{} : digest_text(which.first) + "-";
  return std::string{record_prefix}.append(folder) + host + digest_text(which.second);
}

} // namespace

std::string vhost_key(std::string_view name) {
  return std::string{record_prefix} + "vhosts/" + digest_text(name);
}

std::string policy_key(std::string_view vhost, std::string_view name) {
  return scoped_key("policies/", {vhost, name});
}

std::string exchange_key(std::string_view vhost, std::string_view name) {
  return scoped_key("exchanges/", {vhost, name});
}

std::string queue_key(std::string_view vhost, std::string_view name) {
  return scoped_key("queues/", {vhost, name});
}

std::string key_of(const binding_record& what) {
  std::string bytes;
  wire_writer{bytes}
      .u64(what.source.value)
      .u64(what.destination.value)
      .short_text(what.routing_key)
      .bytes(canonical_table(what.arguments));
  return std::string{unsharded_prefix} + digest_text(bytes);
}

std::string sharded_key_of(const binding_record& what) {
  const auto digest = key_of(what).substr(unsharded_prefix.size());
  return std::string{sharded_prefix} + digest.substr(0, shard_digits) + "/" + digest;
}

bool is_binding_key(std::string_view key) {
  return key.starts_with(unsharded_prefix) || key.starts_with(sharded_prefix);
}

entity_id binding_id(wall_time now, entity_id noise) {
  constexpr int noise_bits = 20;
  return entity_id{static_cast<std::uint64_t>(now.time_since_epoch().count()) << noise_bits |
                   noise.value % (1u << noise_bits)};
}

entity_id identity_of(const any_record& what) {
  constexpr int below_ids = 6; // bits
  if (const auto* const exchange = std::get_if<exchange_record>(&what))
    return exchange->id;
  if (const auto* const queue = std::get_if<queue_record>(&what))
    return queue->id;
  if (const auto* const host = std::get_if<vhost_record>(&what))
    return host->id;
  if (const auto* const policy = std::get_if<policy_record>(&what))
    return policy->id;
  const auto* const binding = std::get_if<binding_record>(&what);
  if (!binding || binding->id != entity_id{})
    return binding ? binding->id : entity_id{};
  return entity_id{hash_of(key_of(*binding)).low >> below_ids | 1u};
}

std::string to_text(const vhost_record& what) {
  line_writer to{"vhost"};
  to.text("name", what.name).number("id", what.id.value);
  if (what.default_queue_type != "classic")
    to.text("default-queue-type", what.default_queue_type);
  return to.line();
}

std::string to_text(const policy_record& what) {
  line_writer to{"policy"};
  to.vhost(what.vhost)
      .text("name", what.name)
      .number("id", what.id.value)
      .text("pattern", what.pattern)
      .text("apply-to", policy_target_names[static_cast<std::size_t>(what.target)])
      .text("priority", std::to_string(what.priority));
  if (what.rules == policy_rules::rabbitmq)
    to.text("rules", "rabbitmq");
  return to.text("arguments", what.definition).line();
}

std::string to_text(const exchange_record& what) {
  line_writer to{"exchange"};
  to.vhost(what.vhost)
      .text("name", what.name)
      .number("id", what.id.value)
      .text("type", what.type)
      .number("durable", what.durable)
      .number("auto-delete", what.auto_delete)
      .number("internal", what.internal);
  if (what.uses > 0)
    to.number("redeclared", static_cast<std::uint64_t>(what.redeclared.time_since_epoch().count()))
        .number("uses", what.uses);
  return to.text("arguments", what.arguments).line();
}

std::string to_text(const queue_record& what) {
  line_writer to{"queue"};
  to.vhost(what.vhost)
      .text("name", what.name)
      .number("id", what.id.value)
      .text("topic", what.topic)
      .number("topic-id", what.topic_number.value)
      .text("stage", stage_names[static_cast<std::size_t>(what.stage)])
      .number("durable", what.durable)
      .number("auto-delete", what.auto_delete)
      .number("consumed", what.was_consumed);
  if (!what.applied.empty())
    to.text("applied", what.applied);
  if (what.owed_below != message_offset{})
    to.number("owed-below", what.owed_below.value);
  if (what.restored != wall_time{})
    to.number("restored", static_cast<std::uint64_t>(what.restored.time_since_epoch().count()));
  std::string times;
  for (const auto& [at, owed_below] : what.before_exchanges)
    times += std::to_string(at.time_since_epoch().count()) + ":" +
             std::to_string(owed_below.value) + ",";
  if (!times.empty())
    to.text("before-exchanges", times);
  if (what.is_abandoned)
    to.number("abandoned", 1);
  if (what.stage == queue_stage::deleting && !what.deletion_cause.empty())
    to.text("cause", what.deletion_cause).text("by", what.deleted_by);
  if (what.needs_sharing)
    to.number("needs-sharing", 1);
  if (what.in_memory)
    to.number("memory", 1);
  if (what.owner)
    to.text("node", what.owner->node)
        .number("process", what.owner->process.value)
        .number("connection", what.owner->connection);
  return to.text("arguments", what.arguments).line();
}

std::string to_text(const binding_record& what) {
  line_writer to{"binding"};
  to.number("source", what.source.value)
      .number("destination", what.destination.value)
      .text("key", what.routing_key);
  if (what.id != entity_id{})
    to.number("id", what.id.value);
  return to.text("arguments", what.arguments).line();
}

any_record parse_record(std::string_view text) {
  const line_reader in{text};
  const auto kind = in.text("kind");
  if (!is_table(in.text("arguments")))
    return {};
  if (kind == "exchange")
    return parse_exchange(in);
  if (kind == "queue")
    return parse_queue(in);
  if (kind == "policy")
    return parse_policy(in);
  if (kind == "vhost")
    return parse_vhost(in);
  if (kind != "binding")
    return {};
  return binding_record{entity_id{in.number("source")}, entity_id{in.number("destination")},
                        in.text("key"), in.text("arguments"), entity_id{in.number("id")}};
}

} // namespace waybill::amqp
