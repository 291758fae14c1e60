// The column `headers`. It has its own small reader: names may repeat, and whoever links with the
// ends needs no JSON library.
#include "net/ends/put.hpp"
#include "storage/model/encodings.hpp"
#include "storage/model/text_encoding.hpp"

#include <charconv>

namespace waybill {
namespace {

void write_json_bytes(std::string_view bytes, std::string& to) {
  if (!is_utf8(bytes) || bytes.find('\0') != std::string_view::npos) {
    to += R"({"base64":")";
    to += base64(bytes);
    to += "\"}";
    return;
  }
  to += '"';
  for (const char each : bytes) {
    if (static_cast<unsigned char>(each) < 0x20) {
      to += each < 0x10 ? "\\u000" : "\\u001";
      to += "0123456789abcdef"[each & 15];
      continue;
    }
    if (each == '"' || each == '\\')
      to += '\\';
    to += each;
  }
  to += '"';
}

void write_utf8(std::uint32_t point, std::string& to) {
  const unsigned more = point < 0x80 ? 0 : point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
  constexpr std::uint32_t leads[] = {0, 0xc0, 0xe0, 0xf0};
  to += static_cast<char>(leads[more] | point >> 6 * more);
  for (unsigned left = more; left > 0; --left)
    to += static_cast<char>(0x80 | (point >> 6 * (left - 1) & 63));
}

/// Throws `client_error` at the first byte that does not fit.
class headers_reader {
public:
  explicit headers_reader(std::string_view json) : json_{json} {}

  headers read() {
    headers all;
    const bool is_object = takes('{');
    if (!is_object && !takes('['))
      expected("`{` or `[`");
    const char end = is_object ? '}' : ']';
    if (!takes(end)) {
      do
        all.push_back(is_object ? member() : pair());
      while (takes(','));
      take(end);
    }
    skip_space();
    if (at_ < json_.size())
      expected("the end");
    return all;
  }

private:
  headers::value_type member() {
    auto name = text();
    take(':');
    return {std::move(name), bytes()};
  }

  headers::value_type pair() {
    take('[');
    headers::value_type both;
    both.first = bytes();
    take(',');
    both.second = bytes();
    take(']');
    return both;
  }

  std::string bytes() {
    if (!takes('{'))
      return text();
    if (text() != "base64")
      expected("the name \"base64\" before this");
    take(':');
    auto letters = text();
    std::erase(letters, '\n'); // PostgreSQL's `encode` breaks lines
    const auto decoded = base64_decoded(letters);
    if (!decoded)
      expected("base64 before this");
    take('}');
    return decoded.value_or("");
  }

  std::string text() {
    if (!takes('"'))
      expected("a string in double quotes");
    std::string read;
    for (char each = next(); each != '"'; each = next())
      if (each == '\\')
        unescape(read);
      else
        read += each;
    return read;
  }

  void unescape(std::string& to) {
    const char mark = next();
    if (const auto which = std::string_view{"\"\\/bfnrt"}.find(mark); which != json_.npos) {
      to += "\"\\/\b\f\n\r\t"[which];
      return;
    }
    if (mark != 'u')
      expected("a JSON escape sequence");
    auto point = unit();
    if (point >> 11 == 0x1b) { // half a character
      const auto low = point < 0xdc00 && next() == '\\' && next() == 'u' ? unit() : 0;
      if (low >> 10 != 0x37)
        expected("both halves of a surrogate pair");
      point = 0x10000 + ((point & 0x3ff) << 10 | (low & 0x3ff));
    }
    write_utf8(point, to);
  }

  std::uint32_t unit() {
    const auto digits = json_.substr(at_, 4);
    std::uint32_t value = 0;
    const auto read = std::from_chars(digits.data(), digits.data() + digits.size(), value, 16);
    if (read.ptr - digits.data() != 4)
      expected("four hex digits");
    at_ += 4;
    return value;
  }

  char next() {
    if (at_ == json_.size())
      expected("the rest of a string");
    return json_[at_++];
  }

  void skip_space() { at_ = std::min(json_.find_first_not_of(" \t\r\n", at_), json_.size()); }

  bool takes(char mark) {
    skip_space();
    const bool is_there = at_ < json_.size() && json_[at_] == mark;
    at_ += is_there ? 1 : 0;
    return is_there;
  }

  void take(char mark) {
    if (!takes(mark))
      expected(std::string{'`', mark, '`'});
  }

  [[noreturn]] void expected(const std::string& what) const {
    throw client_error{{ec::bad_argument, "the headers need " + what + " at byte " +
                                              std::to_string(at_ + 1) +
                                              R"(: write them as {"name": "value"})"}};
  }

  std::string_view json_;
  std::size_t at_ = 0;
};

} // namespace

std::string headers_to_json(const headers& all) {
  if (all.empty())
    return "{}";
  std::string json;
  for (const auto& [name, value] : all) {
    json += json.empty() ? "[[" : ",[";
    write_json_bytes(name, json);
    json += ',';
    write_json_bytes(value, json);
    json += ']';
  }
  return json + ']';
}

result<headers> headers_from_json(std::string_view json) {
  try {
    return headers_reader{json}.read();
  } catch (const client_error& e) {
    return e.as_failure();
  }
}

} // namespace waybill
