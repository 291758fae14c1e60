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

json headers_json(const headers& all) {
  json list = json::array();
  for (const auto& [name, value] : all) {
    json one{{"name", name}};
    if (!is_utf8(name)) // bytes that JSON cannot hold are replaced
      one["name_base64"] = base64(name);
    put_bytes(one, "value", value);
    list.push_back(std::move(one));
  }
  return list;
}

namespace {

void put_times(json& object, wall_time deliver_at, wall_time expires) {
  if (deliver_at != wall_time{})
    object["deliver_at"] = iso_time(deliver_at);
  if (expires != wall_time{})
    object["expires"] = iso_time(expires);
}

json envelope_of(const message& m) {
  json object{{"id", m.id()}};
  put_bytes(object, "key", m.key());
  object["headers"] = headers_json(m.headers());
  object["attempt"] = m.attempt();
  object["published"] = iso_time(m.published());
  put_times(object, m.deliver_at(), m.expires());
  return object;
}

} // namespace

std::string envelope_text(const message& m) { return json_line(envelope_of(m)); }

json delivered_json(const message& m) {
  auto object = envelope_of(m);
  put_bytes(object, "body", m.body());
  return object;
}

std::string json_text(const message& m) { return json_line(delivered_json(m)); }

json message_json(const std::string& topic, const browsed_message& m) {
  json object{{"id", message_id(topic, m.partition, m.offset)}};
  put_bytes(object, "key", m.key);
  object["headers"] = headers_json(m.headers);
  object["attempt"] = 0;
  object["published"] = iso_time(m.published);
  put_times(object, m.deliver_at, m.expires);
  put_bytes(object, "body", m.body);
  return object;
}

} // namespace waybill::admin
