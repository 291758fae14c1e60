// Each decompressor fills a buffer of fixed size, so no size that the input declares is allocated.
#include "storage/kafka/codecs.hpp"

#include "storage/model/assert.hpp"
#include "storage/model/bytes.hpp"
#include "storage/model/compression.hpp"

#define ZLIB_CONST
#include <lz4frame.h>
#include <snappy-c.h>
#include <zlib.h>
#include <zstd.h>
#include <zstd_errors.h>

#include <span>

namespace waybill::kafka {

namespace {

constexpr int gzip_window_bits = MAX_WBITS + 16; ///< 16 selects gzip's header

enum class decoding : std::uint8_t { done, needs_room, damaged };

// Each of these leaves the unused part of the buffer in `room`.

z_stream zlib_stream(std::string_view in, std::span<char> out) {
  z_stream stream{};
  stream.next_in = reinterpret_cast<const Bytef*>(in.data());
  stream.avail_in = static_cast<uInt>(in.size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(out.size());
  return stream;
}

decoding decode_gzip(std::string_view in, std::span<char>& room) {
  auto stream = zlib_stream(in, room);
  const auto started = inflateInit2(&stream, gzip_window_bits);
  WAYBILL_ASSERT(started == Z_OK);
  auto status = inflate(&stream, Z_FINISH);
  while (status == Z_STREAM_END && stream.avail_in > 0 && inflateReset(&stream) == Z_OK)
    status = inflate(&stream, Z_FINISH);
  room = room.last(stream.avail_out);
  inflateEnd(&stream);
  if (status == Z_STREAM_END)
    return decoding::done;
  return status == Z_BUF_ERROR && room.empty() ? decoding::needs_room : decoding::damaged;
}

decoding decode_snappy_block(std::string_view in, std::span<char>& room) {
  auto size = room.size();
  const auto status = snappy_uncompress(in.data(), in.size(), room.data(), &size);
  if (status != SNAPPY_OK)
    return status == SNAPPY_BUFFER_TOO_SMALL ? decoding::needs_room : decoding::damaged;
  room = room.subspan(size);
  return decoding::done;
}

decoding decode_snappy(std::string_view in, std::span<char>& room) {
  constexpr std::string_view framing{"\x82SNAPPY\0", 8};
  constexpr std::size_t framing_bytes = 16; // with two version numbers
  if (in.size() < framing_bytes || !in.starts_with(framing))
    return decode_snappy_block(in, room);
  for (in.remove_prefix(framing_bytes); !in.empty();) {
    byte_reader block{in};
    const auto size = block.u32();
    if (!block.good() || size > block.rest().size())
      return decoding::damaged;
    if (const auto status = decode_snappy_block(block.rest().substr(0, size), room);
        status != decoding::done)
      return status;
    in = block.rest().substr(size);
  }
  return decoding::done;
}

decoding decode_lz4(std::string_view in, std::span<char>& room) {
  LZ4F_dctx* context = nullptr;
  LZ4F_createDecompressionContext(&context, LZ4F_VERSION);
  WAYBILL_ASSERT(context);
  std::size_t missing = 0; // of the current frame, or an error
  do {
    auto read = in.size(), written = room.size();
    missing = LZ4F_decompress(context, room.data(), &written, in.data(), &read, nullptr);
    in.remove_prefix(read);
    room = room.subspan(written);
  } while (missing == 0 && !in.empty());
  LZ4F_freeDecompressionContext(context);
  if (missing == 0)
    return decoding::done;
  return LZ4F_isError(missing) == 0 && room.empty() ? decoding::needs_room : decoding::damaged;
}

decoding decode_zstd(std::string_view in, std::span<char>& room) {
  const auto size = ZSTD_decompress(room.data(), room.size(), in.data(), in.size());
  if (ZSTD_isError(size) != 0)
    return ZSTD_getErrorCode(size) == ZSTD_error_dstSize_tooSmall ? decoding::needs_room
                                                                  : decoding::damaged;
  room = room.subspan(size);
  return decoding::done;
}

// Each of these returns nothing if it fails.

std::string encode_gzip(std::string_view in) {
  constexpr int default_memory_level = 8;
  std::string out(in.size(), '\0');
  auto stream = zlib_stream(in, out);
  if (deflateInit2(&stream, Z_BEST_SPEED, Z_DEFLATED, gzip_window_bits, default_memory_level,
                   Z_DEFAULT_STRATEGY) != Z_OK)
    return {};
  out.resize(deflate(&stream, Z_FINISH) == Z_STREAM_END ? stream.total_out : 0);
  deflateEnd(&stream);
  return out;
}

std::string encode_snappy(std::string_view in) {
  auto size = snappy_max_compressed_length(in.size());
  std::string out(size, '\0');
  out.resize(snappy_compress(in.data(), in.size(), out.data(), &size) == SNAPPY_OK ? size : 0);
  return out;
}

std::string encode_lz4(std::string_view in) {
  LZ4F_preferences_t options{};
  options.frameInfo.blockMode = LZ4F_blockIndependent; // Java's client reads no linked blocks
  std::string out(LZ4F_compressFrameBound(in.size(), &options), '\0');
  const auto size = LZ4F_compressFrame(out.data(), out.size(), in.data(), in.size(), &options);
  out.resize(LZ4F_isError(size) == 0 ? size : 0);
  return out;
}

std::string encode_zstd(std::string_view in) {
  thread_local batch_compressor compressor{compression_level_min};
  return compressor.compress(in).value_or("");
}

} // namespace

result<decompressed> decompress(codec with, std::string_view bytes, std::size_t bytes_max) {
  constexpr std::array decoders{decode_gzip, decode_snappy, decode_lz4, decode_zstd};
  const auto number = static_cast<std::size_t>(with);
  // Most batches fit the first size, which the allocator serves without a system call.
  for (auto size = std::min(bytes_max, 16 * bytes.size() + 65'536);; size = bytes_max) {
    decompressed out;
    out.buffer.reset(static_cast<char*>(std::malloc(size)));
    WAYBILL_ASSERT(out.buffer);
    std::span room{out.buffer.get(), size};
    const auto status = decoders.at(number - 1)(bytes, room);
    out.bytes = {out.buffer.get(), size - room.size()};
    if (status == decoding::done)
      return out;
    if (status == decoding::damaged)
      return failure{ec::malformed_batch, "the record batch cannot be decompressed with " +
                                              std::string{codec_names[number]}};
    if (size == bytes_max)
      return failure{ec::batch_too_large,
                     "the decompressed record batch is larger than net.batch-bytes-max (" +
                         std::to_string(bytes_max) + "): send smaller batches"};
  }
}

std::optional<std::string> compress(codec with, std::string_view bytes) {
  constexpr std::array encoders{encode_gzip, encode_snappy, encode_lz4, encode_zstd};
  if (with == codec::none)
    return std::nullopt;
  auto out = encoders.at(static_cast<std::size_t>(with) - 1)(bytes);
  if (out.empty() || out.size() >= bytes.size())
    return std::nullopt;
  return out;
}

} // namespace waybill::kafka
