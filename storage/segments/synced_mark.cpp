// The two places of `SYNCED`.
#include "storage/segments/synced_mark.hpp"

#include "storage/model/little_endian.hpp"
#include "storage/segments/segment_files.hpp"

#include <leveldb/status.h>

#include <algorithm>
#include <array>
#include <optional>

namespace waybill {
namespace {

constexpr std::string_view mark_begins = "WBSYNCED";
constexpr std::size_t mark_hash_at = 16;
constexpr std::size_t mark_bytes = 32;

std::optional<std::uint64_t> decode_mark(std::string_view bytes) {
  if (bytes.size() < mark_bytes || !bytes.starts_with(mark_begins) ||
      little_endian::take_hash(&bytes[mark_hash_at]) != hash_of(bytes.substr(0, mark_hash_at)))
    return std::nullopt;
  return little_endian::take<std::uint64_t>(&bytes[mark_begins.size()]);
}

std::string mark_path(const std::string& journal) { return journal + "/SYNCED"; }

} // namespace

result<void> synced_mark::create(const level_context& levels, const std::string& journal) {
  synced_mark made{levels, mark_path(journal)};
  auto status = levels.create_file(made.path_, 2 * journal_block_bytes, file_fill::with_zeros);
  if (status.ok())
    status = levels.disk()->open(made.path_, file_use::write, made.file_);
  if (!status.ok())
    return write_failure(status, made.path_);
  for (int place = 0; place < 2; ++place) {
    if (auto written = made.advance(0); !written)
      return written;
    if (auto synced = made.sync(); !synced)
      return synced;
  }
  return levels.sync_directory(journal);
}

result<synced_mark> synced_mark::open(const level_context& levels, const std::string& journal,
                                      file_use use) {
  synced_mark found{levels, mark_path(journal)};
  if (const auto status = levels.disk()->open(found.path_, use, found.file_); !status.ok())
    return unreadable_file(status, found.path_);
  std::array<std::optional<std::uint64_t>, 2> places;
  for (std::size_t place = 0; place < places.size(); ++place) {
    std::string bytes;
    if (const auto status = found.file_->read(place * journal_block_bytes, mark_bytes, bytes);
        !status.ok())
      return unreadable_file(status, found.path_);
    places[place] = decode_mark(bytes);
  }
  const auto higher = std::max(places[0], places[1]);
  if (!higher)
    return failure{ec::damaged, found.path_ + " is damaged: neither of its two places is whole"};
  found.value_ = *higher;
  found.place_ = places[0] == higher ? 1 : 0;
  return found;
}

result<void> synced_mark::advance(std::uint64_t sequence) {
  std::array<char, mark_bytes> bytes{};
  std::ranges::copy(mark_begins, bytes.begin());
  little_endian::put(&bytes[mark_begins.size()], sequence);
  little_endian::put_hash(&bytes[mark_hash_at], hash_of({bytes.data(), mark_hash_at}));
  const std::array part{std::string_view{bytes.data(), bytes.size()}};
  if (const auto status = file_->write(place_ * journal_block_bytes, part); !status.ok())
    return write_failure(status, path_);
  value_ = sequence;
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
