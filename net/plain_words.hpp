// Turns KJ's error texts into plain words, without the system call and its arguments.
#pragma once

#include <algorithm>
#include <cctype>
#include <string>
#include <string_view>

namespace waybill {

/// `connect(): Connection refused` is "connection refused".
[[nodiscard]] inline std::string plain_words(std::string_view told) {
  constexpr std::string_view why_no_address = "gai_strerror(status) = ";
  if (const auto at = told.find(why_no_address); at != std::string_view::npos)
    told.remove_prefix(at + why_no_address.size());
  if (const auto call = told.find('('); call < told.find(' '))
    if (const auto end = told.find("): ", call); end != std::string_view::npos)
      told.remove_prefix(end + 3);
  if (const auto more = told.find("; "); told.find(" = ", more) != std::string_view::npos)
    told = told.substr(0, more);
  if (told == "operation timed out") // KJ's timer
    return "no answer in time";
  while (told.ends_with('.'))
    told.remove_suffix(1);
  std::string words{told};
  if (words.size() > 1 && std::islower(static_cast<unsigned char>(words[1])))
    words.front() = static_cast<char>(std::tolower(static_cast<unsigned char>(words.front())));
  return words;
}

} // namespace waybill
