// The four compression codecs of Kafka's record batches. Any thread.
#pragma once

#include "storage/model/kafka_header.hpp"

#include <cstdlib>
#include <memory>

namespace waybill::kafka {

struct decompressed {
  /// Not initialised, so that the pages beyond `bytes` cost nothing.
  std::unique_ptr<char, void (*)(void*)> buffer{nullptr, std::free};
  std::string_view bytes{};
};

/// Takes Snappy both raw and in the framing of Java's client. @pre `with` is not `none`
/// @errors `malformed_batch`; `batch_too_large`: the result would exceed `bytes_max`
[[nodiscard]] result<decompressed> decompress(codec with, std::string_view bytes,
                                              std::size_t bytes_max);

/// At the codec's fastest level. None: the result would not be smaller. A frame of zstd is as
/// `batch_compressor` makes it.
[[nodiscard]] std::optional<std::string> compress(codec with, std::string_view bytes);

} // namespace waybill::kafka
