// Maps environment variables to the table of keys.
#include "config/environment.hpp"

#include "config/nearest.hpp"

#include <algorithm>
#include <cctype>

namespace waybill {

namespace {

constexpr std::string_view variable_prefix = "WAYBILLD_";

/// Kubernetes defines `X_SERVICE_HOST`, `X_SERVICE_PORT…`, `X_PORT_7411_TCP…` and
/// `X_PORT=tcp://…` for each service X of the namespace. `WAYBILLD_PORT=7411` is a user's mistake.
bool describes_service(std::string_view name, std::string_view value) {
  constexpr std::string_view port = "_PORT_";
  const auto at = name.rfind(port);
  const auto after = at == name.npos ? std::string_view{} : name.substr(at + port.size());
  return name.ends_with("_SERVICE_HOST") || name.find("_SERVICE_PORT") != name.npos ||
         (!after.empty() && after.front() >= '0' && after.front() <= '9') ||
         (name.ends_with("_PORT") && value.find("://") != value.npos);
}

failure unknown_variable(std::string_view name) {
  // The common prefix would make any two names look alike.
  const auto given =
      variable_of(name.substr(variable_prefix.size())).substr(variable_prefix.size());
  std::vector<std::string> names;
  names.reserve(options().size());
  for (const auto& each : options())
    names.push_back(variable_of(each.key).substr(variable_prefix.size()));
  std::string meant{nearest(given, std::vector<std::string_view>(names.begin(), names.end()))};
  const auto lacks_group = [&given](const std::string& each) {
    return each.substr(each.find('_') + 1) == given;
  };
  if (const auto found = std::ranges::find_if(names, lacks_group); found != names.end())
    meant = *found;
  return {
      ec::bad_argument,
      "the environment variable " + std::string{name.substr(0, 80)} + " is not a setting" +
          (meant.empty() ? "" : "; did you mean " + std::string{variable_prefix} + meant + "?") +
          " (--help-all lists all keys; WAYBILLD_NODE_DATA_DIR sets node.data-dir)"};
}

} // namespace

std::string variable_of(std::string_view key) {
  std::string name{variable_prefix};
  for (const char each : key)
    name += each == '.' || each == '-'
                ? '_'
                : static_cast<char>(std::toupper(static_cast<unsigned char>(each)));
  return name;
}

result<std::vector<assignment>> parse_environment(std::span<const std::string> environment) {
  std::vector<assignment> found;
  for (const std::string_view each : environment) {
    const auto equals = each.find('=');
    if (!each.starts_with(variable_prefix) || equals == each.npos)
      continue;
    const auto name = each.substr(0, equals);
    auto value = each.substr(equals + 1);
    if (value.ends_with('\r')) // from a file with CR LF
      value.remove_suffix(1);
    const auto key = std::ranges::find_if(
        options(), [name](const option& known) { return variable_of(known.key) == name; });
    if (key != options().end())
      found.push_back({std::string{key->key},
                       {std::string{value}, false},
                       "the environment variable " + std::string{name}});
    else if (!describes_service(name, value))
      return unknown_variable(name);
  }
  return found;
}

} // namespace waybill
