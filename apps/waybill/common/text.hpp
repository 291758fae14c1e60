// Texts, spans and times for every command. The command line uses the names of net/admin as its
// own.
#pragma once

#include "net/admin/duration.hpp"
#include "net/admin/invisible.hpp"
#include "net/admin/text.hpp"
#include "net/admin/when.hpp"

namespace waybill::cli {

using namespace admin;

} // namespace waybill::cli
