// The words of HTTP.
#include "net/http/exchange.hpp"

#include <algorithm>

namespace waybill::http {

std::string shown(std::string_view text) {
  constexpr std::size_t bytes_max = 100;
  std::string plain{text.substr(0, bytes_max)};
  std::ranges::replace_if(
      plain, [](char c) { return c < 0x20 || c > 0x7e; }, '?');
  return text.size() > bytes_max ? plain + "..." : plain;
}

std::string_view words_of(unsigned status) {
  static const std::map<unsigned, std::string_view> words{{200, "OK"},
                                                          {201, "Created"},
                                                          {202, "Accepted"},
                                                          {304, "Not Modified"},
                                                          {400, "Bad Request"},
                                                          {401, "Unauthorized"},
                                                          {403, "Forbidden"},
                                                          {404, "Not Found"},
                                                          {405, "Method Not Allowed"},
                                                          {409, "Conflict"},
                                                          {413, "Content Too Large"},
                                                          {415, "Unsupported Media Type"},
                                                          {421, "Misdirected Request"},
                                                          {422, "Unprocessable Content"},
                                                          {500, "Internal Server Error"},
                                                          {501, "Not Implemented"},
                                                          {503, "Service Unavailable"},
                                                          {504, "Gateway Timeout"},
                                                          {507, "Insufficient Storage"}};
  const auto found = words.find(status);
  return found == words.end() ? "Answer" : found->second;
}

} // namespace waybill::http
