// What is read out of a line that is being typed, and what is said of it; the help of every
// command.
#include "apps/waybill/common/advice.hpp"
#include "apps/waybill/common/help.hpp"
#include "apps/waybill/common/known_names.hpp"
#include "config/wrap.hpp"

#include <algorithm>
#include <catch2/catch.hpp>
#include <functional>
#include <map>
#include <sstream>

using namespace waybill::cli;

namespace {

using words = std::vector<std::string>;

void visit(const CLI::App& command, const std::function<void(const CLI::App&)>& what) {
  what(command);
  for (const auto* each : command.get_subcommands([](const CLI::App*) { return true; }))
    visit(*each, what);
}

} // namespace

TEST_CASE("a line tells which nodes are meant, and which topic", "[known_names]") {
  CHECK(servers_of_line({"waybill", "topic", "list"}).empty());
  CHECK(servers_of_line({"waybill", "--server", "a:1,b:2", "topic"}) == "a:1,b:2");
  CHECK(servers_of_line({"waybill", "-s", "a", "topic", "--server=b"}) == "b");
  CHECK(servers_of_line({"waybill", "--server"}).empty());
  const words topics{"orders", "group"};
  CHECK(topic_of_line({"waybill", "group", "set", "orders"}, topics) == "orders");
  CHECK(topic_of_line({"waybill", "consume", "--group"}, topics).empty());
}

TEST_CASE("a name that is nearly right is proposed, and no other", "[known_names]") {
  CHECK(nearest_name("ordrs", {"bills", "orders"}) == "orders");
  CHECK(nearest_name("t2", {"t1"}) == "t1");
  CHECK(nearest_name("ab", {"cd"}).empty());
  CHECK(nearest_name("ordrs", {}).empty());
}

TEST_CASE("the help of every command fits a terminal of 80 columns", "[help]") {
  context c;
  visit(all_commands(c)->parser(), [](const CLI::App& command) {
    std::istringstream help{help_of(command)};
    for (std::string line; std::getline(help, line);) {
      INFO(full_name(command) + ": " + line);
      CHECK(waybill::columns_of(line) <= waybill::terminal_columns);
    }
  });
}

TEST_CASE("a letter for an option means the same in every command", "[help]") {
  context c;
  const std::map<std::string, words> meanings{
      {"h", {"help"}},   {"V", {"version"}}, {"s", {"server"}},
      {"g", {"group"}},  {"k", {"key"}},     {"p", {"partition", "partitions"}},
      {"f", {"follow"}}, {"y", {"yes"}},     {"n", {"max", "messages"}}};
  visit(all_commands(c)->parser(), [&meanings](const CLI::App& command) {
    for (const auto* option : command.get_options())
      for (const auto& letter : option->get_snames()) {
        INFO(full_name(command) + ": -" + letter);
        const auto known = meanings.find(letter);
        REQUIRE(known != meanings.end());
        CHECK(std::ranges::find(known->second, option->get_lnames().front()) !=
              known->second.end());
      }
  });
}
