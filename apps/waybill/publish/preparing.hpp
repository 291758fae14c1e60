// `waybill publish --prepare`: each line is a transactional message, and its receipt is printed.
#pragma once

#include "apps/waybill/command.hpp"
#include "apps/waybill/publish/line_sender.hpp"

namespace waybill::cli {

struct prepare_settings {
  std::optional<std::string> name; ///< `GROUP/ID`; only `GROUP` if each line has its own id
  std::string id_field;            ///< of a line that is a JSON object
  bool id_from_key = false;
  [[nodiscard]] bool has_own_ids() const { return id_from_key || !id_field.empty(); }
};

/// Call after the options that `--prepare` excludes were added.
void add_prepare_options(command_spec& command, prepare_settings& s);
/// @throws usage_error
void check(const prepare_settings& s);

/// A line without a valid id is given up on. @pre `s.name` is set, and `check` has passed
[[nodiscard]] std::unique_ptr<line_sender>
preparing_sender(producer p, envelope e, std::shared_ptr<send_state> state, prepare_settings s);

/// Prints a line for each outcome, as in a file of receipts, or as JSON. @throws output_error
void print_receipts(const context& c, const std::vector<outcome>& some);

} // namespace waybill::cli
