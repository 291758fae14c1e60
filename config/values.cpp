// How a written value becomes a typed one, and back; and where a node may listen.
#include "config/options.hpp"

#include "config/amounts.hpp"
#include "storage/model/assert.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

namespace waybill {

namespace {

enum class reading : std::uint8_t { fine, wrong_type, no_unit, out_of_range };

struct read_value {
  reading how = reading::wrong_type;
  setting_value value;
};

bool is_digit(char c) { return c >= '0' && c <= '9'; }

reading reading_of(amount_is how) {
  if (how == amount_is::something_else)
    return reading::wrong_type;
  return how == amount_is::fine ? reading::fine : reading::out_of_range;
}

read_value read_count(const written_size& given) { return {reading_of(given.how), given.value}; }

read_value read_span(std::string_view text) {
  const auto span = parse_span(text);
  if (span.how == amount_is::fine && !span.has_unit)
    return {reading::no_unit, milliseconds{}};
  const auto whole = std::chrono::floor<milliseconds>(span.value);
  if (span.how == amount_is::fine && whole != span.value)
    return {reading::out_of_range, milliseconds{}};
  return {reading_of(span.how), whole};
}

read_value read_factor(std::string_view text) {
  if (text.starts_with('+'))
    text.remove_prefix(1);
  double value = 0;
  const auto end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, value);
  if (stop != end || error == std::errc::invalid_argument)
    return {};
  if (error == std::errc::result_out_of_range || !std::isfinite(value))
    return {reading::out_of_range, 0.0};
  return {reading::fine, value};
}

/// Reads what was written as the type that `like` has.
read_value read_as(const setting_value& like, const option& key, const written_value& written) {
  if (std::holds_alternative<std::string>(like))
    return {reading::fine, written.text};
  if (std::holds_alternative<bool>(like)) {
    const auto given = parse_boolean(written.text);
    return {given ? reading::fine : reading::wrong_type, given.value_or(false)};
  }
  if (key.unit == "bytes" && written.text == "auto")
    return {reading::fine, automatic_bytes};
  if (std::holds_alternative<std::uint64_t>(like))
    return read_count(key.unit == "bytes" ? parse_size(written.text) : parse_count(written.text));
  if (std::holds_alternative<milliseconds>(like))
    return read_span(written.text);
  return read_factor(written.text);
}

bool is_host_name(std::string_view text) {
  const auto fits = [](unsigned char c) {
    return is_digit(static_cast<char>(c)) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
           c == '-' || c == '.';
  };
  return !text.empty() && text.size() <= 253 && std::ranges::all_of(text, fits) &&
         text.front() != '-' && text.front() != '.' && text.find("..") == std::string_view::npos;
}

bool is_ipv4(const std::string& text) {
  in_addr address{};
  return inet_pton(AF_INET, text.c_str(), &address) == 1;
}

bool is_ipv6(const std::string& text) {
  in6_addr address{};
  return inet_pton(AF_INET6, text.c_str(), &address) == 1;
}

std::optional<std::uint16_t> parse_port(std::string_view text) {
  std::uint16_t port = 0;
  const auto end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, port);
  if (text.empty() || stop != end || error != std::errc{})
    return std::nullopt;
  return port;
}

} // namespace

bool listen_address::is_loopback() const {
  in_addr four{};
  if (inet_pton(AF_INET, host.c_str(), &four) == 1)
    return (ntohl(four.s_addr) >> 24) == 127;
  in6_addr six{};
  if (inet_pton(AF_INET6, host.c_str(), &six) == 1)
    return IN6_IS_ADDR_LOOPBACK(&six) || (IN6_IS_ADDR_V4MAPPED(&six) && six.s6_addr[12] == 127);
  return host == "localhost";
}

std::string to_string(const listen_address& address) {
  const bool six = address.host.find(':') != std::string::npos;
  return (six ? "[" + address.host + "]" : address.host) + ":" + std::to_string(address.port);
}

std::optional<listen_address> parse_listen_address(std::string_view text) {
  const auto colon = text.rfind(':');
  if (colon == std::string_view::npos)
    return std::nullopt;
  const auto port = parse_port(text.substr(colon + 1));
  if (!port)
    return std::nullopt;
  std::string host{text.substr(0, colon)};
  if (host.size() > 2 && host.front() == '[' && host.back() == ']') {
    host = host.substr(1, host.size() - 2);
    return is_ipv6(host) ? std::optional{listen_address{std::move(host), *port}} : std::nullopt;
  }
  // A host of only digits and dots must be a whole address: some resolvers read 127.1 as 127.0.0.1.
  const bool numeric = host.find_first_not_of("0123456789.") == std::string::npos;
  if (host == "*" || (numeric ? is_ipv4(host) : is_host_name(host)))
    return listen_address{std::move(host), *port};
  return std::nullopt;
}

std::optional<std::vector<std::string>> parse_server_list(std::string_view text) {
  std::vector<std::string> servers;
  for (std::size_t from = 0; from <= text.size();) {
    const auto comma = std::min(text.find(',', from), text.size());
    auto item = text.substr(from, comma - from);
    item.remove_prefix(std::min(item.find_first_not_of(' '), item.size()));
    const auto address = parse_listen_address(item.substr(0, item.find_last_not_of(' ') + 1));
    if (!address || address->port == 0 || address->host == "*")
      return std::nullopt;
    servers.push_back(to_string(*address));
    from = comma + 1;
  }
  return servers;
}

std::string to_string(const setting_value& value) {
  if (const auto* text = std::get_if<std::string>(&value)) {
    std::string quoted = "\"";
    for (const char c : *text) {
      if (c == '"' || c == '\\')
        quoted += '\\';
      quoted += c;
    }
    return quoted + "\"";
  }
  if (const auto* on = std::get_if<bool>(&value))
    return *on ? "true" : "false";
  if (const auto* count = std::get_if<std::uint64_t>(&value))
    return to_string(limit_value{*count});
  if (const auto* span = std::get_if<milliseconds>(&value))
    return to_string(limit_value{*span});
  return to_string(limit_value{std::get<double>(value)});
}

std::optional<std::string> assign(const option& key, const written_value& written,
                                  node_settings& to) {
  const auto like = key.read(to);
  const auto given = read_as(like, key, written);
  if (given.how == reading::fine) {
    WAYBILL_ASSERT(given.value.index() == like.index());
    if (key.write(to, given.value))
      return std::nullopt;
  }
  std::string problem = "is out of range";
  if (given.how == reading::wrong_type)
    problem = "has the wrong type";
  else if (given.how == reading::no_unit)
    problem = "needs a unit, as in " + written.text + "s or " + written.text + "ms";
  else if (std::holds_alternative<std::string>(like))
    problem = "is not valid";
  return problem + ": expected " + key.allowed;
}

} // namespace waybill
