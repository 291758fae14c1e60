// The grammar of a request: its line, its headers, and the framing of its body.
#include "net/http/request_parser.hpp"

#include "net/http/host_names.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

namespace waybill::http {

namespace {

bool is_decimal_digit(char c) { return c >= '0' && c <= '9'; }

bool is_token_letter(char c) {
  return is_decimal_digit(c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
         std::string_view{"!#$%&'*+-.^_`|~"}.find(c) != std::string_view::npos;
}

bool is_http_token(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, is_token_letter);
}

bool has_control(std::string_view text) {
  return std::ranges::any_of(text,
                             [](unsigned char c) { return (c < 0x20 && c != '\t') || c == 0x7f; });
}

std::string_view without_blanks(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t"), text.size()));
  return text.substr(0, text.find_last_not_of(" \t") + 1);
}

/// The items between commas; one at least.
std::vector<std::string_view> list_items(std::string_view list) {
  std::vector<std::string_view> all;
  for (std::size_t from = 0; from <= list.size();) {
    const auto comma = std::min(list.find(',', from), list.size());
    all.push_back(without_blanks(list.substr(from, comma - from)));
    from = comma + 1;
  }
  return all;
}

/// A number beyond 64 bits reads as the largest, which is too large for any limit.
std::optional<std::uint64_t> read_size(std::string_view digits, int base) {
  std::uint64_t size = 0;
  const auto* const last = digits.data() + digits.size();
  const auto [end, error] = std::from_chars(digits.data(), last, size, base);
  if (error == std::errc::invalid_argument || end != last)
    return std::nullopt;
  return error == std::errc{} ? size : UINT64_MAX;
}

} // namespace

bool lists_word(std::string_view header, std::string_view word) {
  return std::ranges::count(list_items(header), word, in_small_letters) > 0;
}

std::optional<std::string> request_parser::take_line(std::string_view& input) {
  const auto part = input.substr(0, std::min(input.find('\n'), input.size()) + 1);
  line_bytes_ += part.size();
  if (line_bytes_ > head_bytes_max) {
    const auto bound = " more than " + std::to_string(head_bytes_max >> 10) + " KiB";
    if (at_ == stage::request_line)
      fail("its URL has" + bound, 414);
    else if (at_ == stage::headers || at_ == stage::trailers)
      fail("its headers have" + bound, 431);
    else
      fail("a chunk's size line has" + bound);
    return std::nullopt;
  }
  line_ += part;
  input.remove_prefix(part.size());
  if (!line_.ends_with('\n'))
    return std::nullopt;
  const bool has_return = line_.ends_with("\r\n");
  line_.resize(line_.size() - (has_return ? 2 : 1));
  if (!has_return && has_head())
    fail("a line among its chunks does not end in CR LF");
  else if (has_control(line_))
    fail("a line has a control character");
  return error_ ? std::nullopt : std::optional{std::exchange(line_, {})};
}

void request_parser::read_head(std::string_view& input) {
  while (!input.empty() && !error_ && !has_head()) {
    // Another protocol may never send the end of a line.
    if (!has_begun() && !is_token_letter(input[0]) && input[0] != '\r' && input[0] != '\n')
      return fail("it does not begin with a method");
    const auto line = take_line(input);
    if (!line)
      return;
    if (at_ == stage::headers && line->empty())
      end_head();
    else if (at_ == stage::headers)
      read_header(*line);
    else if (!line->empty())
      read_request_line(*line);
  }
}

void request_parser::read_request_line(std::string_view line) {
  line = without_blanks(line);
  const auto first = line.find(' '), last = line.rfind(' ');
  const auto version = line.substr(last + 1);
  if (first == last || !is_http_token(line.substr(0, first)) || version.size() != 8 ||
      !version.starts_with("HTTP/") || !is_decimal_digit(version[5]) || version[6] != '.' ||
      !is_decimal_digit(version[7]))
    return fail("its first line is not like `GET /path HTTP/1.1`");
  if (version[5] != '1')
    return fail("this node supports HTTP/1.1 and HTTP/1.0", 505);
  is_http_1_1_ = version[7] != '0';
  head_.method = line.substr(0, first);
  read_target(without_blanks(line.substr(first, last - first)));
  at_ = stage::headers;
}

void request_parser::read_target(std::string_view target) {
  if (target.find_first_of(" \t") != std::string_view::npos)
    return fail("its URL has a space: write it as %20");
  const auto scheme = in_small_letters(target.substr(0, 8));
  if (scheme.starts_with("http://") || scheme == "https://") {
    target.remove_prefix(target.find("//") + 2);
    url_host_ = target.substr(0, target.find_first_of("/?"));
    target.remove_prefix(url_host_.size());
    if (url_host_.empty() || url_host_.find('@') != std::string::npos)
      return fail("its URL has no host, or has a user before it");
  } else if (!target.starts_with('/') && (target != "*" || head_.method != "OPTIONS")) {
    return fail("its URL does not begin with a slash");
  }
  const auto mark = std::min(target.find('?'), target.size());
  head_.path = mark == 0 ? "/" : target.substr(0, mark);
  head_.query = target.substr(std::min(mark + 1, target.size()));
}

void request_parser::read_header(std::string_view line) {
  const auto colon = line.find(':');
  if (colon == std::string_view::npos || !is_http_token(line.substr(0, colon)))
    return fail("`" + shown(line.substr(0, line.find_first_of(": \t", 1))) +
                "` is not a header of the form `Name: value`");
  const auto [field, is_new] = head_.headers.try_emplace(in_small_letters(line.substr(0, colon)));
  auto& [name, value] = *field;
  if (!is_new && name == "host")
    return fail("it has Host twice");
  if (!is_new)
    value += name == "cookie" ? "; " : ", ";
  value += without_blanks(line.substr(colon + 1));
}

void request_parser::end_head() {
  if (is_http_1_1_ && !head_.headers.contains("host"))
    return fail("HTTP/1.1 needs the header Host");
  if (!url_host_.empty())
    head_.headers["host"] = url_host_;
  head_.accept = head_.header("accept");
  const auto connection = head_.header("connection");
  keeps_alive_ =
      !lists_word(connection, "close") && (is_http_1_1_ || lists_word(connection, "keep-alive"));
  line_bytes_ = 0;
  if (head_.headers.contains("transfer-encoding"))
    read_coding(head_.header("transfer-encoding"));
  else if (head_.headers.contains("content-length"))
    read_length(head_.header("content-length"));
  else
    at_ = stage::complete;
}

void request_parser::read_coding(std::string_view coding) {
  const auto codings = list_items(coding);
  if (head_.headers.contains("content-length"))
    return fail("it has both Content-Length and Transfer-Encoding");
  if (!is_http_1_1_)
    return fail("HTTP/1.0 has no Transfer-Encoding: send Content-Length");
  if (in_small_letters(codings.back()) != "chunked" ||
      std::ranges::count(codings, "chunked", in_small_letters) > 1)
    return fail("its Transfer-Encoding must have `chunked` once, at the end");
  if (codings.size() > 1)
    return fail("the only supported Transfer-Encoding is `chunked`", 501);
  at_ = stage::chunk_size;
}

void request_parser::read_length(std::string_view lengths) {
  const auto all = list_items(lengths);
  const auto length = read_size(all.front(), 10);
  if (!length || std::ranges::count(all, all.front()) != std::ssize(all))
    return fail("its Content-Length is not one whole number: `" + shown(lengths) + "`");
  announced_ = *length;
  at_ = announced_ == 0 ? stage::complete : stage::sized_body;
}

void request_parser::read_body(std::string_view& input, std::string& body) {
  while (!input.empty() && !error_ && !is_complete()) {
    if (announced_ == 0) {
      if (const auto line = take_line(input))
        read_chunk_line(*line);
      continue;
    }
    const auto part = input.substr(0, announced_);
    body += part;
    input.remove_prefix(part.size());
    announced_ -= part.size();
    if (announced_ == 0)
      at_ = at_ == stage::sized_body ? stage::complete : stage::chunk_end;
  }
}

/// Extensions and trailers are dropped. A trailer must not act as a header that a proxy never saw.
void request_parser::read_chunk_line(std::string_view line) {
  if (at_ == stage::trailers) {
    if (line.empty())
      at_ = stage::complete;
    else if (line.find(':') == std::string_view::npos ||
             !is_http_token(line.substr(0, line.find(':'))))
      fail("a trailer is not like `Name: value`");
    return;
  }
  line_bytes_ = 0;
  if (at_ == stage::chunk_end) {
    if (!line.empty())
      return fail("a chunk is longer than its size says");
    at_ = stage::chunk_size;
    return;
  }
  const auto size = read_size(without_blanks(line.substr(0, line.find(';'))), 16);
  if (!size)
    return fail("a chunk does not begin with its size in hex digits");
  announced_ = *size;
  at_ = announced_ == 0 ? stage::trailers : stage::chunk_data;
}

} // namespace waybill::http
