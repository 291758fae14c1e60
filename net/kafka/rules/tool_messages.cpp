// The fields of the tools' requests, by version.
#include "net/kafka/rules/tool_messages.hpp"

#include <map>
#include <tuple>

namespace waybill::kafka {

namespace {

constexpr std::int8_t permission_any = 1, permission_allow = 3;

/// A filter and an ACL to create have the same fields. What is absent matches anything.
struct acl_filter {
  acl_resource resource = acl_resource::any;
  std::optional<std::string_view> name;
  acl_pattern pattern = acl_pattern::literal;
  std::optional<std::string_view> principal, host;
  acl_operation operation = acl_operation::any;
  std::int8_t permission = permission_any;

  [[nodiscard]] bool matches_name(const acl& each) const {
    if (pattern != acl_pattern::match)
      return (pattern == acl_pattern::any || pattern == each.pattern) &&
             name.value_or(each.name) == each.name;
    return !name ||
           (each.pattern == acl_pattern::prefixed ? name->starts_with(each.name)
                                                  : each.name == *name || each.name == "*");
  }
  [[nodiscard]] bool matches(const acl& each) const {
    return (resource == acl_resource::any || resource == each.resource) && matches_name(each) &&
           principal.value_or(each.principal) == each.principal && host.value_or("*") == "*" &&
           (operation == acl_operation::any || operation == each.operation) &&
           (permission == permission_any || permission == permission_allow);
  }
};

acl_filter read_filter(reader& in) {
  acl_filter filter;
  filter.resource = acl_resource{in.int8()};
  filter.name = in.nullable_text();
  if (in.version() >= 1)
    filter.pattern = acl_pattern{in.int8()};
  filter.principal = in.nullable_text();
  filter.host = in.nullable_text();
  filter.operation = acl_operation{in.int8()};
  filter.permission = in.int8();
  in.end_struct();
  return filter;
}

/// The response to a change of ACLs. `end_result` writes what a result has after its error.
void answer_each_filter(reader& in, writer& out, const status& outcome,
                        void (*end_result)(writer&)) {
  const auto count = in.count();
  for (auto left = count; left > 0 && in.good(); --left)
    read_filter(in);
  in.end_struct();
  out.int32(0); // throttle time
  out.count(count);
  for (auto left = count; left > 0; --left) {
    out.code(outcome.code);
    out.text_or_null(outcome.message);
    end_result(out);
  }
  out.end_struct();
}

} // namespace

std::optional<described_topics> read_named_partitions(reader& in) {
  const auto count = in.nullable_count();
  described_topics topics;
  for (auto left = count.value_or(0); left > 0 && in.good(); --left) {
    topics.push_back({in.topic()});
    for (auto partitions = in.count(); partitions > 0 && in.good(); --partitions)
      topics.back().partitions.push_back({in.int32()});
    in.end_struct();
  }
  in.end_struct();
  return count ? std::optional{std::move(topics)} : std::nullopt;
}

void write_log_dirs(writer& out, const log_directory& directory) {
  out.int32(0); // throttle time
  if (out.version() >= 3)
    out.code(error::none);
  out.count(1);
  out.code(error::none);
  out.text(directory.path);
  write_topics(out, directory.topics, [](writer& to, const described_partition& partition) {
    to.int64(partition.bytes);
    to.int64(0); // its lag
    to.int8(0);  // it is not being moved to this directory
  });
  if (out.version() >= 4) {
    out.int64(directory.total_bytes);
    out.int64(directory.usable_bytes);
  }
  out.end_struct();
  out.end_struct();
}

void write_producers(writer& out, const described_topics& topics) {
  out.int32(0); // throttle time
  write_topics(out, topics, [](writer& to, const described_partition& partition) {
    to.code(partition.code);
    to.nullable_text(std::nullopt);
    to.count(partition.producers.size());
    for (const auto& each : partition.producers) {
      to.int64(each.id);
      to.int32(each.epoch);
      to.int32(each.last_sequence);
      to.int64(each.last_timestamp);
      to.int32(-1); // it has no transaction: neither a coordinator's epoch
      to.int64(-1); // nor a first offset
      to.end_struct();
    }
  });
  out.end_struct();
}

acl acl_of(const std::string& user, acl_operation operation, acl_resource resource,
           const std::string& pattern) {
  const bool is_prefix = pattern.size() > 1 && pattern.find('*') == pattern.size() - 1;
  return {resource, is_prefix ? pattern.substr(0, pattern.size() - 1) : pattern,
          is_prefix ? acl_pattern::prefixed : acl_pattern::literal, "User:" + user, operation};
}

void answer_describe_acls(reader& in, writer& out, const status& outcome,
                          const std::set<acl>& all) {
  const auto filter = read_filter(in);
  std::map<std::tuple<acl_resource, std::string_view, acl_pattern>, std::vector<const acl*>> found;
  for (const auto& each : all)
    if (filter.matches(each))
      found[{each.resource, each.name, each.pattern}].push_back(&each);
  out.int32(0); // throttle time
  out.code(outcome.code);
  out.text_or_null(outcome.message);
  out.count(found.size());
  for (const auto& [key, acls] : found) {
    const auto& [resource, name, pattern] = key;
    out.int8(static_cast<std::int8_t>(resource));
    out.text(name);
    if (out.version() >= 1)
      out.int8(static_cast<std::int8_t>(pattern));
    out.count(acls.size());
    for (const auto* const each : acls) {
      out.text(each->principal);
      out.text("*");
      out.int8(static_cast<std::int8_t>(each->operation));
      out.int8(permission_allow);
      out.end_struct();
    }
    out.end_struct();
  }
  out.end_struct();
}

void answer_create_acls(reader& in, writer& out, const status& outcome) {
  answer_each_filter(in, out, outcome, [](writer& to) { to.end_struct(); });
}

void answer_delete_acls(reader& in, writer& out, const status& outcome) {
  answer_each_filter(in, out, outcome, [](writer& to) {
    to.count(0); // deleted ones
    to.end_struct();
  });
}

} // namespace waybill::kafka
