// Writes and reads a file's table of contents. All integers are big-endian.
#include "actors/rules/backup/archive_format.hpp"

#include "storage/model/bytes.hpp"
#include "storage/model/entries_codec.hpp"

#include <algorithm>
#include <limits>
#include <optional>

namespace waybill {

namespace {

constexpr std::string_view header_magic = "WAYBILL ARCH", trailer_magic = "WB-END\r\n";
/// Keeps arithmetic on times from overflowing: the end of the year 9999.
constexpr std::uint64_t archived_time_max = 253'402'300'799'999;
constexpr std::uint32_t archived_partitions_max = 1'000'000;

failure bad_file(std::string detail) { return {ec::damaged, std::move(detail)}; }

void put_time(byte_writer& out, wall_time time) {
  out.u64(static_cast<std::uint64_t>(time.time_since_epoch().count()));
}

void put_point(byte_writer& out, const log_point& point) {
  out.u64(point.at.index.value);
  out.u64(point.at.written.value);
  out.hash(point.at.hash);
  out.u64(point.next_offset.value);
  put_time(out, point.stamped);
}

bool has_run(section_kind kind) {
  return kind == section_kind::entries || kind == section_kind::state_end;
}

class contents_reader {
public:
  explicit contents_reader(std::string_view table) : in_{table} {}

  /// Nothing: a value is out of range, or the table has too few or too many bytes.
  std::optional<file_contents> read() {
    file_contents contents;
    contents.self.base = in_.text();
    contents.self.number = in_.u64();
    contents.previous.base = in_.text();
    contents.previous.number = in_.u64();
    contents.previous.digest = in_.hash();
    contents.written = time();
    contents.reached = time();
    std::uint64_t offset = archive_header_bytes;
    while (is_valid_ && in_.good() && !in_.whole()) {
      auto& added = contents.sections.emplace_back(section());
      added.offset = offset;
      offset += added.bytes;
      is_valid_ &= contents.sections.size() <= file_sections_max;
    }
    is_valid_ &= is_valid_name(contents.self.base) &&
                 (contents.previous.base.empty() || is_valid_name(contents.previous.base));
    return is_valid_ && in_.whole() ? std::optional{std::move(contents)} : std::nullopt;
  }

private:
  wall_time time() {
    const auto value = in_.u64();
    is_valid_ &= value <= archived_time_max;
    return wall_time{milliseconds{static_cast<std::int64_t>(value)}};
  }

  log_point point() {
    return {
        {log_index{in_.u64()}, epoch{in_.u64()}, in_.hash()}, message_offset{in_.u64()}, time()};
  }

  archive_section section() {
    archive_section next;
    next.kind = static_cast<section_kind>(in_.u8());
    next.partition = in_.partition();
    next.bytes = in_.u32();
    next.hash = in_.hash();
    if (has_run(next.kind))
      next.run = {point(), point()};
    else
      next.time = time();
    if (next.kind == section_kind::topic) {
      next.name = in_.text();
      is_valid_ &= is_valid_name(next.name) && next.partition.number <= archived_partitions_max;
    }
    is_valid_ &= next.kind >= section_kind::topic && next.kind <= section_kind::state_end &&
                 next.bytes <= section_bytes_max;
    return next;
  }

  byte_reader in_;
  bool is_valid_ = true;
};

} // namespace

std::string archive_header(archive_version version) {
  std::string bytes{header_magic};
  byte_writer{bytes}.u32(static_cast<std::uint32_t>(version));
  return bytes;
}

std::string encode_contents(file_contents& contents) {
  std::string bytes;
  byte_writer out{bytes};
  out.text(contents.self.base);
  out.u64(contents.self.number);
  out.text(contents.previous.base);
  out.u64(contents.previous.number);
  out.hash(contents.previous.digest);
  put_time(out, contents.written);
  put_time(out, contents.reached);
  for (const auto& section : contents.sections) {
    out.u8(static_cast<std::uint8_t>(section.kind));
    out.partition(section.partition);
    out.u32(section.bytes);
    out.hash(section.hash);
    if (has_run(section.kind)) {
      put_point(out, section.run.from);
      put_point(out, section.run.to);
    } else {
      put_time(out, section.time);
    }
    if (section.kind == section_kind::topic)
      out.text(section.name);
  }
  contents.self.digest = hash_of(bytes);
  out.u64(bytes.size());
  out.hash(contents.self.digest);
  return bytes.append(trailer_magic);
}

result<std::size_t> contents_size(std::string_view header, std::string_view trailer,
                                  std::uint64_t file_bytes) {
  constexpr auto frame_bytes = archive_header_bytes + archive_trailer_bytes;
  if (file_bytes < frame_bytes)
    return bad_file("is cut short: it has only " + std::to_string(file_bytes) + " bytes");
  if (!header.starts_with(header_magic))
    return bad_file("is damaged, or is not a file of a Waybill backup: its first bytes are wrong");
  constexpr auto newest = static_cast<std::uint32_t>(archive_version::with_history);
  if (const auto version = byte_reader{header.substr(header_magic.size())}.u32();
      version == 0 || version > newest)
    return failure{ec::version_unsupported, "has format version " + std::to_string(version) +
                                                ", and this release reads up to " +
                                                std::to_string(newest) +
                                                ": use a newer release of Waybill"};
  if (!trailer.ends_with(trailer_magic))
    return bad_file("is cut short, or its end is damaged");
  const auto size = byte_reader{trailer}.u64();
  if (size > contents_bytes_max || size > file_bytes - frame_bytes)
    return bad_file("is damaged: its table of contents cannot have " + std::to_string(size) +
                    " bytes");
  return static_cast<std::size_t>(size);
}

result<file_contents> decode_contents(std::string_view tail, std::uint64_t file_bytes) {
  if (tail.size() < archive_trailer_bytes)
    return bad_file("is cut short");
  const auto table = tail.substr(0, tail.size() - archive_trailer_bytes);
  byte_reader trailer{tail.substr(table.size())};
  const auto digest = hash_of(table);
  if (trailer.u64() != table.size() || trailer.hash() != digest)
    return bad_file("is damaged: its table of contents does not match its checksum");
  auto contents = contents_reader{table}.read();
  if (!contents)
    return bad_file("is damaged: its table of contents has an impossible value");
  contents->self.digest = digest;
  const auto* last = contents->sections.empty() ? nullptr : &contents->sections.back();
  const auto expected = (last ? last->offset + last->bytes : archive_header_bytes) + tail.size();
  if (expected != file_bytes)
    return bad_file("is damaged: it has " + std::to_string(file_bytes) + " bytes instead of " +
                    std::to_string(expected));
  return *std::move(contents);
}

result<std::vector<entry>> entries_of(const archive_section& section, const shared_bytes& bytes) {
  const auto count =
      std::min<std::uint64_t>(section.run.count(), std::numeric_limits<std::uint32_t>::max());
  auto entries = decode_entries_in_place(bytes, static_cast<std::uint32_t>(count));
  // Indexes grow, so as many entries as the run has indexes are consecutive.
  if (entries && !entries->empty() &&
      (entries->front().partition != section.partition || run_of(*entries) != section.run))
    return failure{ec::damaged, "its entries are not those that the table of contents lists"};
  return entries;
}

} // namespace waybill
