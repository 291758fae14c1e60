// Tells whether bytes still leave. On a slow line an answer is late, because earlier bytes must go
// first. A node counts as gone only if it neither takes bytes nor answers.
#pragma once

#include <kj/async-io.h>

#include <cstdint>

namespace waybill::client_parts {

class traffic {
public:
  explicit traffic(kj::AsyncIoStream& stream) : stream_{stream} {}

  /// True if bytes wait for the line and the peer took some since the last call. False when the
  /// system does not tell.
  [[nodiscard]] bool moves();

private:
  kj::AsyncIoStream& stream_;
  std::uint64_t taken_ = 0; ///< bytes that the other side's system has acknowledged
};

} // namespace waybill::client_parts
