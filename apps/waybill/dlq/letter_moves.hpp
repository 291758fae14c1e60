// Shows the progress of `dlq redrive` and `dlq purge`, and lists what went where.
#pragma once

#include "apps/waybill/command.hpp"
#include "net/admin/letter_mover.hpp"

namespace waybill::cli {

/// `done_word` names the action, and stands behind "3 dead letters were".
[[nodiscard]] status move_letters(context& c, client& depot, const letter_wish& s,
                                  letter_action what, const std::string& done_word);

} // namespace waybill::cli
