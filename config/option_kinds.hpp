// The kinds of settings that are no limits, and how each is read and written. `place` finds a
// setting's member in `node_settings`. For the table of keys alone.
#pragma once

#include "config/advertised.hpp"
#include "config/options.hpp"

#include <algorithm>
#include <initializer_list>

namespace waybill::option_kinds {

/// A text that must be one of a few words.
template <class Place>
option choice(std::string_view key, std::string_view says,
              std::initializer_list<std::string_view> words, Place place) {
  std::string allowed = "one of";
  for (const auto& word : words)
    allowed += (&word == words.begin() ? " " : ", ") + std::string{word};
  option made{key, {}, std::move(allowed), says, {}, {}, {}, {}};
  made.read = [place](const node_settings& from) { return setting_value{place(from)}; };
  made.words = words;
  made.write = [place, known = made.words](node_settings& to, const setting_value& value) {
    const auto& text = std::get<std::string>(value);
    if (std::ranges::find(known, text) == known.end())
      return false;
    place(to) = text;
    return true;
  };
  return made;
}

/// 0 leaves the number to the node.
template <class Place>
option thread_count(std::string_view key, std::string_view says, std::uint64_t most, Place place) {
  option made{key, {}, "a whole number from 0 to " + std::to_string(most), says, {}, {}, {}, {}};
  made.read = [place](const node_settings& from) { return setting_value{place(from)}; };
  made.write = [place, most](node_settings& to, const setting_value& value) {
    const auto count = std::get<std::uint64_t>(value);
    if (count > most)
      return false;
    place(to) = count;
    return true;
  };
  return made;
}

template <class Place>
option toggle(std::string_view key, std::string_view says, Place place) {
  option made{key, {}, "true or false", says, {}, {}, {}, {}};
  made.words = {"true", "false"};
  made.read = [place](const node_settings& from) { return setting_value{place(from)}; };
  made.write = [place](node_settings& to, const setting_value& value) {
    place(to) = std::get<bool>(value);
    return true;
  };
  return made;
}

template <class Place>
option listen(std::string_view key, std::string_view says, Place place) {
  option made{
      key,  {}, "HOST:PORT, such as 127.0.0.1:7411 or [::1]:7411, where port 0 picks a free port",
      says, {}, {},
      {},   {}};
  made.read = [place](const node_settings& from) { return setting_value{to_string(place(from))}; };
  made.write = [place](node_settings& to, const setting_value& value) {
    auto address = parse_listen_address(std::get<std::string>(value));
    if (!address)
      return false;
    place(to) = std::move(*address);
    return true;
  };
  return made;
}

/// An address that may be empty.
template <class Place>
option optional_listen(std::string_view key, std::string_view says, Place place) {
  option made{key,
              {},
              "HOST:PORT, with a host such as 127.0.0.1 or [::1], where port 0 picks a free port; "
              "or an empty string",
              says,
              {},
              {},
              {},
              {}};
  made.read = [place](const node_settings& from) {
    return setting_value{place(from) ? to_string(*place(from)) : std::string{}};
  };
  made.write = [place](node_settings& to, const setting_value& value) {
    const auto& text = std::get<std::string>(value);
    auto address = parse_listen_address(text);
    if (!address && !text.empty())
      return false;
    place(to) = std::move(address);
    return true;
  };
  return made;
}

/// A text that some function must be able to read.
template <class Place, class Reads>
option placing(std::string_view key, std::string allowed, std::string_view says, Place place,
               Reads reads) {
  option made{key, {}, std::move(allowed), says, {}, {}, {}, {}};
  made.read = [place](const node_settings& from) { return setting_value{place(from)}; };
  made.write = [place, reads](node_settings& to, const setting_value& value) {
    const auto& text = std::get<std::string>(value);
    if (text.size() > 65'536 || !reads(text))
      return false;
    place(to) = text;
    return true;
  };
  return made;
}

/// An address that others are told.
template <class Place>
option advertise(std::string_view key, std::string_view says, Place place) {
  return placing(
      key, "HOST or HOST:PORT, such as depot-1.example.org or [fd00::1]; or an empty string", says,
      place, [](const std::string& text) { return text.empty() || parse_advertised(text); });
}

void add_amqp(std::vector<option>& to);
void add_kafka(std::vector<option>& to);

} // namespace waybill::option_kinds
