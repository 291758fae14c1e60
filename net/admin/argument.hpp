// One row of a request's table. HTTP parameters and bodies are read by it, and the OpenAPI document
// and the command-line option are generated from it. The tables are in requests.hpp.
#pragma once

#include "net/admin/when.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace waybill::admin {

enum class value_type : std::uint8_t {
  text,
  name,     ///< of a topic, a group or a user
  position, ///< text, which JSON may give as a whole number
  count,
  real,
  flag,     ///< `true` or `false`; no value means true
  duration, ///< `500ms`, `1h30m`; a bare number is seconds
  size,     ///< `4096`, `64KiB`
  when,     ///< a time or a duration
  pairs,    ///< an object in JSON, and a repeated NAME=VALUE on the command line
  object    ///< a JSON object with any values, which is stored as its text
};

/// Includes both ends.
struct number_range {
  std::uint64_t low = 0, high = UINT64_MAX;
};

/// Stores a value that has a syntax of its own. @returns false: the text is not valid
using value_parser = std::function<bool(const std::string&)>;

/// The member that receives the value. Of two choices, a `bool` receives whether it is the second.
using argument_target =
    std::variant<std::monostate, bool*, std::optional<bool>*, std::uint32_t*,
                 std::optional<std::uint32_t>*, std::optional<std::uint64_t>*,
                 std::optional<double>*, std::chrono::milliseconds*,
                 std::optional<std::chrono::milliseconds>*, std::optional<when>*, std::string*,
                 std::optional<std::string>*, std::vector<std::string>*>;

struct argument {
  /// @param member must fit the type, and outlive every call of `store_value`
  argument(std::string_view json_name, value_type of_type, std::string_view sentence,
           argument_target member = {});

  /// Bounds a number, a duration in milliseconds, or the length of a request header.
  argument& within(number_range bounds);
  argument& one_of(std::vector<std::string> words);
  /// @param syntax completes "must be …"
  argument& parsed_by(value_parser function, std::string_view syntax);
  /// An array in JSON, and repeated elsewhere. The command line takes any number of values.
  argument& list(std::size_t values_max = SIZE_MAX);
  argument& required();
  /// HTTP refuses an empty text or list. It is most likely a variable that was not set.
  argument& not_empty();
  argument& formerly(std::string_view json_name);
  argument& by_default(std::string_view value);
  /// @param names `-p,--partitions`, or `TOPIC` for a positional argument. Without this call, the
  ///   option is the JSON name with dashes
  argument& as_option(std::string_view names, std::string_view value_name = {});
  argument& no_option();

  std::string name, description;
  value_type type;
  argument_target target;
  number_range range;
  std::vector<std::string> choices;
  value_parser parser;
  std::string expected, older_name, default_value, option, placeholder;
  std::size_t items_max = SIZE_MAX;
  bool is_list = false, is_required = false, refuses_empty = false;
};

using argument_list = std::vector<argument>;

[[nodiscard]] argument_list operator+(argument_list first, const argument_list& second);
/// By its name or its older name; null: there is none.
[[nodiscard]] const argument* find_argument(const argument_list& table, std::string_view name);

/// Checks one value and stores it in `target`; a list is appended to.
/// @returns what is wrong, to follow the argument's name: "must be …"; empty: nothing
[[nodiscard]] std::string store_value(const argument& row, const std::string& text,
                                      const argument_target& target);

} // namespace waybill::admin
