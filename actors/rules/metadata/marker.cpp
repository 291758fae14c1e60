// A marker is one line of `name=value;`, as AMQP's records are.
#include "actors/rules/metadata/marker.hpp"

#include <algorithm>
#include <charconv>

namespace waybill::metadata {

namespace {

std::string_view marker_field(std::string_view text, const std::string& name) {
  const auto at = text.find(";" + name + "=");
  if (at == std::string_view::npos)
    return {};
  text.remove_prefix(at + name.size() + 2);
  return text.substr(0, text.find(';'));
}

} // namespace

std::uint64_t take_number(std::string_view& text) {
  std::uint64_t number = 0;
  const auto* const end = std::from_chars(text.data(), text.data() + text.size(), number).ptr;
  text.remove_prefix(std::min(text.size(), static_cast<std::size_t>(end - text.data()) + 1));
  return number;
}

std::string to_text(const sync_marker& what) {
  std::string text = "kind=marker;";
  for (const auto& [name, value] : {std::pair{"number=", what.number.value},
                                    {"started=", what.started.value},
                                    {"asked=", what.asked.value},
                                    {"answered=", what.answered.value},
                                    {"settled=", what.settled.value},
                                    {"restored=", what.restored.value}})
    text += name + std::to_string(value) + ";";
  text += "covers=";
  for (const auto& [node, number] : what.covers)
    text += std::to_string(number.value) + ":" + node + ",";
  text += ";witness=" + std::to_string(static_cast<int>(what.as)) + ";";
  text += "origin=" + std::to_string(what.origin.value) + ";";
  return what.standby == 0 ? text : text + "standby=" + std::to_string(what.standby) + ";";
}

sync_marker parse_marker(std::string_view text) {
  const auto number = [text](const char* name) {
    auto digits = marker_field(text, name);
    return take_number(digits);
  };
  sync_marker found{{number("number")},   {number("started")}, {number("asked")},
                    {number("answered")}, {number("settled")}, {number("restored")}};
  for (auto rest = marker_field(text, "covers"); rest.find(',') != std::string_view::npos;) {
    auto item = rest.substr(0, rest.find(','));
    rest.remove_prefix(item.size() + 1);
    const marker_number covered{take_number(item)};
    found.covers[std::string{item}] = covered;
  }
  for (const auto each : {witness::blank, witness::confirmed})
    if (number("witness") == static_cast<std::uint64_t>(each))
      found.as = each;
  found.standby = number("standby");
  const bool predates_origins = marker_field(text, "origin").empty() && found.number.value > 0;
  found.origin = marker_number{predates_origins ? 1 : number("origin")};
  return found;
}

} // namespace waybill::metadata
