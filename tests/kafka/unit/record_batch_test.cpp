// Record batches, converted to stored batches and back. tests/kafka/codecs_test.py has real
// clients.
#include "storage/kafka/record_batch.hpp"

#include "storage/kafka/batch_header.hpp"
#include "storage/kafka/codecs.hpp"
#include "storage/kafka/crc32c.hpp"
#include "storage/model/bytes.hpp"
#include "storage/model/compression.hpp"

#include <catch2/catch.hpp>

#include <random>

namespace waybill::kafka::record_tests {

using nullable = std::optional<std::string>;

struct record {
  nullable key{}, value{};
  std::vector<record_header> headers{};
  std::int64_t timestamp = 1'000;
};

constexpr conversion_limits usual{200'000, 1u << 20, 16u << 20};
constexpr std::array<offset_range, 1> everything{{{{0}, {1'000'000}}}};
constexpr encoding_options whole{.visible = everything, .bytes_max = 32u << 20};

std::string zigzag(std::int64_t number) {
  std::string bytes;
  byte_writer{bytes}.difference(0, static_cast<std::uint64_t>(number));
  return bytes;
}

std::string sized(const nullable& bytes) {
  return bytes ? zigzag(std::ssize(*bytes)) + *bytes : zigzag(-1);
}

std::string records_of(const std::vector<record>& all) {
  std::string bytes;
  for (const auto& each : all) {
    auto one = zigzag(0) + zigzag(each.timestamp - all.front().timestamp) +
               zigzag(&each - all.data()) + sized(each.key) + sized(each.value) +
               zigzag(std::ssize(each.headers));
    for (const auto& [name, value] : each.headers)
      one += sized(name) + sized(value);
    bytes += sized(one);
  }
  return bytes;
}

std::string with_header(const batch_header& header, const std::string& records) {
  auto bytes = std::string(batch_header::bytes, '\0') + records;
  write_batch_header(header, bytes);
  return bytes;
}

std::string batch_of(const std::vector<record>& all, codec with = codec::none) {
  const auto count = static_cast<std::uint32_t>(all.size());
  const auto plain = records_of(all);
  return with_header(
      {.compression = with,
       .last_offset_delta = count - 1,
       .first_timestamp = all.front().timestamp,
       .highest_timestamp = std::ranges::max_element(all, {}, &record::timestamp)->timestamp,
       .records = count},
      compress(with, plain).value_or(plain));
}

shared_bytes stored(const std::string& batch) {
  const auto converted = convert(batch, usual);
  REQUIRE(converted);
  return converted->batch;
}

std::string fetched(const shared_bytes& batch, const encoding_options& options = whole) {
  const auto encoded = encode_records(batch, options);
  REQUIRE(encoded);
  return std::string{encoded->bytes.view()};
}

ec refusal(const std::string& batch, const conversion_limits& limits = usual) {
  const auto converted = convert(batch, limits);
  REQUIRE_FALSE(converted);
  return converted.error().code;
}

std::vector<record> varied() {
  return {
      {"key", std::string(5'000, 'v'), {{"a", "1"}, {"a", "\xff"}, {"", ""}}, 1'800'000'000'000},
      {{}, {}, {{"null", {}}, {"8 letters", ""}, {"null", {}}}, -1},
      {"", "", {{"kafka", "\xfb\x08\x01"}}, 0},
      {"12345678", "12345678", {{"12345678", "12345678"}}, 1'900'000'000'000}};
}

TEST_CASE("both implementations of CRC-32C give the check value, and agree at every length") {
  CHECK(crc32c("123456789") == 0xe3069283);
  const auto bytes = batch_of(varied());
  for (std::size_t size = 0; size < 100; ++size)
    CHECK(crc32c(bytes.substr(0, size)) == crc32c_by_table(bytes.substr(0, size)));
  std::string stripes;
  for (unsigned next = 1; stripes.size() < 5'000; next = next * 31 % 65'521) {
    stripes += static_cast<char>(next);
    REQUIRE(crc32c(stripes) == crc32c_by_table(stripes));
  }
}

TEST_CASE("a record batch is fetched as it was produced, in the producer's codec") {
  const auto with = GENERATE(codec::none, codec::gzip, codec::snappy, codec::lz4, codec::zstd);
  const auto sent = batch_of(varied(), with);
  const auto batch = stored(sent);
  CHECK(has_compression(sent) == (with != codec::none));
  CHECK(is_compressed(batch.view()) == (with != codec::none));
  CHECK(fetched(batch) == sent);
  auto options = whole;
  options.accepts_zstd = false;
  CHECK(fetched(batch, options) == (with == codec::zstd ? batch_of(varied()) : sent));
  options.compression = codec::lz4;
  CHECK(fetched(batch, options) == batch_of(varied(), codec::lz4));
}

TEST_CASE("a converted batch has the bytes that Cap'n Proto writes for its messages") {
  const auto batch = stored(batch_of(varied()));
  const auto messages = *read_batch(batch.view());
  CHECK(batch_of_messages(messages, {}) == batch.view());
  CHECK(messages[2].headers.front().second == std::string_view{"\xfb\x10\0", 3});
  CHECK(timestamp_of(messages[0], {}) == 1'800'000'000'000);
}

TEST_CASE("conversion reports the producer, and the highest timestamp of the records themselves") {
  const auto converted = convert(with_header({0, codec::none, 1, 10, -1, 77, 3, 500, 2},
                                             records_of({{.timestamp = 10}, {.timestamp = 30}})),
                                 usual);
  REQUIRE(converted);
  CHECK(converted->producer_id == 77);
  CHECK(converted->producer_epoch == 3);
  CHECK(converted->first_sequence == 500);
  CHECK(converted->highest_timestamp == 30);
  CHECK_FALSE(convert(batch_of(varied()), usual)->producer_id);
}

TEST_CASE("the content hash depends on the records and their order, but not on time or codec") {
  const auto content_of = [](const std::vector<record>& two, codec with = codec::none) {
    const auto plain = records_of(two);
    return convert(
               with_header({0, with, 1, 0, 0, 77, 0, 0, 2}, compress(with, plain).value_or(plain)),
               usual)
        ->content;
  };
  const record first{"a", std::string(500, 'v')};
  const auto content = content_of({first, {"k", "v"}});
  CHECK(content == content_of({first, {"k", "v", {}, 99'999}}, codec::gzip));
  CHECK(content != content_of({{"k", "v"}, first}));
  for (const auto& other : {record{"k", "w"}, record{"", "kv"}, record{"k", "v", {{"h", {}}}}})
    CHECK(content != content_of({first, other}));
}

TEST_CASE("every reader of stored batches reads one of 200,000 records") {
  const auto sent = batch_of(std::vector<record>(200'000, {"k", "v"}), codec::lz4);
  const auto batch = stored(sent);
  REQUIRE_FALSE(is_compressed(batch.view()));
  CHECK(check_batch(batch.view(), {200'000, 100}));
  CHECK(read_batch(batch.view()));
  CHECK(message_keys(batch.view()));
  CHECK(message_sizes(batch.view()));
  CHECK(with_headers(batch.view(), {}));
  CHECK(cut_batch(batch.view(), {0, 199'999}));
  CHECK((fetched(batch) == sent));
}

TEST_CASE("a native message is fetched with its entry's time, and its own header named kafka") {
  const std::string own = GENERATE("", "1", "orders", "\xfb", "\xfb\x07\x01", "\xfb\x01\x80");
  auto options = whole;
  options.stamped = wall_time{milliseconds{42}};
  CHECK(fetched(shared_bytes{batch_of_messages({{"", {{"kafka", own}}, ""}}, {})}, options) ==
        batch_of({{{}, "", {{"kafka", own}}, 42}}));
}

TEST_CASE("a header kafka that was copied to another message hides none of its content") {
  std::string own;
  write_header({7, codec::none, true, true, {0, 1, 9}}, own);
  const message_view copy{"k", {{"first", ""}, {"kafka", own}, {"a", "1"}, {"b", ""}}, "v"};
  CHECK(fetched(shared_bytes{batch_of_messages({copy}, {})}) ==
        batch_of({{"k", "v", {{"first", ""}, {"a", "1"}, {"b", {}}}, 7}}));
}

TEST_CASE("encoding skips invisible records, and cuts exactly at the byte limit") {
  const std::size_t value_bytes = GENERATE(57, 58); // a record's length then needs a second byte
  const auto batch = stored(batch_of(std::vector<record>(6, {{}, std::string(value_bytes, 'v')})));
  const std::vector<offset_range> visible{{{3}, {5}}, {{11}, {12}}, {{14}, {15}}, {{20}, {30}}};
  encoding_options options{{10}, {}, visible, 1'000};
  const auto encoded_to = [&](std::size_t bytes_max) {
    options.bytes_max = bytes_max;
    const auto encoded = encode_records(batch, options);
    return std::vector<std::uint64_t>{encoded->records, encoded->next.value};
  };
  const auto both = fetched(batch, options);
  CHECK(byte_reader{both}.u64() == 11);
  CHECK(encoded_to(both.size()) == std::vector<std::uint64_t>{2, 16});
  CHECK(encoded_to(both.size() - 1) == std::vector<std::uint64_t>{1, 14});
  CHECK(encoded_to(0) == std::vector<std::uint64_t>{0, 11});
  options.takes_first = true;
  CHECK(encoded_to(0) == std::vector<std::uint64_t>{1, 14});
}

TEST_CASE("a gap is an empty batch that covers as many offsets as a batch can") {
  CHECK(encode_gap({{5}, {8}}).view() == with_header({5, codec::none, 2}, ""));
  CHECK(encode_gap({{5}, {1ull << 40}}).view() == with_header({5, codec::none, 0x7ffffffe}, ""));
}

TEST_CASE("each fault of a record batch has its error") {
  const auto good = batch_of(varied()), one = records_of({{"k", "v"}});
  CHECK(refusal(std::string{good}.replace(16, 1, "\1")) == ec::version_unsupported);
  CHECK(refusal(std::string{good}.replace(200, 1, "w")) == ec::damaged);
  CHECK(refusal(good, {3, 10'000, 10'000}) == ec::batch_too_large);
  CHECK(refusal(good, {4, 5'000, 10'000}) == ec::message_too_large);
  CHECK(refusal(good, {4, 10'000, stored(good).size() - 1}) == ec::batch_too_large);
  CHECK(convert(good, {4, 10'000, stored(good).size()}));
  const auto many_headers = sized(std::string(5, '\0') + zigzag(2'000'000'000));
  for (const auto& bad :
       {std::string{}, good.substr(0, 40), good.substr(0, 100), good + good, with_header({}, ""),
        with_header({.records = 1}, one + one), with_header({.records = 2}, one + one),
        with_header({.last_offset_delta = 99'999, .records = 100'000}, one),
        with_header({.producer_id = 1, .records = 1}, one),
        with_header({.records = 1}, many_headers)})
    CHECK(refusal(bad) == ec::malformed_batch);
  for (const auto attributes :
       {codec{5}, codec{0x10}, codec{0x20}}) // unknown, transactional, control
    CHECK(refusal(with_header({.compression = attributes, .records = 1}, one)) ==
          ec::malformed_batch);
}

TEST_CASE("decompression stops exactly at its bound, and refuses truncated input") {
  const auto with = GENERATE(codec::gzip, codec::snappy, codec::lz4, codec::zstd);
  const std::string plain(1'000'000, 'x');
  const auto packed = compress(with, plain).value_or("");
  CHECK((decompress(with, packed, plain.size())->bytes == plain));
  CHECK(decompress(with, packed, plain.size() - 1).error().code == ec::batch_too_large);
  CHECK(decompress(with, packed.substr(0, packed.size() - 1), 2 * plain.size()).error().code ==
        ec::malformed_batch);
}

TEST_CASE("records with random damage under a valid CRC are refused, or stored readably") {
  const auto with = GENERATE(codec::none, codec::gzip, codec::snappy, codec::lz4, codec::zstd);
  CAPTURE(Catch::rngSeed());
  std::mt19937 random{Catch::rngSeed()};
  auto all = varied();
  all.front().value = std::string(100, 'v');
  const auto good = batch_of(all, with).substr(batch_header::bytes);
  for (int round = 0; round < 5'000; ++round) {
    auto bytes = good;
    for (int i = 0; i <= round % 3; ++i)
      bytes[random() % bytes.size()] = static_cast<char>(random());
    const auto converted =
        convert(with_header({.compression = with, .last_offset_delta = 3, .records = 4}, bytes),
                {4, 1'000, 2'000});
    if (!converted)
      continue;
    REQUIRE(check_batch(plain_batch(converted->batch)->view(), {4, 1'000}));
    REQUIRE(convert(fetched(converted->batch), usual));
  }
}

} // namespace waybill::kafka::record_tests
