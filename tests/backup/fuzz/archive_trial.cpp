// Reads a file from memory as `base_reader` reads it from disk.
#include "tests/backup/fuzz/archive_trial.hpp"

#include "actors/rules/backup/base_index.hpp"
#include "actors/rules/backup/catalog.hpp"
#include "storage/model/bytes.hpp"
#include "storage/model/entries_codec.hpp"

#include <algorithm>

namespace waybill::test {

namespace {

constexpr partition_id seed_partition{topic_id{7}, 0};

bool is_readable(const archive_section& section, const shared_bytes& bytes) {
  if (section.kind == section_kind::entries)
    return static_cast<bool>(entries_of(section, bytes));
  return section.kind != section_kind::catalog || decode_catalog(bytes.view());
}

bool has_ordered_gaps(const shipped_log& log) {
  log_index before;
  return std::ranges::all_of(log.gaps(), [&](const dropped_range& gap) {
    return std::exchange(before, gap.entries.last) < gap.entries.first &&
           gap.entries.first <= gap.entries.last && gap.entries.last <= log.end().at.index &&
           gap.offsets.first <= gap.offsets.end;
  });
}

} // namespace

archive_trial try_archive_file(std::string bytes, checksums how) {
  const auto ends = std::min(bytes.size(), archive_trailer_bytes);
  const auto size = contents_size(bytes.substr(0, archive_header_bytes),
                                  bytes.substr(bytes.size() - ends), bytes.size());
  if (!size)
    return {};
  const auto table_at = bytes.size() - ends - *size;
  if (how == checksums::repaired) {
    std::string digest;
    byte_writer{digest}.hash(hash_of(bytes.substr(table_at, *size)));
    bytes.replace(table_at + *size + 8, digest.size(), digest);
  }
  const shared_bytes file{std::move(bytes)};
  const auto contents = decode_contents(file.view().substr(table_at), file.size());
  base_index index;
  if (!contents || !index.add(*contents))
    return {};
  for (const auto& section : contents->sections) {
    if (section.offset < archive_header_bytes || section.offset + section.bytes > table_at)
      return {false, "a section lies between the header and the table"};
    const auto part = file.slice(file.view().substr(section.offset, section.bytes));
    if ((how == checksums::checked && hash_of(part.view()) != section.hash) ||
        !is_readable(section, part))
      return {};
  }
  for (const auto& [id, partition] : index.partitions)
    if (!has_ordered_gaps(partition.log) || partition.log.state() > partition.log.end().at.index)
      return {false, "gaps and states lie in order inside their log"};
  return {true};
}

std::vector<entry> chain_of(std::size_t count, std::string_view body) {
  std::vector<entry> chain;
  for (std::uint64_t index = 1; index <= count; ++index) {
    entry next{seed_partition,
               log_index{index},
               epoch{1},
               entry_kind::messages,
               message_offset{index - 1},
               1,
               wall_time{milliseconds{1'000 + index}},
               chain.empty() ? hash128{} : chain.back().hash,
               {},
               shared_bytes{std::string{body}}};
    next.hash = chain_hash(next);
    chain.push_back(std::move(next));
  }
  return chain;
}

std::string archive_seed() {
  auto file = archive_header(archive_version::with_history);
  file_contents contents{
      {"base", 1}, {}, wall_time{milliseconds{9}}, wall_time{milliseconds{8}}, {}};
  const auto add = [&](archive_section section, std::string_view bytes) {
    section.bytes = static_cast<std::uint32_t>(bytes.size());
    section.hash = hash_of(bytes);
    contents.sections.push_back(std::move(section));
    file += bytes;
  };
  const auto chain = chain_of(6, "body");
  const auto first = std::span{chain}.first(2), after_gap = std::span{chain}.last(2);
  const auto end = run_of(after_gap).to;
  add({section_kind::catalog}, encode_catalog({{"topics/a", "{}"}, {"topics/b", "{}"}}));
  add({section_kind::topic, {seed_partition.topic, 1}, {}, {}, "orders"}, {});
  add({section_kind::entries, seed_partition, run_of(first)}, encode_entries(first).view());
  add({section_kind::entries, seed_partition, run_of(after_gap)}, encode_entries(after_gap).view());
  add({section_kind::state_begin, seed_partition}, "check");
  add({section_kind::checkpoint, seed_partition}, "point");
  add({section_kind::letters, seed_partition}, "letters");
  add({section_kind::state_end, seed_partition, {end, end}}, {});
  add({section_kind::topic_deleted, seed_partition, {}, wall_time{milliseconds{7}}}, {});
  return file + encode_contents(contents);
}

} // namespace waybill::test
