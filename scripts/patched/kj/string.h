// Cap'n Proto 0.9's capnp/blob.h compares a C string with a kj::StringPtr. It expects the compiler
// to reverse the operands, which the standard has since ruled out for that class (P2468).
#pragma once
#pragma GCC system_header

#include_next <kj/string.h>

namespace kj {
inline bool operator==(const char* a, const StringPtr& b) { return StringPtr(a) == b; }
inline bool operator!=(const char* a, const StringPtr& b) { return StringPtr(a) != b; }
} // namespace kj
