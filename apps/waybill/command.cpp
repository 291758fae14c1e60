// Connecting, reporting errors, and the options that several commands share.
#include "apps/waybill/command.hpp"

#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/text.hpp"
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

std::string placeholder_of(const argument& row) {
  if (!row.placeholder.empty())
    return row.placeholder;
  switch (row.type) {
  case value_type::count:
  case value_type::real:
    return "N";
  case value_type::duration:
    return "DURATION";
  case value_type::size:
    return "SIZE";
  case value_type::when:
    return "DURATION|TIME";
  default:
    return "TEXT";
  }
}

/// Nothing for a range that only the size of an integer limits.
std::string range_help(number_range range) {
  return range.high < UINT32_MAX ? grouped(range.low) + " to " + grouped(range.high) : "";
}

/// The command line has always taken `--partition 03`.
std::string store_typed(const argument& row, std::string text) {
  while (row.type == value_type::count && text.size() > 1 && text[0] == '0' && text[1] != 'x')
    text.erase(0, 1);
  return store_value(row, text, row.target);
}

option_spec* add_flag_argument(command_spec& app, const argument& row) {
  if (const auto* member = std::get_if<bool*>(&row.target))
    return app.add_flag(row.option, **member, row.description);
  if (row.parser)
    return app.add_flag_function(
        row.option, [parser = row.parser](bool is_on) { parser(is_on ? "true" : "false"); },
        row.description);
  auto* member = std::get<std::optional<bool>*>(row.target);
  return app.add_flag_function(
      row.option, [member](bool is_on) { *member = is_on; }, row.description);
}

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

void add_ledger(command_spec& app, context& c) {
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

static void print_error(context& c, const std::string& detail, json error) {
  if (!c.json_wanted) {
    c.err.note(detail);
    return;
  }
  std::string line = json_line({{"error", std::move(error)}});
  line.pop_back();
  c.err.line(line);
}

void report_error(context& c, std::string_view code, const std::string& detail, bool retry) {
  print_error(c, detail, {{"code", code}, {"detail", detail}, {"retry", retry}});
}

void report_unconfirmed(context& c, const std::string& which, const failure& why) {
  const auto detail = which + ": " + why.detail;
  print_error(c, detail,
              {{"code", to_string(why.code)},
               {"detail", detail},
               {"retry", retry_can_help(why.code)},
               {"effect", to_string(why.effect)},
               {"remedy", to_string(why.remedy)}});
}

void answer(const context& c, const json& object, const std::string& text) {
  print(c.json_wanted ? json_line(object) : text);
}

option_spec* add_argument(command_spec& app, argument row) {
  if (row.type == value_type::flag)
    return add_flag_argument(app, row);
  if (row.type == value_type::duration && row.range.high == UINT64_MAX)
    row.range.high = static_cast<std::uint64_t>(duration_max.count());
  const command_spec::value_function take = [row](const std::string& text) {
    const auto name = row.option.substr(row.option.find(",--") == 2 ? 3 : 0); // not `-p`
    if (const auto why = store_typed(row, text); !why.empty())
      throw option_error{name.substr(0, name.find(',')), why};
  };
  auto* option = row.is_list || row.type == value_type::pairs
                     ? app.add_repeated(row.option, take, row.description)
                     : app.add_option_function(row.option, take, row.description);
  option->type_name(placeholder_of(row))->default_str(row.default_value);
  if (!row.choices.empty())
    option->check(one_of(row.choices));
  if (row.type == value_type::count || row.type == value_type::real)
    option->check({[](const std::string&) { return std::string{}; }, range_help(row.range)});
  return row.is_required ? option->required() : option;
}

void add_arguments(command_spec& app, const argument_list& table) {
  for (const auto& row : table)
    if (!row.option.empty())
      add_argument(app, row);
}

void add_negation(command_spec& app, std::string_view setting, std::function<void()> turn_off) {
  std::string name{setting};
  std::ranges::replace(name, '_', '-');
  app.add_flag_callback("--no-" + name, std::move(turn_off), "Turn --" + name + " off")
      ->excludes("--" + name);
}

option_spec* add_duration(command_spec& app, const std::string& names,
                          std::optional<milliseconds>& target, const std::string& description) {
  return add_argument(app,
                      argument{"", value_type::duration, description, &target}.as_option(names));
}

option_spec* add_size(command_spec& app, const std::string& names,
                      std::optional<std::uint64_t>& target, const std::string& description) {
  return add_argument(app, argument{"", value_type::size, description, &target}.as_option(names));
}

option_spec* add_when(command_spec& app, const std::string& names, std::optional<when>& target,
                      const std::string& description) {
  return add_argument(app, argument{"", value_type::when, description, &target}.as_option(names));
}

option_spec* add_compress(command_spec& app, int& level) {
  const auto usual = producer_options{}.compression_level;
  const auto take = [&level, usual](const std::string& given) {
    const auto levels = whole_number(compression_level_min, compression_level_max);
    if (const auto why = given == "true" ? "" : levels.check(given); !why.empty())
      throw option_error{"--compress", why};
    level = given == "true" ? usual : std::stoi(given);
  };
  return app.add_flag_with_value(
      "--compress", take,
      "Compress batches with zstd; --compress=LEVEL sets a level from 1 (fastest) to "
      "19 (smallest) (" +
          std::to_string(usual) + ")");
}

void compress(producer_options& options, int level) {
  if (level == 0)
    return;
  options.compression = compression::zstd;
  options.compression_level = level;
}

described_check whole_number(std::uint64_t low, std::uint64_t high) {
  const auto check = [low, high](const std::string& text) {
    std::uint64_t value = 0;
    const auto* end = text.data() + text.size();
    const auto [stop, error] = std::from_chars(text.data(), end, value);
    const bool good = error == std::errc{} && stop == end && value >= low && value <= high;
    return good ? std::string{}
                : "must be a whole number from " + grouped(low) + " to " + grouped(high) +
                      ", not `" + printable(text, 80) + "`";
  };
  return {check, range_help({low, high})};
}

described_check number(double low, double high) {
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

described_check name_of_something() {
  return {[](const std::string& text) {
    return store_value({"", value_type::name, ""}, text, {});
  }};
}

std::optional<std::string> checked_filter(const filter_request& request) {
  try {
    return filter_of(request);
  } catch (const client_error& e) {
    throw usage_error{sentence(e.what())};
  }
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
