// Finds the commas of a JSON array that lie outside its elements.
#include "apps/waybill/export/json_array.hpp"

#include <utility>

namespace waybill::cli {

namespace {

constexpr std::string_view json_space = " \t\r\n";

} // namespace

bool json_array_splitter::begins_array(std::string_view text) {
  const auto first = text.find_first_not_of(json_space);
  return first != text.npos && text[first] == '[';
}

result<void> json_array_splitter::add(std::string_view text, std::vector<std::string>& elements) {
  for (const char c : text)
    if (auto taken = take(c, elements); !taken)
      return taken;
  return {};
}

result<void> json_array_splitter::take(char c, std::vector<std::string>& elements) {
  if (element_.size() > bytes_max_)
    return failure{ec::bad_argument, "an element exceeds the maximum message size"};
  if (is_in_string_) {
    if (c == '\n')
      return failure{ec::bad_argument, "a string has no closing quote on its line"};
    is_in_string_ = is_escaped_ || c != '"';
    is_escaped_ = !is_escaped_ && c == '\\';
    element_ += c;
    return {};
  }
  if (json_space.find(c) != json_space.npos) {
    if (!element_.empty() && element_.back() != ' ')
      element_ += ' ';
    return {};
  }
  if (state_ == state::closed)
    return failure{ec::bad_argument, "there is data after its closing bracket"};
  if (state_ == state::before) {
    state_ = state::first;
    return {};
  }
  if (depth_ == 0 && (c == ',' || c == ']')) {
    if (element_.empty() && (c == ',' || state_ == state::next))
      return failure{ec::bad_argument, "it has an extra comma"};
    if (!element_.empty())
      elements.push_back(std::exchange(element_, {}));
    state_ = c == ',' ? state::next : state::closed;
    return {};
  }
  is_in_string_ = c == '"';
  depth_ += c == '{' || c == '[' ? 1 : 0;
  depth_ -= depth_ > 0 && (c == '}' || c == ']') ? 1 : 0;
  element_ += c;
  return {};
}

} // namespace waybill::cli
