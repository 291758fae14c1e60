// Reads the arguments that several commands have, and hides what may not be shown.
#include "net/api/commands/parts.hpp"

#include "net/admin/browsing.hpp"
#include "storage/model/text_encoding.hpp"

namespace waybill::api::commands {

bool is_on(const call& c, std::string_view name) { return c.flag(name).value_or(false); }

std::optional<std::uint32_t> small_number(const call& c, std::string_view name) {
  const auto given = c.number(name);
  return given ? std::optional{static_cast<std::uint32_t>(*given)} : std::nullopt;
}

admin::message_place place_of(const call& c) {
  return {c.name("topic"),
          {small_number(c, "partition").value(), message_offset{c.number("offset").value()}}};
}

bool is_dry(const call& c) {
  if (is_on(c, "dry_run"))
    return true;
  if (c.node().only_looks)
    throw problem{{ec::not_allowed, "this node allows only a dry run over HTTP (http.access = "
                                    "read-only): use the command line"}};
  return false;
}

bool may(const call& c, const need& what) { return allows(c.by()->grants(), what); }

void expect_contents(const call& c) {
  if (!c.node().shows_bodies)
    throw problem{{ec::not_allowed, "this node neither shows nor searches keys, headers and bodies "
                                    "over HTTP (http.bodies = false): use the command line"}};
}

json without_hidden(const call& c, json object) {
  if (!c.node().shows_bodies)
    for (const auto* name :
         {"key", "key_base64", "headers", "body", "body_base64", "amqp", "kafka"})
      object.erase(name);
  return object;
}

json shown_message(const call& c, const std::string& topic, browsed_message m,
                   std::size_t body_max) {
  const auto whole = m.body.size();
  if (whole > body_max) {
    auto end = body_max;
    if (is_utf8(m.body)) // half a character would turn the text into base64
      while (end > 0 && (static_cast<unsigned char>(m.body[end]) & 0xC0) == 0x80)
        --end;
    m.body.resize(end);
  }
  const bool is_cut = c.node().shows_bodies && whole > body_max;
  const auto view = admin::browsed_view_of(topic, m);
  return without_hidden(c, json_of(shown_browsed{view, whole, is_cut}));
}

} // namespace waybill::api::commands
