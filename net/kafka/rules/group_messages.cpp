// The fields of the group APIs, version by version.
#include "net/kafka/rules/group_messages.hpp"

#include "net/kafka/rules/transaction_messages.hpp"

#include <algorithm>

namespace waybill::kafka {

namespace {

std::string folded_state(std::string_view name) {
  std::string folded;
  for (const char each : name)
    folded += each >= 'A' && each <= 'Z' ? static_cast<char>(each - 'A' + 'a') : each;
  return folded;
}

requested_group& read_group_id(reader& in, group_request& request) {
  return request.groups.emplace_back(requested_group{std::string{in.text()}});
}

void read_group_ids(reader& in, group_request& request) {
  for (auto left = in.count(); left > 0 && in.good(); --left)
    read_group_id(in, request);
}

void read_sender(reader& in, group_request& request, int instance_since) {
  read_group_id(in, request);
  request.member.from.generation = in.int32();
  request.member.from.id = in.text();
  if (in.version() >= instance_since)
    request.member.from.instance = in.text();
}

std::vector<named_bytes> read_named_bytes(reader& in) {
  std::vector<named_bytes> all;
  for (auto left = in.count(); left > 0 && in.good(); --left) {
    all.push_back({std::string{in.text()}, std::string{in.bytes()}});
    in.end_struct();
  }
  return all;
}

void read_positions(reader& in, api key, requested_group& group) {
  const auto topics = in.nullable_count();
  group.wants_all_topics = !topics;
  for (auto left = topics.value_or(0); left > 0 && in.good(); --left) {
    auto& topic = group.topics.emplace_back(topic_positions{in.topic()});
    for (auto partitions = in.count(); partitions > 0 && in.good(); --partitions) {
      auto& each = topic.partitions.emplace_back(partition_position{in.int32()});
      if (key != api::offset_commit && key != api::txn_offset_commit)
        continue;
      each.offset = in.int64();
      if (in.version() >= (key == api::offset_commit ? 6 : 2))
        each.leader_epoch = in.int32();
      each.metadata = in.text();
      in.end_struct();
    }
    in.end_struct();
  }
}

void read_join(reader& in, group_request& request) {
  read_group_id(in, request);
  auto& member = request.member;
  const auto session_timeout = in.int32();
  const auto rebalance_timeout = in.version() >= 1 ? in.int32() : -1;
  member.joining.session_timeout = milliseconds{session_timeout};
  member.joining.rebalance_timeout =
      milliseconds{rebalance_timeout < 0 ? session_timeout : rebalance_timeout};
  member.from.id = in.text();
  if (in.version() >= 5)
    member.from.instance = in.text();
  member.protocol_type = in.text();
  member.joining.protocols = read_named_bytes(in);
  if (in.version() >= 8)
    in.text(); // reason
  member.accepts_id_first = in.version() >= 4;
  member.can_skip_assignment = in.version() >= 9;
}

void read_leave(reader& in, group_request& request) {
  read_group_id(in, request);
  for (auto left = in.version() >= 3 ? in.count() : 1; left > 0 && in.good(); --left) {
    auto& who = request.leaving.emplace_back().who;
    who.id = in.text();
    if (in.version() >= 3)
      who.instance = in.text();
    if (in.version() >= 5)
      in.text(); // reason
    in.end_struct();
  }
}

void read_offset_fetch(reader& in, group_request& request) {
  for (auto left = in.version() >= 8 ? in.count() : 1; left > 0 && in.good(); --left) {
    read_positions(in, api::offset_fetch, read_group_id(in, request));
    if (in.version() >= 8)
      in.end_struct();
  }
  if (in.version() >= 7)
    request.requires_stable = in.boolean();
}

void read_txn_offset_commit(reader& in, group_request& request) {
  request.transactional_id = in.text();
  auto& group = read_group_id(in, request);
  request.producer = read_producer(in);
  auto& from = request.member.from;
  from.generation = in.version() >= 3 ? in.int32() : -1;
  if (in.version() >= 3) {
    from.id = in.text();
    from.instance = in.text();
  }
  read_positions(in, api::txn_offset_commit, group);
}

void throttle_since(writer& out, int version) {
  if (out.version() >= version)
    out.int32(0);
}

void write_positions(writer& out, api key, const requested_group& group) {
  out.count(group.topics.size());
  for (const auto& topic : group.topics) {
    out.topic(topic.name);
    out.count(topic.partitions.size());
    for (const auto& each : topic.partitions) {
      out.int32(each.partition);
      if (key == api::offset_fetch) {
        out.int64(each.offset);
        if (out.version() >= 5)
          out.int32(each.leader_epoch);
        out.text(each.metadata);
      }
      out.code(each.code);
      out.end_struct();
    }
    out.end_struct();
  }
}

} // namespace

void requested_group::fail(error why) {
  code = why;
  for (auto& topic : topics)
    for (auto& each : topic.partitions)
      each.code = why;
}

bool group_request::lists(group_phase phase) const {
  return states.empty() || states.contains(folded_state(phase_name(phase)));
}

group_request read_group_request(api key, reader& in) {
  group_request request;
  switch (key) {
  case api::find_coordinator:
    if (in.version() < 4)
      read_group_id(in, request);
    if (in.version() >= 1)
      request.key_type = in.int8();
    if (in.version() >= 4)
      read_group_ids(in, request);
    break;
  case api::join_group:
    read_join(in, request);
    break;
  case api::sync_group:
    read_sender(in, request, 3);
    if (in.version() >= 5) {
      request.member.protocol_type = in.text();
      request.member.protocol = in.text();
    }
    request.member.assignments = read_named_bytes(in);
    break;
  case api::heartbeat:
    read_sender(in, request, 3);
    break;
  case api::leave_group:
    read_leave(in, request);
    break;
  case api::offset_commit:
    read_sender(in, request, 7);
    if (in.version() <= 4)
      in.int64(); // retention time
    read_positions(in, key, request.groups.front());
    break;
  case api::txn_offset_commit:
    read_txn_offset_commit(in, request);
    break;
  case api::offset_fetch:
    read_offset_fetch(in, request);
    break;
  case api::offset_delete:
    read_positions(in, key, read_group_id(in, request));
    break;
  case api::list_groups:
    for (auto left = in.version() >= 4 ? in.count() : 0; left > 0 && in.good(); --left)
      request.states.insert(folded_state(in.text()));
    break;
  default:
    read_group_ids(in, request);
    if (key == api::describe_groups && in.version() >= 3)
      request.wants_operations = in.boolean();
  }
  in.end_struct();
  return request;
}

void write_find_coordinator(writer& out, const std::vector<found_coordinator>& found) {
  const auto write_outcome = [&out](const status& outcome) {
    out.code(outcome.code);
    if (out.version() >= 1)
      out.text_or_null(outcome.message);
  };
  throttle_since(out, 1);
  const bool is_list = out.version() >= 4;
  if (is_list)
    out.count(found.size());
  for (const auto& each : found) {
    if (is_list)
      out.text(each.key);
    else
      write_outcome(each.outcome);
    out.int32(each.node.id);
    out.text(each.node.host);
    out.int32(each.outcome.is_ok() ? each.node.port : -1);
    if (is_list) {
      write_outcome(each.outcome);
      out.end_struct();
    }
  }
  out.end_struct();
}

void write_join_group(writer& out, const member_response& joined) {
  throttle_since(out, 2);
  out.code(joined.code);
  out.int32(joined.generation);
  if (out.version() >= 7) {
    out.text_or_null(joined.protocol_type);
    out.text_or_null(joined.protocol);
  } else {
    out.text(joined.protocol);
  }
  out.text(joined.leader);
  if (out.version() >= 9)
    out.int8(joined.skips_assignment ? 1 : 0);
  out.text(joined.member_id);
  out.count(joined.members.size());
  for (const auto& each : joined.members) {
    out.text(each.id);
    if (out.version() >= 5)
      out.text_or_null(each.instance);
    out.bytes(each.metadata);
    out.end_struct();
  }
  out.end_struct();
}

void write_sync_group(writer& out, const member_response& synced) {
  throttle_since(out, 1);
  out.code(synced.code);
  if (out.version() >= 5) {
    out.text_or_null(synced.protocol_type);
    out.text_or_null(synced.protocol);
  }
  out.bytes(synced.assignment);
  out.end_struct();
}

void write_heartbeat(writer& out, error code) {
  throttle_since(out, 1);
  out.code(code);
  out.end_struct();
}

void write_leave_group(writer& out, error code, const std::vector<leaving_member>& members) {
  throttle_since(out, 1);
  if (out.version() < 3)
    return out.code(members.empty() ? code : members.front().code);
  out.code(code);
  out.count(members.size());
  for (const auto& each : members) {
    out.text(each.who.id);
    out.text_or_null(each.who.instance);
    out.code(each.code);
    out.end_struct();
  }
  out.end_struct();
}

void write_offset_commit(writer& out, const requested_group& group) {
  throttle_since(out, 3);
  write_positions(out, api::offset_commit, group);
  out.end_struct();
}

void write_txn_offset_commit(writer& out, const requested_group& group) {
  throttle_since(out, 0);
  write_positions(out, api::txn_offset_commit, group);
  out.end_struct();
}

void write_offset_fetch(writer& out, const std::vector<requested_group>& groups) {
  throttle_since(out, 3);
  const bool is_list = out.version() >= 8;
  if (is_list)
    out.count(groups.size());
  for (const auto& each : groups) {
    if (is_list)
      out.text(each.id);
    write_positions(out, api::offset_fetch, each);
    if (out.version() >= 2)
      out.code(each.code);
    if (is_list)
      out.end_struct();
  }
  out.end_struct();
}

void write_offset_delete(writer& out, const requested_group& group) {
  out.code(group.code);
  throttle_since(out, 0);
  write_positions(out, api::offset_delete, group);
}

void write_describe_groups(writer& out, const group_request& request,
                           const std::vector<described_group>& groups) {
  constexpr std::int32_t may_describe = 1 << 8; // the others depend on the topic
  throttle_since(out, 1);
  out.count(groups.size());
  for (const auto& [state, exists, code] : groups) {
    const bool is_stable = state.phase == group_phase::stable;
    out.code(code);
    out.text(state.id);
    out.text(code != error::none ? "" : exists ? phase_name(state.phase) : "Dead");
    out.text(state.protocol_type);
    out.text(is_stable ? state.protocol : "");
    out.count(state.members.size());
    for (const auto& [id, each] : state.members) {
      out.text(id);
      if (out.version() >= 4)
        out.text_or_null(each.instance);
      out.text(each.client_id);
      out.text("/" + each.address);
      const auto* const metadata = each.metadata(state.protocol);
      out.bytes(is_stable && metadata ? *metadata : "");
      out.bytes(is_stable ? each.assignment : "");
      out.end_struct();
    }
    if (out.version() >= 3)
      out.int32(request.wants_operations && code == error::none ? may_describe : INT32_MIN);
    out.end_struct();
  }
  out.end_struct();
}

void write_list_groups(writer& out, error code, const std::vector<group_state>& groups) {
  throttle_since(out, 1);
  out.code(code);
  out.count(groups.size());
  for (const auto& each : groups) {
    out.text(each.id);
    out.text(each.protocol_type);
    if (out.version() >= 4)
      out.text(phase_name(each.phase));
    out.end_struct();
  }
  out.end_struct();
}

void write_delete_groups(writer& out, const std::vector<requested_group>& groups) {
  throttle_since(out, 0);
  out.count(groups.size());
  for (const auto& each : groups) {
    out.text(each.id);
    out.code(each.code);
    out.end_struct();
  }
  out.end_struct();
}

} // namespace waybill::kafka
