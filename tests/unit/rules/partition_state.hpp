// A partition's replicated state, for the tests of the trash and of history.
#pragma once

#include "actors/rules/delivery/offset_reading.hpp"
#include "actors/rules/delivery/trash_list.hpp"
#include "delivery_bench.hpp"
#include "storage/model/records_codec.hpp"

namespace waybill::bench {

inline const wall_time noon{1'000'000s};

inline discard_terms terms_for(discard_cause cause) {
  return {cause, "ann", noon, noon + 24h, is_routine(cause)};
}

/// A partition's replicated state, with a hundred messages and no group.
struct partition_state {
  partition_state() { publish(100); }

  void publish(std::uint64_t count) {
    groups.apply_messages({next, at(next.value + count)}, std::nullopt);
    next.value += count;
  }
  void change(group_action action, const std::string& group, std::uint64_t start = 0,
              discard_cause cause = discard_cause::none) {
    group_record record{action, group, plain_policy(), at(start)};
    if (cause != discard_cause::none)
      record.discard = terms_for(cause);
    if (action == group_action::purge)
      record.purged = {range(0, start)};
    if (action == group_action::restore || action == group_action::release)
      record.items = {groups.trash().last_id()};
    groups.apply(record, nullptr);
  }
  void ack(const std::string& group, const ranges& some) {
    (void)groups.apply(delivery_record{{{group, some, {}, {}, {}}}}, nullptr);
  }
  void filter(const std::string& group, const ranges& some) {
    (void)groups.apply(
        delivery_record{{{group, {}, {}, {}, {}, some}}, terms_for(discard_cause::filter)},
        nullptr);
  }
  [[nodiscard]] ranges unsettled(const std::string& group) const {
    return unsettled_in(groups, group, {{at(0), next}});
  }
  /// As a replica that starts from a checkpoint.
  void reload() {
    partition_snapshot state;
    state.next_offset = next;
    groups.snapshot(state);
    groups = groups_state{{}, *decode_partition_snapshot(encode(state))};
  }

  groups_state groups{{}, {}};
  message_offset next;
};

} // namespace waybill::bench
