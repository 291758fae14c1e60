// How a command declares its options. These classes hide CLI11, which is slow to compile, from
// every unit but the parser's. The methods have CLI11's names and meanings.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <variant>
#include <vector>

namespace CLI {
class App;
class Option;
} // namespace CLI

namespace waybill::cli {

/// Thrown by an option's function. It is reported as wrong usage.
struct option_error : std::runtime_error {
  option_error(const std::string& option, const std::string& why)
      : runtime_error{option + ": " + why} {}
};

/// @returns what is wrong with a value; empty: nothing
using value_check = std::function<std::string(const std::string&)>;

struct described_check {
  value_check check;
  std::string description{}; ///< for the help: `1 to 100`, or `{raw,json}` for choices
};
[[nodiscard]] described_check one_of(const std::vector<std::string>& words);

class option_spec {
public:
  explicit option_spec(CLI::Option& option) : option_{&option} {}

  option_spec* required();
  option_spec* optional();
  option_spec* check(const value_check& function);
  option_spec* check(const described_check& described);
  /// Other named options refuse an empty or blank value, which unset variables of a shell give.
  option_spec* may_be_empty();
  /// The value's placeholder in the help.
  option_spec* type_name(const std::string& name);
  option_spec* envname(const std::string& variable);
  /// Shows the target's present value as the default.
  option_spec* capture_default_str();
  option_spec* default_str(const std::string& value);
  /// The option then takes several values at once, also as separate words.
  option_spec* delimiter(char between_values);
  option_spec* needs(option_spec* other);
  option_spec* excludes(option_spec* other);
  option_spec* excludes(std::initializer_list<option_spec*> others);
  /// @param name of an option that the command has already
  option_spec* excludes(const std::string& name);

private:
  CLI::Option* option_;
};

/// Owns its options and subcommands. Their targets must outlive the parsing.
class command_spec {
public:
  using value_function = std::function<void(const std::string&)>;
  using target =
      std::variant<std::string*, std::optional<std::string>*, std::vector<std::string>*,
                   std::optional<int>*, std::vector<std::int64_t>*, std::uint16_t*,
                   std::optional<std::uint16_t>*, std::uint32_t*, std::optional<std::uint32_t>*,
                   std::uint64_t*, std::optional<std::uint64_t>*, double*>;

  /// The program itself.
  command_spec(const std::string& name, const std::string& description);
  explicit command_spec(CLI::App& subcommand) : app_{&subcommand} {}
  command_spec(const command_spec&) = delete;
  command_spec& operator=(const command_spec&) = delete;

  command_spec* add_subcommand(const std::string& name, const std::string& description);
  command_spec* require_subcommand(std::size_t count);
  command_spec* footer(const std::string& text);
  /// Called after parsing, if this command was chosen.
  command_spec* callback(std::function<void()> function);

  /// An option that fills a vector of strings takes one value each time; a positional argument
  /// takes all.
  /// @param names `-p,--partitions`, or `TOPIC` for a positional argument
  template <class Value>
  option_spec* add_option(const std::string& names, Value& value, const std::string& description) {
    return add_target(names, &value, description);
  }
  option_spec* add_option_function(const std::string& names, const value_function& take,
                                   const std::string& description);
  /// Calls `take` for each value.
  option_spec* add_repeated(const std::string& names, const value_function& take,
                            const std::string& description);
  option_spec* add_flag(const std::string& names, bool& value, const std::string& description);
  option_spec* add_flag_callback(const std::string& names, std::function<void()> function,
                                 const std::string& description);
  /// `--name=false` gives `false`; `add_flag_callback` ignores that.
  option_spec* add_flag_function(const std::string& names, const std::function<void(bool)>& take,
                                 const std::string& description);
  /// `--name=VALUE`, or `--name`, which gives `true`. The next word is never taken for the value.
  option_spec* add_flag_with_value(const std::string& names, const value_function& take,
                                   const std::string& description);

  /// @pre the command has this option
  [[nodiscard]] option_spec* get_option(const std::string& name);
  /// How often the option was given.
  [[nodiscard]] std::size_t count(const std::string& name) const;
  [[nodiscard]] CLI::App& parser() const { return *app_; }

private:
  option_spec* add_target(const std::string& names, target value, const std::string& description);

  std::shared_ptr<CLI::App> program_; ///< null in a subcommand
  CLI::App* app_;
  std::list<option_spec> options_;
  std::list<command_spec> subcommands_;
};

} // namespace waybill::cli
