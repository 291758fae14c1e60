// Reads one HTTP/1.0 or HTTP/1.1 request from bytes as they come. Strict wherever a proxy could
// see another end of the request than this server does. Pure. Source: RFC 9112.
#pragma once

#include "net/http/exchange.hpp"

#include <cstdint>

namespace waybill::http {

/// The answer to a request that cannot be read. The connection ends behind it.
struct protocol_error {
  unsigned status = 400;
  std::string reason; ///< a sentence without its full stop
};

/// Whether a header's list, such as `keep-alive, Upgrade`, has this word.
/// @param word in small letters
[[nodiscard]] bool lists_word(std::string_view header, std::string_view word);

/// After an error nothing more is consumed.
class request_parser {
public:
  /// Bounds the request line with all headers, and likewise a chunk's line, and the trailers.
  static constexpr std::size_t head_bytes_max = 128u << 10;

  /// Consumes from `input` up to the end of the headers.
  void read_head(std::string_view& input);
  /// Consumes from `input` up to the end of the request. @pre `has_head`
  void read_body(std::string_view& input, std::string& body);

  [[nodiscard]] const std::optional<protocol_error>& error() const { return error_; }
  /// Something other than empty lines has come.
  [[nodiscard]] bool has_begun() const { return at_ != stage::request_line || !line_.empty(); }
  [[nodiscard]] bool has_head() const { return at_ > stage::headers; }
  [[nodiscard]] bool is_complete() const { return at_ == stage::complete; }

  /// Has no body and no peer. An absolute URL has become a path and a `Host`. May be moved from.
  [[nodiscard]] request& head() { return head_; }
  /// The client speaks HTTP/1.1, so it knows chunks and interim answers.
  [[nodiscard]] bool is_http_1_1() const { return is_http_1_1_; }
  /// The client may send a further request. @pre `has_head`
  [[nodiscard]] bool keeps_alive() const { return keeps_alive_; }
  /// The bytes of the body that are announced, by its length or a chunk's, and have not come.
  [[nodiscard]] std::uint64_t announced_bytes() const { return announced_; }

private:
  enum class stage : std::uint8_t {
    request_line,
    headers,
    sized_body,
    chunk_size,
    chunk_data,
    chunk_end,
    trailers,
    complete
  };

  /// None: the line's end has not come, or there is an error.
  [[nodiscard]] std::optional<std::string> take_line(std::string_view& input);
  void read_request_line(std::string_view line);
  void read_target(std::string_view target);
  void read_header(std::string_view line);
  void end_head();
  void read_coding(std::string_view coding);
  void read_length(std::string_view lengths);
  void read_chunk_line(std::string_view line);
  void fail(std::string reason, unsigned status = 400) { error_ = {status, std::move(reason)}; }

  stage at_ = stage::request_line;
  std::string line_;           ///< the beginning of a line
  std::size_t line_bytes_ = 0; ///< counted against `head_bytes_max`
  request head_{};
  std::string url_host_; ///< of an absolute URL
  bool is_http_1_1_ = true, keeps_alive_ = false;
  std::uint64_t announced_ = 0;
  std::optional<protocol_error> error_;
};

} // namespace waybill::http
