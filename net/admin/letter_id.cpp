// Parses the ids of dead letters and messages.
#include "net/admin/letter_id.hpp"

#include <charconv>

namespace waybill::admin {

namespace {

template <class Integer>
bool read_whole(std::string_view text, Integer& into) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), into);
  return error == std::errc{} && end == text.data() + text.size();
}

} // namespace

std::optional<letter_id> parse_letter_id(std::string_view text, std::string_view topic) {
  if (text.starts_with(topic) && text.substr(topic.size()).starts_with('/') &&
      text.substr(topic.size() + 1).find('/') != std::string_view::npos)
    text.remove_prefix(topic.size() + 1);
  const auto slash = text.find('/');
  letter_id id;
  if (slash == std::string_view::npos || !read_whole(text.substr(0, slash), id.partition) ||
      !read_whole(text.substr(slash + 1), id.offset.value))
    return std::nullopt;
  return id;
}

std::optional<message_place> parse_place(std::string_view text) {
  text = text.substr(0, text.find('@'));
  const auto slash = text.find('/');
  if (slash == std::string_view::npos)
    return std::nullopt;
  const auto id = parse_letter_id(text.substr(slash + 1), {});
  if (!id)
    return std::nullopt;
  return message_place{std::string{text.substr(0, slash)}, *id};
}

} // namespace waybill::admin
