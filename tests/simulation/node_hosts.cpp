// Reads and writes of a simulated node, and the mistakes that are planted in them.
#include "node_hosts.hpp"

#include <algorithm>

namespace waybill::simulation {

namespace {

const failure fenced{ec::not_leader, "another epoch was promised"};

member_record member_of(const replica_name& name, process_id process) {
  return {name.node == 0 ? std::string{} : node_name(name.node), name.copy, process};
}

seen_record seen_record_of(const facts& record) {
  partition_record told{.current = record.current,
                        .leader = member_of(record.leader, record.process),
                        .in_sync = {},
                        .replicas = {},
                        .committed = record.committed,
                        .forced = record.forced};
  for (const auto& each : record.in_sync)
    told.in_sync.push_back(member_of(each, record.processes.at(each.node)));
  for (const auto each : record.replicas)
    told.replicas.push_back(node_name(each));
  return {record.version, std::move(told)};
}

facts facts_of(std::uint64_t version, const partition_record& record) {
  facts kept;
  kept.version = version;
  kept.current = record.current;
  kept.leader = {number_of(record.leader.node), record.leader.copy};
  kept.process = record.leader.process;
  kept.committed = record.committed;
  kept.forced = record.forced;
  for (const auto& each : record.in_sync) {
    kept.in_sync.push_back({number_of(each.node), each.copy});
    kept.processes.at(kept.in_sync.back().node) = each.process;
  }
  for (const auto& each : record.replicas)
    kept.replicas.push_back(number_of(each));
  return kept;
}

} // namespace

const replication_pace& small_pace() {
  static const replication_pace pace{.session_timeout = milliseconds{150},
                                     .replica_lag = milliseconds{60},
                                     .call_again = milliseconds{10},
                                     .look_interval = milliseconds{15},
                                     .tell_commit_after = milliseconds{10},
                                     .preferred_after = milliseconds{900},
                                     .read_again = milliseconds{20},
                                     .try_again = milliseconds{40},
                                     .message_bytes = 1'500,
                                     .replay_bytes = 2'000,
                                     .near_entries = 16,
                                     .stream = {.bytes_max = 4'000, .messages_max = 3}};
  return pace;
}

std::uint64_t number_of(const std::string& node) {
  return node.empty() ? 0 : static_cast<std::uint64_t>(node.front() - '0');
}

// ---- The disk -----------------------------------------------------------------------------------

void node_disk::read(log_index from, std::uint64_t bytes_max, host_answer<entry_list> then) {
  at_.soon(milliseconds{scene_.time.below(2)}, asker_.if_alive([this, from, bytes_max, then] {
    auto found = at_.disk->read(scene_.partition, from, bytes_max);
    if (found)
      then(entry_list{std::make_shared<const entries>(*std::move(found))}, at_.now());
    else
      then(found.error(), at_.now());
  }));
}

void node_disk::promise(epoch leading, host_answer<recovered_partition> then) {
  const auto answer = timed(asker_, at_, std::move(then));
  if (leading < at_.fenced())
    return at_.soon({}, [answer] { answer(fenced); });
  at_.fence(leading);
  const bool is_forgotten =
      scene_.makes(mistake::forgets_its_promise) && scene_.record.leader.node != at_.number;
  if (is_forgotten)
    return at_.soon({}, [answer, found = at_.disk->current(scene_.partition)] { answer(found); });
  const auto found = std::make_shared<recovered_partition>();
  at_.write(
      [partition = scene_.partition, leading, found](model_store& disk) -> result<void> {
        const auto here = disk.current(partition);
        if (!here)
          return here.error();
        *found = *here;
        return disk.write({.entries = {}, .records = {}, .promises = {{partition, leading}}});
      },
      [&s = scene_, found, answer](const result<void>& written) {
        if (!written)
          return answer(written.error());
        if (s.makes(mistake::forgets_attempts) && found->checkpointed)
          for (auto& group : found->checkpointed->groups)
            group.attempts.clear();
        answer(*found);
      });
}

void node_disk::write_log(host::writing write, log_index value, bool is_hasty,
                          host_answer<log_index> then) {
  const auto answer = timed(asker_, at_, std::move(then));
  if (is_hasty)
    at_.soon({}, [answer, value] { answer(value); });
  at_.write(std::move(write), [answer, value, is_hasty](const result<void>& written) {
    if (!written)
      answer(written.error());
    else if (!is_hasty)
      answer(value);
  });
}

void node_disk::append(entries what, host_answer<log_index> then) {
  write_log(
      [is_fenced = what.front().written < at_.fenced(), what](model_store& disk) -> result<void> {
        if (is_fenced)
          return fenced;
        return disk.write({.entries = what, .records = {}, .promises = {}});
      },
      what.back().index, scene_.makes(mistake::confirms_before_sync), std::move(then));
}

void node_disk::replicate(follower_write write, host_answer<log_index> then) {
  const bool has_listed = std::exchange(has_listed_, false);
  if (write.drop_after) {
    scene_.seen.saw("uncommitted tail dropped");
    scene_.eyes.log().drops(at_, *write.drop_after, has_listed);
  }
  const auto last = write.what.empty() ? log_index{} : write.what.back().index;
  const bool is_fenced = write.sender != at_.fenced();
  write_log(
      [is_fenced, write = std::move(write)](model_store& disk) -> result<void> {
        if (is_fenced)
          return fenced;
        if (write.drop_after)
          return disk.truncate(write.partition, *write.drop_after, write.what);
        return disk.write({.entries = write.what, .records = {}, .promises = {}});
      },
      last, scene_.makes(mistake::answers_before_sync), std::move(then));
}

void node_disk::write_checkpoint(checkpoint made, host_answer<void> then) {
  if (scene_.makes(mistake::reclaims_trash))
    made.needed = groups_state{scene_.bounds.delivery, made.state}.needed();
  at_.write_checkpoint(std::move(made), timed(asker_, at_, std::move(then)));
}

void node_disk::write_letters(letter_changes letters) {
  at_.write([letters = std::move(letters)](
                model_store& disk) { return disk.write_dead_letters(letters); },
            [](const result<void>&) {});
}

void node_disk::rewind_letters() {
  at_.write(
      [partition = scene_.partition](model_store& disk) {
        disk.rewind_dead_letters(partition);
        return result<void>{};
      },
      [](const result<void>&) {});
}

void node_disk::read_letters(const std::string& group, std::vector<message_offset> offsets,
                             answer_to<letter_list> then) {
  const auto read = [this, group, offsets, then](const result<void>&) {
    auto found = at_.disk->dead_letters(scene_.partition, group, {}, SIZE_MAX, SIZE_MAX);
    if (!found)
      return then(found.error());
    std::erase_if(*found, [&](const dead_letter& each) {
      return std::ranges::find(offsets, each.offset) == offsets.end();
    });
    then(letter_list{std::make_shared<const std::vector<dead_letter>>(*std::move(found))});
  };
  at_.write([](model_store&) { return result<void>{}; }, asker_.if_alive(read));
}

void node_disk::list_lost(lost_tail) { has_listed_ = true; }

void node_disk::begin_copy(host_answer<copy_id> then) {
  at_.write(
      [partition = scene_.partition, name = copy_id{++scene_.names}](model_store& disk) {
        return disk.copy_of(partition) ? result<void>{} : disk.begin_copy(partition, name);
      },
      asker_.if_alive([this, then](const result<void>&) {
        const auto name = at_.disk->copy_of(scene_.partition);
        demand(name.has_value(), "a copy cannot be begun");
        scene_.time.tell([&] { return at_.title() + " has copy " + std::to_string(name->value); });
        then(*name, at_.now());
      }));
}

void node_disk::end_copy(host_answer<void> then) {
  const bool has_listed = std::exchange(has_listed_, false);
  if (std::exchange(is_given_up_, false)) {
    scene_.seen.saw("damaged replica with nothing to list", !has_listed);
    scene_.eyes.log().lists_lost(at_, {}, has_listed);
  } else {
    scene_.seen.saw("copy ended by a move");
    scene_.eyes.log().gives_up(at_);
    scene_.eyes.log().drops(at_, {}, false);
  }
  at_.write([partition = scene_.partition](model_store& disk) { return disk.end_copy(partition); },
            timed(asker_, at_, std::move(then)));
}

// ---- The record ---------------------------------------------------------------------------------

void record_line::ask(std::optional<facts> write, host_answer<seen_record> then) {
  scene_.ask_coordinator(at_, std::move(write), asker_.if_alive([this, then](const facts* found) {
    if (found)
      then(seen_record_of(*found), at_.now());
    else
      then(failure{ec::timed_out, "the coordinator does not answer"}, at_.now());
  }));
}

void record_line::read(host_answer<seen_record> then) { ask(std::nullopt, std::move(then)); }

void record_line::write(std::uint64_t version, const partition_record& next,
                        host_answer<seen_record> then) {
  ask(facts_of(version + 1, next), std::move(then));
}

void record_line::was_topic_deleted(host_answer<bool> then) {
  ask(std::nullopt, [then](const result<seen_record>& found, const moment& now) {
    then(found ? result<bool>{false} : found.error(), now);
  });
}

} // namespace waybill::simulation
