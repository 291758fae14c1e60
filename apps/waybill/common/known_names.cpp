// Asks a node for the names that a shell completes.
#include "apps/waybill/common/known_names.hpp"

#include "apps/waybill/command.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/text.hpp"

#include <algorithm>
#include <cstdlib>

namespace waybill::cli {

namespace {

/// A user has pressed a key, and waits.
constexpr milliseconds patience{500};

template <class Items>
std::vector<std::string> names_of(const Items& items) {
  std::vector<std::string> names;
  for (const auto& each : items)
    names.push_back(each.name);
  return names;
}

std::vector<std::string> ask(const std::string& what, const std::vector<std::string>& line) {
  const auto* set = std::getenv("WAYBILL_SERVERS");
  auto servers = servers_of_line(line);
  if (servers.empty())
    servers = set ? set : "";
  access as;
  as.read_environment();
  as.settle(servers);
  if (look_for_node(places_of(servers), milliseconds{0}) != presence::possible)
    return {};
  client depot = as.open(servers, {.call_timeout = patience, .log = [](const std::string&) {}});
  auto topics = names_of(depot.list_topics());
  if (what == "topics")
    return topics;
  const auto topic = topic_of_line(line, topics);
  return topic.empty() ? std::vector<std::string>{} : names_of(depot.list_groups(topic));
}

} // namespace

std::string servers_of_line(const std::vector<std::string>& line) {
  constexpr std::string_view with_value = "--server=";
  std::string found;
  for (std::size_t i = 0; i < line.size(); ++i) {
    if (line[i].starts_with(with_value))
      found = line[i].substr(with_value.size());
    else if ((line[i] == "--server" || line[i] == "-s") && i + 1 < line.size())
      found = line[i + 1];
  }
  return found;
}

std::string topic_of_line(const std::vector<std::string>& line,
                          const std::vector<std::string>& topics) {
  const auto found = std::find_if(line.rbegin(), line.rend(),
                                  [&topics](const auto& word) { return contains(topics, word); });
  return found == line.rend() ? std::string{} : *found;
}

void print_known_names(const std::vector<std::string>& words) {
  if (words.empty())
    return;
  try {
    for (const auto& name : ask(words.front(), {words.begin() + 1, words.end()}))
      print(name + "\n");
  } catch (const std::exception&) {
    // A shell that completes a line has no place for errors.
  }
}

} // namespace waybill::cli
