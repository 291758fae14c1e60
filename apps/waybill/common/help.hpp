// The layout of `--help` on a terminal of 80 columns, and the facts about an option. The manual
// pages show the same facts.
#pragma once

#include <CLI/CLI.hpp>

#include <string>
#include <vector>

namespace waybill::cli {

struct option_facts {
  std::string value;                ///< the value's placeholder; empty: no value
  std::vector<std::string> choices; ///< all values, where these are a few words
  std::vector<std::string> others;  ///< the default, related options: a few words each
  bool repeatable = false;
};
[[nodiscard]] option_facts facts_of(const CLI::Option& option);

class help_layout : public CLI::Formatter {
public:
  std::string make_help(const CLI::App* app, std::string name,
                        CLI::AppFormatMode mode) const override;
  std::string make_description(const CLI::App* app) const override;
  std::string make_usage(const CLI::App* app, std::string name) const override;
  std::string make_option(const CLI::Option* option, bool is_argument) const override;
  std::string make_subcommand(const CLI::App* command) const override;
  std::string make_footer(const CLI::App* app) const override;
};

/// The full name: `waybill topic create`.
[[nodiscard]] std::string full_name(const CLI::App& command);
/// The text that `--help` prints for the command.
[[nodiscard]] std::string help_of(const CLI::App& command);

} // namespace waybill::cli
