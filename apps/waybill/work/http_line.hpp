// A connection to one URL, which is kept between requests. Follows no redirect and uses no proxy.
// Only its source knows libcurl.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace waybill::cli {

struct http_reply {
  int status = 0;        ///< 0: there is no whole answer
  std::string body;      ///< its first `http_line::kept_bytes_max`
  std::string trouble;   ///< why there is no answer
  bool was_sent = false; ///< false: no byte of the request has left
};

/// Why requests cannot go to `url`, as the end of a sentence; empty: they can. Repeats no part of
/// the URL, which may hold a secret.
[[nodiscard]] std::string objection_to_url(const std::string& url);

/// One thread at a time.
class http_line {
public:
  static constexpr std::size_t kept_bytes_max = 1'024;

  /// Connects to nothing yet. @param at_most for each request as a whole
  http_line(const std::string& url, std::chrono::milliseconds at_most);
  /// Blocks, and sends the request once at most. @param fields `Name: value` each, without control
  /// characters
  [[nodiscard]] http_reply post(const std::vector<std::string>& fields, std::string_view body);
  [[nodiscard]] http_reply get();
  /// Asks with OPTIONS, which changes nothing at a server.
  [[nodiscard]] http_reply probe(const std::vector<std::string>& fields);

private:
  enum class resending : std::uint8_t { allowed, forbidden };
  http_reply perform(const std::vector<std::string>& fields, resending how);

  std::unique_ptr<void, void (*)(void*)> handle_;
};

} // namespace waybill::cli
