// Formats messages and gaps for `waybill browse`.
#include "apps/waybill/browse/browse_text.hpp"

#include "apps/waybill/audit/trace_text.hpp"
#include "apps/waybill/common/text.hpp"
#include "net/admin/outcomes.hpp"
#include "storage/model/pieces.hpp"

#include <algorithm>

namespace waybill::cli {

namespace {

constexpr std::size_t key_max = 30; ///< in the short form
constexpr std::size_t words_max = 1'000;
constexpr std::size_t line_max = 1'000'000;

bool deletes_its_key(const browsed_message& m) {
  return is_tombstone({m.key, {m.headers.begin(), m.headers.end()}, m.body});
}

} // namespace

std::string short_text(const std::string& topic, const browsed_message& m, std::size_t body_max) {
  std::string text = message_id(topic, m.partition, m.offset) + "  " + iso_time(m.published);
  if (!m.key.empty())
    text += "  key " + printable(m.key, key_max);
  const header_rows rows{m.headers};
  if (rows.exchange)
    text += "  exchange " + *rows.exchange;
  if (rows.routing_key && !rows.routing_key->empty())
    text += "  routing key " + *rows.routing_key;
  if (!rows.fields.empty())
    text += "  " + counted(rows.fields.size(), "header");
  if (m.transaction != transaction_state::committed)
    text += "  " + admin::transaction_text(m.transaction);
  else if (!m.discarded.empty())
    text += "  " + discards_text(m);
  else if (m.settled)
    text += "  settled";
  if (!m.filter_error.empty())
    text += "\n  The filter cannot be evaluated: " + printable(m.filter_error, words_max);
  if (deletes_its_key(m))
    return text + "\n  (tombstone)\n";
  return text + "\n  " + (m.body.empty() ? "(empty)" : printable(m.body, body_max)) + "\n";
}

std::string whole_text(const std::string& topic, const browsed_message& m,
                       const std::vector<group_standing>& groups, std::string_view queue) {
  const header_rows rows{m.key, m.headers, m.body};
  const std::size_t column = rows.exchange ? 12 : 11;
  const auto shown_row = [column](std::string title, const std::string& value) {
    return admin::titled_row(std::move(title), value, column);
  };
  auto text = shown_row("Message", message_id(topic, m.partition, m.offset));
  if (!queue.empty())
    text += shown_row("Queue", std::string{queue});
  text += shown_row("Published", iso_time(m.published));
  if (!m.key.empty())
    text += shown_row("Key", printable(m.key, words_max));
  text += rows.text(column);
  if (m.deliver_at != wall_time{})
    text += shown_row("Not before", iso_time(m.deliver_at));
  if (m.expires != wall_time{})
    text += shown_row("Expires", iso_time(m.expires));
  if (m.transaction != transaction_state::committed)
    text += shown_row("Prepared", admin::transaction_text(m.transaction));
  for (const auto& each : groups)
    text += shown_row("Group", printable(each.group, words_max) + ": it " +
                                   standing_text(each, outcome_in_log(m, each)));
  text +=
      shown_row("Body", deletes_its_key(m) ? "none: a tombstone" : counted(m.body.size(), "byte"));
  if (m.body.empty())
    return text;
  text += "\n";
  for (std::size_t at = 0; at < m.body.size();) {
    const auto end = std::min(m.body.find('\n', at), m.body.size());
    text += printable(std::string_view{m.body}.substr(at, end - at), line_max) + "\n";
    at = end + 1;
  }
  return text;
}

std::string undecided_text(const std::string& topic, std::uint32_t partition,
                           message_offset offset) {
  return "Message " + message_id(topic, partition, offset) +
         " is undecided, and holds back the later messages of its partition here: see `waybill "
         "transaction list " +
         topic + "`.";
}

void gap_list::add(const browse_gap& gap) {
  if (first_.size() < told_max) {
    first_.push_back(gap);
    return;
  }
  ++others_;
  other_messages_ += gap.messages.end.value - gap.messages.first.value;
}

std::vector<std::string> gap_list::sentences(const std::string& topic) const {
  std::vector<std::string> all;
  for (const auto& each : first_)
    all.push_back(gap_text(topic, each));
  if (others_ > 0)
    all.push_back("Also deleted: " + counted(other_messages_, "message") + ", in " +
                  counted(others_, "other range") + ".");
  return all;
}

} // namespace waybill::cli
