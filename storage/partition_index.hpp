// One partition's index in memory: the places of its entries, its dropped ranges, its newest
// checkpoint. Lookups need pages of sealed tables. If a page is not in memory, `pages.misses()` is
// true and the answer is void. Source: docs/internals/storage.md.
#pragma once

#include "storage/letter_index.hpp"
#include "storage/page_cache.hpp"
#include "storage/store.hpp"
#include "storage/table.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace waybill {

/// A partition's pages in one sealed generation, ascending.
struct sealed_part {
  generation_ptr where;
  std::vector<page_summary> pages;
};

/// An entry and the generation that holds it.
struct located {
  generation_ptr where;
  table_entry what;
};

struct partition_index {
  partition_id id;
  copy_id copy;
  std::uint64_t first_sequence = 0; ///< earlier entries belonged to an ended copy
  log_position last;                ///< the log's synced end
  message_offset next_offset;
  wall_time last_stamp{};
  std::optional<log_position> checkpointed;
  std::vector<offset_range> needed;  ///< as the checkpoint says
  std::vector<piece_summary> pieces; ///< likewise
  space_snapshot space;              ///< likewise
  message_offset checkpointed_end;   ///< likewise: its next offset
  piece_entries needed_pieces;
  /// What the pieces of earlier checkpoints carry, until they are dropped. A start forgets them.
  std::map<log_index, offset_range> former_pieces;
  dropped_books dropped;
  std::map<std::uint64_t, sealed_part> sealed; ///< by generation
  active_table active;
  letter_index letters;
  std::optional<failure> damage; ///< such a copy is neither written to nor tidied

  void take_needs(const checkpoint& newest);

  /// The first entry at or after `from`; of two equal copies the newer one.
  [[nodiscard]] std::optional<located> at_or_after(log_index from, const generation_ptr& active_one,
                                                   page_view& pages) const;
  [[nodiscard]] std::optional<located>
  with_offset(message_offset offset, const generation_ptr& active_one, page_view& pages) const;
  [[nodiscard]] std::optional<message_offset> first_message(message_offset offset,
                                                            page_view& pages) const;
  /// Whether a generation after this one holds a copy of the entry.
  [[nodiscard]] bool has_newer_copy(log_index index, std::uint64_t generation,
                                    page_view& pages) const;
  /// Whether the newest checkpoint covers the entry and needs neither its messages nor it as a
  /// piece.
  [[nodiscard]] bool is_dead(const table_entry& e) const;
  [[nodiscard]] bool is_needed(const index_range& entries, const offset_range& offsets) const;
  [[nodiscard]] bool has_erased(const index_range& entries, const offset_range& offsets) const;
  /// Whether it is dead, and has erased messages.
  [[nodiscard]] bool is_erased(const table_entry& e) const;
  [[nodiscard]] const dropped_range* dropped_at(log_index index) const;
};

/// The offsets of `within` that lie in these ascending ranges.
[[nodiscard]] std::uint64_t count_within(std::span<const offset_range> ranges,
                                         const offset_range& within);
/// Whether the entry has, or as a piece stands for, messages of these ascending ranges.
[[nodiscard]] bool has_any_of(const entry& e, std::span<const offset_range> ranges);

/// Adds a range where it belongs and merges it with its neighbours.
/// @pre it overlaps no other
void add_dropped(dropped_books& books, const dropped_range& range, std::uint64_t messages);

} // namespace waybill
