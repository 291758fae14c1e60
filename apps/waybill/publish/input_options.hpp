// The options that say what messages and keys are in an input.
#pragma once

#include "apps/waybill/command.hpp"
#include "apps/waybill/publish/message_reader.hpp"

namespace waybill::cli {

struct input_choice {
  input_form form = input_form::text;
  std::optional<column> key; ///< without `csv` a number
  std::optional<char> separator;
  bool has_header_line = false;
  [[nodiscard]] bool is_csv() const { return form == input_form::csv; }
};

/// `--csv`, `--header-line`, `--key-field`, `--separator` and `--raw`; `to` outlives the command.
/// @param key the option that gives all messages one key
/// @param whole the option that makes the whole input one message
void add_input_options(command_spec& command, input_choice& to, option_spec* key,
                       option_spec* whole);
/// Checks what the parser of options cannot see. @throws usage_error
void check(const input_choice& given);

} // namespace waybill::cli
