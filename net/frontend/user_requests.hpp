// The requests about users and bans, which no actor answers.
#pragma once

namespace waybill::frontend {

class loop;

void add_user_calls(loop& to);

} // namespace waybill::frontend
