// The two places of `SYNCED`.
#include "storage/segments/synced_mark.hpp"

#include "storage/model/little_endian.hpp"
#include "storage/segments/segment_files.hpp"

#include <leveldb/env.h>
#include <leveldb/status.h>

#include <algorithm>
#include <array>
#include <optional>

namespace waybill {
namespace {

constexpr std::string_view mark_begins = "WBSYNCED";
constexpr std::size_t mark_hash_at = 16;
constexpr std::size_t mark_bytes = 32;

std::array<char, mark_bytes> encode_mark(std::uint64_t sequence) {
  std::array<char, mark_bytes> bytes{};
  std::ranges::copy(mark_begins, bytes.begin());
  little_endian::put(&bytes[mark_begins.size()], sequence);
  little_endian::put_hash(&bytes[mark_hash_at], hash_of({bytes.data(), mark_hash_at}));
  return bytes;
}

std::optional<std::uint64_t> decode_mark(std::string_view bytes) {
  if (bytes.size() < mark_bytes || !bytes.starts_with(mark_begins) ||
      little_endian::take_hash(&bytes[mark_hash_at]) != hash_of(bytes.substr(0, mark_hash_at)))
    return std::nullopt;
  return little_endian::take<std::uint64_t>(&bytes[mark_begins.size()]);
}

std::string mark_path(const std::string& journal) { return journal + "/SYNCED"; }

} // namespace

result<std::uint64_t> synced_mark::read(const level_context& levels, const std::string& journal) {
  const auto path = mark_path(journal);
  std::unique_ptr<journal_file> file;
  if (const auto status = levels.disk()->open(path, file_use::read, file); !status.ok())
    return unreadable_file(status, path);
  std::optional<std::uint64_t> higher;
  for (const auto at : {std::uint64_t{0}, journal_block_bytes}) {
    std::string bytes;
    if (auto read = read_file(*file, path, {at, at + mark_bytes}, bytes); read)
      higher = std::max(higher, decode_mark(bytes));
    else if (read.error().code != ec::damaged)
      return read.error();
  }
  if (!higher)
    return failure{ec::damaged, path + " is damaged: neither of its two slots is intact"};
  return *higher;
}

result<synced_mark> synced_mark::create(const level_context& levels, const std::string& journal,
                                        std::uint64_t sequence) {
  synced_mark made{levels, mark_path(journal)};
  const auto temporary = made.path_ + ".new";
  std::string place{encode_mark(sequence).data(), mark_bytes};
  place.resize(journal_block_bytes);
  auto status = levels.create_file(temporary, 0, file_fill::allocated);
  if (status.ok())
    status = levels.disk()->open(temporary, file_use::write, made.file_);
  for (const auto at : {std::uint64_t{0}, journal_block_bytes})
    if (status.ok())
      status = made.file_->write(at, std::array{std::string_view{place}});
  if (!status.ok())
    return write_failure(status, temporary);
  if (auto synced = levels.sync_file(*made.file_, temporary); !synced)
    return synced.error();
  status = levels.env()->RenameFile(temporary, made.path_);
  if (status.ok())
    status = levels.disk()->open(made.path_, file_use::write, made.file_);
  if (!status.ok())
    return write_failure(status, made.path_);
  if (auto synced = levels.sync_directory(journal); !synced)
    return synced.error();
  return made;
}

result<void> synced_mark::advance(std::uint64_t sequence) {
  const auto bytes = encode_mark(sequence);
  const std::array part{std::string_view{bytes.data(), bytes.size()}};
  if (const auto status = file_->write(place_ * journal_block_bytes, part); !status.ok())
    return write_failure(status, path_);
  has_moved_ = true;
  return {};
}

result<void> synced_mark::sync() {
  if (!std::exchange(has_moved_, false))
    return {};
  place_ = 1 - place_;
  return levels_->sync_file(*file_, path_);
}

} // namespace waybill
