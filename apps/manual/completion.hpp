// Writes the scripts with which a shell completes a program's commands, options and their values.
#pragma once

#include "apps/manual/description.hpp"

namespace waybill::manual {

/// Whether a command takes the name of a topic or of a group. The shell then asks the program for
/// those names (apps/waybill/common/known_names.hpp).
[[nodiscard]] bool completes_names(const described_command& command);
/// To be sourced by bash, alone or by the package bash-completion.
[[nodiscard]] std::string bash_completion(const described_program& program);
/// An autoloaded function of zsh's completion system (zshcompsys(1)).
[[nodiscard]] std::string zsh_completion(const described_program& program);

} // namespace waybill::manual
