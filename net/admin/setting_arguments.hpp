// The options, HTTP fields and definitions of a table of settings.
#pragma once

#include "net/admin/argument.hpp"
#include "storage/model/settings.hpp"

namespace waybill::admin {

/// One for each row with a name. `into` must outlive them.
[[nodiscard]] argument_list setting_arguments(setting_table table, setting_texts& into);

} // namespace waybill::admin
