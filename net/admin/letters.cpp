// Names and finds dead letters, and writes them as JSON.
#include "net/admin/letters.hpp"

#include <charconv>

namespace waybill::admin {

std::optional<redrive_target> parse_redrive_target(std::string_view text) {
  const auto slash = text.find('/');
  redrive_target target{std::string{text.substr(0, slash)}, {}};
  if (!is_valid_name(target.topic))
    return std::nullopt;
  if (slash == std::string_view::npos)
    return target;
  const auto digits = text.substr(slash + 1);
  std::uint32_t number = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
  if (error != std::errc{} || end != digits.data() + digits.size())
    return std::nullopt;
  target.partition = number;
  return target;
}

static letter_id checked_letter_id(const letter_wish& s, const std::string& text) {
  const auto id = parse_letter_id(text, s.topic);
  if (!id)
    throw usage_error{"`" + text + "` is not a message id of topic " + s.topic +
                      ": use TOPIC/PARTITION/OFFSET or PARTITION/OFFSET."};
  return *id;
}

std::vector<letter_id> chosen_ids(const letter_wish& s) {
  const auto excepted = excepted_ids(s);
  std::vector<letter_id> chosen;
  for (const auto& text : s.ids)
    if (const auto id = checked_letter_id(s, text); !excepted.contains(id))
      chosen.push_back(id);
  return chosen;
}

std::set<letter_id> excepted_ids(const letter_wish& s) {
  std::set<letter_id> excepted;
  for (const auto& text : s.except)
    excepted.insert(checked_letter_id(s, text));
  return excepted;
}

std::optional<dead_letter_info> find_letter(admin_api& depot, const letter_wish& s,
                                            const letter_id& id, with_bodies how) {
  std::optional<dead_letter_info> found;
  depot.list_dead_letters(s.topic, s.group, id.partition, id.offset, how == with_bodies::yes,
                          [&](const dead_letter_info& d) {
                            if (d.offset == id.offset)
                              found = d;
                            return false;
                          });
  return found;
}

std::string no_letter_text(const letter_wish& s, const letter_id& id) {
  return message_id(s.topic, id.partition, id.offset) + " is not a dead letter of group " +
         s.group + ".";
}

WAYBILL_TABLE(dead_letter_view, "DeadLetter", contents_help,
              {
                  WAYBILL_JSON(id, "id"),
                  WAYBILL_JSON(letter, "*"),
                  WAYBILL_JSON(headers, "headers").or_absent(),
                  WAYBILL_JSON(body, "body").as_bytes().or_absent(),
                  WAYBILL_JSON(amqp_fields, "amqp").or_absent(),
                  WAYBILL_JSON(kafka_fields, "kafka").or_absent(),
              });

json letter_json(const std::string& topic, const dead_letter_info& d) {
  return json_of(dead_letter_view{message_id(topic, d.partition, d.offset), &d});
}

json whole_letter_json(const std::string& topic, const dead_letter_info& d) {
  return json_of(dead_letter_view{message_id(topic, d.partition, d.offset), &d,
                                  header_views(d.headers), d.body, amqp_view_of(d.headers),
                                  kafka_view_of(d.key, d.headers, d.body)});
}

} // namespace waybill::admin
