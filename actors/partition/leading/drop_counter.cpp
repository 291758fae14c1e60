// Which entries drop messages, and under which name they count.
#include "actors/partition/leading/drop_counter.hpp"

#include "actors/rules/serving/group_expiry.hpp"
#include "storage/amqp/names.hpp"
#include "storage/model/stream_groups.hpp"

#include <algorithm>

namespace waybill {

void drop_counter::purge_requested(const purge_wish& request) {
  if (has_led_ && !request.only_look)
    purge_end_ = std::min(request.before, leader_.state().next_offset());
}

void drop_counter::applied(const entry& /*e*/, const applied_entry& changes,
                           const own_entry& /*known*/) {
  if (!has_led_)
    return;
  if (const auto* const group = std::get_if<group_record>(&changes.record))
    return count(*group, changes);
  if (const auto* const cut = std::get_if<retention_record>(&changes.record)) {
    const bool is_purge =
        leader_.state().groups().group_count() == 0 && cut->dropped_below == purge_end_;
    return counters_.count_dropped(is_purge ? drop_reason::purged : drop_reason::retention,
                                   changes.unread);
  }
  for (const auto& cause : {std::pair{failed_because::expired, drop_reason::expired},
                            std::pair{failed_because::overflow, drop_reason::overflow}}) {
    const auto letters = std::ranges::count_if(changes.letters, [&cause](const auto& each) {
      const auto* const put = std::get_if<dead_letter_put>(&each);
      return put && put->letter.why == cause.first;
    });
    if (letters > 0)
      counters_.count_dropped(cause.second, static_cast<std::uint64_t>(letters));
  }
}

void drop_counter::count(const group_record& record, const applied_entry& changes) {
  if (amqp::is_stream_group(record.group)) // what a reader passes over stays in the stream
    return;
  if (record.action == group_action::remove)
    return counters_.count_dropped(is_expiry(record) ? drop_reason::group_expired
                                                     : drop_reason::group_deleted,
                                   changes.unread + changes.letters.size());
  if (record.action == group_action::create)
    return counters_.count_dropped(drop_reason::skipped, changes.unread);
  if (record.action == group_action::purge_backlog)
    return counters_.count_dropped(drop_reason::purged, changes.unread);
  const auto after = leader_.state().groups().counts_of(record.group);
  if (changes.before_seek && after)
    counters_.count_dropped(record.action == group_action::purge ? drop_reason::purged
                                                                 : drop_reason::skipped,
                            after->skipped.count - changes.before_seek->skipped.count);
}

void drop_counter::ends(const failure& told) {
  if (!has_led_ || told.code != ec::unknown_topic || is_trash_topic_name(leader_.terms().topic))
    return;
  const auto& state = leader_.state();
  const auto& groups = state.groups();
  auto messages = groups.unread_below(state.next_offset());
  for (const auto& each : leader_.leases().views())
    messages += each.dead_held;
  counters_.count_dropped(groups.has_group(amqp::queue_group) ? drop_reason::queue_deleted
                                                              : drop_reason::topic_deleted,
                          messages);
}

} // namespace waybill
