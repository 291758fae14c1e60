// The words of HTTP.
#include "net/http/exchange.hpp"

#include "net/http/host_names.hpp"

#include <algorithm>

namespace waybill::http {

bool request::is_local() const {
  return from.is_here && std::ranges::none_of(headers, [](const auto& each) {
           const auto& name = each.first;
           return name == "forwarded" || name == "via" || name == "x-real-ip" ||
                  name.starts_with("x-forwarded-");
         });
}

/// Each proxy appends to these lists, so the first item tells of the client.
bool request::began_with_tls() const {
  const auto first_of = [this](std::string_view name) {
    auto item = in_small_letters(header(name).substr(0, header(name).find(',')));
    std::erase_if(item, [](char c) { return c == '"' || c == ' '; });
    return item;
  };
  return from.has_tls || first_of("x-forwarded-proto") == "https" ||
         (";" + first_of("forwarded") + ";").find(";proto=https;") != std::string::npos;
}

std::string shown(std::string_view text) {
  constexpr std::size_t bytes_max = 100;
  std::string plain{text.substr(0, bytes_max)};
  std::ranges::replace_if(
      plain, [](char c) { return c < 0x20 || c > 0x7e; }, '?');
  return text.size() > bytes_max ? plain + "..." : plain;
}

std::string_view words_of(unsigned status) {
  static const std::map<unsigned, std::string_view> words{{101, "Switching Protocols"},
                                                          {200, "OK"},
                                                          {201, "Created"},
                                                          {202, "Accepted"},
                                                          {204, "No Content"},
                                                          {304, "Not Modified"},
                                                          {400, "Bad Request"},
                                                          {401, "Unauthorized"},
                                                          {403, "Forbidden"},
                                                          {404, "Not Found"},
                                                          {405, "Method Not Allowed"},
                                                          {408, "Request Timeout"},
                                                          {409, "Conflict"},
                                                          {413, "Content Too Large"},
                                                          {414, "URI Too Long"},
                                                          {415, "Unsupported Media Type"},
                                                          {421, "Misdirected Request"},
                                                          {422, "Unprocessable Content"},
                                                          {431, "Request Header Fields Too Large"},
                                                          {500, "Internal Server Error"},
                                                          {501, "Not Implemented"},
                                                          {503, "Service Unavailable"},
                                                          {504, "Gateway Timeout"},
                                                          {505, "HTTP Version Not Supported"},
                                                          {507, "Insufficient Storage"}};
  const auto found = words.find(status);
  return found == words.end() ? "Answer" : found->second;
}

} // namespace waybill::http
