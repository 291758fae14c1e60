// A receipt is proved by its entry's hash, or in a gap by the epoch that wrote its index.
#include "actors/rules/backup/archived_receipts.hpp"

#include "actors/rules/books/receipts.hpp"

namespace waybill {

void archived_receipts::claim::improve(archive_verdict found, offset_range held,
                                       std::string_view in_base) {
  if (found <= verdict)
    return;
  verdict = found;
  proved = held;
  base = in_base;
}

void archived_receipts::add(const receipt& claimed) {
  entry_key key{claimed.topic, claimed.partition, claimed.entry.index};
  if (!claims_.empty()) {
    auto& last = claims_.back();
    if (last.entry == claimed.entry && last.offsets.end == claimed.offset &&
        last.key->first == key) {
      last.offsets.end = after(claimed.offset);
      return;
    }
  }
  claims_.push_back(
      {by_entry_.emplace(std::move(key), claims_.size()), claimed.entry, just(claimed.offset)});
}

void archived_receipts::found(std::string_view base, const std::string& topic, const entry& there) {
  const auto [first, end] = by_entry_.equal_range({topic, there.partition.number, there.index});
  for (auto each = first; each != end; ++each) {
    auto& claimed = claims_[each->second];
    claimed.improve(claimed.entry == position_of(there) ? archive_verdict::in_backup
                                                        : archive_verdict::different,
                    offsets_of(there), base);
  }
}

void archived_receipts::found_gaps(std::string_view base, const std::string& topic,
                                   std::uint32_t partition, const dropped_books& gaps,
                                   std::span<const epoch_begin> epochs) {
  for (const auto& gap : gaps.ranges) {
    const dropped_books one{{gap}};
    const auto end = by_entry_.upper_bound({topic, partition, gap.entries.last});
    for (auto each = by_entry_.lower_bound({topic, partition, gap.entries.first}); each != end;
         ++each) {
      auto& claimed = claims_[each->second];
      std::optional<offset_range> held;
      auto otherwise = archive_verdict::not_in_backup;
      for (auto offset = claimed.offsets.first; offset != claimed.offsets.end;
           offset = after(offset)) {
        const auto finding = judge_receipt(one, epochs, offset, claimed.entry).found;
        if (finding == verify_finding::dropped)
          held = offset_range{held ? held->first : offset, after(offset)};
        else if (finding == verify_finding::different)
          otherwise = archive_verdict::different;
      }
      claimed.improve(held ? archive_verdict::settled : otherwise, held.value_or(offset_range{}),
                      base);
    }
  }
}

void archived_receipts::for_each(const std::function<void(const receipt&, archive_verdict,
                                                          std::string_view base)>& visit) const {
  for (const auto& claimed : claims_) {
    const auto& [topic, partition, index] = claimed.key->first;
    for (receipt each{topic, partition, claimed.offsets.first, claimed.entry};
         each.offset != claimed.offsets.end; each.offset = after(each.offset)) {
      const bool is_held = claimed.proved.first <= each.offset && each.offset < claimed.proved.end;
      visit(each, is_held ? claimed.verdict : std::min(claimed.verdict, archive_verdict::different),
            claimed.base);
    }
  }
}

} // namespace waybill
