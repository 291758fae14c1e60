// Writes a message as JSON.
#include "net/admin/message_json.hpp"

#include "net/admin/text.hpp"

namespace waybill::admin {

void put_bytes(json& object, const std::string& name, const std::string& bytes) {
  if (is_utf8(bytes))
    object[name] = bytes;
  else
    object[name + "_base64"] = base64(bytes);
}

WAYBILL_TABLE(header_view, "ShownHeader", "",
              {WAYBILL_JSON(name, "name").as_bytes(model::if_binary::base64_beside),
               WAYBILL_JSON(value, "value").as_bytes()});

WAYBILL_TABLE(message_view, "", "",
              {
                  WAYBILL_JSON(id, "id"),
                  WAYBILL_JSON(key, "key").as_bytes(),
                  WAYBILL_JSON(headers, "headers"),
                  WAYBILL_JSON(attempt, "attempt"),
                  WAYBILL_JSON(published, "published"),
                  WAYBILL_JSON(deliver_at, "deliver_at").or_absent(),
                  WAYBILL_JSON(expires, "expires").or_absent(),
                  WAYBILL_JSON(body, "body").as_bytes().or_absent(),
                  WAYBILL_JSON(amqp_fields, "amqp").or_absent(),
                  WAYBILL_JSON(kafka_fields, "kafka").or_absent(),
              });

std::vector<header_view> header_views(const headers& all) {
  std::vector<header_view> views;
  views.reserve(all.size());
  for (const auto& [name, value] : all)
    views.push_back({name, value});
  return views;
}

message_view view_of(const message& m) {
  return {m.id(),
          m.key(),
          header_views(m.headers()),
          m.attempt(),
          m.published(),
          m.deliver_at(),
          m.expires(),
          m.body(),
          amqp_view_of(m.headers()),
          kafka_view_of(m.key(), m.headers(), m.body())};
}

message_view view_of(const std::string& topic, const browsed_message& m) {
  return {message_id(topic, m.partition, m.offset),
          m.key,
          header_views(m.headers),
          0,
          m.published,
          m.deliver_at,
          m.expires,
          m.body,
          amqp_view_of(m.headers),
          kafka_view_of(m.key, m.headers, m.body)};
}

std::string envelope_text(const message& m) {
  auto envelope = view_of(m);
  envelope.body.reset();
  return json_line(json_of(envelope));
}

json delivered_json(const message& m) { return json_of(view_of(m)); }

std::string json_text(const message& m) { return json_line(delivered_json(m)); }

json message_json(const std::string& topic, const browsed_message& m) {
  return json_of(view_of(topic, m));
}

} // namespace waybill::admin
