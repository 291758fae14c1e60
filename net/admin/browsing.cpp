// Looks at one message, and words gaps.
#include "net/admin/browsing.hpp"

#include "net/admin/outcomes.hpp"
#include "net/admin/text.hpp"

#include <algorithm>
#include <array>

namespace waybill::admin {

namespace {

/// Why the log does not have the message, and where the message may still be.
failure not_there(admin_api& depot, const message_place& at, const browsed_page& page) {
  const auto id = message_id(at.topic, at.id.partition, at.id.offset);
  if (at.id.offset >= page.end)
    return {ec::not_found, "There is no message " + id + " yet: the partition's next offset is " +
                               std::to_string(page.end.value) + "."};
  const bool maybe_unread = !page.gone.empty() && page.gone.front().maybe_unread;
  std::string text = gap_text(at.topic, {at.id.partition, just(at.id.offset), maybe_unread});
  for (const auto& each : depot.trace(at.topic, at.id.partition, at.id.offset).groups)
    if (each.now == "dead-letter")
      text += " Group " + each.group + " has it as a dead letter: `waybill dlq show " + at.topic +
              " --group " + each.group + " " + id + "`.";
  return {ec::not_found, text};
}

const amqp_view* browsed_amqp_fields(const browsed_view& of) {
  return of.message.amqp_fields ? &*of.message.amqp_fields : nullptr;
}

} // namespace

std::string gap_text(const std::string& topic, const browse_gap& gap) {
  const bool is_one = gap.messages.end.value - gap.messages.first.value == 1;
  std::string text =
      topic + "/" + std::to_string(gap.partition) + ": " + grouped(gap.messages.first.value);
  text +=
      is_one ? " was deleted: " : " to " + grouped(gap.messages.end.value - 1) + " were deleted: ";
  if (gap.maybe_unread)
    return text + "settled by every group, or removed by the topic's retention.";
  return text + "every group had settled " + (is_one ? "it, or it was" : "them, or they were") +
         " purged.";
}

std::string uncommitted_word(transaction_state state) {
  static constexpr std::array words{"", "undecided", "rolled-back", "unknown"};
  return words[std::min(static_cast<std::size_t>(state), words.size() - 1)];
}

std::string transaction_text(transaction_state state) {
  static constexpr std::array words{"committed", "undecided", "rolled back", "outcome unknown"};
  return words[std::min(static_cast<std::size_t>(state), words.size() - 1)];
}

// HTTP may hide the headers.
WAYBILL_TABLE(browsed_view, "", "",
              {
                  WAYBILL_JSON(message, "*").only("id key"),
                  model::computed<&browsed_view::message>("*").only("headers").or_absent(),
                  model::computed<&browsed_view::message>("*").except("id key headers amqp"),
                  WAYBILL_JSON(settled, "settled",
                               "Settled by every group, which need not mean acknowledged"),
                  WAYBILL_JSON(transaction, "transaction",
                               "Absent for a plain or committed message")
                      .one_of(model::transaction_states)
                      .or_absent(),
                  WAYBILL_JSON(filter_error, "filter_error",
                               "Why the filter cannot be evaluated for this message")
                      .or_absent(),
                  model::computed<browsed_amqp_fields>("amqp").or_absent(),
                  WAYBILL_JSON(discarded, "discarded",
                               "For people: how groups have lost it unacknowledged, as far as the "
                               "leader remembers")
                      .or_absent(),
              });

browsed_view browsed_view_of(const std::string& topic, const browsed_message& m) {
  return {view_of(topic, m), m.settled, uncommitted_word(m.transaction), m.filter_error,
          m.discarded.empty() ? std::string{} : discards_text(m)};
}

json browsed_json(const std::string& topic, const browsed_message& m) {
  return json_of(browsed_view_of(topic, m));
}

browsed_page look_at(admin_api& depot, const message_place& at) {
  auto page = depot.browse_page(
      at.topic, at.id.partition,
      {.offset = at.id.offset, .messages_max = 1, .bytes_max = 1, .with_groups = true});
  if (page.messages.empty() || page.messages.front().offset != at.id.offset)
    throw client_error{not_there(depot, at, page)};
  return page;
}

} // namespace waybill::admin
