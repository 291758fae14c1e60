// Assertions. Release builds check them too, because a broken broker that goes on loses messages.
#pragma once

namespace waybill::detail {
[[noreturn]] void assertion_failed(const char* expression, const char* file, int line) noexcept;
}

/// If the expression is false, prints it and its place on stderr and ends the process.
#define WAYBILL_ASSERT(expression)                                                                 \
  (static_cast<bool>(expression)                                                                   \
       ? void(0)                                                                                   \
       : ::waybill::detail::assertion_failed(#expression, __FILE__, __LINE__))
