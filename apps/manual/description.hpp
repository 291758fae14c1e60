// A program's commands and options, as its own tables describe them. Manual pages and completion
// are written from this description, whatever the tables look like.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace waybill::manual {

/// The kind of a value, as far as a shell can help to complete it.
enum class value_kind : std::uint8_t { none, text, file, directory, command, topic, group };

struct described_option {
  std::vector<std::string> names; ///< `--help`, `-h`, the longest first; of an argument: `TOPIC`
  std::string value;              ///< the value's placeholder: `FILE`; empty: no value
  value_kind kind = value_kind::none;
  std::vector<std::string> choices; ///< all values, where these are a few words
  std::string says;
  std::vector<std::string> facts; ///< the default, related options: a few words each
  std::string environment;        ///< the variable that replaces the option; empty: none
  bool required = false;
  bool repeatable = false;
};

/// Options that belong together.
struct described_group {
  std::string title; ///< empty: the options that every program has
  std::vector<described_option> options;
};

struct described_command {
  std::string name; ///< the full name: `waybill topic create`
  std::string says; ///< one line
  std::string more; ///< paragraphs, examples and exit statuses, as the help has them below
  std::vector<described_option> arguments;
  std::vector<described_group> groups;
  std::vector<described_command> commands;
};

/// `next_word`: a value follows its option as a separate word, or behind `=`. `joined`: only behind
/// `=`.
enum class value_form : std::uint8_t { next_word, joined };

struct described_program {
  described_command command; ///< its options also apply to all of its commands
  std::string version;
  std::string section;  ///< of the manual
  std::string synopsis; ///< of the whole program, where it is not made from `command`
  value_form form = value_form::next_word;
};

/// `waybill`, out of the argument parser's table.
[[nodiscard]] described_program describe_waybill();
/// `waybilld`, out of the table of keys.
[[nodiscard]] described_program describe_waybilld();

} // namespace waybill::manual
