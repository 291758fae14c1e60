// Compressed batches, which replace a serialised `Batch` when the producer asks for it. Each is one
// whole zstd frame that declares its content size and uses no dictionary. A node checks the frame,
// then stores and delivers it unchanged. Source: docs/internals/format.md, section 5.
#pragma once

#include "storage/model/error.hpp"
#include "storage/model/types.hpp"

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace waybill {

/// The largest batch that any node accepts, also after decompression: the upper bound of
/// `net.batch-bytes-max`.
inline constexpr std::size_t batch_bytes_most = 32u << 20;

/// zstd's levels, from the fastest to the smallest result. Higher levels would need producer memory
/// that no limit of ours bounds.
inline constexpr int compression_level_min = 1;
inline constexpr int compression_level_max = 19;

/// A compressed batch begins with zstd's magic number. A plain batch begins with its segment count,
/// which is never that high.
[[nodiscard]] bool is_compressed(std::string_view batch) noexcept;
/// The batch's plain size in bytes; for a compressed batch, the size that its frame declares.
/// @pre the batch was checked (`decompress_batch`), or is plain
[[nodiscard]] std::size_t plain_bytes_of(std::string_view batch) noexcept;
/// Decompresses a batch. Allocates only the declared size, and only after checking that size
/// against `bytes_max`.
/// @errors `malformed_batch`: not exactly one whole frame, no declared size, a dictionary, or
/// damage; `batch_too_large`: beyond `bytes_max`, named as net.batch-bytes-max
/// @pre `is_compressed(batch)`
[[nodiscard]] result<std::string> decompress_batch(std::string_view batch, std::size_t bytes_max);
/// The readable form of a batch that was checked on arrival: unchanged, or decompressed.
/// @errors `damaged`
[[nodiscard]] result<shared_bytes> plain_batch(const shared_bytes& batch);

/// Compresses batches, one after the other; keeps its working memory (some MiB, by level) between
/// them. One thread at a time.
class batch_compressor {
public:
  /// @pre the level is in the range above
  explicit batch_compressor(int level);
  ~batch_compressor();
  batch_compressor(const batch_compressor&) = delete;
  batch_compressor& operator=(const batch_compressor&) = delete;
  /// The frame; nothing when it would not be smaller than the batch.
  [[nodiscard]] std::optional<std::string> compress(std::string_view batch);

private:
  struct impl;
  std::unique_ptr<impl> impl_;
};

} // namespace waybill
