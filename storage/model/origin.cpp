// The texts of logs and places.
#include "storage/model/origin.hpp"

#include <array>
#include <charconv>

namespace waybill {

std::string log_name(const partition_id& of, const entry_origin& by) {
  if (of.topic == topic_id{} || by.written == epoch{})
    return {};
  auto name = std::to_string(of.topic.value) + "/" + std::to_string(of.number) + "/" +
              std::to_string(by.written.value);
  if (by.mark == 0)
    return name;
  std::array<char, 16> digits{};
  return name.append(".").append(digits.data(),
                                 std::to_chars(digits.begin(), digits.end(), by.mark, 16).ptr);
}

std::string to_string(const message_place& what) {
  return what.log + "@" + std::to_string(what.offset.value);
}

std::optional<message_place> parse_place(std::string_view text) {
  const auto at = text.find('@');
  if (at == 0 || at == std::string_view::npos)
    return std::nullopt;
  message_place found{std::string{text.substr(0, at)}, {}};
  const auto digits = text.substr(at + 1);
  const auto [end, error] = std::from_chars(digits.begin(), digits.end(), found.offset.value);
  return error == std::errc{} && end == digits.end() ? std::optional{found} : std::nullopt;
}

} // namespace waybill
