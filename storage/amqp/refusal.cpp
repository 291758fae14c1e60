// The names of reply codes, and the code for each failure.
#include "storage/amqp/refusal.hpp"

#include "storage/amqp/wire.hpp"

namespace waybill::amqp {

namespace {

std::string_view name_of(reply code) {
  switch (code) {
  case reply::no_route:
    return "NO_ROUTE";
  case reply::connection_forced:
    return "CONNECTION_FORCED";
  case reply::access_refused:
    return "ACCESS_REFUSED";
  case reply::not_found:
    return "NOT_FOUND";
  case reply::resource_locked:
    return "RESOURCE_LOCKED";
  case reply::precondition_failed:
    return "PRECONDITION_FAILED";
  case reply::frame_error:
    return "FRAME_ERROR";
  case reply::syntax_error:
    return "SYNTAX_ERROR";
  case reply::command_invalid:
    return "COMMAND_INVALID";
  case reply::channel_error:
    return "CHANNEL_ERROR";
  case reply::unexpected_frame:
    return "UNEXPECTED_FRAME";
  case reply::resource_error:
    return "RESOURCE_ERROR";
  case reply::not_allowed:
    return "NOT_ALLOWED";
  case reply::not_implemented:
    return "NOT_IMPLEMENTED";
  case reply::internal_error:
    break;
  }
  return "INTERNAL_ERROR";
}

} // namespace

std::string refusal::text() const {
  constexpr std::string_view mark = "...";
  auto all = std::string{name_of(code)} + " - " + words;
  if (all.size() <= short_text_max)
    return all;
  auto keep = short_text_max - mark.size();
  while (keep > 0 && (static_cast<unsigned char>(all[keep]) & 0xC0) == 0x80)
    --keep; // clients decode the text, and fail at half a character
  return all.substr(0, keep).append(mark);
}

refusal refusal_of(const failure& why) {
  if (retry_can_help(why.code) && why.code != ec::queue_full) // another node would not help
    return {reply::connection_forced, why.detail};
  switch (why.code) {
  case ec::not_allowed:
    return {reply::access_refused, why.detail};
  case ec::unknown_topic:
  case ec::unknown_group:
  case ec::not_found:
    return {reply::not_found, why.detail};
  case ec::internal:
  case ec::damaged:
    return {reply::internal_error, why.detail};
  default:
    return {reply::precondition_failed, why.detail};
  }
}

} // namespace waybill::amqp
