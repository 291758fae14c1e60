// Connecting, reporting errors, and the options that several commands share.
#include "apps/waybill/command.hpp"

#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/text.hpp"
#include "config/amounts.hpp"
#include "net/client/core.hpp"
#include "storage/model/compression.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdio>
#include <iterator>
#include <unistd.h>
#include <utility>

namespace waybill::cli {

namespace {

/// For a node started in the same command line, whose process does not exist yet.
constexpr milliseconds patience_with_nobody{500};

} // namespace

std::vector<place> places_of(const std::string& servers) {
  std::vector<place> all;
  if (const auto known = client_parts::parse_servers(servers))
    for (const auto& each : *known)
      all.push_back({each.host, each.port});
  return all;
}

void context::expect_node() {
  if (timeout) // the client looks for a node that long, whatever is there
    return;
  auto places = places_of(servers);
  if (places.empty()) // the client reports what is wrong with the list
    return;
  for (const auto& node : as.cluster().nodes)
    std::ranges::copy(places_of(node.address), std::back_inserter(places));
  const auto found = look_for_node(places, patience_with_nobody);
  const auto nothing = "Nothing listens at " + servers;
  if (found == presence::none)
    throw client_error{{ec::unreachable, nothing + ": is waybilld running? (Use --server for "
                                                   "another address, or --timeout 30s to wait.)"}};
  if (found == presence::starting && !std::exchange(told_of_start_, true))
    err.note(nothing + " yet: waiting for a waybilld that has just started.");
}

client context::connect() {
  as.settle(servers);
  expect_node();
  return connect_later();
}

client context::connect_later() {
  as.settle(servers);
  client_options options;
  options.name = "waybill-cli";
  options.ledger = ledger;
  options.call_timeout = timeout.value_or(options.call_timeout);
  options.log = [this](const std::string& text) { err.note(text); };
  try {
    return as.open(servers, std::move(options));
  } catch (const client_error& e) {
    if (e.code() == ec::bad_argument && ledger.empty())
      throw usage_error{"--server: " + std::string{e.what()}};
    throw;
  }
}

void add_ledger(CLI::App& app, context& c) {
  app.add_option("--ledger", c.ledger,
                 "Record this client's counts for audit --with; an existing file is continued")
      ->type_name("FILE");
}

std::string ledger_trouble(client& depot) {
  try {
    depot.save_ledger();
    return {};
  } catch (const client_error& e) {
    return sentence(e.what());
  }
}

void report_error(context& c, std::string_view code, const std::string& detail, bool retry) {
  if (!c.json_wanted) {
    c.err.note(detail);
    return;
  }
  std::string line = json_line({{"error", {{"code", code}, {"detail", detail}, {"retry", retry}}}});
  line.pop_back();
  c.err.line(line);
}

void answer(const context& c, const json& object, const std::string& text) {
  print(c.json_wanted ? json_line(object) : text);
}

CLI::Option* add_duration(CLI::App& app, const std::string& names,
                          std::optional<milliseconds>& target, const std::string& description) {
  const auto read = [&target, name = names.substr(0, names.find(','))](const std::string& text) {
    target = parse_duration(text);
    if (!target)
      throw CLI::ValidationError{
          name, "`" + text + "` is not a duration such as 30 (seconds), 500ms, 5m or 1h30m"};
  };
  return app.add_option_function<std::string>(names, read, description)->type_name("DURATION");
}

CLI::Option* add_size(CLI::App& app, const std::string& names, std::optional<std::uint64_t>& target,
                      const std::string& description) {
  const auto read = [&target, names](const std::string& text) {
    const auto size = parse_size(text);
    if (size.how != amount_is::fine)
      throw CLI::ValidationError{names, "`" + printable(text, 80) +
                                            "` is not a size such as 500000, 64KiB or 1.5GB"};
    target = size.value;
  };
  return app.add_option_function<std::string>(names, read, description)->type_name("SIZE");
}

CLI::Option* add_when(CLI::App& app, const std::string& names, std::optional<when>& target,
                      const std::string& description) {
  auto* option = app.add_option_function<std::string>(
      names, [&target](const std::string& text) { target = parse_when(text); }, description);
  return option->type_name("DURATION|TIME")->check([](const std::string& text) {
    return parse_when(text) ? std::string{} : when_wanted(text);
  });
}

CLI::Option* add_compress(CLI::App& app, int& level) {
  const auto usual = producer_options{}.compression_level;
  const CLI::callback_t take = [&level, usual](const CLI::results_t& given) {
    level = given.back() == "true" ? usual : std::stoi(given.back());
    return true;
  };
  const auto range = whole_number(compression_level_min, compression_level_max);
  return app
      .add_option("--compress", take,
                  "Compress batches with zstd; --compress=LEVEL sets a level from 1 (fastest) to "
                  "19 (smallest) (" +
                      std::to_string(usual) + ")")
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeLast)
      ->expected(0) // a flag: without a value it is `true`
      ->check([range](std::string text) { return text == "true" ? std::string{} : range(text); });
}

void compress(producer_options& options, int level) {
  if (level == 0)
    return;
  options.compression = compression::zstd;
  options.compression_level = level;
}

CLI::Validator whole_number(std::uint64_t low, std::uint64_t high) {
  const auto check = [low, high](const std::string& text) {
    std::uint64_t value = 0;
    const auto* end = text.data() + text.size();
    const auto [stop, error] = std::from_chars(text.data(), end, value);
    const bool good = error == std::errc{} && stop == end && value >= low && value <= high;
    return good ? std::string{}
                : "must be a whole number from " + grouped(low) + " to " + grouped(high) +
                      ", not `" + printable(text, 80) + "`";
  };
  return {check, ""};
}

CLI::Validator number(double low, double high) {
  const auto check = [low, high](const std::string& text) {
    double value = 0;
    const auto* end = text.data() + text.size();
    const auto [stop, error] = std::from_chars(text.data(), end, value);
    const bool good = error == std::errc{} && stop == end && value >= low && value <= high;
    return good ? std::string{}
                : "must be a number from " + fixed(low, 0) + " to " + fixed(high, 0) + ", not `" +
                      printable(text, 80) + "`";
  };
  return {check, ""};
}

CLI::Validator name_of_something() {
  const auto check = [](const std::string& text) {
    return is_valid_name(text) ? std::string{}
                               : "`" + printable(text, 80) +
                                     "` is not a valid name: use 1 to 128 of a-z A-Z 0-9 . _ -, "
                                     "not beginning with a dot";
  };
  return {check, ""};
}

bool confirmed_by_user(const std::string& question) {
  if (::isatty(STDIN_FILENO) != 1 || ::isatty(STDERR_FILENO) != 1)
    throw usage_error{question + " There is no terminal to confirm on: use --yes."};
  std::fprintf(stderr, "%s Type yes to continue: ", visible(question).c_str());
  std::fflush(stderr);
  std::array<char, 64> reply{};
  if (std::fgets(reply.data(), reply.size(), stdin) == nullptr)
    return false;
  return std::string{reply.data()} == "yes\n";
}

} // namespace waybill::cli
